/* Saving definitions, loading them again, and the files. */
#include <fcntl.h>
#include <md5.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/daemon/disk_queue.h"
#include "common/daemon/memory_folder.h"
#include "common/log/log.h"
#include "healthd/saved/persist.h"
#include "tests/lib/tap.h"

static char folder[] = "/tmp/persist_test.XXXXXX";
static struct persist persist;
static struct local local;
static struct instant now;
static struct disk_queue *disk;
static enum persist_end last_end;

static void
on_end(void *, enum persist_end end, struct slice)
{
	last_end = end;
}

/* Run all jobs to their ends. */
static void
settle(void)
{
	for (persist_flush(&persist); !disk_queue_is_idle(disk);
	    persist_flush(&persist))
		ev_run(EV_DEFAULT, EVRUN_ONCE);
}

static int
folder_make(enum saved_kind kind)
{
	char path[128];

	snprintf(path, sizeof(path), "%s/%s", folder, saved_folders[kind]);
	(void)mkdir(path, 0700);
	return (open(path, O_RDONLY | O_DIRECTORY));
}

static void
begin(void)
{
	static const struct local_config config = {
		.node = SLICE("n1"),
		.output_max = 4096,
	};
	int folders[SAVED_KIND_COUNT];

	for (enum saved_kind kind = 0; kind < SAVED_KIND_COUNT; kind++)
		folders[kind] =
		    kind == SAVED_KIND_DEFAULTS ? -1 : folder_make(kind);
	now = instant_now();
	persist_init(&persist, folder, folders, disk);
	local_init(&local, &config, 3);
}

static void
load(void)
{
	persist_load(&persist, &local, now);
	persist_load_states(&persist, &local, now);
	persist_review(&persist, &local, now);
}

static void
effects_pass(void)
{
	for (size_t i = 0; i < local.effect_count; i++)
		persist_do(&persist, &local.effects[i]);
	local_effects_clear(&local);
}

static void
drop_all(void)
{
	effects_pass();
	settle();
}

static void
state_save(void)
{
	struct persist_wait wait = { on_end };

	last_end = PERSIST_FAILED;
	persist_state(
	    &persist, local_check_find(&local, SLICE("service:api")), &wait);
	settle();
	CHECK_EQ(last_end, PERSIST_DONE);
}

static void
end(void)
{
	settle();
	local_deinit(&local);
	damages_deinit(&persist.damages);
	for (size_t kind = 0; kind < SAVED_KIND_COUNT; kind++)
		persist_name_cache_deinit(&persist.names[kind]);
	for (size_t kind = 0; kind < SAVED_KIND_COUNT; kind++)
		if (persist.folders[kind] >= 0)
			close(persist.folders[kind]);
}

static void
path_of(const char *part, const char *id, char *out, size_t size)
{
	char name[MD5_DIGEST_STRING_LENGTH];

	MD5Data((const uint8_t *)id, strlen(id), name);
	snprintf(out, size, "%s/%s/%s", folder, part, name);
}

static bool
is_there(const char *part, const char *id)
{
	char path[256];

	path_of(part, id, path, sizeof(path));
	return (access(path, F_OK) == 0);
}

static bool
file_is(const char *part, const char *id, const char *expected)
{
	char path[256], text[4096];
	size_t size;
	FILE *file;

	path_of(part, id, path, sizeof(path));
	file = fopen(path, "re");
	if (file == NULL)
		return (false);
	size = fread(text, 1, sizeof(text) - 1, file);
	text[size] = '\0';
	fclose(file);
	if (strcmp(text, expected) != 0)
		printf("# got: %s\n", text);
	return (strcmp(text, expected) == 0);
}

static void
file_put(const char *part, const char *id, const char *text)
{
	char path[256];
	FILE *file;

	path_of(part, id, path, sizeof(path));
	file = fopen(path, "we");
	CHECK(file != NULL);
	if (file == NULL)
		return;
	fputs(text, file);
	fclose(file);
}

