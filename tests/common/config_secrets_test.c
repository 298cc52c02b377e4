/* The keys of ACLs, and which daemon gets which token with them. */
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/config/config.h"
#include "tests/lib/tap.h"

#define AGENT                                                          \
	"acl { tokens { master = \"AGENT\", default = \"AGENT\" } }\n" \
	"ACL_Replication_Token = \"AGENT\" # was FORMER\n"
#define HEALTH                                                              \
	"service { name = \"s\", port = 1, tags = [], token = \"HEALTH\"\n" \
	"  connect { sidecar_service { token = \"HEALTH\" } } }\n"          \
	"check { name = \"c\", ttl = \"1s\", token = \"HEALTH\" }\n"        \
	"watches = [{ type = \"nodes\", stale = true, token = \"HEALTH\" }]\n"

static struct buf copy;

/* Returns the configuration as this daemon gets it, and sets `copy`. */
static struct config *
load_as(enum daemon_id id, const char *hcl)
{
	char dev[] = "-dev", format[] = "-config-format=hcl", path[64];
	char *argv[] = { dev, format, path };
	int file = memfd_create("file", 0);
	struct buf why = { 0 };

	dprintf(file, "%s", hcl);
	snprintf(path, sizeof(path), "-config-file=/proc/self/fd/%d", file);
	buf_reset(&copy);
	CHECK(config_copy(id, 3, argv, &copy, &why) == ERR_OK);
	close(file);
	return (config_load_copy(3, argv, buf_slice(&copy), &why));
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

int
main(void)
{
	RUN(test_each_daemon_gets_its_own);
	RUN(test_only_catalogd_gets_the_key_of_the_ca);
	RUN(test_only_catalogd_gets_initial_tokens);
	RUN(test_a_tree_says_what_its_file_does);
	RUN(test_old_spellings);
	RUN(test_new_spellings_win);
	return (tap_done());
}
