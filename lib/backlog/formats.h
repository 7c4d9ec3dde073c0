/* formats.h - what the readers of the formats share. */
#ifndef BACKLOG_FORMATS_H
#define BACKLOG_FORMATS_H

#include "backlog/backlog.h"

#define BACKLOG_MARKDOWN "Backlog.md"
#define BACKLOG_NO_MEMORY "out of memory; import the backlog in several smaller files"

/** One file that is being read. Only its first error is kept, so readers need not stop at it. */
struct backlog_reader {
    struct backlog *backlog;
    const char *name;
    struct mk_str text; /* UTF-8, with line feeds */
    json_t *root;       /* the JSON value that is being converted, or NULL */
    size_t offset;      /* of root in text */
    const json_t *at;   /* the object in root that errors are about */
    json_t *lines;      /* of YAML: the line of each key */
    int error;
    struct mk_fault *fault;
    size_t lines_before; /* in the file, before text */
};
/** backlog_read() of a part of a file. It advances *io_lines, the number of lines before it. */
int backlog_read_part(struct backlog *b, const char *name, struct mk_bytes part, const char *status,
                      size_t *io_lines, struct mk_fault *reterr);
/** backlog_load() of a file, and of a folder, without backlog_finish(). */
int backlog_load_file(struct backlog *b, const char *path, const char *status,
                      struct mk_fault *reterr);
int backlog_load_folder(struct backlog *b, const char *project, struct mk_fault *reterr);
bool backlog_is_folder(const char *path);
void backlog_fail_at(struct backlog_reader *r, size_t line, const char *what);
/** Fails with "`field` must be `expected`", at the current record's line. */
void backlog_expected(struct backlog_reader *r, const char *field, const char *expected);
/** The line of an offset, from 1. */
size_t backlog_line(struct mk_str text, size_t offset);
/** Appends a file as UTF-8 with line feeds. False: out ends where the file is not Unicode. */
bool backlog_decode(struct mk_buf *out, struct mk_bytes file);

/** A member that must be of that type unless it is missing or null; lent. */
json_t *backlog_list(struct backlog_reader *r, const json_t *o, const char *key);
struct mk_str backlog_string(struct backlog_reader *r, const json_t *o, const char *key);
/** Is it missing, null or ""? */
bool backlog_is_blank(const json_t *value);
/** A string or a number as an id; given, also after a failure. */
json_t *backlog_id(struct backlog_reader *r, const char *field, const json_t *value);
/** Moves a member to another key, unless that is in use. */
void backlog_rename(json_t *o, const char *from, const char *to);
/** Adds a dependency on an id, which is taken. */
void backlog_link(json_t *record, const char *type, json_t *id);
/** Turns a known status into that of beads, and keeps the original as `source_status`. */
void backlog_translate_status(json_t *record);
/** Checks a record, which is taken, and adds it. Its id is changed if that is in use. */
void backlog_add(struct backlog_reader *r, const char *format, json_t *record);

/** Each converts what it is given, and leaves that unchanged. */
void backlog_read_beads(struct backlog_reader *r, json_t *issue);
void backlog_read_github(struct backlog_reader *r, json_t *issue);
void backlog_read_taskmaster(struct backlog_reader *r, json_t *file);
bool backlog_is_taskmaster(json_t *file);
void backlog_read_markdown(struct backlog_reader *r, const char *status);
/** The mapping in a part of r->text, with all scalars as strings; given. NULL after a failure. */
json_t *backlog_read_yaml(struct backlog_reader *r, struct mk_str yaml);

#endif
