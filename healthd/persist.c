/* Saves services and checks in the data directory; see persist.h. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/disk_wait.h"
#include "common/base/file.h"
#include "common/base/xmalloc.h"
#include "common/codec/json.h"
#include "common/log/log.h"
#include "common/metrics/duty.h"
#include "health_types.h"
#include "healthd/core/defaults.h"
#include "healthd/core/probe_text.h"
#include "persist.h"
#include "persist_name.h"

#define LOG_NAME   "agent"
#define TEST_PAUSE SECONDS(8) /* longer than the patience of the duty */
#define TEST_BYTES 4096

void
persist_init(struct persist *p, const char *data_dir,
    const int folders[SAVED_KIND_COUNT])
{
	*p = (struct persist){
		.services = folders[SAVED_KIND_SERVICE],
		.checks = folders[SAVED_KIND_CHECK],
		.states = folders[SAVED_KIND_STATE],
		.defaults = folders[SAVED_KIND_DEFAULTS],
		.damages = { .data_dir = p->data_dir },
		.failing = -1,
	};
	snprintf(p->data_dir, sizeof(p->data_dir), "%s", data_dir);
}

/* --- The duty. --- */

/* Report how a change in a folder has ended; `error` is 0 or an errno. */
static void
outcome_report(struct persist *p, int folder, int error)
{
	if (error != 0) {
		p->failing = folder;
		p->test_at = instant_add(instant_now(), TEST_PAUSE);
		duty_fail(DUTY_SAVE_REGISTRATIONS, "%s: %s", p->data_dir,
		    strerror(error));
	} else if (folder == p->failing) {
		p->failing = -1;
		duty_succeed(DUTY_SAVE_REGISTRATIONS);
	}
}

void
persist_test(struct persist *p, struct instant now)
{
	static const uint8_t zeros[TEST_BYTES];
	struct file_update update = { p->failing, "test", DRAFT_REUSED, 0600 };

	if (p->failing < 0 || instant_before(now, p->test_at))
		return;
	outcome_report(p, p->failing,
	    file_draft(&update, slice(zeros, sizeof(zeros))) ? 0 : errno);
	file_discard(&update);
}

/* --- Files. --- */

struct file {
	int folder;	 /* lent */
	struct slice id; /* lent */
	struct persist_name name;
	struct row by_name;
	struct buf json;
	bool is_volatile; /* not synced, so a power cut may lose it */
};

/* Note that the file of an ID has been replaced or deleted. */
static void
damage_end(struct persist *p, int folder, struct slice id)
{
	enum saved_kind kind = folder == p->services ? SAVED_KIND_SERVICE
			       : folder == p->checks ? SAVED_KIND_CHECK
			       : folder == p->states ? SAVED_KIND_STATE
						     : SAVED_KIND_DEFAULTS;

	damage_forget(&p->damages, damage_of(&p->damages, kind, id));
}

/* Write all files before renaming the first: if the disk is full, all old ones
 * stay. */
static enum err
files_save(struct persist *p, struct file *files, size_t count, struct buf *why)
{
	struct file_update *updates = xcalloc(count, sizeof(*updates));
	int error = 0;

	for (size_t i = 0; i < count && error == 0; i++) {
		updates[i] =
		    (struct file_update){ files[i].folder, files[i].name.text,
			    DRAFT_REUSED, 0600, files[i].is_volatile };
		if (!file_draft(&updates[i], buf_slice(&files[i].json))) {
			error = errno;
			outcome_report(p, files[i].folder, error);
		}
	}
	for (size_t i = 0; i < count && error == 0; i++) {
		error = file_commit(&updates[i]) ? 0 : errno;
		outcome_report(p, files[i].folder, error);
	}
	for (size_t i = 0; i < count; i++) {
		if (error != 0)
			file_discard(&updates[i]);
		else
			damage_end(p, files[i].folder, files[i].id);
		buf_deinit(&files[i].json);
	}
	free(updates);
	if (error == 0)
		return (ERR_OK);
	buf_put_text(why, "cannot save it in the data directory: ");
	probe_errno_text(error, why);
	return (ERR_IO);
}

