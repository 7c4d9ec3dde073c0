/* read_transaction.h - reading several keys, ranges and maps as they were at one entry of the log.
 *
 *     const struct mk_read_request request = {.timeout_ms = 5000};
 *     const struct mk_key_request wanted = {key, 5000};
 *     struct mk_read_transaction *t;
 *
 *     if (mk_read_begin_wait(bond, &t, &request, &fault) == 0) {
 *         mk_read_lookup_wait(t, &entry, &balances, &wanted, &arena, &fault);
 *         mk_read_range_wait(t, &page, &orders, &ask, &arena, &fault);
 *         mk_read_end(t);
 *     }
 *
 * That entry includes every write that was acknowledged before the transaction began. So many
 * members vouch for the maps' versions that one is honest, and each read is verified against the
 * certificate of its version. A transaction adds nothing to the log and blocks no writer.
 *
 * Members hold it for 60 s after its last read, and for ten minutes at most. They end it earlier if
 * they hold more than 64, lack the memory, erase one of its values, or restart. A read then fails
 * with MK_ESTALE and the cause MK_CAUSE_TRANSACTION_ENDED. It never gives another version. */
#ifndef MOSAIK_READ_TRANSACTION_H
#define MOSAIK_READ_TRANSACTION_H

#include <mosaik/query.h>
#include <mosaik/range_read.h>
#include <mosaik/read_versions.h>

