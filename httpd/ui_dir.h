/*
 * A web page of the operator's own: files below ui_dir, as Consul serves them.
 *
 * Paths that do not exist get index.html, whose script handles them. Its
 * placeholders for the content path, and for whether ACLs are on, are filled
 * in. Landlock keeps links from leading out of the folder.
 *
 * Source  docs/consul/http.md 1.12; Go's http.FileServer; answers of Consul
 */
#ifndef HTTPD_UI_DIR_H
#define HTTPD_UI_DIR_H

#include "common/base/bytes.h"

#define UI_INDEX "index.html"

struct request;

/* Like ui_serve(), for the files in ui_dir. */
bool ui_dir_serve(struct request *);
/* Replace each occurrence of `mark` in *text. */
void ui_dir_fill_in(struct buf *text, const char *mark, struct slice with);

#endif
