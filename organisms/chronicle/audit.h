/* audit.h - reading, proving and verifying a Chronicle without trusting whoever serves it.
 *
 * A log is a set of files: "checkpoint", "manifest" and the tiles of C2SP tlog-tiles. The
 * committee, a member's HTTP port and an archive's folder all serve the same files. Functions that
 * take a source block, and fail as its read() does besides what they list. */
#ifndef CHRONICLE_AUDIT_H
#define CHRONICLE_AUDIT_H

#include "chronicle.h"

#ifdef __cplusplus
extern "C" {
#endif

/** What an auditor knows of the committee besides its first roster. */
struct chronicle_committee {
    struct mk_trust trust;
    struct mk_id stream; /* its surface id; zero: not known */
};

/** What an auditor believes: its coalition file. */
struct chronicle_trust {
    const struct coa_coalition_file *file;
    struct mk_id coalition, module;
    struct coa_chronicle_content content;
    struct mk_roster first; /* no peers: the file does not say */
    struct chronicle_committee committee;
};
/** Lent from f, record and a. record is empty, or the pc(Deployment) with the first roster, for a
 * file that states only an operator. MK_ENOTFOUND: f ships no Chronicle; MK_EINVALID: the record is
 * not the operator's for this module. */
int chronicle_trust_open(struct chronicle_trust *ret, const struct coa_coalition_file *f,
                         struct mk_bytes record, struct mk_arena *a, struct mk_fault *reterr);
/** What a seal calls this coalition: its fingerprint without `continues`, which the seal decides.
 */
struct mk_id chronicle_successor_id(const struct chronicle_trust *t);

/* --- sources ---------------------------------------------------------------------------------- */

struct chronicle_source {
    /** Appends a file to the empty out. MK_ENOTFOUND, or why the source cannot be reached. */
    int (*read)(const struct chronicle_source *s, struct mk_buf *out, const char *path,
                struct mk_fault *reterr);
    const char *name;
    bool current; /* it claims to have every entry, so it must not be shorter than a witness */
    struct mk_env *loop;
    struct mk_bond *bond;
    uint32_t timeout_ms; /* of each file */
    /** Called now and then while a long log is read. May be NULL. */
    void (*progress)(const struct chronicle_source *s, uint64_t entries, uint64_t of);
    void *owner;
};
/** The committee itself. Its checkpoint covers all that was appended before it is read. */
struct chronicle_source chronicle_source_live(struct mk_env *e, struct mk_bond *b,
                                              uint32_t timeout_ms);
/** A folder, or an http(s) URL; borrowed. */
struct chronicle_source chronicle_source_at(struct mk_env *e, const char *location,
                                            uint32_t timeout_ms);

/** Verifies the log by itself, then calls cb for each entry (lent). MK_ESIGNATURE: it is forged. */
int chronicle_each(const struct chronicle_trust *t, const struct chronicle_source *s,
                   void (*cb)(void *arg, const struct chronicle_entry *e), void *arg,
                   struct mk_fault *reterr);
/** Verifies the log by itself and brings an archive up to its size. MK_ESIGNATURE as above;
 * MK_ECONFLICT: the folder has another history, which is left as it is. */
int chronicle_copy_to(const struct chronicle_trust *t, const struct chronicle_source *s,
                      uint64_t *ret_size, const char *folder, struct mk_fault *reterr);

/* --- proofs ----------------------------------------------------------------------------------- */

/** Appends the checked .tlog-proof of an entry. MK_ENOTFOUND: the log has no such entry;
 * MK_ESIGNATURE, MK_EMALFORMED: the source's files do not fit each other. */
int chronicle_prove(const struct chronicle_trust *t, const struct chronicle_source *s,
                    struct mk_buf *out, uint64_t seq, struct mk_fault *reterr);

struct chronicle_proven {
    struct chronicle_entry entry;
    uint64_t size; /* of the checkpoint, as is the root */
    struct mk_b32 root;
};
/** Checks such a proof offline. *ret is lent from a. MK_EMALFORMED, MK_ESIGNATURE. */
MK_NODISCARD int chronicle_proof_check(const struct chronicle_trust *t,
                                       struct chronicle_proven *ret, struct mk_bytes proof,
                                       struct mk_arena *a, struct mk_fault *reterr);

/* --- verification ----------------------------------------------------------------------------- */

#define CHRONICLE_FINDING_TABLE(F, S)                                      \
    F(S, mk_u64, seq)     /* the first entry affected; 0: the whole log */ \
    F(S, mk_text, what)   /* "changed", "dropped", ...: see README.md */   \
    F(S, mk_text, by)     /* the evidence: "chain", "archive", ... */      \
    F(S, mk_text, source) /* where that evidence is */                     \
    F(S, mk_text, detail)
MK_STRUCT_DECLARE(chronicle_finding, CHRONICLE_FINDING_TABLE)
MK_SEQ_DECLARE(chronicle_findings, chronicle_finding)
MK_SEQ_DECLARE(chronicle_warnings, mk_text)
#define CHRONICLE_REPORT_TABLE(F, S)                                                    \
    F(S, mk_text, verdict) /* "ok", "behind" a witness, or "convicted" with findings */ \
    F(S, mk_u64, size)     /* the last seq */                                           \
    F(S, mk_b32, root)                                                                  \
    F(S, mk_id, digest)                                                                 \
    F(S, mk_u32, segments) /* that were read */                                         \
    F(S, mk_u64, anchors)  /* that agree with the log */                                \
    F(S, chronicle_findings, findings)                                                  \
    F(S, chronicle_warnings, warnings) /* what could not be checked */
MK_STRUCT_DECLARE(chronicle_report, CHRONICLE_REPORT_TABLE)

/** Something to hold a log against; borrowed. */
struct chronicle_witness {
    enum chronicle_witness_kind {
        CHRONICLE_ARCHIVE, /* a copy of this segment */
        CHRONICLE_EARLIER, /* a segment that it continues, directly or not */
        CHRONICLE_ANCHORS, /* source.name is the path of an anchor file */
        CHRONICLE_RPC,     /* source.name is the URL of a node of the contract's chain */
        CHRONICLE_PROOF,   /* source.name is the path of a .tlog-proof */
    } kind;
    struct chronicle_source source;
};
/** Checks a log by itself and against witnesses. It returns 0 whatever the verdict; *ret is lent
 * from a. MK_EINVALID, MK_EMALFORMED: a witness is itself invalid, so it convicts nobody. */
MK_NODISCARD int chronicle_verify(const struct chronicle_trust *t, const struct chronicle_source *s,
                                  struct chronicle_report *ret,
                                  const struct chronicle_witness *witnesses, size_t n_witnesses,
                                  struct mk_arena *a, struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* CHRONICLE_AUDIT_H */
