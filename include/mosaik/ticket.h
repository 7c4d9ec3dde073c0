/* ticket.h - tickets, and the validator that judges who may bond
 * (spec/identity.md "ACL composition", spec/services.md "Ticket issuer").
 *
 * A validator is an AclComposition with what it needs at run time: the component's
 * stable id, the rosters of the issuers it recognises, the time. Each side of a
 * bond evaluates its own over the other's identity and tickets; nothing is
 * admitted because somebody else admitted it. */
#ifndef MOSAIK_TICKET_H
#define MOSAIK_TICKET_H

#include <mosaik/key.h>
#include <mosaik/records.h>
#include <mosaik/trust.h>

#ifdef __cplusplus
extern "C" {
#endif

/** What a peer shows: its tickets as it sent them. Lent for the call. */
struct mk_bearer {
    struct mk_peer peer;
    const struct mk_bytes *tickets; /* each pc(Ticket) */
    size_t n_tickets;
    /** For MK_SCOPE_READ: the one surface that it asks for, or MK_SOME_SURFACE. NULL: all, as for a
     * query, to which a ticket that lists surfaces does not admit. */
    const char *surface;
};
#define MK_SOME_SURFACE ""

/** Looks up the roster of an issuer's root for an epoch. Returns NULL when it is not known ("issuer
 * unknown"); lent for the evaluation. */
struct mk_issuers {
    const struct mk_roster *(*roster)(struct mk_issuers *i, const struct mk_id *root,
                                      uint64_t epoch);
    /** Is this jti on the newest revocation list of that root, of any age? May
     * be NULL: no lists. */
    bool (*revoked)(struct mk_issuers *i, const struct mk_id *root, const uint8_t jti[16],
                    uint64_t now_ms);
    /** Whose quorum must sign for that root. May be NULL, and may return NULL: a majority. */
    const struct mk_trust *(*trust)(struct mk_issuers *i, const struct mk_id *root);
};

/** What is known of the TDX quote that a peer showed on the present link. */
enum mk_evidence_state {
    MK_EVIDENCE_PENDING, /* asked for, not judged yet */
    MK_EVIDENCE_GOOD,
    MK_EVIDENCE_BAD, /* none was shown, or it was refused */
};
struct mk_evidence {
    enum mk_evidence_state state;
    unsigned level;                  /* GOOD: enum mk_attestation_level, TdxLocal and up */
    bool undecided;                  /* GOOD: a higher level may still come */
    struct mk_measurements measured; /* GOOD: every register */
    uint64_t from_ms;                /* when its inputs become valid; may be 0 if BAD */
    uint64_t expires_ms;             /* GOOD: when its inputs expire */
    char reason[256];                /* BAD: why; GOOD: why the level is not higher */
};

/** "pending", "refused", or the name of its level. */
const char *mk_evidence_name(const struct mk_evidence *e);

/** This node's quote verifier (docs/attestation.md). */
struct mk_attestation {
    /** The evidence of a peer, lent until the loop is entered again. Asks the peer for a
     * quote when that was not done on this link yet. NULL: there is no link to it. */
    const struct mk_evidence *(*evidence)(struct mk_attestation *a, const struct mk_peer *peer);
};

/** What another component certifies of a peer (standing.h). */
enum mk_card { MK_CARD_SCORE, MK_CARD_SETTLEMENT };
struct mk_standing {
    /** The certified card of a peer at the organism of that stable id, as pc bytes, lent until the
     * loop is entered again. MK_ENOTFOUND: it has none, which is certified too; MK_EUNREACHABLE:
     * not at hand yet, ask again; else MK_EREFUSED. The last two with the reason. */
    int (*card)(struct mk_standing *s, const struct mk_id *organism, enum mk_card kind,
                const struct mk_peer *peer, struct mk_bytes *ret, struct mk_fault *reterr);
    struct mk_evaluator *evaluators; /* of the clauses that name a module; may be NULL */
};

/** HOST is the other direction: a client judges the member that serves it, by the clauses about
 * hosts (VerifyPeerTdx, PeerTdxInSet). */
enum mk_scope { MK_SCOPE_COMMITTEE, MK_SCOPE_WRITE, MK_SCOPE_READ, MK_SCOPE_HOST };

struct mk_admitter;
struct mk_gate {
    const struct mk_acl_composition *acl; /* borrowed */
    struct mk_id stable_id;               /* of the component: a ticket's aud */
    struct mk_id own_issuer;    /* TICKETS_ROOT of the coalition it was started for, or zero */
    struct mk_issuers *issuers; /* borrowed; may be NULL */
    struct mk_attestation *attestation; /* borrowed; NULL: this node verifies no quotes */
    struct mk_standing *standing;       /* borrowed; NULL: no organism's cards are followed */
    struct mk_admitter *writers; /* borrowed; a member's answer to Listed and InMap, or NULL */
};

/** The verdict. When admitted, expires_ms is when to judge again (UINT64_MAX: never). */
struct mk_verdict {
    bool admitted;
    bool pending;    /* not admitted yet: evidence is on its way, ask again */
    unsigned clause; /* index of the refusing clause */
    uint64_t expires_ms;
    uint64_t again_ms; /* if refused: when time alone may change that (UINT64_MAX: never) */
    char reason[256];  /* "clause 1 RecogniseOwnIssuer: ticket expired at ..." */
};

/** Judges a bearer for a scope. OPEN admits everyone; a reader passes unless the
 * ACL holds GateReaders. RequireTdx, TdxInSet and AttestationFloor require a quote from the peer
 * that connects. VerifyPeerTdx and PeerTdxInSet require one from the peer that serves: committee
 * peers check each other, and clients check members. ReputationFloor and MarketSettlement ask the
 * named organism's certified cards. Clauses that name a Compute module ask its evaluator, or
 * refuse. now_ms is unix time; skew of 30 s on nbf only. */
void mk_gate_judge(const struct mk_gate *g, struct mk_verdict *ret, const struct mk_bearer *bearer,
                   enum mk_scope scope, uint64_t now_ms);
/** Does a verdict of this scope depend on a quote? */
bool mk_gate_wants_quote(const struct mk_acl_composition *acl, enum mk_scope scope);
/** Asks for the evidence that a verdict will want; false while it is on its way. */
bool mk_gate_prepare(const struct mk_gate *g, const struct mk_peer *peer, enum mk_scope scope);

/* --- tickets themselves -------------------------------------------------------- */

#define MK_TICKET_MAX 8192u /* bytes of pc(Ticket) */
#define MK_TICKETS_MAX 8u   /* that a bearer may show */
#define MK_TICKET_DAYS_MAX 90u
#define MK_TICKET_SURFACES_MAX                                        \
    255u /* bytes of the names that a scope lists, and spaces between \
          */

struct mk_claims {
    struct mk_id iss; /* the issuer's TICKETS_ROOT */
    struct mk_peer sub;
    struct mk_id aud; /* stable id of the component */
    bool read, write;
    uint64_t iat, nbf, exp; /* unix seconds */
    uint8_t jti[16];
    char surfaces[MK_TICKET_SURFACES_MAX + 1]; /* without `read`: those that it may read, "a b" */
};

/** A scope is "read", "write" or "read write". In place of "read" it may list surfaces, as in
 * "read:refunds read:pool". Their names are printable ASCII without space, quote or backslash.
 * _parse sets read, write and surfaces; MK_EMALFORMED. _format appends that text. */
MK_NODISCARD int mk_scope_parse(struct mk_claims *io, struct mk_str text, struct mk_fault *reterr);
void mk_scope_format(const struct mk_claims *c, struct mk_buf *out);
/** May the bearer read this surface, which is as in struct mk_bearer? */
bool mk_scope_reads(const struct mk_claims *c, const char *surface);

/** Formats claims as JSON in canonical key order, and parses them strictly (all keys required, no
 * others, exp - iat at most 90 days). */
void mk_claims_format(const struct mk_claims *c, struct mk_buf *out);
MK_NODISCARD int mk_claims_parse(struct mk_claims *ret, struct mk_bytes json,
                                 struct mk_fault *reterr);

/** One signer's share over "mosaik.ticket.v1" || root || u64le epoch || claims. */
void mk_ticket_sign(const struct mk_key *signer, const struct mk_id *root, uint64_t epoch,
                    struct mk_bytes claims, struct mk_signature *ret);
/** pc(Ticket) from shares; they are sorted here. */
int mk_ticket_build(struct mk_buf *out, const struct mk_id *root, uint64_t epoch,
                    struct mk_bytes claims, const struct mk_peer_signature *shares, size_t n,
                    struct mk_fault *reterr);

/** Checks all of a ticket: class, decoding, epoch's roster, majority of valid signatures, iss, aud,
 * sub, times, scope. 0 and the claims, or MK_EREFUSED with the reason. MK_SCOPE_READ asks for
 * every surface, and MK_SCOPE_HOST for no scope. */
MK_NODISCARD int mk_ticket_check(struct mk_claims *ret, struct mk_bytes ticket,
                                 struct mk_issuers *issuers, const struct mk_id *root,
                                 const struct mk_id *aud, const struct mk_peer *sub,
                                 enum mk_scope scope, uint64_t now_ms, struct mk_fault *reterr);

/** Checks a JWT (compact JWS) against the clause RequireJwt: ES256, ES256K, ES384, ES512, EdDSA;
 * alg must be the clause's; aud = stable id hex, sub = peer hex; exp required, nbf honoured. class
 * of such a Ticket: id("jwt"); its data is the token. */
MK_NODISCARD int mk_jwt_check(struct mk_bytes token, struct mk_str issuer, struct mk_str algorithm,
                              struct mk_bytes key, const struct mk_id *aud,
                              const struct mk_peer *sub, uint64_t now_ms, uint64_t *ret_exp_ms,
                              struct mk_fault *reterr);

/** Does the ACL hold GateReaders, so that it judges readers too? */
bool mk_acl_gates_readers(const struct mk_acl_composition *acl);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_TICKET_H */
