/* Saves services and checks in the data directory; see persist.h. */
#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "common/codec/json.h"
#include "common/daemon/memory_folder.h"
#include "common/log/log.h"
#include "healthd/core/defaults.h"
#include "healthd/health_types.h"
#include "persist_job.h"

#define LOG_NAME "agent"

void
persist_init(struct persist *p, const char *data_dir,
    const int folders[SAVED_KIND_COUNT], struct disk_queue *disk)
{
	*p = (struct persist){
		.data_dir = data_dir,
		.disk = disk,
		.damages = { .data_dir = data_dir },
		.failing = -1,
	};
	memcpy(p->folders, folders, sizeof(p->folders));
}

bool
persist_saves(const struct persist *p, enum saved_kind kind)
{
	return (p->folders[kind] >= 0 || memory_folder_is_open());
}

/* --- The contents of the files. --- */

/* Consul writes "remote" for definitions of the API, else "local". */
static struct slice
source_text(enum source source)
{
	return (source == SOURCE_API ? SLICE("remote") : SLICE("local"));
}

/* A proxy is saved as it was registered, without its defaults. Nil tags are
 * saved as null, since the catalog would take empty ones for a change. */
static void
service_put(const struct local_service *s, struct buf *json)
{
	struct node_service registered = s->service;
	struct saved_service saved = {
		.token = s->token,
		.service = &registered,
		.source = source_text(s->source),
		.is_sidecar = s->is_sidecar,
		.is_from_local = s->is_from_local,
		.is_from_remote = s->is_from_remote,
		.caller = s->caller,
		.is_always_shared = s->choice == SHARE_ALWAYS,
		.is_never_shared = s->choice == SHARE_NEVER,
	};

	if (s->merge != NULL)
		registered.proxy = s->merge->own;
	json_from_type_nulls(&saved_service_type, &saved, json);
}

static void
check_put(struct local_check *c, struct buf *json)
{
	struct saved_check saved = {
		.check = &c->check,
		.check_type = c->kind == CHECK_MAINTENANCE ? NULL : &c->type,
		.token = c->token,
		.source = source_text(c->source),
	};

	json_from_type_nulls(&saved_check_type, &saved, json);
}

static void
state_put(const struct local_check *c, struct duration left, struct buf *json)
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

	if (c->ttl.expires != 0) {
		saved.prolonged = saved.expires;
		saved.expires = MIN(c->ttl.expires, saved.prolonged);
	}
	json_from_type(&saved_state_type, &saved, json);
}

/* --- Files that follow the tables. --- */

static void
drop_log(struct slice id, const char *why)
{
	log_error(LOG_NAME,
	    "Failed to delete a saved service or check definition",
	    "id=%.*s error=\"%s\"", SLICE_ARGS(id), why);
}

static void
definition_log(struct slice id, const char *why)
{
	log_warn(LOG_NAME, "Failed to save a service or check definition",
	    "id=%.*s error=\"%s\"", SLICE_ARGS(id), why);
}

static void
state_log(struct slice id, const char *why)
{
	log_warn(LOG_NAME, "Failed to save the state of a TTL check",
	    "check=%.*s error=\"%s\"", SLICE_ARGS(id), why);
}

static void
defaults_log(struct slice id, const char *why)
{
	log_error(LOG_NAME,
	    "Failed to save the central configuration defaults of a proxy",
	    "service=%.*s error=\"%s\"", SLICE_ARGS(id), why);
}

/* Returns the job for a file, or NULL if the file is to be left alone. That is
 * so while a registration replaces it: the job would run afterwards, and undo a
 * registration that takes effect only then. */
static struct persist_job *
job_for(struct persist *p, enum saved_kind kind, struct slice id)
{
	struct job_file *arriving =
	    (struct job_file *)table_find(&p->change.files[kind], id);

	if (arriving != NULL)
		arriving->has_skipped_change = true;
	if (arriving != NULL || !persist_saves(p, kind))
		return (NULL);
	return (persist_job_merged(p, kind, id));
}

/* `log` may be NULL. */
static void
drop_with(struct persist *p, enum saved_kind kind, struct slice id,
    failure_log_fn *log)
{
	struct persist_job *job = job_for(p, kind, id);

	if (job == NULL)
		return;
	job->removes = job->is_drop = true;
	job->saves = false;
	job->log = log;
}

static void
drop(struct persist *p, enum saved_kind kind, struct slice id)
{
	drop_with(p, kind, id, drop_log);
}

static bool
is_in_tables(const struct local *l, enum saved_kind kind, struct slice id)
{
	if (kind == SAVED_KIND_CHECK || kind == SAVED_KIND_STATE)
		return (local_check_find(l, id) != NULL);
	return (local_service_find(l, id) != NULL);
}

