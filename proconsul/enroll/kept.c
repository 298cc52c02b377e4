/*
 * Tells which CAs the agent of this machine trusts; see enroll.h. They are in
 * FILE_CA, and in the record of trust that raftd keeps.
 *
 * Trust  raftd owns its folder, and we run as root. So no link is followed
 *        there, and nothing of the record is printed
 */
#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/codec/pem_set.h"
#include "common/model/raft_file.h"
#include "common/model/trust_file.h"
#include "enroll.h"
#include "proconsul/lib/files.h"

static int
raft_open(const struct home *h)
{
	return (open(run_printf(h->files.run, "%s/raft", h->data_dir),
	    O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
}

/* Returns an empty record if it cannot be read, as the agent does. */
static struct enroll_trust
record_of(const struct home *h)
{
	struct run *run = h->files.run;
	struct kept_trust kept = { 0 };
	int folder = raft_open(h), file;
	struct stat st;

	if (folder < 0)
		return (kept.trust);
	file = openat(folder, RAFT_FILE_TRUST, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	close(folder);
	if (file < 0)
		return (kept.trust);
	if (fstat(file, &st) != 0 || !S_ISREG(st.st_mode) ||
	    !trust_file_read(
		run_printf(run, "/proc/self/fd/%d", file), &run->arena, &kept))
		kept.trust = (struct enroll_trust){ 0 };
	close(file);
	return (kept.trust);
}

const char *
kept_authorities(const struct home *h)
{
	struct buf text = { 0 };

	if (!file_read(
		init_path(&h->files, FILE_CA), ARGUMENT_FILE_BYTES_MAX, &text))
		buf_reset(&text);
	return (run_keep(h->files.run, &text));
}

bool
kept_knows(const struct home *h, const char *fingerprint)
{
	const struct enroll_trust t = record_of(h);
	const struct slice all[] = { slice_of_text(kept_authorities(h)),
		t.authority, t.former, t.retired };

	for (size_t i = 0; i < COUNT_OF(all); i++)
		if (fingerprint_find(h->files.run, all[i], fingerprint) != NULL)
			return (true);
	return (false);
}

bool
kept_trusts_any(const struct home *h, struct slice pem)
{
	const struct enroll_trust t = record_of(h);
	struct buf trusted = { 0 };

	pem_set_add(&trusted, slice_of_text(kept_authorities(h)), t.retired);
	pem_set_add(&trusted, t.authority, SLICE(""));
	pem_set_add(&trusted, t.former, SLICE(""));
	return (pem_set_meets(arena_take(&h->files.run->arena, &trusted), pem));
}

bool
kept_retires(const struct home *h, const char *fingerprint, const char *token)
{
	const struct enroll_trust t = record_of(h);

	return (
	    fingerprint_find(h->files.run, t.retired, fingerprint) != NULL ||
	    trust_retires_token(&t, slice_of_text(token)));
}

int
kept_revive(struct home *h, const char *fingerprint)
{
	int folder, error = 0;

	if (fingerprint_find(h->files.run, record_of(h).retired, fingerprint) ==
	    NULL)
		return (0);
	h->has_changed = true;
	if ((folder = raft_open(h)) < 0 ||
	    unlinkat(folder, RAFT_FILE_TRUST, 0) != 0 || fsync(folder) != 0)
		error = errno;
	if (folder >= 0)
		close(folder);
	if (error != 0)
		return (say_error("Error deleting %s/raft/" RAFT_FILE_TRUST
				  ", which retires this line's CA: %s",
		    h->data_dir, strerror(error)));
	printf("==> This machine had retired the line's CA, and now trusts it "
	       "again\n");
	return (0);
}