/* Begin to save a registration. */
static void
api_begin(int64_t port, struct arrivals *arrivals)
{
	struct pair meta = { SLICE("k"), SLICE("v") };
	struct slice tag = SLICE("x");
	struct weights weights = { 3, 2 };
	struct service_definition d = {
		.name = SLICE("api"),
		.port = port,
		.tags = { &tag, 1 },
		.meta = { &meta, 1 },
		.weights = &weights,
		.check = {
			.ttl = SECONDS(3600),
			.notes = SLICE("n"),
			.deregister_critical_service_after = SECONDS(5400),
		},
	};
	struct service_registration r = {
		.definition = &d,
		.source = SOURCE_API,
	};

	CHECK_EQ(local_prepare_service(&local, &r, arrivals, NULL), ERR_OK);
	persist_arrivals(&persist, &local, arrivals, 1, on_end, NULL);
}

static enum persist_end
api_finish(struct arrivals *arrivals)
{
	settle();
	if (last_end == PERSIST_DONE)
		local_arrive(&local, arrivals, now);
	arrivals_deinit(arrivals);
	return (last_end);
}

static enum persist_end
api_try(int64_t port)
{
	struct arrivals arrivals;

	api_begin(port, &arrivals);
	return (api_finish(&arrivals));
}

static void
api_register(int64_t port)
{
	CHECK_EQ(api_try(port), PERSIST_DONE);
}

/* The files are the same as Consul 1.8.7 writes, byte for byte. */
static void
test_files_are_consuls(void)
{
	struct stat st;
	char path[256];

	begin();
	api_register(3);
	CHECK(file_is("services", "api",
	    "{\"Token\":\"\",\"Service\":{\"ID\":\"api\",\"Service\":\"api\","
	    "\"Tags\":[\"x\"],\"Address\":\"\",\"Meta\":{\"k\":\"v\"},"
	    "\"Port\":3,\"Weights\":{\"Passing\":3,\"Warning\":2},"
	    "\"EnableTagOverride\":false,\"Proxy\":{\"MeshGateway\":{},"
	    "\"Expose\":{}},\"Connect\":{},\"CreateIndex\":0,"
	    "\"ModifyIndex\":0},\"Source\":\"remote\"}"));
	CHECK(file_is("checks", "service:api",
	    "{\"Check\":{\"Node\":\"n1\",\"CheckID\":\"service:api\","
	    "\"Name\":\"Service 'api' check\",\"Status\":\"critical\","
	    "\"Notes\":\"n\",\"Output\":\"\",\"ServiceID\":\"api\","
	    "\"ServiceName\":\"api\",\"ServiceTags\":[\"x\"],"
	    "\"Type\":\"ttl\",\"Interval\":\"\",\"Timeout\":\"\","
	    "\"ExposedPort\":0,\"Definition\":{},\"CreateIndex\":0,"
	    "\"ModifyIndex\":0},\"ChkType\":{\"CheckID\":\"\",\"Name\":\"\","
	    "\"Status\":\"\",\"Notes\":\"n\",\"ScriptArgs\":null,"
	    "\"HTTP\":\"\",\"Header\":null,\"Method\":\"\",\"Body\":\"\","
	    "\"TCP\":\"\",\"Interval\":0,\"AliasNode\":\"\","
	    "\"AliasService\":\"\",\"DockerContainerID\":\"\",\"Shell\":\"\","
	    "\"GRPC\":\"\",\"GRPCUseTLS\":false,\"TLSSkipVerify\":false,"
	    "\"Timeout\":0,\"TTL\":3600000000000,\"SuccessBeforePassing\":0,"
	    "\"FailuresBeforeCritical\":0,\"ProxyHTTP\":\"\","
	    "\"ProxyGRPC\":\"\","
	    "\"DeregisterCriticalServiceAfter\":5400000000000,"
	    "\"OutputMaxSize\":0},\"Token\":\"\",\"Source\":\"remote\"}"));
	path_of("services", "api", path, sizeof(path));
	CHECK(strcmp(strrchr(path, '/') + 1,
		  "8a5da52ed126447d359e70c05721a8aa") == 0);
	CHECK_EQ(stat(path, &st), 0);
	CHECK_EQ(st.st_mode & 0777, 0600);
	end();
}

