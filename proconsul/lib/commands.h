/*
 * The commands of `proconsul`, a row each: a new one is a row here and a file
 * with its spec (command.h). A new first word also needs a section of the usage.
 *
 * Each command gets the arguments behind its name and returns the exit status.
 * The argument "-h" alone asks for its usage on standard output (flags_help)
 * and status 0. Command line mistakes go to standard error and are status 1.
 *
 * Source  docs/consul/cli.md 1 and 3
 */
#ifndef PROCONSUL_COMMANDS_H
#define PROCONSUL_COMMANDS_H

#include <stdio.h>

#define EXIT_NO_COMMAND 127

/* clang-format off */
/*	name              spec             synopsis */
#define COMMANDS(X)                                                            \
	X("acl auth-method create",    acl_auth_method_create_spec,            \
	    "Creates an auth method")                                          \
	X("acl auth-method delete",    acl_auth_method_delete_spec,            \
	    "Deletes an auth method")                                          \
	X("acl auth-method list",      acl_auth_method_list_spec,              \
	    "Lists the auth methods")                                          \
	X("acl auth-method read",      acl_auth_method_read_spec,              \
	    "Prints an auth method")                                           \
	X("acl auth-method update",    acl_auth_method_update_spec,            \
	    "Changes an auth method")                                          \
	X("acl binding-rule create",   acl_binding_rule_create_spec,           \
	    "Creates a binding rule")                                          \
	X("acl binding-rule delete",   acl_binding_rule_delete_spec,           \
	    "Deletes a binding rule")                                          \
	X("acl binding-rule list",     acl_binding_rule_list_spec,             \
	    "Lists the binding rules")                                         \
	X("acl binding-rule read",     acl_binding_rule_read_spec,             \
	    "Prints a binding rule")                                           \
	X("acl binding-rule update",   acl_binding_rule_update_spec,           \
	    "Changes a binding rule")                                          \
	X("acl bootstrap",             acl_bootstrap_spec,                     \
	    "Creates the first management token")                              \
	X("acl explain",               acl_explain_spec,                       \
	    "Shows the permissions of a token, and their source")              \
	X("acl policy create",         acl_policy_create_spec,                 \
	    "Creates a policy")                                                \
	X("acl policy delete",         acl_policy_delete_spec,                 \
	    "Deletes a policy")                                                \
	X("acl policy list",           acl_policy_list_spec,                   \
	    "Lists the policies")                                              \
	X("acl policy read",           acl_policy_read_spec,                   \
	    "Prints a policy")                                                 \
	X("acl policy update",         acl_policy_update_spec,                 \
	    "Changes a policy")                                                \
	X("acl recover",               acl_recover_spec,                       \
	    "Replaces a lost management token")                                \
	X("acl role create",           acl_role_create_spec,                   \
	    "Creates a role")                                                  \
	X("acl role delete",           acl_role_delete_spec,                   \
	    "Deletes a role")                                                  \
	X("acl role list",             acl_role_list_spec,                     \
	    "Lists the roles")                                                 \
	X("acl role read",             acl_role_read_spec,                     \
	    "Prints a role")                                                   \
	X("acl role update",           acl_role_update_spec,                   \
	    "Changes a role")                                                  \
	X("acl set-agent-token",       acl_set_agent_token_spec,               \
	    "Sets one of the agent's ACL tokens")                              \
	X("acl setup",                 acl_setup_spec,                         \
	    "Enables ACLs on a running cluster, step by step")                 \
	X("acl templated-policy list", acl_templated_list_spec,                \
	    "Lists the policy templates")                                      \
	X("acl templated-policy preview", acl_templated_preview_spec,          \
	    "Prints the policy that a template produces")                      \
	X("acl templated-policy read", acl_templated_read_spec,                \
	    "Prints a policy template")                                        \
	X("acl token clone",           acl_token_clone_spec,                   \
	    "Copies a token")                                                  \
	X("acl token create",          acl_token_create_spec,                  \
	    "Creates a token")                                                 \
	X("acl token delete",          acl_token_delete_spec,                  \
	    "Deletes a token")                                                 \
	X("acl token list",            acl_token_list_spec,                    \
	    "Lists the tokens")                                                \
	X("acl token read",            acl_token_read_spec,                    \
	    "Prints a token")                                                  \
	X("acl token update",          acl_token_update_spec,                  \
	    "Changes a token")                                                 \
	X("acl translate-rules",       acl_translate_rules_spec,               \
	    "Prints legacy rules in the current syntax")                       \
	X("agent",                     agent_spec,                             \
	    "Runs an agent")                                                   \
	X("audit",                     audit_spec,                             \
	    "Checks the privileges of the running daemons")                    \
	X("catalog datacenters",       catalog_datacenters_spec,               \
	    "Lists the known datacenters")                                     \
	X("catalog instances",         catalog_instances_spec,                 \
	    "Lists the instances of a service, with their health")             \
	X("catalog nodes",             catalog_nodes_spec,                     \
	    "Lists the nodes of a datacenter")                                 \
	X("catalog services",          catalog_services_spec,                  \
	    "Lists the services of a datacenter")                              \
	X("changes",                   changes_spec,                           \
	    "Prints changes as they happen, or runs a command for each")       \
	X("compare",                   compare_spec,                           \
	    "Lists the differences between two clusters")                      \
	X("config delete",             config_delete_spec,                     \
	    "Deletes a configuration entry")                                   \
	X("config list",               config_list_spec,                       \
	    "Lists the configuration entries of a kind")                       \
	X("config read",               config_read_spec,                       \
	    "Prints a configuration entry")                                    \
	X("config write",              config_write_spec,                      \
	    "Creates or replaces a configuration entry")                       \
	X("connect ca get-config",     connect_ca_get_spec,                    \
	    "Prints the configuration of the CA")                              \
	X("connect ca set-config",     connect_ca_set_spec,                    \
	    "Replaces the configuration of the CA")                            \
	X("connect envoy",             connect_envoy_spec,                     \
	    "Runs Envoy as a sidecar or gateway")                              \
	X("connect envoy pipe-bootstrap", connect_envoy_pipe_spec,             \
	    "Passes Envoy its configuration through a named pipe")             \
	X("connect expose",            connect_expose_spec,                    \
	    "Exposes a service through an ingress gateway")                    \
	X("connect proxy",             connect_proxy_spec,                     \
	    "Runs the built-in proxy of the service mesh")                     \
	X("connect redirect-traffic",  connect_redirect_spec,                  \
	    "Redirects a service's traffic through its proxy")                 \
	X("daemon data-dir",           daemon_data_dir_spec,                   \
	    "Prints the data directory of a configuration")                    \
	X("daemon keeper",             daemon_keeper_spec,                     \
	    "Runs the daemons' parent process under supervisord")              \
	X("daemon leave",              daemon_leave_spec,                      \
	    "Makes the agent leave the cluster before it stops")               \
	X("daemon protections",        daemon_protections_spec,                \
	    "Prints whether a configuration has ACLs, TLS and a gossip key")   \
	X("daemon reader",             daemon_reader_spec,                     \
	    "Reads the configuration for a daemon under systemd")              \
	X("daemon reload",             daemon_reload_spec,                     \
	    "Reloads the configuration of individual daemons")                 \
	X("daemon sidecar",            daemon_sidecar_spec,                    \
	    "Runs a sidecar with the token in the service definition")           \
	X("debug",                     debug_spec,                             \
	    "Records an archive for debugging")                                \
	X("deploy",                    deploy_spec,                            \
	    "Restarts a service's instances without a failed request")         \
	X("enroll accept",             enroll_accept_spec,                     \
	    "Installs a replacement CA or tokens on a server")                 \
	X("enroll create",             enroll_create_spec,                     \
	    "Makes this machine the first server of a secured cluster")        \
	X("enroll enable",             enroll_enable_spec,                     \
	    "Enables enrollment on a cluster that `init` set up")              \
	X("enroll join",               enroll_join_spec,                       \
	    "Adds this machine to a cluster, with a join token")               \
	X("enroll list",               enroll_list_spec,                       \
	    "Lists the enrolled machines")                                     \
	X("enroll refresh",            enroll_refresh_spec,                    \
	    "Updates the files in the admin directory")                        \
	X("enroll remove",             enroll_remove_spec,                     \
	    "Removes an enrolled machine")                                     \
	X("enroll replace",            enroll_replace_spec,                    \
	    "Replaces the CA, the cluster's tokens or the gossip key")         \
	X("enroll token create",       enroll_token_create_spec,               \
	    "Creates a join token, and prints the command to join")            \
	X("enroll token list",         enroll_token_list_spec,                 \
	    "Lists the join tokens")                                           \
	X("enroll token revoke",       enroll_token_revoke_spec,               \
	    "Revokes a join token")                                            \
	X("event",                     event_spec,                             \
	    "Fires an event")                                                  \
	X("exec",                      exec_spec,                              \
	    "Runs a command on many nodes")                                    \
	X("force-leave",               force_leave_spec,                       \
	    "Marks a failed member as left")                                   \
	X("help",                      help_spec,                              \
	    "Prints a page of the manual")                                     \
	X("info",                      info_spec,                              \
	    "Prints the agent's statistics")                                   \
	X("init",                      init_spec,                              \
	    "Writes the config files and certificates of a new cluster")          \
	X("install",                   install_spec,                           \
	    "Installs this program, its users and its systemd units")          \
	X("intention check",           intention_check_spec,                   \
	    "Checks whether one service may connect to another")               \
	X("intention create",          intention_create_spec,                  \
	    "Allows or denies connections between services")                   \
	X("intention delete",          intention_delete_spec,                  \
	    "Deletes an intention")                                            \
	X("intention get",             intention_get_spec,                     \
	    "Prints an intention")                                             \
	X("intention list",            intention_list_spec,                    \
	    "Lists all intentions")                                            \
	X("intention match",           intention_match_spec,                   \
	    "Lists the intentions that apply to a service")                    \
	X("join",                      join_spec,                              \
	    "Makes the agent join a cluster")                                  \
	X("keygen",                    keygen_spec,                            \
	    "Prints a new encryption key")                                     \
	X("keyring",                   keyring_spec,                           \
	    "Manages gossip encryption keys")                                  \
	X("kv delete",                 kv_delete_spec,                         \
	    "Deletes keys")                                                    \
	X("kv diff",                   kv_diff_spec,                           \
	    "Shows how keys have changed")                                     \
	X("kv export",                 kv_export_spec,                         \
	    "Prints keys and values as JSON")                                  \
	X("kv forget",                 kv_forget_spec,                         \
	    "Erases the past values of keys")                                  \
	X("kv get",                    kv_get_spec,                            \
	    "Prints values or keys")                                           \
	X("kv history",                kv_history_spec,                        \
	    "Lists the versions of keys")                                      \
	X("kv import",                 kv_import_spec,                         \
	    "Imports keys from an export or a directory")                      \
	X("kv put",                    kv_put_spec,                            \
	    "Writes a key")                                                    \
	X("kv rollback",               kv_rollback_spec,                       \
	    "Restores earlier versions of keys")                               \
	X("leave",                     leave_spec,                             \
	    "Makes the agent leave its cluster and shut down")                 \
	X("limit",                     limit_spec,                             \
	    "Limits the request rate of a token or an agent")                  \
	X("lock",                      lock_spec,                              \
	    "Runs a program while a lock is held")                             \
	X("login",                     login_spec,                             \
	    "Logs in with an auth method, to get an ACL token")                \
	X("logout",                    logout_spec,                            \
	    "Deletes the token that `login` created")                          \
	X("maint",                     maint_spec,                             \
	    "Controls the maintenance mode of a node or service")              \
	X("members",                   members_spec,                           \
	    "Lists the members of the cluster")                                \
	X("migrate",                   migrate_spec,                           \
	    "Moves client agents and cluster data to other servers")           \
	X("monitor",                   monitor_spec,                           \
	    "Streams the agent's log")                                         \
	X("operator autopilot get-config", operator_autopilot_get_spec,        \
	    "Prints autopilot's settings")                                     \
	X("operator autopilot set-config", operator_autopilot_set_spec,        \
	    "Changes autopilot's settings")                                    \
	X("operator autopilot state",  operator_state_spec,                    \
	    "Prints the health of the servers")                                \
	X("operator confirm-primary",  operator_confirm_primary_spec,          \
	    "Lets a secondary datacenter follow a new primary")                \
	X("operator raft list-peers",  operator_raft_list_spec,                \
	    "Lists the servers in the Raft configuration")                     \
	X("operator raft remove-peer", operator_raft_remove_spec,              \
	    "Removes a server from the Raft configuration")                    \
	X("operator raft transfer-leader", operator_raft_transfer_spec,        \
	    "Transfers leadership to another server")                          \
	X("operator usage instances",  operator_usage_spec,                    \
	    "Counts nodes, services and their instances")                      \
	X("protect",                   protect_spec,                           \
	    "Keeps a service in DNS if too many instances fail")               \
	X("readers",                   readers_spec,                           \
	    "Shows if the clients of a key or service are up to date")       \
	X("reload",                    reload_spec,                            \
	    "Reloads the agent's configuration")                               \
	X("restart",                   restart_spec,                           \
	    "Restarts this machine's daemons, one at a time")                  \
	X("rtt",                       rtt_spec,                               \
	    "Estimates the round-trip time between nodes")                     \
	X("services deregister",       services_deregister_spec,               \
	    "Deregisters services from the agent")                             \
	X("services register",         services_register_spec,                 \
	    "Registers services with the agent")                               \
	X("setup",                     setup_spec,                             \
	    "Creates the directories that the systemd units need")             \
	X("snapshot backup",           snapshot_backup_spec,                   \
	    "Saves a snapshot into a folder, and prunes old ones")             \
	X("snapshot inspect",          snapshot_inspect_spec,                  \
	    "Checks and describes a snapshot file")                            \
	X("snapshot restore",          snapshot_restore_spec,                  \
	    "Replaces the servers' state with a snapshot")                     \
	X("snapshot save",             snapshot_save_spec,                     \
	    "Saves the servers' state into a file")                            \
	X("status",                    status_spec,                            \
	    "Shows the daemons, the servers, and any faults")                  \
	X("tls ca create",             tls_ca_create_spec,                     \
	    "Creates a certificate authority")                                 \
	X("tls cert create",           tls_cert_create_spec,                   \
	    "Creates a certificate and its key")                               \
	X("tls check",                 tls_check_spec,                         \
	    "Shows how each port of an agent is protected")                    \
	X("tls init",                  tls_init_spec,                          \
	    "Creates certificates and TLS settings for a cluster")             \
	X("top",                       top_spec,                               \
	    "Shows who puts the most load on the servers")                     \
	X("validate",                  validate_spec,                          \
	    "Checks configuration files")                                      \
	X("version",                   version_spec,                           \
	    "Prints the version")                                              \
	X("watch",                     watch_spec,                             \
	    "Watches data, and runs a program at each change")                 \
	X("why",                       why_spec,                               \
	    "Explains why a service or name is not found in DNS")

