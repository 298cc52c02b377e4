/* The keys of ACLs, and which daemon gets which secret of files and flags. */
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/config/config.h"
#include "common/config/config_arguments.h"
#include "common/config/config_check.h"
#include "common/config/config_secrets.h"
#include "tests/lib/tap.h"

#define AGENT                                                          \
	"acl { tokens { master = \"AGENT\", default = \"AGENT\" } }\n" \
	"ACL_Replication_Token = \"AGENT\" # was FORMER\n"
#define HEALTH                                                              \
	"service { name = \"s\", port = 1, tags = [], token = \"HEALTH\"\n" \
	"  connect { sidecar_service { token = \"HEALTH\" } } }\n"          \
	"check { name = \"c\", ttl = \"1s\", token = \"HEALTH\" }\n"        \
	"watches = [{ type = \"nodes\", stale = true, args = [\"true\"],\n" \
	"  token = \"HEALTH\" }]\n"

#define DIGITS "0123456789abcdef0123456789abcdef"
#define KEY    "pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s="
#define SECURED                                            \
	"acl { enabled = true }\nverify_incoming = true\n" \
	"verify_outgoing = true\nverify_server_hostname = true\n"
#define ENROLL(keys) "enroll {\n" keys "}\n"
#define CA_KEYS	     "ca_cert = \"c\"\nca_key = \"k\"\n"
#define SECRET	     "secret = \"" DIGITS DIGITS "\"\n"
#define AGENTS_CA    ENROLL(CA_KEYS)
#define ENROLLED     ENROLL(SECRET)

static struct buf copy, refusal;

/* Returns the configuration as this daemon gets it, and sets `copy`. */
static struct config *
load_as(enum daemon_id id, const char *text)
{
	char dev[] = "-dev", format[32], path[64];
	char *argv[] = { dev, format, path };
	int file = memfd_create("file", 0);

	buf_reset(&refusal);
	dprintf(file, "%s", text);
	snprintf(format, sizeof(format), "-config-format=%s",
	    *text == '{' ? "json" : "hcl");
	snprintf(path, sizeof(path), "-config-file=/proc/self/fd/%d", file);
	buf_reset(&copy);
	CHECK(config_copy(id, 3, argv, &copy, &refusal) == ERR_OK);
	close(file);
	return (config_load_copy(3, argv, buf_slice(&copy), &refusal));
}

static bool
copy_has(const char *text)
{
	return (memmem(copy.data, copy.size, text, strlen(text)) != NULL);
}

static void
test_each_daemon_gets_its_own(void)
{
	for (enum daemon_id id = 0; id < DAEMON_COUNT; id++) {
		struct config *c = load_as(id, AGENT HEALTH);

		CHECK(c->keys.acl.enable_token_replication);
		CHECK(copy_has("AGENT") == (id == DAEMON_catalogd));
		CHECK(copy_has("HEALTH") == (id == DAEMON_healthd));
		CHECK(!copy_has("FORMER"));
		config_free(c);
	}
}

static void
test_only_catalogd_gets_the_key_of_the_ca(void)
{
	for (enum daemon_id id = 0; id < DAEMON_COUNT; id++) {
		config_free(load_as(
		    id, "connect { ca_config { private_key = \"SECRET\" } }"));
		CHECK(copy_has("SECRET") == (id == DAEMON_catalogd));
	}
}

/* The key is no valid one, which only catalogd can tell. */
static void
test_only_catalogd_gets_the_keys_of_gateways(void)
{
	for (enum daemon_id id = 0; id < DAEMON_COUNT; id++) {
		struct config *c = load_as(id,
		    "config_entries { bootstrap = [{\n"
		    "kind = \"inline-certificate\", name = \"a\"\n"
		    "certificate = \"SECRET\", private_key = \"SECRET\"\n"
		    "}] }");

		CHECK((c == NULL) == (id == DAEMON_catalogd));
		CHECK(copy_has("SECRET") == (id == DAEMON_catalogd));
		config_free(c);
	}
}

