/*
 * `proconsul audit`: compares what the daemons of a local agent do with what
 * is declared of them in wiring.h and the configuration.
 *
 *	audit.c           the command: its flags, and the order of the work
 *	audit_local_agent.c  finds the agents that run, and their processes
 *	audit_look.c      reads what /proc shows of one process
 *	audit_sockets.c   finds the sockets that processes hold, and who holds
 *	                  the other ends
 *	audit_holders.c   finds other processes that hold sockets of daemons
 *	audit_parents_find.c  finds the launcher, the readers or the keeper
 *	audit_parse.c     parses files of /proc                           (core)
 *	audit_places.c    looks at the folders and files of the agent
 *	audit_mounts.c    finds the mounts through which a parent may write
 *	audit_access.c    answers who else can change or read a path
 *	audit_trust.c     decides which users do not count for that
 *	audit_programs.c  asks it of the programs
 *	audit_files.c     asks it of the configuration and the files of TLS
 *	audit_config.c    gets the configuration that the daemons run on
 *	audit_declare.c   works out what is declared of each process
 *	audit_process.c   compares a process with its declaration         (core)
 *	audit_things.c    compares its files and sockets                  (core)
 *	audit_record.c    compares the privileges that it recorded        (core)
 *	audit_edges.c     compares folders, and the ends of edges         (core)
 *	audit_held.c      checks that holders take no input               (core)
 *	audit_parents.c   compares a parent with its row                  (core)
 *	audit_ca.c        checks what guards the key of Connect's CA      (core)
 *	audit_enroll.c    shows who holds the secrets of enrollment
 *	audit_report.c    collects the lines of the report                (core)
 *	audit_secrets.c   lists the secrets that each process gets
 *	audit_words.c     words the lines of the report for people
 *	audit_brief.c     sums up a process for its row of the screen
 *	audit_screen.c    prints the screen with which a report begins
 *	audit_print.c     prints the details, and the report as JSON
 *	audit_tables.c    prints the declaration alone
 *
 * Memory  all of it lives in the arena of the run
 * Source  wiring.h, rpc_methods.h, powers_record.h; proc(5), sock_diag(7)
 */
#ifndef PROCONSUL_AUDIT_H
#define PROCONSUL_AUDIT_H

#include <sys/types.h>

#include "audit_access.h"
#include "common/base/arena.h"
#include "common/config/config.h"
#include "common/config/config_flags.h"
#include "common/daemon/privsep/powers_record.h"
#include "common/daemon/privsep/privsep_parents.h"
#include "common/base/wiring.h"

#define AUDIT_SUBJECTS	       (DAEMON_COUNT + HELPER_COUNT)
#define AUDIT_FINDER	       (DAEMON_COUNT + HELPER_finder) /* its subject */
#define AUDIT_STREAMS	       3     /* standard input, output and error */
#define AUDIT_PROCESSES_MAX    64    /* of one agent */
#define AUDIT_LOCAL_AGENTS_MAX 64    /* of one machine */
#define AUDIT_THREADS_MAX      4096  /* of one process */
#define AUDIT_HANDLES_MAX      65536 /* of one process */
#define AUDIT_TEXT_MAX	       (1024 * 1024) /* of one file of /proc */
/* If any of these limits is reached, a line of the report says so. */
#define AUDIT_CANDIDATES_MAX 65536 /* processes with names like ours */

/* The number that the kernel has inside for a dev_t; needs sys/sysmacros.h. */
#define AUDIT_DEVICE(device) (major(device) << 20 | minor(device))

/* --- What comes out. --- */

enum audit_verdict {
	AUDIT_SAME,
	AUDIT_DIFFERENT,
	AUDIT_NOTE,   /* worth knowing, but no difference */
	AUDIT_UNSEEN, /* we may not look, or did not see all */
};

struct audit_line {
	enum audit_verdict verdict;
	const char *what; /* "user", "open file" */
	const char *declared;
	const char *found;
	const char *hint; /* what to do, or why; "" if there is none */
	unsigned count;	  /* how often the very same was found */
	/* `found` comes from a daemon's own record, and not from the kernel. */
	bool is_self_reported;
};

