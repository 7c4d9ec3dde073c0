/* atlas.h - Atlas, the coalition's directory: Map<MemberId, MemberCard>, surface `cards`
 * (spec/services.md, "Atlas").
 *
 * Each referenced member's operator publishes a signed card; the machine accepts
 * what the rules below allow and nothing else. A card is advice: being listed gives a
 * member nothing, being absent takes nothing away. */
#ifndef ORGANISMS_ATLAS_H
#define ORGANISMS_ATLAS_H

#include <coalition/modules.h>
#include <mosaik/certified.h>
#include <mosaik/machine.h>
#include <mosaik/map.h>

#ifdef __cplusplus
extern "C" {
#endif

#define ATLAS_HINTS_MAX 16u /* endpoint hints of a card */
#define ATLAS_HINT_MAX 256u /* bytes of one */
#define ATLAS_VERSION_STEP_MAX (1ull << 32)
#define ATLAS_SUCCESSOR_HOPS_MAX 16u

/* --- the card ---------------------------------------------------------------------- */

MK_TEXT_DECLARE(atlas_hint)
MK_SEQ_DECLARE(atlas_hints, atlas_hint)

#define ATLAS_STATUS_TABLE(F, S)         \
    F(S, Active, 0, mk_unit, active)     \
    F(S, Retiring, 1, mk_unit, retiring) \
    F(S, Retired, 2, mk_unit, retired)
MK_ENUM_DECLARE(atlas_status, ATLAS_STATUS_TABLE)

#define ATLAS_CARD_TABLE(F, S)              \
    F(S, mk_member_id, member_id)           \
    F(S, mk_id, stable_id)                  \
    F(S, mk_u8, kind)                       \
    F(S, mk_name, role)                     \
    F(S, mk_opt_id, content_hash)           \
    F(S, atlas_hints, endpoint_hints)       \
    F(S, mk_opt_id, ticket_root)            \
    F(S, mk_opt_measurements, measurements) \
    F(S, mk_opt_id, successor_hint)         \
    F(S, atlas_status, status)              \
    F(S, mk_u64, version)                   \
    F(S, mk_peer, operator)                 \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(atlas_card, ATLAS_CARD_TABLE)

/** Fills card->operator and card->signature: ed25519 over "atlas.card.v1" || module_id ||
 * encoding without the signature. */
void atlas_card_sign(struct atlas_card *card, const struct mk_id *module_id,
                     const struct mk_key *operator_);
MK_NODISCARD int atlas_card_verify(const struct atlas_card *card, const struct mk_id *module_id);

/* --- what the committee has observed: surface `observed`, from revision 1 ----------------------
 */

#define ATLAS_RETIREMENT_TABLE(F, S)   \
    F(S, mk_retirement_marker, marker) \
    F(S, mk_evidence_pointer, pointer)
MK_STRUCT_DECLARE(atlas_retirement, ATLAS_RETIREMENT_TABLE)
MK_OPTION_DECLARE(atlas_opt_retirement, atlas_retirement)
/** A member's present deployment; of a lattice, that of its organism which has retired. */
#define ATLAS_REPORT_TABLE(F, S)                                                          \
    F(S, mk_id, member) /* its stable id */                                               \
    F(S, mk_id, deployment)                                                               \
    F(S, mk_id, content_hash)                                                             \
    F(S, mk_u64, version)               /* of the Deployment; 0: none, or a lattice */    \
    F(S, atlas_opt_retirement, retired) /* none also if it goes on under its stable id */ \
    F(S, mk_opt_peer, signer)           /* of that Deployment */
MK_STRUCT_DECLARE(atlas_report, ATLAS_REPORT_TABLE)
MK_OPTION_DECLARE(atlas_opt_report, atlas_report)
/** By a peer of the roster, over "atlas.report.v1" || module_id || pc(report). */
#define ATLAS_SIGNED_REPORT_TABLE(F, S) \
    F(S, atlas_report, report)          \
    F(S, mk_peer, peer)                 \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(atlas_signed_report, ATLAS_SIGNED_REPORT_TABLE)
#define ATLAS_VOTE_TABLE(F, S) \
    F(S, mk_peer, peer)        \
    F(S, mk_id, digest) /* H(pc(Report)) */
MK_STRUCT_DECLARE(atlas_vote, ATLAS_VOTE_TABLE)
MK_SEQ_DECLARE(atlas_votes, atlas_vote)
#define ATLAS_OBSERVED_TABLE(F, S)                                            \
    F(S, atlas_opt_report, report) /* the last that counted */                \
    F(S, atlas_votes, votes)       /* for later ones that do not count yet */ \
    F(S, mk_opt_peer, former)      /* the signer before the report's */
MK_STRUCT_DECLARE(atlas_observed, ATLAS_OBSERVED_TABLE)

/* --- cards of the Atlas that a rotation replaced: surface `earlier`, from revision 2 ---------- */

#define ATLAS_EARLIER_CARD_TABLE(F, S)                           \
    F(S, atlas_card, card)                                       \
    F(S, mk_id, atlas)      /* the module id it is signed for */ \
    F(S, mk_u32, rotations) /* since that Atlas; at least 1 */
MK_STRUCT_DECLARE(atlas_earlier_card, ATLAS_EARLIER_CARD_TABLE)
/** By a peer of the roster, over "atlas.carry.v1" || module_id || pc(earlier). */
#define ATLAS_CARRIED_CARD_TABLE(F, S) \
    F(S, atlas_earlier_card, earlier)  \
    F(S, mk_peer, peer)                \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(atlas_carried_card, ATLAS_CARRIED_CARD_TABLE)

/* --- commands -------------------------------------------------------------------------- */

#define ATLAS_SET_OPERATOR_TABLE(F, S) \
    F(S, mk_id, member)                \
    F(S, mk_peer, operator)            \
    F(S, mk_u64, version)              \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(atlas_set_operator, ATLAS_SET_OPERATOR_TABLE)

/** A peer's vote: a quorum of that member's hosts names `next` as their operator. */
#define ATLAS_APPOINT_TABLE(F, S) \
    F(S, mk_id, member)           \
    F(S, mk_peer, next)           \
    F(S, mk_u64, number) /* of this appointment among the member's, from 1 */
MK_STRUCT_DECLARE(atlas_appoint, ATLAS_APPOINT_TABLE)
#define ATLAS_APPOINT_TAG "atlas.appoint.v1"
/** By a peer of the roster, over ATLAS_APPOINT_TAG || module_id || pc(vote). */
#define ATLAS_SIGNED_APPOINT_TABLE(F, S) \
    F(S, atlas_appoint, vote)            \
    F(S, mk_peer, peer)                  \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(atlas_signed_appoint, ATLAS_SIGNED_APPOINT_TABLE)

#define ATLAS_COMMAND_TABLE(F, S)                                         \
    F(S, Publish, 0, atlas_card, publish)                                 \
    F(S, SetOperator, 1, atlas_set_operator, set_operator)                \
    F(S, Report, 2, atlas_signed_report, report)    /* from revision 1 */ \
    F(S, Carry, 3, atlas_carried_card, carry)       /* from revision 2 */ \
    F(S, Appoint, 4, atlas_signed_appoint, appoint) /* from revision 4 */
MK_ENUM_DECLARE(atlas_command, ATLAS_COMMAND_TABLE)

/** Fills the signature, by the operator before (or the default one): over "atlas.operator.v1" ||
 * module_id || encoding without the signature. */
void atlas_set_operator_sign(struct atlas_set_operator *s, const struct mk_id *module_id,
                             const struct mk_key *before);

/** The answer to a query that is a member's stable id: who may publish its card, and the version
 * of its last SetOperator. A query that is a member id is answered with the card. */
#define ATLAS_MEMBER_STATE_TABLE(F, S) \
    F(S, mk_opt_peer, operator)        \
    F(S, mk_u64, version)
MK_STRUCT_DECLARE(atlas_member_state, ATLAS_MEMBER_STATE_TABLE)

/* --- the directory ---------------------------------------------------------------------------- */

/** What a node serves as /atlas.json; coa_read_json() reads it. */
MK_SEQ_DECLARE(atlas_cards, atlas_card)
#define ATLAS_DIRECTORY_TABLE(F, S) \
    F(S, atlas_cards, cards)        \
    F(S, mk_certified, proof)
MK_STRUCT_DECLARE(atlas_directory, ATLAS_DIRECTORY_TABLE)

/** Did this Atlas certify exactly these cards, and did the operator that each names sign it? Pure.
 * Errors as mk_certified_map_check(). */
MK_NODISCARD int atlas_directory_check(const struct atlas_directory *d,
                                       const struct mk_reference *atlas, struct mk_fault *reterr);

/* --- running it --------------------------------------------------------------------------- */

/** Surface number 0. */
extern const struct mk_surface_spec atlas_surfaces[1];

/** The machine for a module's content (pc(AtlasContent), copied). Freed by its group.
 * MK_EMALFORMED. */
int atlas_machine_new(struct mk_machine **ret, struct mk_bytes content, struct mk_fault *reterr);

/* --- reading it ------------------------------------------------------------------------------ */

/** Follows the cards; see map.h for cbs (may be NULL). */
MK_NODISCARD int atlas_read(struct mk_bond *b, struct mk_map **ret, const struct mk_map_cbs *cbs,
                            void *owner);
/** The card of a member in a followed map; lent from arena and the map. MK_ENOTFOUND. */
int atlas_card_of(const struct mk_map *m, const struct mk_member_id *member, struct atlas_card *ret,
                  struct mk_arena *arena);
/** Iterates the cards in the order of H(key); *cursor zero first. */
bool atlas_next(const struct mk_map *m, struct mk_id *cursor, struct atlas_card *ret,
                struct mk_arena *arena);
/** Follows `observed`. It does not sync while the committee works by revision 0. */
MK_NODISCARD int atlas_read_observed(struct mk_bond *b, struct mk_map **ret,
                                     const struct mk_map_cbs *cbs, void *owner);
/** A member by its card and by what was observed. A certified marker overrules the card. */
struct atlas_standing {
    bool has_card;
    struct atlas_status status;
    struct mk_opt_id successor;
    struct atlas_opt_report observed;
};
/** observed may be NULL. Lent from arena and the maps. */
struct atlas_standing atlas_standing_of(const struct mk_map *cards, const struct mk_map *observed,
                                        const struct mk_id *stable_id, struct mk_arena *arena);
/** One card by a proof, without following; blocks. MK_ENOTFOUND is proven absence. */
int atlas_get_wait(struct mk_bond *b, const struct mk_member_id *member, uint64_t max_age_ms,
                   uint32_t timeout_ms, struct atlas_card *ret, struct mk_arena *arena,
                   struct mk_fault *reterr);
/** Follows successor hints from a member to the last; at most 16 hops. MK_ELIMIT; MK_ECONFLICT: a
 * loop. The last hint may lie outside the catalogue: then *ret_stable_id is it and MK_ENOTFOUND is
 * returned. */
int atlas_successor(const struct mk_map *m, const struct mk_id *stable_id,
                    struct mk_id *ret_stable_id, struct mk_fault *reterr);
/** The same by atlas_standing_of(). */
int atlas_successor_observed(const struct mk_map *cards, const struct mk_map *observed,
                             const struct mk_id *stable_id, struct mk_id *ret_stable_id,
                             struct mk_fault *reterr);
/** Publishes a signed card; certified; blocks. MK_EREFUSED with the rule; MK_ESTALE: the
 * stored card's version is as high, read it again. */
int atlas_publish_wait(struct mk_bond *b, const struct atlas_card *card, uint32_t timeout_ms,
                       struct mk_fault *reterr);
/** Hands a member's card to another operator; certified; blocks, for each of two steps at most
 * timeout_ms. If `next` is its operator already, nothing changes. MK_EREFUSED: `present` is not its
 * operator; MK_ENOTFOUND: it is not in the catalogue. */
int atlas_set_operator_wait(struct mk_bond *b, struct atlas_member_state *ret,
                            const struct mk_id *stable_id, const struct mk_peer *next,
                            const struct mk_key *present, uint32_t timeout_ms,
                            struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_ATLAS_H */