/* Groups: first words of commands that are no commands themselves, like `kv` in
 * `kv get`. */
/*	name              what it is about, then text of its own usage */
#define COMMAND_GROUPS(X)                                                      \
	X("acl",           "Manages tokens, policies and roles",               \
	    "  Access control. To introduce it, begin with `acl setup`.")      \
	X("acl auth-method", "Manages auth methods",                           \
	    "  An auth method verifies the credentials of a login.")           \
	X("acl binding-rule", "Manages binding rules",                         \
	    "  Binding rules decide which permissions a login gets.")          \
	X("acl policy",    "Manages policies",                                 \
	    "  A policy is a named set of rules.")                             \
	X("acl role",      "Manages roles",                                    \
	    "  A role is a named set of policies and identities.")             \
	X("acl templated-policy", "Shows the policy templates",                \
	    "  A template generates a policy, e.g. from a service name.")    \
	X("acl token",     "Manages tokens",                                   \
	    "  The accessor ID names a token; the secret ID authenticates.")   \
	X("catalog",       "Reads the catalog of nodes and services",          \
	    "  These commands read the catalog of a whole datacenter.")        \
	X("config",        "Manages central configuration entries",            \
	    "  Configuration entries set defaults, routes and gateways.")      \
	X("connect",       "Manages the service mesh",                         \
	    "  The service mesh connects services by mutual TLS.")             \
	X("connect ca",    "Manages the certificate authority",                \
	    "  The Connect CA signs the certificates of services.")        \
	X("daemon",        "Controls this machine's daemons, for service managers", \
	    "  Service managers run these commands, which need no token.")     \
	X("enroll",        "Sets up a secured cluster, and adds machines",     \
	    "  Begin with `enroll create` on the first server.")               \
	X("enroll token",  "Manages join tokens",                              \
	    "  A join token lets new machines enroll until it expires.")       \
	X("intention",     "Manages who may talk to whom in the mesh",         \
	    "  An intention allows or denies connections between services.")   \
	X("kv",            "Reads and writes keys",                            \
	    "  These commands work on the key/value store.")                   \
	X("operator",      "Tools for operators of the cluster",               \
	    "  Tools for operators of the cluster; use them with care.")       \
	X("operator autopilot", "Shows and changes autopilot's settings",      \
	    "  Autopilot adds new servers to Raft and removes dead ones.")     \
	X("operator raft", "Shows and changes the Raft configuration",         \
	    "  The Raft configuration lists the cluster's servers.")           \
	X("operator usage", "Counts the nodes and services in the catalog",    \
	    "  These commands report the size of the catalog.")                \
	X("services",      "Registers services with the agent",                \
	    "  These commands change the local agent. To list services, see "  \
	    "`catalog`.")                                                \
	X("snapshot",      "Saves and restores the servers' state",            \
	    "  A snapshot is a backup of the servers' whole state.")           \
	X("tls",           "Creates certificates and checks TLS",              \
	    "  To set up a whole cluster, begin with `tls init`.")             \
	X("tls ca",        "Creates certificate authorities",                  \
	    "  The CA signs the TLS certificates of a cluster.")       \
	X("tls cert",      "Creates individual certificates",                  \
	    "  Servers, clients and the CLI use these certificates.")