/* The cells of a process's row in the screen. Lists have commas. */
struct audit_brief {
	const char *user; /* NULL: the block has no row */
	const char *capabilities, *network, *writes, *secrets;
	/* Printed below the table; NULL if the cell says it all. */
	const char *capability_names;
	bool is_weak; /* it runs as root, or lacks a part of its sandbox */
};

struct audit_block {
	const char *kind; /* "daemon", "parent", "holder", "edge" and others */
	const char *name;
	pid_t pid; /* 0: no process */
	struct audit_brief brief;
	bool
	    is_outdated; /* a parent of another release, with more privileges */
	struct audit_line *lines;
	size_t count, capacity;
};

struct audit_report {
	struct arena *arena; /* lent */
	const char *run_dir;
	const char *data_dir; /* "" with -dev */
	/* Something is absent that a restart would explain. */
	bool is_changing;
	bool lacks_privilege; /* we do, so some facts are unseen */
	const char
	    *exposure; /* the first secret that others can read, or NULL */
	struct audit_block *blocks;
	size_t count, capacity;
};

struct audit_block *audit_block_add(struct audit_report *, const char *kind,
    const char *name, pid_t pid); /* lent until the next one */
/* Add a line to the last block. If an equal one is there, its count grows. */
void audit_add(struct audit_report *, enum audit_verdict, const char *what,
    const char *declared, const char *found, const char *hint);
/* The same for a value that was found in a daemon's own record. */
void audit_add_self_reported(struct audit_report *, enum audit_verdict,
    const char *what, const char *declared, const char *found,
    const char *hint);
size_t audit_block_count(const struct audit_block *, enum audit_verdict);
size_t audit_count(const struct audit_report *, enum audit_verdict);
char *audit_text(struct arena *, const char *format, ...) PRINTF_LIKE(2, 3);
/* Returns an absolute path without its last name. */
const char *audit_folder_of(struct arena *, const char *path);
/* Returns whether a path is this folder, or lies below it. */
bool audit_is_below(const char *path, const char *folder);

/* --- What is found. --- */

enum audit_set {
	AUDIT_INHERITABLE,
	AUDIT_PERMITTED,
	AUDIT_EFFECTIVE,
	AUDIT_BOUNDING,
	AUDIT_AMBIENT,
	AUDIT_SETS
};

struct audit_thread {
	pid_t id;
	pid_t parent;
	uint32_t uids[4]; /* real, effective, saved, file system */
	uint32_t gids[4];
	const char *groups; /* "61406", "none" */
	uint64_t capabilities[AUDIT_SETS];
	int no_new_privs;      /* -1: the kernel does not show it */
	int seccomp;	       /* 0 none, 1 strict, 2 filter */
	uint64_t filter_count; /* 0 before Linux 5.9 */
};

enum audit_family {
	AUDIT_UNKNOWN, /* in none of the kernel's tables that we read */
	AUDIT_TCP,
	AUDIT_UDP,
	AUDIT_UNIX,
};

struct audit_socket {
	uint64_t inode;
	enum audit_family family;
	bool is_listening;
	bool is_datagram;    /* only for UNIX */
	const char *address; /* "127.0.0.1"; of UNIX its path, or "" */
	const char *remote;
	int port, remote_port;
	/* Only for UNIX sockets, if the kernel tells: */
	bool knows_peer;
	uint64_t file; /* device and inode of its path; 0: unknown */
	uint64_t peer; /* inode; 0: none */
	const char *peer_path;
	pid_t peer_pid; /* a process that holds it; 0: unknown */
	pid_t holder;	/* likewise, of this end */
};

/* An open descriptor, or a shared mapping of a file. */
struct audit_handle {
	int number; /* -1: a mapping */
	bool reads, writes;
	bool is_inherited;  /* lacks O_CLOEXEC, which our programs always set */
	bool is_awaited;    /* a holder waits for input on it */
	const char *target; /* as /proc shows it */
	const struct audit_socket *socket; /* NULL: none */
	/* For a socket that is in no table, like "TCPv6"; NULL: unknown. */
	const char *protocol;
};

struct audit_limit {
	const char *name; /* as powers_record.h has it */
	uint64_t soft, hard;
};

