/* Prints which keys are secrets, and who gets them; see pages.h. */
#include <stdio.h>
#include <string.h>

#include "common/codec/type_shape.h"
#include "common/config/config_secrets.h"
#include "pages.h"

static const struct kind_doc {
	const char *id, *holder, *relays, *form, *members;
} kinds[SECRET_KIND_COUNT] = {
#define X(id, holder, relays, name, form, members) \
	[SECRET_##id] = { #id, #holder, relays, #form, members },
	SECRET_KINDS(X)
#undef X
};

/* Appends "a b c" as "a, b and c". */
static void
words_put(const char *words, struct buf *out)
{
	const char *last = strrchr(words, ' ');

	for (const char *at = words; *at != '\0'; at++)
		if (*at != ' ')
			buf_put_u8(out, (uint8_t)*at);
		else
			buf_put_text(out, at == last ? " and " : ", ");
}

static const char *
shown_part(const char *form)
{
	if (strcmp(form, "URL") == 0)
		return ("the URL without its passwords");
	if (strcmp(form, "HEADERS") == 0)
		return ("the headers that are not named like a secret");
	return (strcmp(form, "COMMAND") == 0 ? "the program" : NULL);
}

void
key_secret_put(enum secret_kind kind, struct buf *out)
{
	const struct kind_doc *k = &kinds[kind];

	if (kind == SECRET_none)
		return;
	if (strcmp(k->form, "CLOUD") == 0) {
		buf_printf(out,
		    "A provider's credentials are secret: only %s gets them.",
		    k->relays);
		return;
	}
	if (*k->members != '\0') {
		buf_put_text(out, "Its members ");
		words_put(k->members, out);
		buf_put_text(out, " are secret: ");
	} else {
		buf_put_text(out, "Secret: ");
	}
	if (strcmp(k->holder, "nobody") == 0)
		buf_put_text(out, "no daemon gets the value");
	else
		buf_printf(out, "only %s gets the value", k->holder);
	if (*k->relays != '\0') {
		buf_put_text(out, ", and may pass it to ");
		words_put(k->relays, out);
	}
	buf_put_u8(out, '.');
	if (shown_part(k->form) != NULL)
		buf_printf(out, " For /v1/agent/self, httpd gets %s.",
		    shown_part(k->form));
}

/* A sidecar is a service, so it is followed only once. */
static void
rows_print(const struct type *type, const char *above)
{
	const struct shape *shape = type_shape(type);
	char path[256];

	for (size_t i = 0; i < shape->count; i++) {
		const struct slot *slot = &shape->wire[i];
		enum secret_kind kind = SECRET_KIND_OF(slot->field->flags);
		const struct kind_doc *k = &kinds[kind];

		snprintf(path, sizeof(path), "%s%s%.*s%s", above,
		    *above != '\0' ? "." : "",
		    SLICE_ARGS(field_name(slot->field)),
		    slot->field->kind == KIND_LIST ? "[]" : "");
		if (kind != SECRET_none)
			printf("%s\t%s\t%s\t%s\t%s\t%s\n", path,
			    key_kind_name(slot->field->kind), k->id, k->holder,
			    k->relays, k->members);
		else if (slot->type != NULL &&
			 (slot->type != &config_service_type ||
			     strstr(above, "sidecar_service") == NULL))
			rows_print(slot->type, path);
	}
}

int
secrets_main(void)
{
	rows_print(&config_keys_type, "");
	return (fflush(stdout) != 0);
}