/* The sections of `proconsul --help`, with the everyday commands first. Each
 * command or group of one word is in exactly one of them. */
#define COMMAND_SECTIONS(X)                                                    \
	X("Run an agent and see its state",                                    \
	    "agent status members monitor reload restart")                     \
	X("Register and find services",                                        \
	    "services catalog why deploy maint protect")                       \
	X("Store settings and coordinate programs",                            \
	    "kv watch lock changes readers event exec")                        \
	X("Connect services in a mesh",                                        \
	    "connect intention config")                                        \
	X("Set up a cluster",                                                  \
	    "install enroll init validate join leave force-leave")             \
	X("Secure a cluster",                                                  \
	    "acl login logout tls keygen keyring audit")                       \
	X("Maintain a cluster",                                                \
	    "snapshot operator top limit migrate compare")                     \
	X("Diagnose problems",                                                 \
	    "info rtt debug")                                                  \
	X("Support systemd and supervisord",                                   \
	    "daemon setup")                                                    \
	X("Learn about this program",                                          \
	    "help version")
/* clang-format on */

/* `spec` is NULL for groups. */
struct command {
	const char *name; /* words separated by one blank */
	const char *synopsis;
	const struct command_spec *spec;
	const char *about; /* of a group */
};

#define X(name, spec, synopsis) extern const struct command_spec spec;
COMMANDS(X)
#undef X

/* Returns the command whose name is at the start of `argv`, the longest if
 * there are several, or NULL. *used is the number of words in the name. */
const struct command *command_find(int argc, char **argv, int *used);
/* Lists the commands whose name is `parent` and one more word; if `parent` is
 * "", those of one word. Returns the one that follows `previous` in
 * alphabetical order; pass NULL to get the first. */
const struct command *command_after(const char *parent, const char *previous);
/* If `name` is `parent` and one more word, returns that word, else NULL. */
const char *command_name_below(const char *name, const char *parent);
/* A line each: "    get    Prints values or keys". */
void print_commands_below(FILE *, const char *parent);
void print_usage(FILE *);
void print_group_usage(FILE *, const struct command *group);

/* Print completions if a shell asks for them (COMP_LINE). Returns false if it
 * does not. */
bool complete_line(FILE *);
/* Install or remove completion in the user's shells; returns the exit status.
 * `called` is argv[0], whose last part is the command to complete. */
int complete_install(bool installs, bool uninstalls, const char *called);

#endif