static void
test_restored_after_a_restart(void)
{
	struct buf why = {};
	struct local_check *c;

	begin();
	api_register(3);
	CHECK_EQ(local_update_ttl(&local, SLICE("service:api"), CHECK_WARNING,
		     SLICE("hello"), now, &why),
	    ERR_OK);
	state_save();
	end();
	begin();
	load();
	CHECK_EQ(
	    local_service_find(&local, SLICE("api"))->service.weights->passing,
	    3);
	c = local_check_find(&local, SLICE("service:api"));
	CHECK(c != NULL && slice_is(c->check.status, "warning"));
	CHECK(c != NULL && slice_is(c->check.output, "hello"));
	CHECK(c != NULL && c->deregister_after.ns == SECONDS(5400).ns);
	CHECK(c != NULL &&
	      !instant_before(instant_add(now, SECONDS(3600)), c->timer.due));
	CHECK_EQ(local.effect_count, 0); /* no saved file is to be deleted */
	local_deregister_service(&local, SLICE("api"));
	drop_all();
	CHECK(!is_there("services", "api"));
	CHECK(!is_there("checks", "service:api"));
	CHECK(!is_there("checks/state", "service:api"));
	end();
	buf_deinit(&why);
}

/* The catalog tells a nil list from an empty one, so it would take a restart
 * that turns one into the other for a change of the service. */
static void
lists_are_restored(struct slice_list tags)
{
	struct service_address_entry unused = {};
	const struct service_definition d = {
		.name = SLICE("api"),
		.tags = tags,
		.tagged_addresses = { &unused, 0 },
		.check = { .ttl = SECONDS(3600) },
	};
	const struct service_registration r = {
		.definition = &d,
		.source = SOURCE_API,
	};
	struct arrivals arrivals;
	const struct local_service *s;
	const struct local_check *c;

	begin();
	CHECK_EQ(local_prepare_service(&local, &r, &arrivals, NULL), ERR_OK);
	persist_arrivals(&persist, &local, &arrivals, 1, on_end, NULL);
	CHECK_EQ(api_finish(&arrivals), PERSIST_DONE);
	s = local_service_find(&local, SLICE("api"));
	CHECK(s != NULL && s->service.tagged_addresses.items == NULL);
	end();
	begin();
	load();
	s = local_service_find(&local, SLICE("api"));
	c = local_check_find(&local, SLICE("service:api"));
	CHECK(s != NULL && s->service.tagged_addresses.items == NULL);
	CHECK(s != NULL &&
	      (s->service.tags.items == NULL) == (tags.items == NULL));
	CHECK(c != NULL &&
	      (c->check.service_tags.items == NULL) == (tags.items == NULL));
	local_deregister_service(&local, SLICE("api"));
	drop_all();
	end();
}

static void
test_a_restart_changes_no_service_without_tags(void)
{
	struct slice unused = {};

	lists_are_restored((struct slice_list){});
	lists_are_restored((struct slice_list){ &unused, 0 });
}

static void
test_a_restored_sidecar_is_reaped_with_its_service(void)
{
	const struct service_definition d = { .name =
						  SLICE("api-sidecar-proxy") };
	const struct service_registration r = {
		.definition = &d, .source = SOURCE_API, .is_sidecar = true
	};
	struct arrivals arrivals;

	begin();
	api_register(3);
	CHECK_EQ(local_prepare_service(&local, &r, &arrivals, NULL), ERR_OK);
	persist_arrivals(&persist, &local, &arrivals, 1, on_end, NULL);
	CHECK_EQ(api_finish(&arrivals), PERSIST_DONE);
	end();
	begin();
	load();
	CHECK(local_service_find(&local, d.name) != NULL);
	CHECK_EQ(local_update_ttl(&local, SLICE("service:api"), CHECK_CRITICAL,
		     SLICE(""), now, NULL),
	    ERR_OK);
	local_reap(
	    &local, SLICE("api"), SLICE(""), instant_add(now, SECONDS(5401)));
	drop_all();
	CHECK(!is_there("services", "api"));
	CHECK(!is_there("services", "api-sidecar-proxy"));
	end();
}

static void
test_an_expired_state_is_deleted(void)
{
	struct local_check *c;

	begin();
	api_register(3);
	end();
	file_put("checks/state", "service:api",
	    "{\"CheckID\":\"service:api\",\"Output\":\"old\","
	    "\"Status\":\"passing\",\"Expires\":1000}");
	begin();
	load();
	c = local_check_find(&local, SLICE("service:api"));
	CHECK(c != NULL && slice_is(c->check.status, "critical"));
	drop_all();
	CHECK(!is_there("checks/state", "service:api"));
	end();
}

