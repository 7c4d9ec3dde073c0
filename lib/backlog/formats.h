/* formats.h - what the readers of the formats share. */
#ifndef BACKLOG_FORMATS_H
#define BACKLOG_FORMATS_H

#include "backlog/backlog.h"

#define BACKLOG_BAD_BYTE 1 /* stands for what is not Unicode; JSON forbids it everywhere */
#define BACKLOG_NO_MEMORY "out of memory; import the backlog in several smaller files"

/** One file that is being read. An error concerns the whole file, and a flaw one record. Only the
 * first error and each record's worst flaw are kept, so readers need not stop at either. */
struct backlog_reader {
    struct backlog *backlog;
    const char *name;
    struct mk_str text; /* UTF-8, with line feeds */
    json_t *root;       /* the JSON value that is being converted, or NULL */
    size_t offset;      /* of root in text */
    const json_t *at;   /* the object in root that errors are about */
    json_t *lines;      /* the line of each YAML key, or of each JSON object by its address */
    int error;
    struct mk_fault *fault;
    size_t lines_before;        /* in the file, before text */
    size_t counted, line_feeds; /* an offset in text, and the line feeds before it */
    enum backlog_damage damage; /* of the current record */
    char flaw[MK_FAULT_MAX];    /* its place and cause */
    size_t emptied;             /* records in root that did not parse, and were replaced by {} */
};
/** backlog_read() of a part of a file. It advances *io_lines, the number of lines before it. */
[[nodiscard]] int backlog_read_part(struct backlog *b, const char *name, struct mk_bytes part,
                                    const char *status, size_t *io_lines, struct mk_fault *reterr);
/** backlog_load() of a file, and of a folder, without backlog_finish(). */
[[nodiscard]] int backlog_load_file(struct backlog *b, const char *path, const char *status,
                                    struct mk_fault *reterr);
[[nodiscard]] int backlog_load_folder(struct backlog *b, const char *project,
                                      struct mk_fault *reterr);
bool backlog_is_folder(const char *path);
void backlog_fail_at(struct backlog_reader *r, size_t line, const char *what);
/** Notes a flaw of the current record. */
void backlog_flaw_at(struct backlog_reader *r, enum backlog_damage damage, size_t line,
                     const char *what);
/** The same with "`field` must be `expected`", at the record's line. */
void backlog_expected(struct backlog_reader *r, enum backlog_damage damage, const char *field,
                      const char *expected);
/** Reports the current record's flaw, if it has one. backlog_add() calls it. */
void backlog_end_record(struct backlog_reader *r, const char *id);
/** Is this value of a list of records an object to read? If not, it has been reported. */
bool backlog_begin_record(struct backlog_reader *r, const json_t *value);
/** Sets what backlog_unread() gives. */
void backlog_note_unread(struct backlog *b, const char *id, bool is_record);
/** MK_EMALFORMED: every record was skipped. */
[[nodiscard]] int backlog_check_readable(const struct backlog *b, struct mk_fault *reterr);
/** "TASK-007.01" is "task-7.1"; lent from a. */
const char *backlog_spelling(const char *id, struct mk_arena *a);
/** The offset of the next of these characters outside JSON's strings, or text.n. */
size_t backlog_find_unquoted(struct mk_str text, size_t from, const char *wanted);
/** Does it look like JSON Lines, even if some lines are damaged? */
bool backlog_has_record_lines(struct mk_str text);
/** Does this line begin a list of records, or a file of Task Master? */
bool backlog_begins_document(struct mk_str line);
/** The innermost record around an offset in a JSON value, with its braces. Empty if there is none,
 * or if the value's brackets do not match. */
struct mk_str backlog_record_around(struct mk_str text, size_t offset);
/** backlog_line() in r->text, which counts on from the previous call. */
size_t backlog_line_at(struct backlog_reader *r, size_t offset);
/** The line of an offset, from 1. */
size_t backlog_line(struct mk_str text, size_t offset);
/** Appends a file as UTF-8 with line feeds. False: out has some BACKLOG_BAD_BYTE. */
[[nodiscard]] bool backlog_decode(struct mk_buf *out, struct mk_bytes file);

/** A member that must be of that type unless it is missing or null; lent. */
json_t *backlog_list(struct backlog_reader *r, const json_t *o, const char *key);
struct mk_str backlog_string(struct backlog_reader *r, const json_t *o, const char *key);
/** Is it missing, null or ""? */
bool backlog_is_blank(const json_t *value);
/** A string or a number as an id; given. NULL: it is neither, or is empty or too long. */
json_t *backlog_id(const json_t *value);
/** The same for the target of a link, where NULL is noted as a flaw. */
json_t *backlog_target(struct backlog_reader *r, const char *field, const json_t *value);
/** Moves a member to another key, unless that is in use. */
void backlog_rename(json_t *o, const char *from, const char *to);
/** Adds a dependency on an id, which is taken. NULL adds none. */
void backlog_link(json_t *record, const char *type, json_t *id);
/** Turns a known status into that of beads, and keeps the original as `source_status`. */
void backlog_translate_status(json_t *record);
/** Adds a record, which is taken; or repairs or skips it. An id that is in use is changed. */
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
