/* Restarts of daemons that died, hang or flood the launcher. */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/daemon/listen.h"
#include "common/log/log.h"
#include "proconsul/launcher/children.h"
#include "tests/lib/tap.h"

#define MS INT64_C(1000000)

static int64_t
delay_ms(const struct child *child, struct instant now)
{
	return (instant_since(child->restart_at, now).ns / MS);
}

/* The child starts now, lives this long, and dies. */
static int64_t
life_of(struct child *child, struct instant *now, int64_t lived_ms)
{
	child->started = *now;
	now->ns += lived_ms * MS;
	child_died(child, *now);
	return (delay_ms(child, *now));
}

static void
test_first_death(void)
{
	struct child child = { .restart_at = INSTANT_NEVER };
	struct instant now = { 1000 * MS };

	CHECK_EQ(life_of(&child, &now, 1), 0);
	CHECK_EQ(child.pid, 0);
}

/* The delay stays below a second, however often the daemon dies. */
static void
test_backoff(void)
{
	static const int64_t expected[] = { 0, 50, 100, 200, 400, 400 };
	struct child child = { .restart_at = INSTANT_NEVER };
	struct instant now = { 1000 * MS };
	size_t i;

	for (i = 0; i < sizeof(expected) / sizeof(expected[0]); i++)
		CHECK_EQ(life_of(&child, &now, 10), expected[i]);
	for (i = 0; i < 100; i++)
		CHECK_EQ(life_of(&child, &now, 10), 400);
}

static void
test_long_life(void)
{
	struct child child = { .restart_at = INSTANT_NEVER };
	struct instant now = { 1000 * MS };
	size_t i;

	for (i = 0; i < 10; i++)
		life_of(&child, &now, 10);
	CHECK_EQ(life_of(&child, &now, 5000), 0);
	CHECK_EQ(life_of(&child, &now, 10), 0);
	CHECK_EQ(life_of(&child, &now, 10), 50);
}

static void
test_ready(void)
{
	struct children children;
	enum daemon_id id;

	children_init(&children);
	CHECK_EQ(children_count_running(&children), 0);
	for (id = 0; id < DAEMON_COUNT; id++) {
		CHECK(!children_are_ready(&children));
		children.items[id].has_been_ready = true;
		children.items[id].pid = (int)id + 100000000;
	}
	CHECK(children_are_ready(&children));
	CHECK_EQ(children_count_running(&children), DAEMON_COUNT);
	CHECK(children_find(&children, 100000000 + DAEMON_httpd) ==
	      &children.items[DAEMON_httpd]);
	CHECK(children_find(&children, 1) == NULL);
}

static pid_t
sleeper(void)
{
	pid_t pid = fork();

	if (pid == 0) {
		pause();
		_exit(0);
	}
	return (pid);
}

/* A daemon is watched from its first WATCHDOG=1 on. */
static void
test_hanging_daemon_is_killed(void)
{
	struct children c;
	struct instant now = { 1000 * MS };
	struct child *child;
	int status;

	children_init(&c);
	child = &c.items[DAEMON_httpd];
	child->pid = sleeper();
	CHECK_EQ(children_watch(&c, now).ns, INSTANT_NEVER.ns);
	child_is_alive(child, now);
	for (unsigned i = 0; i < 4; i++) {
		struct instant next = children_watch(&c, now);

		CHECK_EQ(next.ns, now.ns + WATCHDOG_TIME.ns / 4);
		CHECK_EQ(waitpid(child->pid, &status, WNOHANG), 0);
		now = next;
	}
	kill(child->pid, SIGSTOP);
	children_watch(&c, now);
	CHECK_EQ(waitpid(child->pid, &status, 0), child->pid);
	CHECK(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);
	child_died(child, now);
	CHECK_EQ(children_watch(&c, now).ns, INSTANT_NEVER.ns);
}