/* Start with the state of a registration, and return the text of its file. */
static const char *
held_start(bool is_of_file, bool is_alone, int64_t left_s)
{
	static char text[256];
	struct service_definition d = { .name = SLICE("api"),
		.check = { .ttl = SECONDS(3600), .status = SLICE("passing") } };
	struct definitions all = { .services = &d, .service_count = 1 };

	begin();
	api_register(3);
	end();
	/* The blank shows whether the file is written again. */
	snprintf(text, sizeof(text),
	    "{ \"CheckID\":\"service:api\",\"Status\":\"warning\","
	    "\"Expires\":%" PRId64 ",\"OfRegistration\":true}",
	    wall_now().seconds + left_s);
	file_put("checks/state", "service:api", text);
	begin();
	if (is_of_file)
		CHECK_EQ(local_reload(&local, &all, now, NULL), ERR_OK);
	load();
	if (is_alone)
		local_resume(&local, now);
	drop_all();
	persist_ttls(&persist, &local, now);
	settle();
	return (text);
}

/* Returns whether the check has this status, also after a further crash. */
static bool
lasts(const char *status)
{
	const struct slice id = SLICE("service:api");
	bool is_shown =
	    slice_is(local_check_find(&local, id)->check.status, status);

	api_register(3);
	end();
	begin();
	load();
	local_resume(&local, now);
	is_shown &=
	    slice_is(local_check_find(&local, id)->check.status, status);
	end();
	return (is_shown);
}

static void
test_a_crash_rewrites_no_state(void)
{
	const char *text = held_start(false, true, 3000);

	CHECK(file_is("checks/state", "service:api", text));
	CHECK(lasts("warning"));
	text = held_start(true, true, 3000);
	CHECK(file_is("checks/state", "service:api", text));
	CHECK(lasts("warning"));
	text = held_start(true, true, -10);
	CHECK(file_is("checks/state", "service:api", text));
	CHECK(lasts("critical"));
}

static void
test_a_start_of_the_agent_ends_a_held_state(void)
{
	held_start(false, false, 3000);
	CHECK(!is_there("checks/state", "service:api"));
	CHECK(lasts("critical"));
	held_start(true, false, 3000);
	CHECK(lasts("passing"));
}

/* Start from the files, and return the seconds that are left of the TTL, or -1
 * if the check does not show its heartbeat. */
static int64_t
ttl_after_start(bool is_alone)
{
	const struct local_check *c;
	int64_t left = -1;

	begin();
	load();
	local_prolong_ttls(&local, now);
	if (is_alone)
		local_resume(&local, now);
	drop_all();
	persist_ttls(&persist, &local, now);
	settle();
	c = local_check_find(&local, SLICE("service:api"));
	if (slice_is(c->check.status, "passing") &&
	    slice_is(c->check.output, "up"))
		left = instant_since(c->timer.due, now).ns / SECONDS(1).ns;
	end();
	return (left);
}

static void
heartbeat_put(int64_t expires_s, int64_t prolonged_s)
{
	int64_t wall = wall_now().seconds;
	char text[256];

	begin();
	api_register(3);
	end();
	snprintf(text, sizeof(text),
	    "{\"CheckID\":\"service:api\",\"Status\":\"passing\",\"Output\":"
	    "\"up\","
	    "\"Expires\":%" PRId64 ",\"Prolonged\":%" PRId64 "}",
	    wall + expires_s, prolonged_s != 0 ? wall + prolonged_s : 0);
	file_put("checks/state", "service:api", text);
}

static void
test_only_a_start_of_the_agent_prolongs_a_ttl(void)
{
	int64_t left;

	heartbeat_put(600, 0);
	left = ttl_after_start(true);
	CHECK(left > 500 && left <= 600);
	CHECK_EQ(ttl_after_start(false), 3600);
	CHECK(ttl_after_start(true) > 3500);

	/* The heartbeat has expired, but not the time that a start gave it. */
	heartbeat_put(-10, 600);
	left = ttl_after_start(true);
	CHECK(left > 500 && left <= 600);
	CHECK_EQ(ttl_after_start(false), -1);
	CHECK_EQ(ttl_after_start(true), -1);
}

