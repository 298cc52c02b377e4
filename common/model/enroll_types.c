/* The structs and texts of enrollment; see enroll_types.h. */
#include <assert.h>

#include "common/base/entropy.h"
#include "enroll_types.h"

/* clang-format off */
ENROLL_TYPES(TYPE_DEFINE)
/* clang-format on */

static const char digits[] = "0123456789abcdef";

static bool
is_digit(uint8_t byte)
{
	return (byte >= '0' && byte <= '9');
}

bool
enroll_is_digits(struct slice text, size_t count)
{
	for (size_t i = 0; i < text.size; i++)
		if (!is_digit(text.data[i]) &&
		    (text.data[i] < 'a' || text.data[i] > 'f'))
			return (false);
	return (text.size == count);
}

struct slice
enroll_digits_new(size_t count, struct arena *arena)
{
	uint8_t *text = arena_alloc(arena, count);

	assert(count > 0);
	entropy_fill(text, count);
	for (size_t i = 0; i < count; i++)
		text[i] = (uint8_t)digits[text[i] % 16];
	return (slice(text, count));
}

bool
enroll_is_role(struct slice role)
{
	return (slice_equal(role, ENROLL_SERVER) ||
		slice_equal(role, ENROLL_CLIENT));
}

bool
enroll_is_name(struct slice name)
{
	for (size_t i = 0; i < name.size; i++) {
		uint8_t byte = name.data[i];
		bool is_inside = i > 0 && i + 1 < name.size;

		if (!is_digit(byte) && (byte < 'a' || byte > 'z') &&
		    !(is_inside && (byte == '-' || byte == '_')))
			return (false);
	}
	return (name.size > 0 && name.size <= ENROLL_NAME_BYTES_MAX);
}

bool
join_token_parse(struct slice text, struct join_token_parts *parts)
{
	size_t first = slice_find(text, '.', 0);
	size_t second =
	    first == SIZE_MAX ? SIZE_MAX : slice_find(text, '.', first + 1);

	if (second == SIZE_MAX)
		return (false);
	parts->role = slice_head(text, first);
	parts->id = slice_tail(slice_head(text, second), first + 1);
	parts->secret = slice_tail(text, second + 1);
	return (enroll_is_role(parts->role) &&
		enroll_is_digits(parts->id, JOIN_TOKEN_ID_DIGITS) &&
		enroll_is_digits(parts->secret, JOIN_TOKEN_SECRET_DIGITS));
}