static void
test_only_catalogd_gets_initial_tokens(void)
{
	for (enum daemon_id id = 0; id < DAEMON_COUNT; id++) {
		struct config *c = load_as(id,
		    "acl { tokens { initial = [{\n"
		    "policy = \"global-management\"\n"
		    "accessor_id = \"acce5500-0000-4000-8000-000000000000\"\n"
		    "secret_id = \"5ec2e700-0000-4000-8000-000000000000\"\n"
		    "}] } }");

		CHECK(c != NULL);
		CHECK(copy_has("5ec2e700") == (id == DAEMON_catalogd));
		config_free(c);
	}
}

static void
test_only_catalogd_gets_the_secrets_of_enrollment(void)
{
	static const char *const files[] = {
		SECURED ENROLL(
		    SECRET "ca_cert = \"c\"\nca_key = <<EOT\nHIDDEN\nEOT\n"),
		SECURED "ENROLL = { Secret = \"" DIGITS DIGITS "\",\n"
			"CA_Cert = \"c\", CA_Key = \"HIDDEN\" }",
		SECURED ENROLL(SECRET CA_KEYS "DNS_Token = \"HIDDEN\"\n"),
		SECURED ENROLL(SECRET CA_KEYS "backup_token = \"HIDDEN\"\n"),
		"{\"acl\": {\"enabled\": true}, \"verify_incoming\": true,"
		"\"verify_server_hostname\": true, \"verify_outgoing\": true,"
		"\"Enroll\": [{\"secret\": \"" DIGITS DIGITS "\","
		"\"ca_cert\": \"c\", \"CA_KEY\": \"HIDDEN\"}]}",
	};

	for (size_t i = 0; i < COUNT_OF(files); i++) {
		for (enum daemon_id id = 0; id < DAEMON_COUNT; id++) {
			struct config *c = load_as(id, files[i]);

			CHECK(c != NULL && config_is_enrolled(c));
			CHECK(copy_has("HIDDEN") == (id == DAEMON_catalogd));
			CHECK(copy_has(DIGITS) == (id == DAEMON_catalogd));
			config_free(c);
		}
	}
}

static void
test_enrollment_is_refused_where_it_is_unsafe(void)
{
#define CLIENT "server = false\n"
	/* clang-format off */
	static const struct {
		const char *file, *words;
	} rows[] = {
		{ SECURED ENROLL(CA_KEYS "secret = \"" DIGITS "\"\n"), "must have 64 lowercase" },
		{ SECURED "enroll { ca_key = \"k\", ca_cert = \"-----BEGIN EC PRIVATE KEY-----\" }", "must not contain a private key" },
		{ SECURED "enroll { ca_key = \"k\" }", "must be set together" },
		{ SECURED "enroll { ca_cert = \"c\" }", "must be set together" },
		{ SECURED CLIENT AGENTS_CA, "ca_key can only be used on a server" },
		{ AGENTS_CA "verify_incoming = true", "needs acl.enabled and verify_incoming" },
		{ AGENTS_CA "acl { enabled = true }", "needs acl.enabled and verify_incoming" },
		{ SECURED ENROLLED, "on a server, enroll.secret requires enroll.ca_key" },
		{ SECURED CLIENT ENROLLED "auto_encrypt { tls = true }", "cannot be used with auto_encrypt.tls" },
		{ CLIENT ENROLLED, "need verify_outgoing and verify_server_hostname" },
		{ CLIENT ENROLLED "verify_outgoing = true", "need verify_outgoing and verify_server_hostname" },
		{ AGENTS_CA "acl { enabled = true }\nverify_incoming = true", "need verify_outgoing and verify_server_hostname" },
		{ SECURED CLIENT ENROLL(SECRET "hosts = [\"a\"]\n"), "hosts can only be used on a server" },
	};
	/* clang-format on */
#undef CLIENT

	for (size_t i = 0; i < COUNT_OF(rows); i++) {
		CHECK(load_as(DAEMON_catalogd, rows[i].file) == NULL);
		CHECK(strstr(buf_text(&refusal), rows[i].words) != NULL);
		CHECK(strstr(buf_text(&refusal), DIGITS) == NULL);
	}
}

