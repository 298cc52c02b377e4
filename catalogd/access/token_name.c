/* Checks the names of tokens, and decides who sees them; see token_name.h. */
#include "token_name.h"

#include "common/base/utf8.h"
#include "identity.h"

#define TOKEN_NAME_BYTES_MAX 128

/* Returns whether a character ends a line or sets the direction of the text. In
 * a name, it could disguise the text that is printed after it. */
static bool
is_layout(int32_t rune)
{
	return (rune == 0x061c || rune == 0x200e || rune == 0x200f ||
		(rune >= 0x2028 && rune <= 0x202e) ||
		(rune >= 0x2066 && rune <= 0x2069));
}

const char *
token_name_fault(struct slice name)
{
	size_t width;

	if (name.size > TOKEN_NAME_BYTES_MAX)
		return ("is longer than 128 bytes");
	if (utf8_find_unsafe(name, 0) != SIZE_MAX)
		return ("contains a control character, or is not UTF-8");
	for (size_t at = 0; at < name.size; at += width)
		if (is_layout(utf8_decode(slice_tail(name, at), &width)))
			return ("contains a character that breaks the line or "
				"changes the direction of text");
	return (NULL);
}

struct slice
token_name_of(const struct acl_token *token)
{
	if (token_name_fault(token->name) != NULL)
		return (SLICE(""));
	return (token->name);
}

struct slice
token_name_of_caller(const struct identity *caller)
{
	return (caller != NULL ? token_name_of(&caller->token) : SLICE(""));
}

/* Without ACLs nobody is known, so names from an earlier time stay hidden. */
bool
token_name_is_shown(const struct identity *caller, struct slice key)
{
	if (caller == NULL || slice_is(caller->accessor, ACL_ANONYMOUS_ID))
		return (false);
	if (rights_allow(caller->rights, RESOURCE_ACL, SLICE(""), ACCESS_READ))
		return (true);
	return (key.size > 0 &&
		rights_allow(caller->rights, RESOURCE_KEY, key, ACCESS_WRITE));
}