/* The first failure of each file is in the log already. */
void
persist_drop_again(struct persist *p, const struct local *l)
{
	for (enum saved_kind kind = 0; kind < SAVED_KIND_COUNT; kind++) {
		struct table *failed = &p->undropped[kind];

		for (size_t i = 0; i < failed->count; i++) {
			struct row *row = failed->rows[i];

			if (!is_in_tables(l, kind, row->id))
				drop_with(p, kind, row->id, NULL);
			persist_job_free((struct persist_job *)row);
		}
		table_deinit(failed);
	}
}

static bool
has_undropped(const struct persist *p)
{
	for (size_t kind = 0; kind < SAVED_KIND_COUNT; kind++)
		if (p->undropped[kind].count > 0)
			return (true);
	return (false);
}

void
persist_test(struct persist *p, const struct local *l, struct instant now)
{
	if (p->is_testing || instant_before(now, p->test_at))
		return;
	if (has_undropped(p))
		persist_drop_again(p, l);
	else if (p->failing >= 0)
		persist_job_test(p);
}

/* Returns the empty buffer for the content that a merged job saves. */
static struct buf *
content_of(struct persist_job *job, failure_log_fn *log)
{
	job->saves = true;
	job->log = log;
	buf_reset(&job->files[0].json);
	return (&job->files[0].json);
}

void
persist_state(
    struct persist *p, const struct local_check *c, struct persist_wait *wait)
{
	struct persist_job *job = job_for(p, SAVED_KIND_STATE, c->row.id);

	if (job == NULL) {
		wait->done(wait->arg, PERSIST_DONE, SLICE(""));
		return;
	}
	state_put(c, c->type.ttl, content_of(job, NULL));
	persist_job_await(job, wait);
}

static void
ttl_save(struct persist *p, const struct local_check *c, struct instant now)
{
	struct persist_job *job = job_for(p, SAVED_KIND_STATE, c->row.id);
	struct duration left = SECONDS(0);

	/* Round to the nearest second, as the file has no fractions. */
	if (agenda_has(&c->timer) && instant_before(now, c->timer.due))
		left.ns =
		    instant_since(c->timer.due, now).ns + SECONDS(1).ns / 2;
	if (job != NULL)
		state_put(c, left, content_of(job, state_log));
}

void
persist_ttls(struct persist *p, struct local *l, struct instant now)
{
	for (size_t i = 0; l->has_unsaved_ttls && i < l->checks.count; i++) {
		struct local_check *c = (struct local_check *)l->checks.rows[i];

		/* A held state that was not taken must not apply after a crash.
		 * To delete a file costs far less than to replace it. */
		if (c->ttl.is_held) {
			drop(p, SAVED_KIND_STATE, c->row.id);
			c->ttl = (struct ttl_memory){ .is_unsaved = !slice_is(
							  c->check.status,
							  "critical") };
			buf_reset(&c->last_note);
		}
		if ((c->ttl.is_unsaved || c->ttl.is_prolonged) &&
		    !c->mark.is_deleted)
			ttl_save(p, c, now);
		c->ttl.is_unsaved = c->ttl.is_prolonged = false;
	}
	l->has_unsaved_ttls = false;
}

void
persist_service_again(struct persist *p, struct local_service *s)
{
	struct persist_job *job = job_for(p, SAVED_KIND_SERVICE, s->row.id);

	if (job != NULL)
		service_put(s, content_of(job, definition_log));
}

void
persist_check_again(struct persist *p, struct local_check *c)
{
	struct persist_job *job = job_for(p, SAVED_KIND_CHECK, c->row.id);

	if (job != NULL)
		check_put(c, content_of(job, definition_log));
}

void
persist_defaults(struct persist *p, const struct local_service *s)
{
	const struct saved_defaults saved = { s->row.id, s->merge->defaults };
	struct persist_job *job = job_for(p, SAVED_KIND_DEFAULTS, s->row.id);

	if (job != NULL)
		json_from_type(&saved_defaults_type, &saved,
		    content_of(job, defaults_log));
}

void
persist_drop_defaults(struct persist *p, struct slice id)
{
	drop(p, SAVED_KIND_DEFAULTS, id);
}

void
persist_do(struct persist *p, const struct effect *e)
{
	struct slice id = buf_slice(&e->id);

	switch (e->kind) {
	case EFFECT_DROP_SERVICE:
		drop(p, SAVED_KIND_SERVICE, id);
		break;
	case EFFECT_DROP_CHECK:
		drop(p, SAVED_KIND_CHECK, id);
		break;
	case EFFECT_DROP_STATE:
		drop(p, SAVED_KIND_STATE, id);
		break;
	case EFFECT_RUN:
	case EFFECT_CANCEL:
	case EFFECT_HANGS:
	case EFFECT_REAP:
		break;
	}
}

/* --- Changes of definitions. --- */

/* Makes the file of a registration that takes no effect agree with the tables
 * again. */
static void
file_restore(struct persist *p, const struct local *l, const struct job_file *f)
{
	struct local_service *s = local_service_find(l, f->row.id);
	struct local_check *c = local_check_find(l, f->row.id);

	if (f->kind == SAVED_KIND_SERVICE && s != NULL &&
	    s->source != SOURCE_FILE)
		persist_service_again(p, s);
	else if (f->kind == SAVED_KIND_CHECK && c != NULL &&
		 c->source != SOURCE_FILE && !c->is_stand_in)
		persist_check_again(p, c);
	else
		drop(p, f->kind, f->row.id);
}

