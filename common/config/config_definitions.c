/* Normalizes and validates the services and checks of configuration files; see
 * config_definitions.h. */
#include <stdio.h>

#include "common/base/limits.h"
#include "common/model/meta.h"
#include "config_definitions.h"
#include "config_proxies.h"
#include "config_tree.h"

#define WEIGHT_MAX 65535

static void
weights_complete(struct json *weights, struct arena *arena)
{
	static const char *const keys[] = { "passing", "warning" };
	struct json *one;
	size_t i;

	for (i = 0; i < 2; i++) {
		if (config_tree_find(weights, keys[i]) != NULL)
			continue;
		one = config_tree_text(arena, "1");
		one->kind = JSON_NUMBER;
		config_tree_put(weights, keys[i], one, arena);
	}
}

static void
service_gather(struct json *service, struct arena *arena)
{
	struct json *check = config_tree_take(service, "check");
	struct json *weights = config_tree_take(service, "weights");
	struct json *connect = config_tree_take(service, "connect");
	struct json *sidecar;

	if (check != NULL)
		config_tree_append(service, "checks", check, arena);
	if (weights != NULL) {
		weights_complete(weights, arena);
		config_tree_put(service, "weights", weights, arena);
	}
	if (connect == NULL)
		return;
	sidecar = config_tree_take(connect, "sidecar_service");
	if (sidecar != NULL) {
		service_gather(sidecar, arena);
		config_tree_put(connect, "sidecar_service", sidecar, arena);
	}
	config_tree_put(service, "connect", connect, arena);
}

void
config_definitions_gather(struct json *tree, struct arena *arena)
{
	struct json *single, *services, *service;

	if ((single = config_tree_take(tree, "service")) != NULL)
		config_tree_append(tree, "services", single, arena);
	if ((single = config_tree_take(tree, "check")) != NULL)
		config_tree_append(tree, "checks", single, arena);
	if ((services = config_tree_take(tree, "services")) == NULL)
		return;
	for (service = services->first; service != NULL;
	     service = service->next)
		service_gather(service, arena);
	config_tree_put(tree, "services", services, arena);
}

static const char *
weights_mistake(const struct weights *w)
{
	if (w == NULL)
		return (NULL);
	if (w->passing < 1)
		return ("Passing must be greater than 0");
	if (w->warning < 0)
		return ("Warning must be greater or equal than 0");
	if (w->passing > WEIGHT_MAX || w->warning > WEIGHT_MAX)
		return ("DNS Weight must be between 0 and 65535");
	return (NULL);
}

enum err
config_proxies_check(const struct config *config, struct buf *why)
{
	const struct service_definition *s;
	struct buf reason = { 0 };
	enum err err = ERR_OK;
	size_t i;

	for (i = 0; err == ERR_OK && i < config->service_count; i++) {
		s = &config->services[i];
		err = config_proxy_check_definition(s, &reason);
		if (err != ERR_OK)
			buf_printf(why, "service \"%.*s\": %s",
			    SLICE_ARGS(s->name), buf_text(&reason));
	}
	buf_deinit(&reason);
	return (err);
}

static void
gateway_mode_check(struct slice mode, struct config_errors *errors)
{
	static const char *const modes[] = { "", "none", "local", "remote" };
	size_t i;

	for (i = 0; i < COUNT_OF(modes); i++) {
		if (slice_is(mode, modes[i]))
			return;
	}
	config_errors_add(
	    errors, "Invalid Mesh Gateway Mode: \"%.*s\"", SLICE_ARGS(mode));
}

/* Checks the mesh gateway modes of a service and of its sidecar. */
static void
gateway_modes_check(
    const struct service_definition *s, struct config_errors *errors)
{
	const struct connect_proxy_config *proxy = s->proxy;
	size_t i;

	if (s->connect != NULL && s->connect->sidecar_service != NULL)
		gateway_modes_check(s->connect->sidecar_service, errors);
	if (proxy == NULL)
		return;
	gateway_mode_check(proxy->mesh_gateway.mode, errors);
	for (i = 0; i < proxy->upstreams.count; i++)
		gateway_mode_check(
		    proxy->upstreams.items[i].mesh_gateway.mode, errors);
}

void
config_definitions_check(
    const struct config *config, struct config_errors *errors)
{
	const struct service_definition *s;
	struct buf why = { 0 };
	const char *mistake;
	size_t i;

	for (i = 0; i < config->service_count; i++) {
		s = &config->services[i];
		buf_reset(&why);
		if (meta_check(&s->meta, s->kind, &why) != ERR_OK)
			config_errors_add(errors,
			    "invalid meta for service %.*s: %s",
			    SLICE_ARGS(s->name), buf_text(&why));
		gateway_modes_check(s, errors);
		if (s->connect != NULL && s->connect->sidecar_service != NULL &&
		    s->connect->sidecar_service->id.size > 0)
			config_errors_add(
			    errors, "sidecar_service can't specify an ID");
		mistake = weights_mistake(s->weights);
		if (mistake != NULL)
			config_errors_add(errors,
			    "Invalid weight definition for service %.*s: %s",
			    SLICE_ARGS(s->name), mistake);
	}
	buf_deinit(&why);
}
