/* history.h - a journal's records (mosaik/journal.h) as JSON, for the command line, the gateway and
 * the bindings. docs/reference/history.md lists the keys. It is not installed. */
#ifndef INTERNAL_HISTORY_H
#define INTERNAL_HISTORY_H

#include <internal/calls.h>
#include <mosaik/cause.h>
#include <mosaik/journal.h>

/** What the reader's trusted file says of the component. Anything else is printed in hex. */
struct coa_history_view {
    struct mk_id stable_id;
    struct coa_calls calls;
    const struct mk_surface_spec *surfaces;
    size_t n_surfaces;
    const struct mk_bytes *key; /* leaves out the other keys of a commit; may be NULL */
    bool exact;                 /* the form of exact_json.h */
    bool hides_runtime;         /* a page leaves out the members' own commands */
};

/** Is it one of the members' own commands, which has changed nothing? */
bool coa_history_is_runtime(const struct coa_history_view *v, const struct mk_journal_record *r);
/** Appends one object. */
void coa_history_put_record(struct mk_buf *out, const struct coa_history_view *v,
                            const struct mk_journal_record *r);

/** The answer to a client that has a new reader for each request. With `complete`, each reader has
 * a later present to reach, so one must read on to its end, or the client might never get there. */
struct coa_history_excerpt {
    struct mk_journal_step asked; /* the caller sets these two; the timeout is besides the wait */
    uint64_t began_ns;
    struct mk_buf records;       /* JSON, with commas between; the caller frees it */
    struct mk_journal_page page; /* n counts the hidden records too */
    bool has_begun, meets_gap;
};
/** The next read. False: the excerpt is finished. */
bool coa_history_next_step(const struct coa_history_excerpt *x, struct mk_journal_step *ret,
                           uint64_t now_ns);
/** Adds a page, unless a gap precedes it and it is not the first. */
void coa_history_gather(struct coa_history_excerpt *io, const struct coa_history_view *v,
                        const struct mk_journal_page *p);
/** Appends one object. warning is that of mk_journal_warning(), or NULL. */
void coa_history_put_excerpt(struct mk_buf *out, const struct coa_history_view *v,
                             const struct coa_history_excerpt *x, const struct mk_fault *warning);

/** One key or item of a commit. The texts are JSON, and empty where there is none. */
struct coa_history_change {
    const char *surface; /* its name, or its id in hex */
    const char *op;      /* "put", "del", "clear", "item" or "retire" */
    uint64_t version;
    struct mk_str key, value;
    bool is_attributed;
    bool is_unknown; /* the file does not describe its surface */
    struct mk_bytes encoded_key, encoded_value;
};
/** A record with its values as JSON. The texts are empty where there is none. */
struct coa_history_entry {
    const char *command; /* its name; NULL: there is none, or the file does not describe it */
    bool is_runtime; /* it changed nothing, and is the members' own, or came after the retirement */
    struct mk_str arguments, answer, refusal;
    enum mk_cause cause;
    const struct coa_history_change *changes;
    size_t n_changes;
    struct mk_bytes encoded_arguments;
};
/** Lent from v and a. */
struct coa_history_entry coa_history_decode(const struct coa_history_view *v,
                                            const struct mk_journal_record *r, struct mk_arena *a);

#endif