static struct file
file_of(
    int folder, struct slice id, const struct type *type, const void *object)
{
	struct file f = { folder, id, persist_name_find(folder, id) };

	json_from_type(type, object, &f.json);
	return (f);
}

/* Rename the file if one that is saved with it has taken its name. */
static void
file_set_apart(struct file *f, struct table *names)
{
	if (table_find(names, slice_of_text(f->name.text)) != NULL)
		f->name = persist_name_sha256(f->id);
	f->by_name.id = slice_of_text(f->name.text);
	table_insert(names, &f->by_name);
}

static bool
file_remove(int folder, struct persist_name name, bool is_volatile)
{
	bool is_gone;

	disk_wait_begin();
	if (unlinkat(folder, name.text, 0) != 0)
		is_gone = errno == ENOENT;
	else
		is_gone = is_volatile || fsync(folder) == 0;
	disk_wait_end();
	return (is_gone);
}

/* If an ID has a file under each name, the outdated one goes first, so that a
 * crash in between cannot bring it back. */
static enum err
drop(struct persist *p, int folder, struct slice id, bool is_volatile,
    struct buf *why)
{
	int error;

	if (folder < 0 ||
	    (file_remove(folder, persist_name_sha256(id), is_volatile) &&
		file_remove(
		    folder, persist_name_find(folder, id), is_volatile))) {
		damage_end(p, folder, id);
		return (ERR_OK);
	}
	error = errno;
	outcome_report(p, folder, error);
	buf_put_text(why, "cannot remove it from the data directory: ");
	probe_errno_text(error, why);
	return (ERR_IO);
}

static void
drop_or_log(struct persist *p, int folder, struct slice id)
{
	struct buf why = { 0 };

	if (drop(p, folder, id, true, &why) != ERR_OK)
		log_error(LOG_NAME, "Failed to drop a saved definition",
		    "id=%.*s error=\"%s\"", SLICE_ARGS(id), buf_text(&why));
	buf_deinit(&why);
}

/* --- The contents of the files. --- */

/* Consul writes "remote" for definitions of the API, else "local". */
static struct slice
source_text(enum source source)
{
	return (source == SOURCE_API ? SLICE("remote") : SLICE("local"));
}

static struct file
service_file(const struct persist *p, struct local_service *s)
{
	struct saved_service saved = {
		.token = s->token,
		.service = &s->service,
		.source = source_text(s->source),
		.is_from_local = s->is_from_local,
		.is_from_remote = s->is_from_remote,
		.caller = s->caller,
		.is_always_shared = s->choice == SHARE_ALWAYS,
		.is_never_shared = s->choice == SHARE_NEVER,
	};

	return (file_of(p->services, s->row.id, &saved_service_type, &saved));
}

static struct file
check_file(const struct persist *p, struct local_check *c)
{
	struct saved_check saved = {
		.check = &c->check,
		.check_type = c->kind == CHECK_MAINTENANCE ? NULL : &c->type,
		.token = c->token,
		.source = source_text(c->source),
	};

	return (file_of(p->checks, c->row.id, &saved_check_type, &saved));
}

static struct file
state_file(
    const struct persist *p, const struct local_check *c, struct duration left)
{
	/* A hold does not outlast a crash, so the file has the true result. */
	bool is_held = agenda_has(&c->hold.timer);
	struct saved_state saved = {
		.check_id = c->row.id,
		.output =
		    is_held ? buf_slice(&c->hold.output) : c->check.output,
		.status = is_held
			      ? slice_of_text(check_status_text(c->hold.status))
			      : c->check.status,
		.expires = wall_now().seconds + left.ns / SECONDS(1).ns,
		.is_of_registration = !c->ttl.has_heartbeat,
	};
	struct file file =
	    file_of(p->states, c->row.id, &saved_state_type, &saved);

	/* Heartbeats are frequent, and the next one replaces a lost state. */
	file.is_volatile = true;
	return (file);
}