struct audit_process {
	pid_t pid;
	size_t subject;	  /* enum daemon_id, or DAEMON_COUNT + enum helper_id */
	const char *name; /* only of a holder, which has no subject */
	pid_t parent;
	bool is_young;	   /* started only seconds before it was examined */
	bool has_launcher; /* its parent is `proconsul agent` */
	bool could_bound;  /* and that launcher has CAP_SETPCAP */
	struct audit_thread *threads;
	size_t thread_count;
	const char *threads_why; /* why some are missing; NULL: none is */
	uint32_t proc_uid;	 /* owner of its files in /proc */
	struct audit_limit *limits;
	size_t limit_count;
	bool is_open;	     /* may we read what follows? */
	const char *program; /* without " (deleted)" */
	bool program_was_replaced;
	bool program_is_single; /* the one file that holds all programs */
	/* Texts are NULL where they could not be read, or not to the end. */
	const char *arguments; /* behind `-run-dir DIR`, with blanks between */
	const char *environment;   /* names; "" if it is empty */
	const char *writable_code; /* mappings; "" if there are none */
	const char *replaced_code; /* libraries; likewise */
	struct audit_handle *handles;
	size_t handle_count;
	const char *handles_why; /* why some are missing; NULL: none is */
	/* RUN/powers/NAME */
	enum err record_err;
	const char *record_why;
	struct powers_record record;
};

struct audit_mount {
	const char *path;
	bool is_writable;
	bool is_of_host; /* the audit has a mount at this path, too */
};

struct audit_mounts {
	struct audit_mount *items;
	size_t count;
};

/* The launcher, a reader or the keeper. */
struct audit_parent {
	enum parent_id id;
	struct privsep_parent declared;
	struct audit_process process; /* as of a holder, and with its program */
	const char *serves;	      /* a reader's daemon; else NULL */
	bool is_other_program;	      /* than the audit's command would start */
	bool knows_mounts;	      /* false: what follows is hidden */
	bool has_own_mounts;	      /* a namespace, such as that of a unit */
	bool has_writable_root;
	struct audit_mounts writable; /* only if the root is read-only */
};

/* --- What is declared. --- */

struct audit_path {
	unsigned access; /* POWERS_* */
	const char *path;
	const char *why; /* "writes raft" */
	/* A Landlock rule, as opposed to a file that is only opened at the
	 * start. */
	bool is_rule;
};

struct audit_listener {
	enum audit_family family;
	const char *address;
	int port;
	const char *why;
};

struct audit_declared {
	size_t subject;
	const struct daemon_row *row; /* lent */
	const char *kind;	      /* "daemon", "helper" */
	uint32_t uid, gid;
	uint32_t page_gid;
	bool has_page_group;
	/* Of the runner and the prober, if script_user applies; else NULL. */
	const char *script_user;
	const char *script_groups; /* of these two with any user; else NULL */
	bool has_volume_user;	   /* common/daemon/volume_user.h */
	bool is_shared; /* one user for all: its starter could not change */
	bool is_confined;
	bool looks_up;	      /* gossipd and its finder, with a provider line */
	bool keeps_in_memory; /* -dev: has no files in the data directory */
	const char *run_dir;
	struct audit_path *paths;
	size_t path_count;
	struct audit_listener *listeners;
	size_t listener_count;
	const char *sink; /* Unix socket that gets the metrics; NULL: none */
	uint16_t *recursor_ports;
	size_t recursor_count;
	bool lacks_config;
	/* False if the configuration cannot be read. */
	bool has_record;
	struct powers_record record; /* what it would record now */
};

/* The expected and the actual state of a folder or file. */
struct audit_place {
	const char *path;
	const char *what; /* "edge", "file" */
	unsigned kind;	  /* S_IFDIR, S_IFREG, S_IFSOCK */
	uint32_t uid;
	uint32_t other_uid; /* may own it as well */
	uint32_t gid;
	bool any_group;
	unsigned mode;
	unsigned other_mode; /* also allowed */
	bool only_writers;   /* compare only the write bits of the mode */
	bool is_optional;
	bool may_be_lent; /* another's folder, open to `gid`: only noted */
	/* The actual state: */
	int error; /* errno; 0: it was seen */
	uint32_t found_uid, found_gid;
	unsigned found_mode;
};

/* --- A local agent: the daemons that share one run directory. --- */

