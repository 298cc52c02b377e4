/*
 * The management page: the text files of httpd/ui/, compiled in.
 *
 * Source  docs/consul/http.md 1.12; docs/use/ui.md
 * Tests   tests/e2e/ui.bats, tests/browser/ui_test.py
 */
#ifndef HTTPD_UI_H
#define HTTPD_UI_H

#include "common/base/bytes.h"

struct request;
struct ui;

struct ui *ui_new(void);
/* Answer paths below ui_content_path, and /robots.txt. Returns false for any
 * other path. */
bool ui_serve(struct request *);

#endif