#ifdef __cplusplus
extern "C" {
#endif

struct mk_read_transaction;

struct mk_read_request {
    uint32_t timeout_ms;
    bool with_proof; /* see struct mk_read_moment */
    /** Copied. To follow a component, wait for a change since the last transaction's moment, and
     * read again. The transaction may also begin earlier. timeout_ms counts from the end of the
     * wait. It cannot have a proof (MK_EINVALID). NULL: it begins at once. */
    const struct mk_read_change *change;
};

/** Blocks. *ret is given; end it with mk_read_end(). MK_ENOTSUP, with MK_CAUSE_NOT_CERTIFIED: the
 * bond reads through replicas. Other errors are those of mk_query_wait(). */
MK_NODISCARD int mk_read_begin_wait(struct mk_bond *b, struct mk_read_transaction **ret,
                                    const struct mk_read_request *request, struct mk_fault *reterr);

/** Caller-allocated; it must stay in place until its cb or mk_read_beginning_cancel(). */
struct mk_read_beginning {
    /** 0 and the transaction, given; else an error of mk_read_begin_wait(), and t is NULL. */
    void (*cb)(struct mk_read_beginning *x, int status, struct mk_read_transaction *t,
               const struct mk_fault *fault);
    void *impl; /* NULL unless it is under way */
};
/** The same without blocking. 0 and later cb; else MK_EUNREACHABLE (not bound yet), MK_ENOTSUP (it
 * reads through replicas), MK_EFULL or MK_ECLOSED. */
MK_NODISCARD int mk_read_begin(struct mk_bond *b, struct mk_read_beginning *x,
                               const struct mk_read_request *request);
/** No cb follows. Safe on a zeroed or finished one. */
void mk_read_beginning_cancel(struct mk_read_beginning *x);

/** Frees it, also after its bond has closed. Reads that are under way may then fail. NULL is fine.
 */
void mk_read_end(struct mk_read_transaction *t);

struct mk_read_moment {
    uint64_t entry, time_ms; /* as in struct mk_query_result */
    struct mk_read_versions versions;
    /** For mk_query_proof_check(), if it was requested. It shows that these versions are of one
     * moment, and a read's own proof shows its version. */
    struct mk_bytes proof;
};
/** Lent until t ends. */
const struct mk_read_moment *mk_read_moment(const struct mk_read_transaction *t);
/** MK_ENOTFOUND: the component had no such collection then; MK_ESTALE: the bond has closed. */
int mk_read_version_of(const struct mk_read_transaction *t, uint64_t *ret,
                       const struct mk_surface_spec *spec);

/* --- keys ------------------------------------------------------------------------------------- */

struct mk_key_request {
    struct mk_bytes key; /* as for mk_collection_lookup_wait() */
    uint32_t timeout_ms;
    bool with_proof;
};

struct mk_read_entry {
    bool present;
    struct mk_bytes value; /* pc(V), when present */
    uint64_t version;      /* of the surface */
    struct mk_bytes proof; /* for mk_proof_check(), if it was requested */
};

/** Blocks. *ret is lent from the arena. An absent key is not an error. MK_EINVALID: spec is a
 * stream. Other errors are those of mk_collection_lookup_wait(). */
MK_NODISCARD int mk_read_lookup_wait(struct mk_read_transaction *t, struct mk_read_entry *ret,
                                     const struct mk_surface_spec *spec,
                                     const struct mk_key_request *request, struct mk_arena *arena,
                                     struct mk_fault *reterr);

/** Caller-allocated; it must stay in place until its cb or mk_key_reading_cancel(). */
struct mk_key_reading {
    /** 0 and the entry, lent; else an error of mk_read_lookup_wait(), and entry is NULL. */
    void (*cb)(struct mk_key_reading *r, int status, const struct mk_read_entry *entry,
               const struct mk_fault *fault);
    void *impl; /* NULL unless it is under way */
};
/** The same without blocking. spec is borrowed, request copied. 0 and later cb; else an error,
 * which reterr (may be NULL) explains. */
MK_NODISCARD int mk_read_lookup(struct mk_read_transaction *t, struct mk_key_reading *r,
                                const struct mk_surface_spec *spec,
                                const struct mk_key_request *request, struct mk_fault *reterr);
/** No cb follows. Safe on a zeroed or finished one. */
void mk_key_reading_cancel(struct mk_key_reading *r);

/* --- ranges ----------------------------------------------------------------------------------- */

/** mk_range_read_wait() and mk_range_read() in the transaction. max_age_ms does not apply. */
MK_NODISCARD int mk_read_range_wait(struct mk_read_transaction *t, struct mk_range_page *ret,
                                    const struct mk_surface_spec *spec,
                                    const struct mk_range_request *request, struct mk_arena *arena,
                                    struct mk_fault *reterr);
MK_NODISCARD int mk_read_range(struct mk_read_transaction *t, struct mk_range_reading *r,
                               const struct mk_surface_spec *spec,
                               const struct mk_range_request *request, struct mk_fault *reterr);

/* --- scans ------------------------------------------------------------------------------------ */

/** The pages of one range, of one version wherever that is possible.
 *
 * The first page is read as by mk_range_read(). Only if it has `more` does the scan begin a
 * transaction, and read that page again if the map has changed. Where no transaction is possible,
 * or the members end it, the scan goes on with the newest version. Each page says its version, so
 * the caller can tell, and should warn. */
struct mk_scan;

/** spec is borrowed. *ret is given; close it before the bond. */
void mk_scan_open(struct mk_bond *b, struct mk_scan **ret, const struct mk_surface_spec *spec);
/** Cancels a read that is under way. NULL is fine. */
void mk_scan_close(struct mk_scan *s);
/** As mk_range_read_wait(). After the first page, request->range is the last page's `next`. */
MK_NODISCARD int mk_scan_read_wait(struct mk_scan *s, struct mk_range_page *ret,
                                   const struct mk_range_request *request, struct mk_arena *arena,
                                   struct mk_fault *reterr);
/** As mk_range_read(); MK_EEXISTS: another read is under way. Only mk_scan_close() cancels it,
 * which may be called from the callback. */
MK_NODISCARD int mk_scan_read(struct mk_scan *s, struct mk_range_reading *r,
                              const struct mk_range_request *request);
/** Why the scan is in no transaction although it needs one, lent; otherwise NULL. */
const struct mk_fault *mk_scan_why_not_held(const struct mk_scan *s);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_READ_TRANSACTION_H */