struct audit_local_agent {
	struct arena *arena; /* lent */
	const char *run_dir; /* as the daemons name it */
	/* The path by which we reach it. That leads through /proc if a mount
	 * hides the folder from us, as PrivateTmp= of a unit does. */
	const char *run_path;
	const char *data_dir; /* absolute; "" with -dev, or without a config */
	uint32_t run_uid, run_gid; /* owner of the run directory */
	bool has_run_dir;
	/* What the parent of the daemons has passed on to them: */
	bool is_root_alone; /* root, without the right to change users */
	bool is_filtered;   /* a seccomp filter, as that of a container */
	const char *root;   /* root directory of its processes; "": ours */
	struct audit_process *processes;
	size_t count;
	/* Other processes that have sockets of the daemons, too. */
	struct audit_process *holders;
	size_t holder_count;
	struct audit_parent *parents;
	size_t parent_count;
	size_t missed;	       /* processes left out: too many, or unreadable */
	struct config *config; /* owned; NULL: could not be read */
	const char *config_why;
	bool is_reader_silent; /* so `config` is that of the files */
	const char *files_why; /* why the files would be refused; NULL: fine */
	const char *work_dir;  /* of the daemons; NULL: hidden */
	struct config_flags flags;
	const char **config_paths; /* those of the flags, without links */
	size_t config_path_count;
	struct audit_declared declared[AUDIT_SUBJECTS];
	/* catalogd, if there is no reader and it has a file of its own. */
	const struct audit_process *token_reader;
	bool has_reader; /* which opens the configuration for the daemons */
	bool has_keeper; /* its socket is there */
	bool has_enroll_flag; /* -hcl has that stanza, for ps(1) to show */
	struct audit_socket *sockets; /* all in RUN, whoever holds them */
	size_t socket_count;
	bool knows_peers;   /* false if we may not use sock_diag */
	bool knows_holders; /* may we read the descriptors of all? */
};

/* A process with the name of one of ours. */
struct audit_candidate {
	pid_t pid, parent;
	size_t subject;
	uint32_t uid;
	const char *run_dir;
	bool is_foreign;     /* neither root's nor the declared user's */
	bool is_dir_foreign; /* its run directory is not root's */
};
/* Anybody can give a process the name of one of ours, so candidates that are
 * hardest to fake sort first. */
int audit_candidate_compare(const void *, const void *);

/* Find the agents that run here, sorted by run directory; only the one in
 * `only`, unless that is NULL. *missed counts the processes of agents beyond
 * `max`. */
size_t audit_local_agents_find(struct arena *, const char *only,
    struct audit_local_agent *local_agents, size_t max, size_t *missed);
/* The same for the agents whose run directory begins with `prefix`. */
size_t audit_local_agents_find_below(struct arena *, const char *prefix,
    struct audit_local_agent *local_agents, size_t max);
/* For an agent in a container: the process whose namespaces show all of it. */
pid_t audit_local_agent_container(const struct audit_local_agent *);
void audit_local_agent_look(struct audit_local_agent *);
/* Call this in the folder in which the daemons were started; `is_there` says
 * whether we could enter it. */
void audit_config_read(struct audit_local_agent *, bool is_there);
void audit_local_agent_declare(struct audit_local_agent *);
void audit_local_agent_deinit(struct audit_local_agent *);

/* --- The parts. --- */

const struct daemon_row *audit_row(size_t subject);
bool audit_is_member(const struct audit_local_agent *, pid_t);
/* Returns the subject that a path or argv[0] names, or SIZE_MAX. */
size_t audit_subject_of(const char *called);
/* Set `program_is_single` of each process. `own` is the path of the program
 * that audits. */
void audit_single_file_mark(struct audit_local_agent *, const char *own);
/* Returns the path of a process's program without " (deleted)", or NULL if it
 * is hidden. */
const char *audit_program_read(struct arena *, pid_t, bool *was_replaced);

/* Returns the name of a subject's file, if the programs are separate. */
const char *audit_program_name(size_t subject);
/* Returns whether both paths exist, and lead to one file. */
bool audit_is_same_file(const char *, const char *);

/* Read threads, limits, descriptors and mappings. False if the process has
 * ended meanwhile. */
[[nodiscard]] bool audit_look(
    struct arena *, pid_t, const char *run_dir, struct audit_process *);