static void
test_a_daemon_that_outlives_its_abort_is_killed(void)
{
	struct children c;
	struct instant now = { 1000 * MS };
	struct child *child = &c.items[DAEMON_httpd];
	int status;

	children_init(&c);
	signal(SIGABRT, SIG_IGN);
	child->pid = sleeper();
	signal(SIGABRT, SIG_DFL);
	child_is_alive(child, now);
	now = instant_add(now, WATCHDOG_TIME);
	CHECK_EQ(children_watch(&c, now).ns, now.ns + ABORT_TIME.ns);
	CHECK_EQ(children_watch(&c, now).ns, now.ns + ABORT_TIME.ns);
	CHECK_EQ(waitpid(child->pid, &status, WNOHANG), 0);
	now = instant_add(now, ABORT_TIME);
	CHECK_EQ(children_watch(&c, now).ns, INSTANT_NEVER.ns);
	CHECK_EQ(waitpid(child->pid, &status, 0), child->pid);
	CHECK(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
}

/* If the launcher itself was stopped, the time of all daemons starts again. */
static void
test_a_late_launcher_kills_nobody(void)
{
	struct children c;
	struct instant now = { 1000 * MS };
	struct child *child;
	int status;

	children_init(&c);
	child = &c.items[DAEMON_httpd];
	child->pid = sleeper();
	child_is_alive(child, now);
	now = children_watch(&c, now);
	now = instant_add(now, SECONDS(100));
	children_watch(&c, now);
	CHECK_EQ(waitpid(child->pid, &status, WNOHANG), 0);
	CHECK_EQ(child->alive_at.ns, now.ns);
	kill(child->pid, SIGKILL);
	waitpid(child->pid, &status, 0);
}

/* A daemon that fills the queue is killed, and not the others, whose datagrams
 * were lost. */
static void
test_flooding_daemon_is_killed(void)
{
	struct children c;
	struct instant now = { 1000 * MS };
	struct child *flooder, *other;
	int status;

	children_init(&c);
	flooder = &c.items[DAEMON_httpd];
	other = &c.items[DAEMON_raftd];
	flooder->pid = sleeper();
	other->pid = sleeper();
	child_is_alive(flooder, now);
	child_is_alive(other, now);
	flooder->said = other->said = SAID_MAX;
	now = children_watch(&c, now);
	CHECK_EQ(waitpid(flooder->pid, &status, WNOHANG), 0);
	CHECK_EQ(flooder->said, 0);
	for (unsigned i = 0; i < 4; i++) {
		flooder->said = i == 3 ? SAID_MAX + 1 : 1;
		now = children_watch(&c, now);
	}
	CHECK_EQ(waitpid(flooder->pid, &status, 0), flooder->pid);
	CHECK(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
	CHECK_EQ(waitpid(other->pid, &status, WNOHANG), 0);
	kill(other->pid, SIGKILL);
	waitpid(other->pid, &status, 0);
}

/* The daemon sends this text, with a descriptor unless that is -1. */
static void
say(struct children *c, const struct child *child, const char *text, int fd,
    struct instant now)
{
	struct notify_message m = {
		.sender.pid = child->pid, .fds = { fd }, .fd_count = fd >= 0
	};

	snprintf(m.text, sizeof(m.text), "%s", text);
	(void)children_hear(c, &m, now);
	notify_message_deinit(&m);
}

/* A SIGTERM that the launcher did not send ends a daemon, but only after a
 * moment. */
static void
test_end_later(void)
{
	struct children c;
	struct instant now = { 1000 * MS };
	struct child *child;
	int status;

	children_init(&c);
	CHECK_EQ(children_end(&c, now).ns, INSTANT_NEVER.ns);
	child = &c.items[DAEMON_httpd];
	child->pid = sleeper();
	say(&c, child, NOTIFY_RESTART, -1, now);
	CHECK_EQ(children_end(&c, now).ns, now.ns + END_DELAY.ns);
	CHECK_EQ(waitpid(child->pid, &status, WNOHANG), 0);
	now = instant_add(now, END_DELAY);
	CHECK_EQ(children_end(&c, now).ns, INSTANT_NEVER.ns);
	CHECK_EQ(waitpid(child->pid, &status, 0), child->pid);
	CHECK(WIFSIGNALED(status) && WTERMSIG(status) == SIGTERM);
}

static void
test_planned_ends_cause_no_delay(void)
{
	struct child child = { .restart_at = INSTANT_NEVER };
	struct instant now = { 1000 * MS };

	for (unsigned i = 0; i < 1000; i++) {
		child_begin(&child, 1, now);
		child_ended(&child, now);
		CHECK_EQ(delay_ms(&child, now), 0);
	}
	CHECK_EQ(life_of(&child, &now, 10), 0);
}

static bool
is_open(int fd)
{
	return (fcntl(fd, F_GETFD) >= 0);
}

static void
test_sockets_are_held_for_a_while(void)
{
	struct children c;
	struct instant now = { 1000 * MS };
	struct child *child = &c.items[DAEMON_httpd];
	int fd = listen_tcp("127.0.0.1", 0, "HTTP", false);

	children_init(&c);
	child_begin(child, 100000000, now);
	say(&c, child, NOTIFY_STORE, fd, now);
	CHECK_EQ(children_expire(&c, now).ns, INSTANT_NEVER.ns);
	child_died(child, now);
	/* Replacements that die at their start gain no time. */
	child_begin(child, 100000001, now);
	child_died(child, instant_add(now, SECONDS(1)));
	CHECK_EQ(children_expire(&c, now).ns, now.ns + HOLD_TIME.ns);
	CHECK(is_open(fd));
	children_expire(&c, instant_add(now, HOLD_TIME));
	CHECK(!is_open(fd));
}

/* A daemon that has served clients may have been taken over. */
static void
test_only_listeners_of_a_starting_daemon_are_held(void)
{
	struct children c;
	struct instant now = { 1000 * MS };
	struct child *child = &c.items[DAEMON_dnsd];
	int held = listen_udp("127.0.0.1", 0, "DNS", false);
	int late = listen_udp("127.0.0.1", 0, "DNS", false);
	int file = open("/dev/null", O_RDONLY);

	children_init(&c);
	child_begin(child, 100000000, now);
	say(&c, child, NOTIFY_STORE, held, now);
	say(&c, child, NOTIFY_STORE, file, now);
	say(&c, child, "READY=1", -1, now);
	say(&c, child, NOTIFY_STORE, late, now);
	say(&c, child, NOTIFY_RELEASE, -1, now);
	CHECK(is_open(held));
	CHECK(!is_open(file));
	CHECK(!is_open(late));
	children_release(&c);
	CHECK(!is_open(held));
}

int
main(void)
{
	log_set_level(LOG_LEVEL_NONE);
	setrlimit(RLIMIT_CORE, &(struct rlimit){ 0, 0 });
	RUN(test_first_death);
	RUN(test_backoff);
	RUN(test_long_life);
	RUN(test_ready);
	RUN(test_hanging_daemon_is_killed);
	RUN(test_a_daemon_that_outlives_its_abort_is_killed);
	RUN(test_a_late_launcher_kills_nobody);
	RUN(test_flooding_daemon_is_killed);
	RUN(test_end_later);
	RUN(test_planned_ends_cause_no_delay);
	RUN(test_sockets_are_held_for_a_while);
	RUN(test_only_listeners_of_a_starting_daemon_are_held);
	return (tap_done());
}