static void
test_a_tree_says_what_its_file_does(void)
{
	struct config *file = load_as(DAEMON_COUNT, HEALTH);
	struct config *tree = load_as(DAEMON_healthd, HEALTH);

	CHECK(type_equal(&config_keys_type, &file->keys, &tree->keys));
	config_free(file);
	config_free(tree);
}

static void
test_old_spellings(void)
{
	struct config *c = load_as(DAEMON_catalogd,
	    "acl_datacenter = \"A\" acl_ttl = \"1s\" acl_token = \"old\"");

	CHECK(c->keys.acl.enabled);
	CHECK(strcmp(c->primary_datacenter, "a") == 0);
	CHECK(c->keys.acl.token_ttl.ns == SECONDS(1).ns);
	CHECK(slice_is(c->keys.acl.tokens.default_, "old"));
	config_free(c);
}

static void
test_new_spellings_win(void)
{
	struct config *c = load_as(DAEMON_catalogd,
	    "acl { enabled = false, default_policy = \"allow\" }\n"
	    "primary_datacenter = \"b\"\n"
	    "acl_datacenter = \"a\" acl_default_policy = \"deny\"");

	CHECK(!c->keys.acl.enabled);
	CHECK(strcmp(c->primary_datacenter, "b") == 0);
	CHECK(slice_is(c->keys.acl.default_policy, "allow"));
	config_free(c);
}

static void
test_httpd_gets_only_what_it_shows_of_a_check(void)
{
	for (enum daemon_id id = 0; id < DAEMON_COUNT; id++) {
		config_free(load_as(id,
		    "check { name = \"c\", body = \"HIDDEN\"\n"
		    "http = \"http://u:HIDDEN@URL/?api_key=HIDDEN\"\n"
		    "args = [\"PROGRAM\", \"HIDDEN\"]\n"
		    "header { Cookie = [\"HIDDEN\"], Host = [\"HOST\"] } }"));
		CHECK(copy_has("HIDDEN") == (id == DAEMON_healthd));
		CHECK(copy_has("@URL/") + copy_has("PROGRAM") +
			  copy_has("HOST") ==
		      (id == DAEMON_healthd || id == DAEMON_httpd ? 3 : 0));
	}
}

static void
test_the_stand_in_of_the_gossip_key_follows_the_key(void)
{
	struct config *a = load_as(DAEMON_dnsd, "encrypt = \"" KEY "\"");
	struct config *same = load_as(DAEMON_dnsd, "encrypt = \"" KEY "\"");
	struct config *b = load_as(DAEMON_dnsd, "encrypt = \"" DIGITS "\"");

	CHECK(a->keys.encrypt.size > 0 && !slice_is(a->keys.encrypt, KEY));
	CHECK(slice_equal(a->keys.encrypt, same->keys.encrypt));
	CHECK(!slice_equal(a->keys.encrypt, b->keys.encrypt));
	CHECK(config_secrets_are_missing(buf_slice(&copy), DAEMON_gossipd));
	CHECK(!config_secrets_are_missing(buf_slice(&copy), DAEMON_healthd));
	config_free(a);
	config_free(same);
	config_free(b);
	CHECK(load_as(DAEMON_dnsd, "\nencrypt = \"abcde!\"") == NULL);
	CHECK(strstr(buf_text(&refusal), "at input byte 5\n") != NULL);
	CHECK(strstr(buf_text(&refusal), ":2: encrypt is set here") != NULL);
	CHECK(!copy_has("abcde"));
}

static void
test_keys_without_effect_leave_only_their_warning(void)
{
	static const char text[] = "cloud { client_secret = \"HIDDEN\" }";
	struct config *file = load_as(DAEMON_COUNT, text);
	struct config *tree = load_as(DAEMON_healthd, text);

	CHECK(!copy_has("HIDDEN"));
	CHECK(file->warning_count > 0);
	CHECK_EQ(tree->warning_count, file->warning_count);
	for (size_t i = 0; i < tree->warning_count; i++)
		CHECK(strcmp(tree->warnings[i], file->warnings[i]) == 0);
	config_free(file);
	config_free(tree);
}

