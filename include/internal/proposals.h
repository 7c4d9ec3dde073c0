/* proposals.h - changes that wait for the consent of a committee's owners (spec/proposals.md).
 * It is not installed.
 *
 * A proposal is a signed header, and optionally content that the header names by its hash. Nodes
 * store it, and pass it to the other members of the committees that it names, with the owners'
 * decisions and the proposer's newest update. Nothing here acts on a proposal: the program does
 * that, for the kinds that it knows, once its own owner has agreed. gather.h then collects the
 * signatures that a committee needs.
 *
 * A peer is an insider of a proposal if it is a member or the operator of a committee that the
 * proposal names and this node runs. Everybody else is a stranger. A stranger's proposal has no
 * content, is kept only in memory, and is not passed on until a member has decided on it. */
#ifndef INTERNAL_PROPOSALS_H
#define INTERNAL_PROPOSALS_H

#include <internal/proposal_state.h>
#include <mosaik/node.h>

#define MK_PROPOSAL_BODY_MAX 8192u
#define MK_PROPOSAL_CONTENT_MAX (4u << 20)
#define MK_PROPOSAL_COMMITTEES_MAX 64u
#define MK_PROPOSAL_DAY_MS UINT64_C(86400000)
#define MK_PROPOSAL_LIFE_MAX_MS (180 * MK_PROPOSAL_DAY_MS)
#define MK_PROPOSAL_STRANGERS_MAX 16u           /* strangers' proposals that a node keeps */
#define MK_PROPOSAL_SPONSORED_MAX 64u           /* unexpired proposals that one insider may bring */
#define MK_PROPOSAL_SPONSORED_BYTES (32u << 20) /* of their content */

/* --- what is signed and passed on ------------------------------------------------------------- */

#define MK_PROPOSAL_COMMITTEE_TABLE(F, S) \
    F(S, mk_id, deployment)               \
    F(S, mk_u64, epoch) /* the newest that the proposer knew; may be 0 */
MK_STRUCT_DECLARE(mk_proposal_committee, MK_PROPOSAL_COMMITTEE_TABLE)
MK_SEQ_DECLARE(mk_proposal_committees, mk_proposal_committee) /* not empty; distinct */

/** All zero: none. */
#define MK_PROPOSAL_CONTENT_TABLE(F, S) \
    F(S, mk_id, hash)                   \
    F(S, mk_u32, size)
MK_STRUCT_DECLARE(mk_proposal_content, MK_PROPOSAL_CONTENT_TABLE)

MK_BLOB_DECLARE(mk_proposal_body)
#define MK_PROPOSAL_HEADER_TABLE(F, S)                                                 \
    F(S, mk_name, kind)                                                                \
    F(S, mk_peer, proposer)                                                            \
    F(S, mk_u64, expires_ms)                 /* Unix time; every node drops it then */ \
    F(S, mk_proposal_committees, committees) /* whose members get it and decide */     \
    F(S, mk_proposal_body, body)             /* its format belongs to the kind */      \
    F(S, mk_proposal_content, content)
MK_STRUCT_DECLARE(mk_proposal_header, MK_PROPOSAL_HEADER_TABLE)

/** Later content, signed by the proposer; the highest number replaces the others. Owners have not
 * agreed to it, so a kind must verify that it stays within what the header and its content say. */
#define MK_PROPOSAL_UPDATE_TABLE(F, S)                            \
    F(S, mk_u64, number)                                          \
    F(S, mk_bool, cancels) /* the proposal ends, on every node */ \
    F(S, mk_proposal_content, content)                            \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(mk_proposal_update, MK_PROPOSAL_UPDATE_TABLE)
MK_OPTION_DECLARE(mk_opt_proposal_update, mk_proposal_update)

/** An owner's decision, signed with its member's key; the highest number replaces the others. */
#define MK_PROPOSAL_DECISION_TABLE(F, S)                    \
    F(S, mk_peer, peer)                                     \
    F(S, mk_u64, number)                                    \
    F(S, mk_bool, agrees) /* false: refused or withdrawn */ \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(mk_proposal_decision, MK_PROPOSAL_DECISION_TABLE)
MK_SEQ_DECLARE(mk_proposal_decisions, mk_proposal_decision) /* sorted by peer */