/* Like audit_look(), but reads only name, threads and descriptors. */
[[nodiscard]] bool audit_look_at_holder(
    struct arena *, pid_t, struct audit_process *);
/* Returns false if the process is gone, or a zombie. */
bool audit_is_running(pid_t);
/* Returns whether the descriptor still refers to the same file or socket. */
bool audit_is_still_open(pid_t, const struct audit_handle *);
/* Read the words of a command line after `NAME -run-dir DIR`: the flags of
 * `agent`. (A process can change what is shown here.) Returns their number, or
 * -1 if they can't be read or are more than `max`. */
int audit_arguments_read(struct arena *, pid_t, char **arguments, size_t max);
/* Read a whole file of /proc. False with errno set if it can't be read or is
 * too long (EFBIG; `out` then has its beginning). */
[[nodiscard]] bool audit_file_read(const char *path, struct buf *out);
/* Returns whether this is a socket of a daemon that uses the network. Only such
 * sockets are searched for in other processes. */
bool audit_is_guarded(
    const struct audit_process *, const struct audit_handle *);
/* Returns the daemon that has this socket too, or NULL. */
const struct audit_process *audit_owner_find(
    const struct audit_local_agent *, const struct audit_handle *);
void audit_holders_find(struct audit_local_agent *);
/* Returns whether a process's arguments begin with the command of this kind of
 * parent. Its file may have any name. */
bool audit_runs_command(struct arena *, pid_t, enum parent_id);
/* Call this after audit_local_agent_declare(). */
void audit_parents_find(struct audit_local_agent *);
/* Returns the protocol of a descriptor, like "TCPv6"; NULL if it is unknown. */
const char *audit_protocol_read(struct arena *, pid_t, int number);
/* Find the sockets behind the handles, and all that are in the run
 * directory. */
void audit_sockets_look(struct audit_local_agent *);

[[nodiscard]] bool audit_mounts_read(
    struct arena *, pid_t, struct audit_mounts *);
bool audit_mounts_have(const struct audit_mounts *, const char *path);
void audit_mounts_look(struct arena *, struct audit_parent *);

[[nodiscard]] bool audit_parse_mounts(
    struct slice text, struct arena *, struct audit_mounts *);
[[nodiscard]] bool audit_parse_status(
    struct slice text, struct arena *, struct audit_thread *);
void audit_parse_limits(
    struct slice text, struct arena *, struct audit_process *);
/* Set `reads`, `writes` and `is_inherited` from the flags in fdinfo. */
void audit_parse_flags(struct slice text, struct audit_handle *);
/* Returns whether the fdinfo of an epoll instance watches this file for input.
 */
bool audit_parse_polls(struct slice text, uint64_t device, uint64_t inode);
/* Parse a line of /proc/net/tcp and the like; false if it is malformed. */
[[nodiscard]] bool audit_parse_net(
    struct slice line, bool is_v6, struct arena *, struct audit_socket *);
[[nodiscard]] bool audit_parse_unix(
    struct slice line, struct arena *, struct audit_socket *);
/* Returns AUDIT_TCP or AUDIT_UDP for the `protocol` of a handle, if it is. */
enum audit_family audit_protocol_family(const char *);

/* Returns the capabilities that any thread has in this set. */
uint64_t audit_set_of(const struct audit_process *, enum audit_set);
/* Returns their names with commas, or "none", "all" or "all but ...". */
const char *audit_set_text(struct arena *, uint64_t set);

/* Returns whether Landlock enforces the paths of a record. */
bool audit_has_file_rules(const struct powers_record *);
/* Returns whether an inherited filter has kept a process from adding its own.
 */
bool audit_is_seccomp_refused(const struct audit_process *);
/* Returns true, after adding a line that says so, if the kernel does not show
 * whether the process may gain privileges. */
bool audit_privileges_are_hidden(
    struct audit_report *, const struct audit_process *);

void audit_compare_process(struct audit_report *, const struct audit_process *,
    const struct audit_declared *);
void audit_compare_handles(struct audit_report *, const struct audit_process *,
    const struct audit_declared *);
void audit_compare_record(struct audit_report *, const struct audit_process *,
    const struct audit_declared *);
