/* The two files of a certificate and its key, for the `tls` commands. */
#ifndef PROCONSUL_TLS_PAIR_H
#define PROCONSUL_TLS_PAIR_H

#include "proconsul/lib/command.h"
#include "proconsul/lib/new_files.h"
#include "tls_issue.h"

struct pair_paths {
	const char *certificate;
	const char *key;
};

/* Returns STEM.pem and STEM-key.pem. */
struct pair_paths pair_paths_of(struct run *, const char *stem);
/* Returns the first of the two paths that exists, or NULL. */
const char *pair_taken(struct pair_paths);
void pair_add(struct new_files *, struct pair_paths, const struct pem_pair *);

/* These print their errors, and return the exit status. */
int pair_save(struct run *, struct pair_paths, const struct pem_pair *);
int pair_read_authority(struct run *, struct pair_paths, struct pem_pair *);
int pair_read(struct run *, struct pair_paths, struct pem_pair *);
/* Add the pair as one file for a browser, with ISSUE_PKCS12_PASSWORD. */
int pair_add_pkcs12(struct run *, struct new_files *, const char *path,
    const struct pem_pair *);

/* Returns the path from the root, or NULL after printing why there is none that
 * can stand in double quotes, in HCL and in a shell alike. */
const char *quotable_path(struct run *, const char *path);

#endif
