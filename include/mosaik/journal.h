/* journal.h - a component's past commands and changes, read from the hosts that keep a journal.
 *
 *     mk_journal_open(bond, &reader, &(struct mk_journal_request){.surface = &notes}, &fault);
 *     do
 *         rv = mk_journal_read_wait(reader, &page, &(struct mk_journal_step){100, 5000}, &fault);
 *     while (rv == 0 && page.more);
 *     mk_journal_close(reader);
 *
 * The reader trusts no host. It verifies each record against the committee's certificates, and
 * leaves a host that lies, fails or lacks records for the next. docs/spec/journal.md says what is
 * proven. A host serves only members, the readers that its owner names, and the operator unless a
 * surface is closed. */
#ifndef MOSAIK_JOURNAL_H
#define MOSAIK_JOURNAL_H

#include <mosaik/network.h>

#ifdef __cplusplus
extern "C" {
#endif

#define MK_JOURNAL_CURSOR_MAX 96u /* bytes, with the terminator */

/** One commit. */
struct mk_journal_change {
    struct mk_id surface;
    uint64_t index;
    struct mk_bytes payload; /* a stream's item, a collection's pc(MapOp), or a marker */
    bool is_marker;          /* of the deployment's retirement */
    bool is_attributed;      /* a receipt proves that it belongs to this record */
    bool is_closed;          /* its surface was closed, so no outcome names it */
};

enum mk_journal_origin {
    MK_JOURNAL_NO_COMMAND, /* a timer, an upgrade or a retirement */
    MK_JOURNAL_CERTIFIED,  /* the sender, the command and the outcome have a receipt */
    MK_JOURNAL_TRUSTED,    /* they are the host's word, as trust = "all" allows */
};

/** One command with all that it changed. The changes are always certified. */
struct mk_journal_record {
    enum mk_journal_origin origin;
    struct mk_peer sender; /* this and the next five are zero without a command */
    uint64_t session, number;
    struct mk_bytes command;
    struct mk_outcome outcome;
    bool is_repeat; /* a retry, whose changes are in a record that this reader has not seen */
    /** The committee's time, unix: it was applied no later. Without a certificate, which needs a
     * change or a receipt, it is applied_ms. */
    uint64_t time_ms;
    uint64_t applied_ms; /* the time that the rules saw, as the host says */
    struct mk_id deployment;
    const struct mk_journal_change *changes;
    size_t n_changes;
    char cursor[MK_JOURNAL_CURSOR_MAX]; /* for `after`; it holds on every host */
};

/** All zero reads every command from the beginning. */
struct mk_journal_request {
    const char *after;                     /* a cursor; NULL or empty: from the beginning */
    const struct mk_surface_spec *surface; /* only its changes, with their commands; may be NULL */
    const struct mk_bytes *key;            /* of those, only the ones of this stored key; or NULL */
    /** Prove that nothing is missing up to the present. That reads the whole journal, and asks the
     * committee for the newest version of each of `surfaces`. */
    bool complete;
    const struct mk_surface_spec *surfaces;
    size_t n_surfaces;
    const struct mk_peer *host; /* ask only this one; NULL: any member */
};

struct mk_journal_page {
    const struct mk_journal_record *records;
    size_t n;
    /** No host has the history just before these records: about so many commands and changes. */
    uint64_t missing;
    uint64_t resumes_ms; /* when it goes on after that gap; 0: unknown */
    uint64_t behind;     /* at the end: about so many of the newest are in no journal yet */
    bool more;           /* false: this is the end for now, and a later read may find more */
    /** With `complete` and without `more`: nothing is missing from `after` to the time of the first
     * read. For a folder: to the end of what it holds. */
    bool is_complete;
    char cursor[MK_JOURNAL_CURSOR_MAX]; /* after this page; empty at the very beginning */
    struct mk_peer host;                /* that served it */
};

struct mk_journal_step {
    uint32_t limit; /* of records; 0: as many as come at once */
    uint32_t timeout_ms;
    uint32_t wait_ms; /* at the end, wait so long for a new record; it must be below the timeout */
};

struct mk_journal_reader;

/** request is copied, and the types of its surfaces are borrowed. MK_EINVALID: `after` is no
 * cursor, or there is a key without a collection. */
int mk_journal_open(struct mk_bond *b, struct mk_journal_reader **ret,
                    const struct mk_journal_request *request, struct mk_fault *reterr);
/** The same for the folder `journal` in a loop's directory, which may be a copy. No host is asked.
 * anchor is what mk_proof_check() would trust, and is borrowed. MK_ENOTFOUND: the folder has no
 * journal of that component. */
int mk_journal_open_folder(struct mk_env *loop, struct mk_journal_reader **ret,
                           const struct mk_reference *anchor,
                           const struct mk_journal_request *request, struct mk_fault *reterr);
/** No callback follows. NULL is fine. It may come before or after the bond closes. */
void mk_journal_close(struct mk_journal_reader *r);

/** Blocks. *ret is lent until the next read. A page may be empty and have `more`, so that a long
 * search can show progress. After an error the same read can be tried again.
 *   MK_ENOTFOUND   no member keeps a journal.
 *   MK_EREFUSED    those that do have not named this key as a reader.
 *   MK_ESIGNATURE  the journals are false; reterr says how.
 *   MK_ECONFLICT   the cursor is of another history, such as one that a restore has undone.
 *   MK_ETIMEDOUT, MK_EUNREACHABLE, MK_ECANCELED, MK_ECLOSED */
MK_NODISCARD int mk_journal_read_wait(struct mk_journal_reader *r, struct mk_journal_page *ret,
                                      const struct mk_journal_step *step, struct mk_fault *reterr);

/** Caller-allocated; it must stay in place until its cb or mk_journal_close(). */
struct mk_journal_reading {
    /** As mk_journal_read_wait(). page is NULL unless the status is 0. It may close the reader. */
    void (*cb)(struct mk_journal_reading *x, int status, const struct mk_journal_page *page,
               const struct mk_fault *fault);
};
/** The same without blocking. 0 and later cb; MK_EEXISTS: a read is under way. */
MK_NODISCARD int mk_journal_read(struct mk_journal_reader *r, struct mk_journal_reading *x,
                                 const struct mk_journal_step *step);

/** Names the last host whose journal did not verify, and says why; lent. NULL: none was left. */
const struct mk_fault *mk_journal_warning(const struct mk_journal_reader *r);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_JOURNAL_H */