#define MK_PROPOSAL_RECORD_TABLE(F, S)                                  \
    F(S, mk_proposal_header, header)                                    \
    F(S, mk_signature, signature) /* the proposer's, over the header */ \
    F(S, mk_opt_proposal_update, update)                                \
    F(S, mk_proposal_decisions, decisions)
MK_STRUCT_DECLARE(mk_proposal_record, MK_PROPOSAL_RECORD_TABLE)

/** The hash by which owners name a proposal. */
struct mk_id mk_proposal_hash(const struct mk_proposal_header *h);
struct mk_proposal_content mk_proposal_content_of(struct mk_bytes content);
/** A record without decisions; h is borrowed, and its proposer is set to the key's peer. */
struct mk_proposal_record mk_proposal_sign(const struct mk_proposal_header *h,
                                           const struct mk_key *proposer);
/** Sets io->update to u, signed. */
void mk_proposal_sign_update(struct mk_proposal_record *io, struct mk_proposal_update u,
                             const struct mk_key *proposer);
/** Adds or replaces that member's decision, with a number of at least now_ms; lent from a. */
void mk_proposal_decide(struct mk_proposal_record *io, const struct mk_key *member, bool agrees,
                        uint64_t now_ms, struct mk_arena *a);
/** Verifies the limits and every signature, but not who is a member. MK_EMALFORMED, MK_ELIMIT,
 * MK_ESIGNATURE. */
[[nodiscard]] int mk_proposal_verify(const struct mk_proposal_record *r, struct mk_fault *reterr);
/** NULL: that peer has not decided. */
const struct mk_proposal_decision *mk_proposal_decision_of(const struct mk_proposal_record *r,
                                                           const struct mk_peer *peer);
bool mk_proposal_agreed_by(const struct mk_proposal_record *r, const struct mk_peer *peer);
/** How many members of the roster agree. */
size_t mk_proposal_count(const struct mk_proposal_record *r, const struct mk_roster *roster);

/** A proposal as one node has it. Only `record` is signed. */
#define MK_PROPOSAL_VIEW_TABLE(F, S)                                                          \
    F(S, mk_id, hash)                                                                         \
    F(S, mk_proposal_record, record)                                                          \
    F(S, mk_text, summary) /* one line, by its kind */                                        \
    F(S, mk_text, note)    /* for people: what the node waits for, or how it ended */         \
    F(S, mk_bool, ended)                                                                      \
    F(S, mk_bool, backed) /* an insider proposed it, or a member agrees */                    \
    F(S, mk_u32, missing) /* the most agreements that a committee of this node still lacks */ \
    F(S, mk_u8, state)    /* enum mk_proposal_state; it fits `ended` */
MK_STRUCT_DECLARE(mk_proposal_view, MK_PROPOSAL_VIEW_TABLE)
MK_SEQ_DECLARE(mk_proposal_views, mk_proposal_view)

/* --- a client --------------------------------------------------------------------------------- */

/** Whom to ask; all borrowed. The calls below block. They fail with MK_EUNREACHABLE, MK_ETIMEDOUT,
 * or the node's refusal. Records in their results
 * have passed mk_proposal_verify(), and are lent from a. */
struct mk_proposals_client {
    struct mk_network *network;
    struct mk_str address;   /* "<peer hex>@host:port" of any member */
    const struct mk_key *as; /* asks in this key's name; NULL: in the network's */
    uint32_t timeout_ms;     /* of each request */
};

/** Hands over a new proposal, or an update or decisions for a known one; repeating it does no
 * harm. content and update are the bytes that the record names, and are sent only if the node lacks
 * them. When it returns 0, an insider's proposal is on that node's disk. ret may be NULL. */
int mk_proposals_hand(const struct mk_proposals_client *c, struct mk_proposal_view *ret,
                      const struct mk_proposal_record *r, struct mk_bytes content,
                      struct mk_bytes update, struct mk_arena *a, struct mk_fault *reterr);
/** For an insider or the proposer. MK_ENOTFOUND; if the node's own key asked, the node then keeps
 * a place for that proposal, however many strangers there are. */
int mk_proposals_show(const struct mk_proposals_client *c, struct mk_proposal_view *ret,
                      const struct mk_id *hash, struct mk_arena *a, struct mk_fault *reterr);
