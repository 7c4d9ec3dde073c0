/* range_read.h - reading a range of an ordered map (range.h) from a committee, without a copy.
 *
 * A member or a replica answers with one page and a proof that it left nothing out. Pages are as
 * fresh as look-ups: they include this agent's own writes (consistency.h), and never go back to an
 * earlier version. Each page is of one version, and the next may be of a later one:
 * mk_scan_read_wait() of read_transaction.h keeps them at one.
 *
 *     struct mk_range_request ask = {.range = range, .timeout_ms = 5000};
 *     struct mk_range_page page = {.more = true};
 *
 *     while (page.more && mk_range_read_wait(bond, &page, &jobs, &ask, &arena, &fault) == 0) {
 *         ... page.entries.v[i].key ...
 *         ask.range = page.next;
 *     }
 *
 * A page can also come with a proof that anybody verifies offline, within the limits that proof.h
 * describes. That proof reveals the keys on both sides of the page. */
#ifndef MOSAIK_RANGE_READ_H
#define MOSAIK_RANGE_READ_H

#include <mosaik/proof.h>
#include <mosaik/range.h>

#ifdef __cplusplus
extern "C" {
#endif

struct mk_range_request {
    struct mk_range range;
    uint64_t max_age_ms; /* of the certificate; 0: any */
    uint32_t timeout_ms;
    bool with_proof;
};

/** The first entries of a range. A page may be shorter than the limit: see MK_RANGE_BYTES. */
struct mk_range_page {
    struct mk_range_entries entries; /* in the range's direction */
    bool more;                       /* the range has further entries */
    struct mk_range next;            /* if so, their range, with the same limit */
    uint64_t version;                /* of the surface: its commits so far */
    uint64_t time_ms;                /* machine time of the certificate, unix; 0: it had none yet */
    unsigned members;                /* of the roster that signed */
    struct mk_bytes proof;           /* for mk_page_proof_check(), if it was requested */
};

/** Reads one page, and blocks. *ret is lent from the arena. An empty range is not an error.
 * MK_EINVALID: spec is not of an ordered map. MK_ELIMIT: a bound is too long, or the roster changed
 * too often for a proof. Other errors are those of mk_collection_lookup_wait(). */
MK_NODISCARD int mk_range_read_wait(struct mk_bond *b, struct mk_range_page *ret,
                                    const struct mk_surface_spec *spec,
                                    const struct mk_range_request *request, struct mk_arena *arena,
                                    struct mk_fault *reterr);

/** Caller-allocated; it must stay in place until its cb or mk_range_reading_cancel(). */
struct mk_range_reading {
    /** 0 and the page, lent; else an error of mk_range_read_wait(), and page is NULL. */
    void (*cb)(struct mk_range_reading *r, int status, const struct mk_range_page *page,
               const struct mk_fault *fault);
    void *impl; /* NULL unless it is under way */
};
/** The same without blocking. spec is borrowed, request copied. 0 and later cb; else
 * MK_EUNREACHABLE (not bound yet), MK_EINVALID, MK_ELIMIT, MK_EFULL or MK_ECLOSED. */
MK_NODISCARD int mk_range_read(struct mk_bond *b, struct mk_range_reading *r,
                               const struct mk_surface_spec *spec,
                               const struct mk_range_request *request);
/** No cb follows. Safe on a zeroed or finished one. */
void mk_range_reading_cancel(struct mk_range_reading *r);

/* --- offline proofs --------------------------------------------------------------------------- */

#define MK_PAGE_PROOF_MAGIC "mosaik.range.v1\n" /* the bytes are this text, then pc(PageProof) */

/* The fields up to the certificate are as in struct mk_proof. */
#define MK_PAGE_PROOF_TABLE(F, S)                  \
    F(S, mk_id, stable_id)                         \
    F(S, mk_name, surface)                         \
    F(S, mk_text, layout)                          \
    F(S, mk_opt_deployment, record)                \
    F(S, mk_proof_chain, chain)                    \
    F(S, mk_certificate, certificate)              \
    F(S, mk_range, range) /* that was asked for */ \
    F(S, mk_range_proof, page)
MK_STRUCT_DECLARE(mk_page_proof, MK_PAGE_PROOF_TABLE)

/** What a verifier requires of a proof besides being valid. All zero asks nothing: the caller then
 * has to look at which surface and range were proven, and at page.more. */
struct mk_page_rules {
    const struct mk_surface_spec *surface; /* NULL: any of the component */
    const struct mk_range *range;          /* NULL: any; see mk_page_answers() */
    uint64_t max_age_ms;                   /* of the certificate; 0: any */
    uint64_t now_ms;                       /* unix time; used with max_age_ms */
};

/** What a valid proof says. */
struct mk_proven_page {
    struct mk_id stable_id, deployment;
    struct mk_surface_spec surface; /* its types are built from the layout */
    struct mk_str layout;
    struct mk_range range;
    struct mk_range_page page; /* without its `proof` */
    /* pc(K) of the page's neighbours: the map has no other entry between them. None: the map ends
     * on that side. */
    struct mk_opt_blob lower, higher;
    uint64_t epoch; /* of the roster that signed */
};

/** Verifies a proof, given as bytes or as their hex digits. Pure. rules may be NULL. *ret is lent
 * from proof and arena. Errors as mk_proof_check(); MK_EREFUSED also for another range. */
MK_NODISCARD int mk_page_proof_check(struct mk_proven_page *ret, struct mk_bytes proof,
                                     const struct mk_reference *anchor,
                                     const struct mk_page_rules *rules, struct mk_arena *arena,
                                     struct mk_fault *reterr);
/** Is the page what a read of that range returns? Bounds and direction must be the same, and a
 * lower limit must not have cut it short. MK_EREFUSED. */
int mk_page_answers(const struct mk_proven_page *p, const struct mk_range *range,
                    struct mk_fault *reterr);

/** Does it begin like a page's proof, as opposed to a look-up's? */
bool mk_is_page_proof(struct mk_bytes proof);
/** Decodes a proof and verifies nothing, as mk_proof_decode(). */
MK_NODISCARD int mk_page_proof_decode(struct mk_page_proof *ret, struct mk_bytes proof,
                                      struct mk_arena *arena, struct mk_fault *reterr);
/** Appends the bytes that mk_page_proof_decode() reads. */
void mk_page_proof_encode(struct mk_buf *out, const struct mk_page_proof *p);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_RANGE_READ_H */