/* Returns whether a check is registered on its own, and its service has been
 * removed meanwhile. */
static bool
has_lost_service(const struct persist_change *change)
{
	const struct arrivals *a = change->arrivals;
	struct slice id;

	if (a == NULL || a->service != NULL)
		return (false);
	id = a->checks[0]->check.service_id;
	return (id.size > 0 && local_service_find(change->local, id) == NULL);
}

/* Returns whether an effect that is not carried out yet will delete a file of
 * the registration. job_for() can spare the file only while the change is open,
 * and a service may be reaped in the turn in which the change ends. */
static bool
has_listed_drop(const struct persist_change *change)
{
	const struct local *l = change->local;

	for (size_t i = 0; l != NULL && i < l->effect_count; i++) {
		const struct effect *e = &l->effects[i];
		enum saved_kind kind = e->kind == EFFECT_DROP_SERVICE
					   ? SAVED_KIND_SERVICE
					   : SAVED_KIND_CHECK;

		if ((e->kind == EFFECT_DROP_SERVICE ||
			e->kind == EFFECT_DROP_CHECK) &&
		    table_find(&change->files[kind], buf_slice(&e->id)) != NULL)
			return (true);
	}
	return (false);
}

static void
change_end(void *arg, enum persist_end end, struct slice why)
{
	struct persist *p = arg;
	struct persist_change change = p->change;

	p->change = (struct persist_change){};
	if (end == PERSIST_DONE &&
	    (change.is_outdated || has_lost_service(&change) ||
		has_listed_drop(&change)))
		end = PERSIST_OUTDATED;
	for (size_t kind = 0; kind < SAVED_KIND_COUNT; kind++) {
		for (size_t i = 0; i < change.files[kind].count; i++) {
			const struct job_file *f =
			    (struct job_file *)change.files[kind].rows[i];

			if (end == PERSIST_OUTDATED ||
			    (end == PERSIST_FAILED && f->has_skipped_change))
				file_restore(p, change.local, f);
		}
		table_deinit(&change.files[kind]);
	}
	change.done(change.arg, end, why);
}

static void
change_start(struct persist_job *job, persist_fn *done, void *arg)
{
	struct persist_change *change = &job->persist->change;

	assert(!change->is_open);
	change->is_open = true;
	change->done = done;
	change->arg = arg;
	change->wait = (struct persist_wait){ change_end, job->persist };
	persist_job_await(job, &change->wait);
	persist_job_start(job);
}

/* Returns the empty buffer for a file of a registration. A sidecar may repeat
 * the ID of a check of its service, and then replaces that check. */
static struct buf *
arrival_add(struct persist_job *job, enum saved_kind kind, struct slice id)
{
	struct table *files = &job->persist->change.files[kind];
	struct job_file *f = (struct job_file *)table_find(files, id);

	if (f == NULL) {
		f = persist_job_add_file(job, kind, id);
		table_insert(files, &f->row);
	}
	buf_reset(&f->json);
	return (&f->json);
}

/* A service follows its checks: if a crash comes between, loading drops the
 * checks, which lack their service. */
static void
arrivals_add(struct persist_job *job, const struct arrivals *a)
{
	for (size_t i = 0; i < a->check_count; i++)
		check_put(a->checks[i],
		    arrival_add(job, SAVED_KIND_CHECK, a->checks[i]->row.id));
	if (a->service != NULL)
		service_put(a->service,
		    arrival_add(job, SAVED_KIND_SERVICE, a->service->row.id));
}

void
persist_arrivals(struct persist *p, const struct local *l,
    const struct arrivals *parts, size_t count, persist_fn *done, void *arg)
{
	struct persist_job *job;
	size_t capacity = count;

	for (size_t i = 0; i < count; i++)
		capacity += parts[i].check_count;
	job = persist_job_new(p, capacity);
	job->saves = true;
	for (size_t i = 0; i < count; i++)
		arrivals_add(job, &parts[i]);
	p->change.local = l;
	p->change.arrivals = parts;
	change_start(job, done, arg);
}

void
persist_check(
    struct persist *p, struct local_check *c, persist_fn *done, void *arg)
{
	struct persist_job *job;

	job = persist_job_new(p, 1);
	job->saves = true;
	check_put(
	    c, &persist_job_add_file(job, SAVED_KIND_CHECK, c->row.id)->json);
	change_start(job, done, arg);
}

void
persist_remove(struct persist *p, enum saved_kind kind, struct slice id,
    persist_fn *done, void *arg)
{
	struct persist_job *job;

	job = persist_job_new(p, 1);
	job->removes = job->syncs_removal = true;
	persist_job_add_file(job, kind, id);
	change_start(job, done, arg);
}

void
persist_outdate(struct persist *p)
{
	p->change.is_outdated = p->change.is_open;
}