/* Definitions of files are registered before saved ones are loaded. */
static void
test_files_win(void)
{
	struct service_definition d = { .name = SLICE("api"), .port = 9 };
	struct definitions all = { .services = &d, .service_count = 1 };
	struct buf why = {};

	begin();
	api_register(3);
	end();
	begin();
	CHECK_EQ(local_reload(&local, &all, now, &why), ERR_OK);
	load();
	CHECK_EQ(local_service_find(&local, SLICE("api"))->service.port, 9);
	drop_all();
	CHECK(!is_there("services", "api"));
	end();
	buf_deinit(&why);
}

/* A check is kept while its service has a damaged file, and deleted once the
 * service has none. */
static void
test_what_is_not_restored(void)
{
	char path[256];

	begin();
	api_register(3);
	end();
	file_put("services", "api", "{\"Service\":");
	begin();
	load();
	CHECK(local_service_find(&local, SLICE("api")) == NULL);
	CHECK(local_check_find(&local, SLICE("service:api")) == NULL);
	drop_all();
	CHECK(is_there("services", "api"));
	CHECK(is_there("checks", "service:api"));
	end();
	path_of("services", "api", path, sizeof(path));
	CHECK_EQ(unlink(path), 0);
	begin();
	load();
	drop_all();
	CHECK(!is_there("checks", "service:api"));
	end();
}

/* Returns whether a start finds a service that no critical check covers. */
static bool
starts_healthy(void)
{
	bool is_healthy = false, is_node_critical;

	begin();
	load();
	for (size_t i = 0; i < local.services.count; i++) {
		const struct local_check *c =
		    local_check_of(&local, local.services.rows[i]->id, 0);

		is_healthy |=
		    c == NULL || !slice_is(c->check.status, "critical");
	}
	is_node_critical = local_check_of(&local, SLICE(""), 0) != NULL;
	end();
	return (is_healthy && !is_node_critical);
}

/* Returns how many of a file's cuts and flipped bits make a service healthy. */
static size_t
damages_try(const char *part, const char *id)
{
	struct buf sound = {};
	char path[256];
	size_t count = 0;
	int fd;

	path_of(part, id, path, sizeof(path));
	fd = open(path, O_RDWR | O_CLOEXEC);
	CHECK(file_read_open(fd, 4096, &sound));
	for (size_t i = 0; i < sound.size; i++) {
		uint8_t flipped = sound.data[i] ^ (uint8_t)(1U << i % 8);

		CHECK_EQ(pwrite(fd, &flipped, 1, (off_t)i), 1);
		count += starts_healthy();
		CHECK_EQ(ftruncate(fd, (off_t)i), 0);
		count += starts_healthy();
		CHECK_EQ(pwrite(fd, sound.data, sound.size, 0), sound.size);
	}
	close(fd);
	buf_deinit(&sound);
	return (count);
}

static void
test_no_damage_makes_a_service_healthy(void)
{
	begin();
	api_register(3);
	state_save();
	end();
	CHECK_EQ(damages_try("checks", "service:api"), 0);
	CHECK_EQ(damages_try("services", "api"), 0);
	CHECK_EQ(damages_try("checks/state", "service:api"), 0);
}

/* A file that can't be written stands for a full disk. The attempt must leave
 * no trace on the disk or in the tables. */
static void
test_all_or_nothing(void)
{
	char blocked[300], name[256];
	struct stat st;

	begin();
	api_register(3);
	path_of("services", "api", name, sizeof(name));
	snprintf(blocked, sizeof(blocked), "%s.tmp", name);
	CHECK_EQ(mkdir(blocked, 0700), 0);
	file_put("checks", "service:api", "as it was");
	CHECK_EQ(api_try(4), PERSIST_FAILED);
	CHECK_EQ(local_service_find(&local, SLICE("api"))->service.port, 3);
	CHECK(file_is("checks", "service:api", "as it was"));
	path_of("checks", "service:api", name, sizeof(name));
	CHECK_EQ(rmdir(blocked), 0);
	snprintf(blocked, sizeof(blocked), "%s.tmp", name);
	CHECK(stat(blocked, &st) != 0);
	api_register(4);
	CHECK_EQ(local_service_find(&local, SLICE("api"))->service.port, 4);
	CHECK(!file_is("checks", "service:api", "as it was"));
	end();
}

