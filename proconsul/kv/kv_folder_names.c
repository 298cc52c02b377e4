/* Decides which keys and files stand for each other; see kv_folder.h. */
#include <fnmatch.h>
#include <limits.h>
#include <stdlib.h>

#include "common/base/utf8.h"
#include "kv_folder.h"

#define DEPTH_MAX 64

/* Returns the name below the folder, or "" if the key lacks the prefix. */
static struct slice
name_of(const struct kv_folder *f, struct slice key)
{
	if (!slice_starts_with(key, f->prefix))
		return (SLICE(""));
	return (slice_tail(key, f->prefix.size));
}

const char *
kv_folder_path(const struct kv_folder *f, struct slice key)
{
	struct slice name = name_of(f, key);
	bool has_slash = slice_ends_with(slice_of_text(f->path), SLICE("/"));

	return (run_printf(f->run, "%s%s%s", f->path,
	    has_slash || name.size == 0 ? "" : "/",
	    kv_printable(f->run, name)));
}

/* A pattern matches a file or a folder at any depth, or only from the top if it
 * begins with "/" or "./". As in git, two stars and a slash at its start also
 * stand for no folder at all. */
static bool
pattern_matches(struct arena *arena, const char *given, const char *name)
{
	const char *start = strncmp(given, "./", 2) == 0 ? given + 1 : given;
	const char *pattern =
	    arena_text(arena, slice_trim(slice_of_text(start), "/"));

	if (strncmp(pattern, "**/", 3) == 0) {
		pattern += 3;
		start = pattern;
	}
	while (fnmatch(pattern, name, FNM_LEADING_DIR) != 0) {
		if (*start == '/' || (name = strchr(name, '/')) == NULL)
			return (false);
		name++;
	}
	return (true);
}

/* A pattern may also begin with the prefix, as the keys in messages do. */
static bool
is_excluded(const struct kv_folder *f, struct slice name)
{
	struct arena *arena = &f->run->arena;

	for (size_t i = 0; i < f->excluded.count; i++) {
		const char *given = f->excluded.items[i],
			   *text = arena_text(arena, name);
		struct slice below = name_of(f, slice_of_text(given));

		if (pattern_matches(arena, given, text) ||
		    (below.size > 0 &&
			pattern_matches(arena,
			    run_printf(f->run, "/%.*s", SLICE_ARGS(below)),
			    text)))
			return (true);
	}
	return (false);
}

/* git runs commands that are named in .git, and keeps passwords there. Some
 * file systems ignore case, and dots at the end of a name. */
static bool
is_reserved(struct slice part)
{
	return (slice_starts_with(part, SLICE(KV_FOLDER_DRAFT)) ||
		(slice_starts_with(part, SLICE(".")) &&
		    slice_equal_fold(slice_trim(part, ". "), SLICE("git"))));
}

static bool
is_dots(struct slice part)
{
	return (slice_is(part, ".") || slice_is(part, ".."));
}

bool
kv_folder_skips(const struct kv_folder *f, struct slice key, const char *shown)
{
	struct slice rest = name_of(f, key);

	if (is_excluded(f, rest))
		return (true);
	while (rest.size > 0) {
		struct slice part = slice_take_field(&rest, '/');

		if (is_reserved(part))
			return (true);
		if (f->takes_hidden || is_dots(part) ||
		    !slice_starts_with(part, SLICE(".")))
			continue;
		if (shown != NULL && !slice_starts_with(part, SLICE(".git")))
			say_error("Skipped %s: names that begin with a dot are "
				  "included only with -hidden",
			    shown);
		return (true);
	}
	return (false);
}

const char *
kv_folder_name_flaw(const struct kv_folder *f, struct slice key)
{
	struct slice rest = name_of(f, key);

	if (utf8_find_unsafe(key, 0) != SIZE_MAX || kv_key_has_replacement(key))
		return ("its name has a control character, or is not UTF-8");
	if (rest.size == 0 || slice_ends_with(rest, SLICE("/")))
		return ("the key names a folder, so it cannot be written as a "
			"file");
	for (size_t depth = 1; rest.size > 0; depth++) {
		struct slice part = slice_take_field(&rest, '/');

		if (part.size == 0 || is_dots(part))
			return ("a path segment of its name is empty, \".\" or "
				"\"..\"");
		if (part.size > NAME_MAX)
			return ("a path segment of its name is too long for a "
				"file name");
		if (depth > DEPTH_MAX)
			return ("its name has too many path segments");
	}
	return (NULL);
}

const char *
kv_folder_key_flaw(const struct kv_folder *f, const struct api_kv_pairs *keys,
    struct slice key)
{
	const char *flaw = kv_folder_name_flaw(f, key);
	struct slice below =
	    arena_printf(&f->run->arena, "%.*s/", SLICE_ARGS(key));

	if (flaw == NULL && kv_pairs_first(keys, below) != NULL)
		return ("other keys exist below this key, and a file and a "
			"folder cannot have the same name");
	return (flaw);
}

bool
kv_folder_is_marker(const struct api_kv_pair *pair)
{
	return (
	    pair->value.size == 0 && slice_ends_with(pair->key, SLICE("/")));
}

/* --- Links. --- */

/* Kubernetes keeps the files of a volume in a folder such as ..2026_01_31, and
 * links to them. Returns the key that a file has without such folders. */
static struct slice
key_without_versions(const struct kv_folder *f, struct slice key)
{
	struct slice rest = name_of(f, key);
	struct buf plain = {};

	buf_put_slice(&plain, f->prefix);
	while (rest.size > 0) {
		struct slice part = slice_take_field(&rest, '/');

		if (!slice_starts_with(part, SLICE("..")))
			buf_printf(&plain, "%.*s%s", SLICE_ARGS(part),
			    rest.size > 0 ? "/" : "");
	}
	return (arena_take(&f->run->arena, &plain));
}

/* A link must not bring in what is left out, such as the passwords in .git. */
const char *
kv_folder_link_flaw(
    const struct kv_folder *f, struct slice link, struct slice *target)
{
	char top[PATH_MAX], end[PATH_MAX];
	size_t size;

	if (realpath(f->path, top) == NULL ||
	    realpath(kv_folder_path(f, link), end) == NULL)
		return ("it is a symbolic link whose target cannot be found");
	if (strcmp(top, end) == 0)
		return (KV_FOLDER_LOOP);
	size = strcmp(top, "/") == 0 ? 0 : strlen(top);
	if (strncmp(end, top, size) != 0 || end[size] != '/')
		return ("it is a symbolic link that leads out of the folder");
	*target = arena_printf(
	    &f->run->arena, "%.*s%s", SLICE_ARGS(f->prefix), end + size + 1);
	if (kv_folder_name_flaw(f, *target) != NULL ||
	    kv_folder_skips(f, key_without_versions(f, *target), NULL))
		return ("it is a symbolic link to a file or folder that is "
			"excluded");
	return (NULL);
}