/* Loads the flags in `copy`. */
static struct config *
flags_load(int argc)
{
	char *argv[8], *word = (char *)copy.data;

	for (int i = 0; i < argc; i++, word += strlen(word) + 1)
		argv[i] = word;
	return (config_load(argc, argv, &refusal));
}

static void
test_each_daemon_keeps_its_own_flags(void)
{
	char dev[] = "-dev", key[] = "--encrypt=" KEY, flag[] = "-hcl";
	char hcl[] = AGENT HEALTH
	    "partition = \"default\" cloud { client_secret = \"FORMER\" }\n"
	    "acl_token = <<EOT\nAGENT\nEOT\nnode_name = \"kept\"";
	char *argv[] = { dev, key, flag, hcl };
	struct config *c;

	for (enum daemon_id id = 0; id <= DAEMON_COUNT; id++) {
		buf_reset(&copy);
		if (id < DAEMON_COUNT)
			config_arguments_narrow(id, 4, argv, &copy);
		else
			config_arguments_mask(4, argv, &copy);
		CHECK(copy_has(KEY) == (id == DAEMON_gossipd));
		CHECK(copy_has("AGENT") == (id == DAEMON_catalogd));
		CHECK(copy_has("HEALTH") == (id == DAEMON_healthd));
		CHECK(!copy_has("FORMER"));
		c = flags_load(4);
		CHECK(c != NULL && strcmp(c->node_name, "kept") == 0 &&
		      c->keys.encrypt.size > 0);
		CHECK(id == DAEMON_COUNT ||
		      config_check_start(NULL, c, &refusal) == ERR_OK);
		config_free(c);
	}
	CHECK_EQ(
	    copy.size, sizeof(dev) + sizeof(key) + sizeof(flag) + sizeof(hcl));
}

static void
test_a_mistake_in_flags_keeps_its_line(void)
{
	char dev[] = "-dev", *argv[] = { dev, NULL };
	char hcl[] = "-hcl=acl_token = <<EOT\nAGENT\nEOT\n/* \n */ ports { dns "
		     "= 99999 }";

	argv[1] = hcl;
	buf_reset(&copy);
	buf_reset(&refusal);
	config_arguments_narrow(DAEMON_dnsd, 2, argv, &copy);
	CHECK(flags_load(2) == NULL);
	CHECK(strstr(buf_text(&refusal), "flags-0.hcl:5: ") != NULL);
}

static void
test_names_of_secrets(void)
{
	static const char *const names[DAEMON_COUNT] = {
		[DAEMON_gossipd] = "gossip key",
		[DAEMON_catalogd] = "agent tokens, CA keys, gateway keys",
		[DAEMON_healthd] = "service tokens, check passwords, watches",
	};

	for (enum daemon_id id = 0; id < DAEMON_COUNT; id++) {
		buf_reset(&copy);
		config_secrets_names_put(id, &copy);
		CHECK(slice_is(buf_slice(&copy), names[id] ? names[id] : ""));
	}
}

int
main(void)
{
	RUN(test_each_daemon_gets_its_own);
	RUN(test_only_catalogd_gets_the_key_of_the_ca);
	RUN(test_only_catalogd_gets_the_keys_of_gateways);
	RUN(test_only_catalogd_gets_initial_tokens);
	RUN(test_only_catalogd_gets_the_secrets_of_enrollment);
	RUN(test_enrollment_is_refused_where_it_is_unsafe);
	RUN(test_a_tree_says_what_its_file_does);
	RUN(test_old_spellings);
	RUN(test_new_spellings_win);
	RUN(test_httpd_gets_only_what_it_shows_of_a_check);
	RUN(test_the_stand_in_of_the_gossip_key_follows_the_key);
	RUN(test_keys_without_effect_leave_only_their_warning);
	RUN(test_each_daemon_keeps_its_own_flags);
	RUN(test_a_mistake_in_flags_keeps_its_line);
	RUN(test_names_of_secrets);
	return (tap_done());
}