/* The service is removed, as by the reaper, while it is registered again. */
static enum persist_end
reaped_meanwhile(void)
{
	struct arrivals arrivals;

	api_begin(4, &arrivals);
	local_deregister_service(&local, SLICE("api"));
	effects_pass();
	return (api_finish(&arrivals));
}

static void
test_a_late_drop_spares_a_registration(void)
{
	char blocked[300], name[256];

	begin();
	api_register(3);
	CHECK_EQ(reaped_meanwhile(), PERSIST_DONE);
	CHECK(is_there("services", "api"));
	CHECK(is_there("checks", "service:api"));
	path_of("services", "api", name, sizeof(name));
	snprintf(blocked, sizeof(blocked), "%s.tmp", name);
	CHECK_EQ(mkdir(blocked, 0700), 0);
	CHECK_EQ(reaped_meanwhile(), PERSIST_FAILED);
	CHECK(!is_there("services", "api"));
	CHECK(!is_there("checks", "service:api"));
	CHECK_EQ(rmdir(blocked), 0);
	end();
}

static void
test_an_outdated_registration_is_set_back(void)
{
	struct arrivals arrivals;

	begin();
	api_register(3);
	api_begin(4, &arrivals);
	persist_outdate(&persist);
	CHECK_EQ(api_finish(&arrivals), PERSIST_OUTDATED);
	end();
	begin();
	load();
	CHECK_EQ(local_service_find(&local, SLICE("api"))->service.port, 3);
	end();
}

/* The service is removed in the turn in which its files are saved. */
static void
test_a_drop_that_is_still_listed_repeats_a_registration(void)
{
	struct arrivals arrivals;

	begin();
	api_register(3);
	api_begin(4, &arrivals);
	local_deregister_service(&local, SLICE("api"));
	CHECK_EQ(api_finish(&arrivals), PERSIST_OUTDATED);
	effects_pass();
	api_begin(4, &arrivals);
	local_effect(&local, EFFECT_DROP_SERVICE, SLICE("other"), 0);
	local_effect(&local, EFFECT_DROP_CHECK, SLICE("api"), 0);
	CHECK_EQ(api_finish(&arrivals), PERSIST_DONE);
	drop_all();
	CHECK(is_there("services", "api"));
	CHECK(is_there("checks", "service:api"));
	end();
}

static void
test_a_check_whose_service_goes_leaves_no_file(void)
{
	const struct check_type type = { .ttl = SECONDS(60) };
	const struct check_registration r = { .type = &type,
		.check = {
		    .check_id = SLICE("late"), .service_id = SLICE("api") } };
	struct arrivals arrivals;

	begin();
	api_register(3);
	CHECK_EQ(local_prepare_check(&local, &r, &arrivals, NULL), ERR_OK);
	persist_arrivals(&persist, &local, &arrivals, 1, on_end, NULL);
	local_deregister_service(&local, SLICE("api"));
	effects_pass();
	CHECK_EQ(api_finish(&arrivals), PERSIST_OUTDATED);
	CHECK(!is_there("checks", "late"));
	end();
}

static void
test_a_registration_keeps_a_later_status(void)
{
	const struct slice id = SLICE("service:api");
	struct arrivals arrivals;

	begin();
	api_register(3);
	api_begin(4, &arrivals);
	CHECK_EQ(
	    local_update_ttl(&local, id, CHECK_WARNING, SLICE(""), now, NULL),
	    ERR_OK);
	CHECK_EQ(api_finish(&arrivals), PERSIST_DONE);
	CHECK(slice_is(local_check_find(&local, id)->check.status, "warning"));
	end();
}

static void
test_merged_states_keep_their_order(void)
{
	struct persist_wait waits[3] = { { on_end }, { on_end }, { on_end } };

	begin();
	api_register(3);
	for (size_t i = 0; i < COUNT_OF(waits); i++)
		persist_state(&persist,
		    local_check_find(&local, SLICE("service:api")), &waits[i]);
	CHECK_EQ(persist.merged[SAVED_KIND_STATE].count, 1);
	local_effect(&local, EFFECT_DROP_STATE, SLICE("service:api"), 0);
	drop_all();
	CHECK(!is_there("checks/state", "service:api"));
	local_effect(&local, EFFECT_DROP_STATE, SLICE("service:api"), 0);
	effects_pass();
	state_save();
	CHECK(is_there("checks/state", "service:api"));
	end();
}