/** Every proposal that mk_proposals_show() would give, oldest first. */
int mk_proposals_list(const struct mk_proposals_client *c, struct mk_proposal_views *ret,
                      struct mk_arena *a, struct mk_fault *reterr);
/** Appends the content of a proposal or of its update, verified against its hash. */
int mk_proposals_fetch(const struct mk_proposals_client *c, struct mk_buf *out,
                       const struct mk_id *hash, const struct mk_proposal_content *content,
                       struct mk_fault *reterr);

/* --- a node ----------------------------------------------------------------------------------- */

struct mk_proposals;

struct mk_proposals_options {
    /** Decides whether a new proposal is kept: 0 with one line for people in summary, or an error
     * that the sender is told. */
    int (*admit)(void *arg, struct mk_buf *summary, const struct mk_proposal_record *r,
                 bool by_stranger, struct mk_fault *reterr);
    void *arg;
};
/** Reads the folder "proposals" of the loop's directory, and serves the protocol. Close it before
 * the node. */
struct mk_proposals *mk_proposals_open(struct mk_node *n, const struct mk_proposals_options *o);
void mk_proposals_close(struct mk_proposals *p); /* NULL is fine */

/** Has a proposal, an update or a decision arrived since the last mk_proposals_each()? */
bool mk_proposals_changed(const struct mk_proposals *p);
/** Calls cb for each proposal that has not ended, oldest first. v is lent for the call. cb may call
 * the functions below, but must not run the loop. */
void mk_proposals_each(struct mk_proposals *p,
                       void (*cb)(void *arg, const struct mk_proposal_view *v), void *arg);
/** The same for those that have ended without being carried out, until they expire. */
void mk_proposals_each_failed(struct mk_proposals *p,
                              void (*cb)(void *arg, const struct mk_proposal_view *v), void *arg);
/** Stores a proposal of this node's own key, without content, and offers it to the members until it
 * ends. The node need not be a member yet. Fails as mk_proposals_hand(). */
int mk_proposals_add(struct mk_proposals *p, const struct mk_proposal_record *r,
                     struct mk_fault *reterr);
/** Appends the content of a proposal or of its update. MK_ENOTFOUND, MK_ECORRUPT, MK_EIO. */
[[nodiscard]] int mk_proposals_read(struct mk_proposals *p, struct mk_buf *out,
                                    const struct mk_id *hash,
                                    const struct mk_proposal_content *content);
/** False: it has ended or expired, perhaps since its view was taken. */
bool mk_proposals_is_open(struct mk_proposals *p, const struct mk_id *hash);
/** Sets the view's `state`, which is none that ends it, and its `note`. A new note is logged. */
void mk_proposals_report(struct mk_proposals *p, const struct mk_id *hash,
                         enum mk_proposal_state state, const char *note);
/** The same for MK_PROPOSAL_OPEN. */
void mk_proposals_note(struct mk_proposals *p, const struct mk_id *hash, const char *note);
/** This node has carried it out, and has nothing more to do for it, also after a restart. Until it
 * expires, it is still passed to members that were away. */
void mk_proposals_end(struct mk_proposals *p, const struct mk_id *hash, const char *outcome);
/** The same for one that is not carried out. */
void mk_proposals_fail(struct mk_proposals *p, const struct mk_id *hash, const char *reason);

struct mk_proposal_survey {
    struct mk_id hash;
    uint32_t timeout_ms;
    /** v is that member's own claim, lent for the call; NULL: it has not answered. */
    bool (*counts)(void *arg, const struct mk_peer *member, const struct mk_proposal_view *v);
    void *arg;
};
/** Asks the other members that agree for their views. Would the proposal have its quorum with only
 * this node and those that count? It runs the loop. */
bool mk_proposals_survey(struct mk_proposals *p, const struct mk_proposal_survey *s);
/** A node whose member is down cannot tell that a proposal has ended. This asks the others about at
 * most one for which `applies` holds. If a quorum has ended it, it is MK_PROPOSAL_ENDED_ELSEWHERE
 * until the member is back, and the node's status leaves it out. It runs the loop. */
void mk_proposals_ask_elsewhere(struct mk_proposals *p,
                                bool (*applies)(const struct mk_proposal_record *r,
                                                const struct mk_peer *self));

#endif
