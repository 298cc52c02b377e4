/*
 * Structs of /v1/internal/why/: what `proconsul why` needs to know and only the
 * agent itself can tell. type.h explains the rows.
 */
#ifndef COMMON_WHY_TYPES_H
#define COMMON_WHY_TYPES_H

#include "edge_types.h"

/* clang-format off */

/* How the agent serves DNS. Node is empty if the caller may not read it, and
 * the fields after SeesAgent are unless the caller has agent:read. The states
 * are those of STATUS_DAEMON. The two lists have the causes of the conditions
 * with these names. */
#define WHY_AGENT(F) \
	F(STR, _, node, "Node", 0, 0) \
	F(STR, _, datacenter, "Datacenter", 0, 0) \
	F(STR, _, domain, "Domain", 0, 0) \
	F(STR, _, alt_domain, "AltDomain", 0, 0) \
	F(BOOL, _, has_port, "HasPort", 0, 0) \
	F(BOOL, _, only_passing, "OnlyPassing", 0, 0) \
	F(BOOL, _, allow_stale, "AllowStale", 0, 0) \
	F(BOOL, _, translates_wan_addresses, "TranslateWANAddrs", 0, 0) \
	F(BOOL, _, has_acls, "ACLsEnabled", 0, 0) \
	F(STR, _, dnsd, "Dnsd", 0, 0) \
	F(BOOL, _, sees_agent, "SeesAgent", 0, 0) \
	F(STR, _, healthd, "Healthd", 0, 0) \
	F(STR, _, refused, "ReloadRefused", 0, 0) \
	F(STRS, _, rejections, "ProxyRejects", 0, JSON_OMITEMPTY) \
	F(STRS, _, omissions, "ProxyOmits", 0, JSON_OMITEMPTY) \
	F(BOOL, _, has_changed_files, "FilesChanged", 0, 0)

#define WHY_NAMES(F) \
	F(STRS, _, services, "Services", 0, JSON_EMPTY_LIST) \
	F(STRS, _, nodes, "Nodes", 0, JSON_EMPTY_LIST)

#define WHY_RIGHTS_REQUEST(F) \
	F(STRUCT, why_names, names, "Names", 0, 0) \
	AGENT_CALLER(F)

/* Of the names that were asked about, the caller may not read those in Hidden.
 * Of the others, the token that DNS uses may not read those in Denied.
 * AccessorID, and Setting, its name in `acl.tokens`, need acl:read. */
#define WHY_RIGHTS(F) \
	F(BOOL, _, sees_all_services, "SeesAllServices", 0, 0) \
	F(BOOL, _, sees_all_nodes, "SeesAllNodes", 0, 0) \
	F(STRUCT, why_names, hidden, "Hidden", 0, 0) \
	F(STRUCT, why_names, denied, "Denied", 0, 0) \
	F(BOOL, _, is_unknown, "TokenUnknown", 0, 0) /* or expired */ \
	F(BOOL, _, is_local, "TokenLocal", 0, 0) \
	F(BOOL, _, names_datacenters, "TokenNamesDatacenters", 0, 0) \
	F(STR, _, accessor_id, "AccessorID", 0, 0) \
	F(STR, _, setting, "Setting", 0, 0)

/* Why the token that DNS uses lets it answer no question about a node or a
 * service. Cause is empty if the token may read some node. Without Fault, the
 * operator may have wanted that. */
#define WHY_HIDDEN(F) \
	F(STR, _, cause, "Cause", 0, 0) \
	F(BOOL, _, is_fault, "Fault", 0, 0)

/* A service of the agent, or with CheckID one of its checks, that the catalog
 * lacks or has in an older form. Error is empty if nothing has failed yet.
 * Reason names the token and the right that it lacks, if the servers tell that;
 * it needs agent:read or acl:read. */
#define WHY_UNSYNCED(F) \
	F(STR, _, service_id, "ServiceID", 0, 0) \
	F(STR, _, service, "Service", 0, 0) \
	F(STR, _, destination, "Destination", 0, 0) /* in the mesh */ \
	F(STR, _, check_id, "CheckID", 0, 0) \
	F(STR, _, error, "Error", 0, 0) \
	F(STR, _, reason, "Reason", 0, 0) \
	F(U64, _, age, "AgeSeconds", 0, 0) /* since the first failure */

#define WHY_SYNC(F) \
	F(LIST, why_unsynced, unsynced, "Unsynced", 0, JSON_EMPTY_LIST)

/* Ask about the instances of one service, or of all if Service is empty. */
#define WHY_SHARING_REQUEST(F) \
	F(STR, _, service, "Service", NAME_BYTES_MAX, 0) \
	AGENT_CALLER(F)

/* One reason why the server Node cannot share an instance that a remote caller
 * has registered there. Reason, Text and Advice are those of a row in
 * healthd/core/shareable.h. */
#define WHY_UNSHARED(F) \
	F(STR, _, node, "Node", 0, 0) \
	F(STR, _, service_id, "ServiceID", 0, 0) \
	F(STR, _, service, "Service", 0, 0) \
	F(STR, _, reason, "Reason", 0, 0) \
	F(STR, _, text, "Text", 0, 0) \
	F(STR, _, advice, "Advice", 0, 0)

/* Silent names the servers that were asked, and have not answered. */
#define WHY_SHARING(F) \
	F(LIST, why_unshared, unshared, "Unshared", 0, JSON_EMPTY_LIST) \
	F(STRS, _, silent, "Silent", 0, JSON_EMPTY_LIST)

/* Type is the number of a type of DNS. */
#define WHY_QUESTION(F) \
	F(STR, _, name, "Name", NAME_BYTES_MAX, 0) \
	F(U64, _, type, "Type", 0, 0) \
	AGENT_CALLER(F)

/* What dnsd has answered. Records counts those of the answer section but TXT,
 * Addresses those of them that are A or AAAA. Alias is the target of the last
 * CNAME. Error is the text of an Extended DNS Error (RFC 8914). */
#define WHY_ANSWER(F) \
	F(STR, _, code, "Code", 0, 0) /* such as NXDOMAIN */ \
	F(U64, _, records, "Records", 0, 0) \
	F(U64, _, addresses, "Addresses", 0, 0) \
	F(STR, _, alias, "Alias", 0, 0) \
	F(BOOL, _, has_recursors, "HasRecursors", 0, 0) \
	F(BOOL, _, is_stale, "Stale", 0, 0) \
	F(STR, _, error, "Error", 0, 0)

#define WHY_TYPES(X) \
	X(why_agent, WHY_AGENT, "WhyAgent") \
	X(why_names, WHY_NAMES, "WhyNames") \
	X(why_rights_request, WHY_RIGHTS_REQUEST, "WhyRightsRequest") \
	X(why_rights, WHY_RIGHTS, "WhyRights") \
	X(why_hidden, WHY_HIDDEN, "WhyHidden") \
	X(why_question, WHY_QUESTION, "WhyQuestion") \
	X(why_answer, WHY_ANSWER, "WhyAnswer") \
	X(why_unsynced, WHY_UNSYNCED, "WhyUnsynced") \
	X(why_sync, WHY_SYNC, "WhySync") \
	X(why_sharing_request, WHY_SHARING_REQUEST, "WhySharingRequest") \
	X(why_unshared, WHY_UNSHARED, "WhyUnshared") \
	X(why_sharing, WHY_SHARING, "WhySharing")

/* clang-format on */

WHY_TYPES(TYPE_DECLARE)

#endif