/* Two texts with one MD5 hash, published by Marc Stevens in 2024. */
#define TWIN(letter)                   \
	"TEXTCOLLBYfGiJUETHQ4h" letter \
	"cKSMd5zYpgqf1YRDhkmxHkhPWptrkoyz28wnI9V0aHeAuaKnak"

static void
state_save_as(const char *id)
{
	const struct local_check c = { .row.id = slice_of_text(id) };
	struct persist_wait wait = { on_end };

	persist_state(&persist, &c, &wait);
	settle();
	CHECK_EQ(last_end, PERSIST_DONE);
}

static bool
has_sha256_state(const char *id)
{
	return (faccessat(persist.folders[SAVED_KIND_STATE],
		    persist_name_sha256(slice_of_text(id)).text, F_OK, 0) == 0);
}

static void
state_drop(const char *id)
{
	local_effect(&local, EFFECT_DROP_STATE, slice_of_text(id), 0);
	drop_all();
}

/* The first ID loses its name when an operator deletes its file. */
static void
test_a_cached_name_replaces_no_state_of_another_id(void)
{
	char path[256];

	begin();
	state_save_as(TWIN("A"));
	path_of("checks/state", TWIN("A"), path, sizeof(path));
	CHECK_EQ(unlink(path), 0);
	state_save_as(TWIN("E"));
	CHECK(!has_sha256_state(TWIN("E")));
	state_save_as(TWIN("A"));
	CHECK(has_sha256_state(TWIN("A")));
	state_drop(TWIN("A"));
	CHECK(is_there("checks/state", TWIN("E")));
	state_drop(TWIN("E"));
	CHECK(!is_there("checks/state", TWIN("E")));
	CHECK_EQ(persist.names[SAVED_KIND_STATE].count, 0);
	end();
}

static void
restart_in_memory(void)
{
	end();
	begin();
	for (size_t kind = 0; kind < SAVED_KIND_COUNT; kind++) {
		if (persist.folders[kind] >= 0)
			close(persist.folders[kind]);
		persist.folders[kind] = -1;
	}
	load();
}

/* This must be the last test, because the process then stays in memory. */
static void
test_files_in_memory(void)
{
	memory_folder_open(memfd_create("test", 0));
	begin();
	restart_in_memory();
	api_register(3);
	restart_in_memory();
	CHECK(local_service_find(&local, SLICE("api")) != NULL);
	CHECK(local_check_find(&local, SLICE("service:api")) != NULL);
	local_deregister_service(&local, SLICE("api"));
	drop_all();
	restart_in_memory();
	CHECK_EQ(local.services.count + local.checks.count, 0);
	end();
}

int
main(void)
{
	char command[64];

	log_set_level(LOG_LEVEL_NONE);
	if (mkdtemp(folder) == NULL)
		return (1);
	disk = disk_queue_new(EV_DEFAULT);
	RUN(test_files_are_consuls);
	RUN(test_restored_after_a_restart);
	RUN(test_a_restart_changes_no_service_without_tags);
	RUN(test_a_restored_sidecar_is_reaped_with_its_service);
	RUN(test_an_expired_state_is_deleted);
	RUN(test_a_crash_rewrites_no_state);
	RUN(test_a_start_of_the_agent_ends_a_held_state);
	RUN(test_only_a_start_of_the_agent_prolongs_a_ttl);
	RUN(test_files_win);
	RUN(test_what_is_not_restored);
	RUN(test_no_damage_makes_a_service_healthy);
	RUN(test_all_or_nothing);
	RUN(test_a_late_drop_spares_a_registration);
	RUN(test_an_outdated_registration_is_set_back);
	RUN(test_a_drop_that_is_still_listed_repeats_a_registration);
	RUN(test_a_check_whose_service_goes_leaves_no_file);
	RUN(test_a_registration_keeps_a_later_status);
	RUN(test_merged_states_keep_their_order);
	RUN(test_a_cached_name_replaces_no_state_of_another_id);
	RUN(test_files_in_memory);
	snprintf(command, sizeof(command), "rm -rf %s", folder);
	return (system(command) == 0 ? tap_done() : 1);
}
