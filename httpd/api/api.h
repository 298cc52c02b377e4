/*
 * The handlers of the route table, a file for each section of
 * docs/consul/http.md.
 *
 * A handler checks syntax, fills in the request of a method, and names the
 * renderer of its reply. Handlers decide nothing.
 *
 * The catalog and the KV store:
 *
 *	api_catalog.c       /v1/catalog/
 *	api_health.c        /v1/health/, /v1/internal/check-results
 *	api_health_metrics.c  /v1/health/metrics
 *	api_traffic_mark.c  /v1/catalog/maintenance
 *	api_coordinate.c    /v1/coordinate/
 *	api_query.c         /v1/query
 *	api_kv.c            /v1/kv/, /v1/rollback/ and /v1/forget/
 *	api_session.c       /v1/session/
 *	api_txn.c           /v1/txn
 *	api_event.c         /v1/event/
 *	api_changes.c       /v1/changes
 *
 * This agent:
 *
 *	api_agent.c           /v1/agent/, for the agent as a whole
 *	api_agent_local.c     its own services and checks
 *	api_agent_service.c   /v1/agent/service/ID
 *	api_agent_health.c    /v1/agent/health/service/
 *	api_agent_status.c    /v1/agent/status and /v1/operator/top
 *	api_host.c            /v1/agent/host
 *	api_metrics.c         /v1/agent/metrics
 *	metrics_json.c        prints them as JSON
 *	metrics_prometheus.c  prints them for Prometheus
 *	monitor.c             /v1/agent/monitor
 *	debug_config.c        DebugConfig in /v1/agent/self
 *	debug_definitions.c   the services, checks and watches in it
 *	api_profile.c         /debug/pprof/, which has no profiles here
 *
 * Access control:
 *
 *	api_acl.c            /v1/acl/: its objects, logins and the bootstrap
 *	api_acl_legacy.c     legacy tokens
 *	api_acl_templates.c  templated policies
 *	api_acl_rights.c     /v1/internal/acl/: what a token may do
 *	api_oidc.c           logins through OpenID Connect
 *
 * The service mesh:
 *
 *	api_config.c      /v1/config
 *	api_chain.c       /v1/discovery-chain
 *	api_intention.c   /v1/connect/intentions and /v1/agent/connect/authorize
 *	api_ca.c          /v1/connect/ca/
 *	api_leaf.c        /v1/agent/connect/ca/leaf/
 *	api_gateway.c     the services of a gateway
 *	api_federation.c  the federation states of datacenters
 *	api_virtual_ip.c  /v1/internal/service-virtual-ip
 *
 * Operators:
 *
 *	api_status.c         /v1/status/, and the status of ACL replication
 *	api_operator.c       /v1/operator/: Raft, autopilot, backups and usage
 *	api_keyring.c        /v1/operator/keyring
 *	api_enroll.c         /v1/operator/enroll
 *	api_readers.c        /v1/operator/readers
 *	api_safeguard.c      /v1/operator/limits and /v1/catalog/floors
 *	api_snapshot.c       /v1/snapshot
 *	api_why.c            /v1/internal/why/
 *	api_ui.c             /v1/internal/ui/
 *	api_ui_privileges.c  /v1/internal/ui/privileges
 *
 * Shared by the handlers:
 *
 *	api_rows.h  the rows of bodies and answers that only handlers use
 *	render.c    the renderers of common replies
 */
#ifndef HTTPD_API_H
#define HTTPD_API_H

#include "httpd/request.h"

route_fn api_kv;
/* Returns false if it has answered 400, because today's Consul would not write
 * this key. */
[[nodiscard]] bool api_kv_check_key(struct request *, struct slice key);
route_fn api_rollback;
route_fn api_forget;
route_fn api_txn;
route_fn api_changes;

route_fn api_config;
route_fn api_config_write;
route_fn api_discovery_chain;

route_fn api_session_create;
route_fn api_session_destroy;
route_fn api_session_info;
route_fn api_session_node;
route_fn api_session_list;
route_fn api_session_renew;

route_fn api_catalog_register;
route_fn api_catalog_deregister;
route_fn api_catalog_datacenters;
route_fn api_catalog_nodes;
route_fn api_catalog_services;
route_fn api_catalog_service;
route_fn api_catalog_connect;
route_fn api_catalog_node;
route_fn api_catalog_node_services;
route_fn api_traffic_mark;
route_fn api_traffic_marks;

