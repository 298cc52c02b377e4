/*
 * Words the errors of raft.db, and tells damage, which is repaired, from a disk
 * that is full or fails. See db.h.
 *
 * Tests  tests/raftd/store_test.c, tests/raftd/damage_test.c
 */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/base/folder.h"
#include "db.h"

const char *
db_why(const struct db *db)
{
	return (db->why);
}

enum err
db_fail(struct db *db, enum err err, const char *format, ...)
{
	char text[160], name[FOLDER_NAME_MAX];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	/* SQLite's texts may have several lines, or quote damaged bytes. */
	for (char *c = text; *c != '\0'; c++)
		if (*c < ' ' || *c > '~')
			*c = ' ';
	snprintf(db->why, sizeof(db->why), "%s: %.160s",
	    folder_name(db->path, name), text);
	return (err);
}

static enum db_fault
classify(sqlite3 *handle, enum db_phase phase)
{
	/* A read is short only if the write-ahead log was cut. */
	if (sqlite3_extended_errcode(handle) == SQLITE_IOERR_SHORT_READ)
		return (DB_FAULT_DAMAGE);
	switch (sqlite3_errcode(handle)) {
	case SQLITE_CORRUPT:
	case SQLITE_NOTADB:
	case SQLITE_CONSTRAINT: /* a table is out of order */
		return (DB_FAULT_DAMAGE);
	case SQLITE_ERROR:
		/* At first this means that the schema is damaged. Later it can
		 * also follow from a transaction that has failed. */
		return (phase == DB_OPENING ? DB_FAULT_DAMAGE : DB_FAULT_OTHER);
	case SQLITE_FULL:
		return (DB_FAULT_FULL);
	case SQLITE_IOERR:
		return (DB_FAULT_SYSTEM);
	default:
		return (DB_FAULT_OTHER);
	}
}

/* SQLite says "database is locked" also if the file system has no locks. */
static bool
is_lock_refused(sqlite3 *handle, int error)
{
	return (sqlite3_errcode(handle) == SQLITE_BUSY && error != EAGAIN);
}

enum err
db_fail_sqlite(struct db *db, enum db_phase phase)
{
	int error = errno;
	char text[160], name[FOLDER_NAME_MAX];
	enum err err;

	db->fault = classify(db->handle, phase);
	if (db_vfs_has_failed(db))
		return (ERR_CORRUPT);
	if (db->fault == DB_FAULT_FULL && db_vfs_was_over_quota())
		error = EDQUOT;
	else if (db->fault != DB_FAULT_SYSTEM &&
		 !is_lock_refused(db->handle, error))
		error = 0;
	snprintf(text, sizeof(text), "%s%s%s", sqlite3_errmsg(db->handle),
	    error == 0 ? "" : ": ", error == 0 ? "" : strerror(error));
	err = db->fault == DB_FAULT_DAMAGE ? ERR_CORRUPT : ERR_IO;
	if (phase == DB_OPENING)
		return (db_fail(db, err, "%s", text));
	snprintf(db->why, sizeof(db->why), "%s (%s)", text,
	    folder_name(db->path, name));
	return (err);
}