enum err
persist_arrivals(struct persist *p, const struct arrivals *a, struct buf *why)
{
	struct file *files;
	struct table names = { 0 };
	size_t count = 0;
	enum err err;

	if (p->services < 0)
		return (ERR_OK);
	files = xcalloc(a->check_count + 1, sizeof(*files));
	for (; count < a->check_count; count++) {
		files[count] = check_file(p, a->checks[count]);
		file_set_apart(&files[count], &names);
	}
	table_deinit(&names);
	/* The service is last: if a crash comes between, loading drops the
	 * checks, which lack their service. */
	if (a->service != NULL)
		files[count++] = service_file(p, a->service);
	err = files_save(p, files, count, why);
	free(files);
	return (err);
}

enum err
persist_check(struct persist *p, struct local_check *c, struct buf *why)
{
	struct file file;

	if (p->checks < 0)
		return (ERR_OK);
	file = check_file(p, c);
	return (files_save(p, &file, 1, why));
}

enum err
persist_state(struct persist *p, const struct local_check *c, struct buf *why)
{
	struct file file;

	if (p->states < 0)
		return (ERR_OK);
	file = state_file(p, c, c->type.ttl);
	return (files_save(p, &file, 1, why));
}

static void
ttl_save(struct persist *p, const struct local_check *c, struct instant now)
{
	struct duration left = SECONDS(0);
	struct buf why = { 0 };
	struct file file;

	/* Round to the nearest second, as the file has no fractions. */
	if (agenda_has(&c->timer) && instant_before(now, c->timer.due))
		left.ns =
		    instant_since(c->timer.due, now).ns + SECONDS(1).ns / 2;
	file = state_file(p, c, left);
	if (files_save(p, &file, 1, &why) != ERR_OK)
		log_warn(LOG_NAME, "Failed to save the state of a TTL check",
		    "check=%.*s error=\"%s\"", SLICE_ARGS(c->row.id),
		    buf_text(&why));
	buf_deinit(&why);
}

void
persist_ttls(struct persist *p, struct local *l, struct instant now)
{
	for (size_t i = 0; l->has_unsaved_ttls && i < l->checks.count; i++) {
		struct local_check *c = (struct local_check *)l->checks.rows[i];

		/* A held state that was not taken must not apply after a crash.
		 * To delete a file costs far less than to replace it. */
		if (c->ttl.is_held) {
			drop_or_log(p, p->states, c->row.id);
			c->ttl.is_unsaved =
			    !slice_is(c->check.status, "critical");
		}
		if (c->ttl.is_unsaved && !c->mark.is_deleted && p->states >= 0)
			ttl_save(p, c, now);
		c->ttl.is_unsaved = c->ttl.is_held = false;
	}
	l->has_unsaved_ttls = false;
}

void
persist_defaults(struct persist *p, const struct local_service *s)
{
	const struct saved_defaults saved = { s->row.id, s->merge->defaults };
	struct buf why = { 0 };
	struct file file;

	if (p->defaults < 0)
		return;
	file = file_of(p->defaults, s->row.id, &saved_defaults_type, &saved);
	/* One entry can change the files of all proxies at once. */
	file.is_volatile = true;
	if (files_save(p, &file, 1, &why) != ERR_OK)
		log_error(LOG_NAME, "Failed to save the defaults of a proxy",
		    "service=%.*s error=\"%s\"", SLICE_ARGS(s->row.id),
		    buf_text(&why));
	buf_deinit(&why);
}

enum err
persist_drop_service(struct persist *p, struct slice id, struct buf *why)
{
	return (drop(p, p->services, id, false, why));
}

enum err
persist_drop_check(struct persist *p, struct slice id, struct buf *why)
{
	return (drop(p, p->checks, id, false, why));
}

/* --- Effects. --- */

void
persist_drop_defaults(struct persist *p, struct slice id)
{
	drop_or_log(p, p->defaults, id);
}

void
persist_do(struct persist *p, const struct effect *e)
{
	struct slice id = buf_slice(&e->id);

	switch (e->kind) {
	case EFFECT_DROP_SERVICE:
		drop_or_log(p, p->services, id);
		break;
	case EFFECT_DROP_CHECK:
		drop_or_log(p, p->checks, id);
		break;
	case EFFECT_DROP_STATE:
		drop_or_log(p, p->states, id);
		break;
	case EFFECT_RUN:
	case EFFECT_CANCEL:
	case EFFECT_HANGS:
	case EFFECT_REAP:
		break;
	}
}