route_fn api_join_tokens;
route_fn api_join_token;
route_fn api_machines;
route_fn api_machine;
route_fn api_trust;
route_fn api_limits;
route_fn api_limit_token;
route_fn api_limit_node;
route_fn api_floors;
route_fn api_floor;

route_fn api_service_virtual_ip;

route_fn api_health_node;
route_fn api_health_checks;
route_fn api_health_service;
route_fn api_health_ingress;
route_fn api_health_connect;
route_fn api_health_state;
route_fn api_health_metrics;
route_fn api_check_results;

route_fn api_ui_nodes;
route_fn api_ui_node;
route_fn api_ui_privileges;
route_fn api_ui_services;
route_fn api_ui_topology;

route_fn api_federation_state;
route_fn api_federation_states;
route_fn api_peering_list;
route_fn api_mesh_gateways;
route_fn api_gateway_services;
route_fn api_gateway_summaries;

route_fn api_agent_self;
route_fn api_agent_version;
route_fn api_agent_status;
route_fn api_agent_host;
route_fn api_profile;
route_fn api_agent_metrics;
route_fn api_agent_monitor;
route_fn api_agent_members;
route_fn api_agent_join;
route_fn api_agent_leave;
route_fn api_agent_force_leave;
route_fn api_agent_reload;
route_fn api_agent_token;
route_fn api_agent_maintenance;

route_fn api_agent_services;
route_fn api_agent_service;
route_fn api_agent_service_register;
route_fn api_agent_service_deregister;
route_fn api_agent_service_maintenance;
route_fn api_agent_checks;
route_fn api_agent_check_register;
route_fn api_agent_check_deregister;
route_fn api_agent_check_pass;
route_fn api_agent_check_warn;
route_fn api_agent_check_fail;
route_fn api_agent_check_update;
route_fn api_agent_health_id;
route_fn api_agent_health_name;
route_fn api_agent_leaf;
route_fn api_agent_roots;

route_fn api_event_fire;
route_fn api_event_list;
route_fn api_snapshot;

route_fn api_acl_authorize;
route_fn api_acl_explain;
route_fn api_acl_rights;
route_fn api_acl_anonymous;

route_fn api_intentions;
route_fn api_intention;
route_fn api_intention_exact;
route_fn api_intention_match;
route_fn api_intention_check;
route_fn api_connect_authorize;

route_fn api_ca_roots;
route_fn api_ca_configuration;

route_fn api_query;
route_fn api_query_id;

route_fn api_acl_bootstrap;
route_fn api_acl_login;
route_fn api_acl_logout;
route_fn api_oidc_auth_url;
route_fn api_oidc_callback;
route_fn api_oidc_methods;
route_fn api_acl_create;
route_fn api_acl_legacy_clone;
route_fn api_acl_legacy_destroy;
route_fn api_acl_legacy_info;
route_fn api_acl_legacy_list;
route_fn api_acl_legacy_set;
route_fn api_acl_list;
route_fn api_acl_named;
route_fn api_acl_object;
route_fn api_acl_replication;
route_fn api_acl_self;
route_fn api_acl_template;
route_fn api_acl_template_preview;
route_fn api_acl_templates;
route_fn api_acl_translate;
route_fn api_acl_translate_token;

route_fn api_status_leader;
route_fn api_status_peers;
route_fn api_status_ready;
route_fn api_operator_raft_configuration;
route_fn api_operator_raft_peer;
route_fn api_operator_raft_transfer;
route_fn api_operator_backup;
route_fn api_operator_confirm_primary;
route_fn api_agent_backup;
route_fn api_operator_autopilot_configuration;
route_fn api_operator_autopilot_health;
route_fn api_operator_autopilot_state;
route_fn api_operator_top;
route_fn api_operator_readers;
route_fn api_operator_usage;
route_fn api_ui_servers;
route_fn api_operator_keyring;

route_fn api_coordinate_datacenters;
route_fn api_coordinate_nodes;
route_fn api_coordinate_node;
route_fn api_coordinate_update;

/* api_why.c */
route_fn api_why_agent;
route_fn api_why_answer;
route_fn api_why_rights;
route_fn api_why_proxies;
route_fn api_why_sharing;
route_fn api_why_sync;
route_fn api_why_virtual;

#endif
