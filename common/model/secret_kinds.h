/*
 * The kinds of secrets that a configuration can hold. The row of a secret key
 * names its kind with SECRET_KIND(): see config_rows.h and config_keys.h in
 * common/config/, and check_fields.h. config_secrets.h acts on these marks.
 */
#ifndef COMMON_SECRET_KINDS_H
#define COMMON_SECRET_KINDS_H

/* clang-format off */
/*
 * holder   the one daemon that is given such a secret, or `nobody`. All others
 *          get a stand-in
 * relays   the processes through which the holder sends it when it uses it
 * name     a few words for `proconsul audit`
 * form     which texts of the key are secret, and what stands in for them:
 *          WHOLE    all texts
 *          KEY      all texts; the stand-in is base64
 *          MEMBERS  those below the members that the last column names, in any
 *                   case and at any depth
 *          URL, HEADERS, COMMAND
 *                   all texts, but httpd gets what /v1/agent/self shows: a URL
 *                   without its passwords, headers that are not named like a
 *                   secret, and the program of a command
 *          CLOUD    the credentials in a line of cloud auto-join
 */
#define SECRET_KINDS(X) \
	/* id            holder    relays                           name               form     members */ \
	X(gossip_key,    gossipd,  "",                              "gossip key",      KEY,     "") \
	X(agent_token,   catalogd, "raftd",                         "agent tokens",    WHOLE,   "") \
	X(ca_key,        catalogd, "raftd",                         "CA keys",         WHOLE,   "") \
	X(ca_config,     catalogd, "raftd",                         "CA keys",         MEMBERS, "private_key PrivateKey token") \
	X(entry_key,     catalogd, "raftd",                         "gateway keys",    MEMBERS, "PrivateKey private_key Certificate") \
	X(service_token, healthd,  "catalogd raftd",                "service tokens",  WHOLE,   "") \
	X(service_map,   healthd,  "catalogd raftd httpd",          "service tokens",  MEMBERS, "token X-Consul-Token") \
	X(check_url,     healthd,  "healthd-prober",                "check passwords", URL,     "") \
	X(check_header,  healthd,  "healthd-prober",                "check passwords", HEADERS, "") \
	X(check_body,    healthd,  "healthd-prober",                "check passwords", WHOLE,   "") \
	X(check_command, healthd,  "healthd-runner healthd-prober", "check passwords", COMMAND, "") \
	X(watch,         healthd,  "healthd-runner healthd-prober catalogd raftd", "watches", WHOLE, "") \
	X(cloud,         nobody,   "gossipd-finder",                "",                CLOUD,   "") \
	X(unused,        nobody,   "",                              "",                WHOLE,   "")

enum secret_kind {
	SECRET_none,
#define X(id, holder, relays, name, form, members) SECRET_##id,
	SECRET_KINDS(X)
#undef X
	SECRET_KIND_COUNT
};
/* clang-format on */

/* The mark is kept in the bits of a field's flags that type.h does not use. */
#define SECRET_KIND_SHIFT 12
#define SECRET_KIND_BITS  0xf000
#define SECRET_KIND(id)	  (SECRET_##id << SECRET_KIND_SHIFT)

#endif
