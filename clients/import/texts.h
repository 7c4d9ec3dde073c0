/* texts.h - between a record's fields and a task's one text, in both directions. */
#ifndef IMPORT_TEXTS_H
#define IMPORT_TEXTS_H

#include "web/json.h"

/** Ends each part of a long text but the last. */
#define IMPORT_CONTINUED "\n\n[continued in a note]"

/** 16 hex digits of a hash: of a text, and of a value that is taken. Lent from a. */
const char *import_key(struct mk_str text, struct mk_arena *a);
const char *import_key_of(json_t *taken, struct mk_arena *a);
/** Not zero, and the same for the same two texts. */
uint64_t import_nonce(const char *scope, const char *name);
/** Its start of at most max bytes, without half a character. */
struct mk_str import_clip(struct mk_str text, size_t max);
/** Removes the next part of at most max bytes from *io; lent from it or from a. */
struct mk_bytes import_next_part(struct mk_str *io, size_t max, struct mk_arena *a);

/** The text of a record's task; lent from a or the record. */
struct mk_str import_text_of(const json_t *record, struct mk_arena *a);
/** Removes the fields that import_text_restore() can bring back, and gives their lengths. */
json_t *import_text_remove(json_t *record);
void import_text_restore(json_t *record, struct mk_str text, const json_t *lengths);
/** Sets the title and description from any text, and removes the other fields of a text. */
void import_text_split(json_t *record, struct mk_str text);

/** Unix milliseconds of an RFC 3339 date, whose seconds, time or zone may be missing; else 0. */
uint64_t import_date_ms(const json_t *record, const char *key);

#endif