void audit_compare_place(struct audit_report *, const struct audit_place *);
/* Check who listens on the socket between catalogd and `peer`, and who holds
 * the ends of its connections. */
void audit_compare_ends(struct audit_report *, const struct audit_local_agent *,
    enum daemon_id peer);
/* Set `declared` from the row that applies to the parent's process. */
void audit_parent_declare(struct audit_parent *, bool has_root_scripts);
/* Returns what the screen says of the parent's network. */
const char *audit_compare_parent(struct audit_report *,
    const struct audit_local_agent *, const struct audit_parent *);
/* Add a block for each holder. */
void audit_compare_holders(
    struct audit_report *, const struct audit_local_agent *);
/* Add the block of the CA's key, for a server with Connect. */
void audit_compare_ca(struct audit_report *, const struct audit_local_agent *);
/* Add the block of the secrets of enrollment, if the agent has any. */
void audit_enroll_add(struct audit_report *, const struct audit_local_agent *);
/* Returns whether a daemon may hold such secrets; without an agent, under any
 * configuration. */
bool audit_enroll_is_holder(const struct audit_local_agent *, enum daemon_id);
/* Add the block of the configuration's secrets. */
void audit_secrets_add(struct audit_report *, const struct audit_local_agent *);
/* Returns the secrets of a subject, with commas. Without an agent, returns
 * those that it gets under any configuration. */
const char *audit_secrets_text(
    struct arena *, const struct audit_local_agent *, size_t subject);
/* Add the blocks of the edges, the run directory and the data directory. */
void audit_places_look(struct audit_report *, const struct audit_local_agent *);

/* Each level includes those before it. */
enum audit_trusted {
	AUDIT_TRUST_ROOT,
	AUDIT_TRUST_AGENT,   /* the one user who runs all daemons */
	AUDIT_TRUST_CONSUL,  /* the user `consul` */
	AUDIT_TRUST_DAEMONS, /* their users, but not that of scripts */
};
struct audit_trust audit_trust_of(
    const struct audit_local_agent *, enum audit_trusted);
/* These add to the last block who can change the program of a process, that of
 * a helper which is not running, or the programs of a parent. */
void audit_programs_of_process(struct audit_report *,
    const struct audit_local_agent *, const struct audit_process *);
void audit_programs_of_idle(
    struct audit_report *, const struct audit_local_agent *, size_t subject);
void audit_programs_of_parent(struct audit_report *,
    const struct audit_local_agent *, const struct audit_process *);
/* Add the blocks of the configuration's files and of those of TLS. */
void audit_files_look(struct audit_report *, const struct audit_local_agent *);
/* These add to the last block who can read the secrets of the configuration, or
 * a private key. */
void audit_files_note_secrets(
    struct audit_report *, const struct audit_local_agent *);
void audit_files_note_key(
    struct audit_report *, const struct audit_local_agent *, const char *path);

/* Returns a list with commas, and this word at its end. */
const char *audit_word_add(struct arena *, const char *list, const char *word);
struct audit_brief audit_brief_of(
    const struct audit_local_agent *, const struct audit_process *);
struct audit_brief audit_brief_of_parent(
    struct arena *, const struct audit_parent *, const char *network);
/* Add a block with only a brief for each row of wiring.h. */
void audit_briefs_declare(struct audit_report *);

/* Returns the line in the words that are printed for people. */
struct audit_line audit_line_reword(struct arena *, const struct audit_line *);
/* Returns what is wrong in a line that differs, or "" if its values say so. */
const char *audit_problem_text(const struct audit_line *);
const char *audit_heading_text(const struct audit_report *);
void audit_print_counts(const struct audit_report *);
/* Print the screen and the details, or with `is_quiet` only those details that
 * differ from the declaration. */
void audit_print(const struct audit_report *, bool is_quiet);
/* Print the table and the first differences. Returns how many are left out. */
size_t audit_print_screen(const struct audit_report *);
/* Print the same between heading and counts, in about 23 lines. */
void audit_print_summary(const struct audit_report *);
/* Print the table from wiring.h alone, with "# " before each line. */
void audit_print_declared_screen(struct arena *);
void audit_print_json(
    const struct audit_report *reports, size_t count, struct buf *out);
void audit_print_tables(struct arena *);

#endif
