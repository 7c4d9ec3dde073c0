/* chronicle.h - the Chronicle, a coalition's tamper-evident log: its entries, and how to append
 * one.
 *
 *     struct chronicle_draft d = {.kind.tag = chronicle_kind_Advisory, .coalition = id,
 *                                 .payload = encoded, .author_nonce = fresh};
 *     chronicle_draft_sign(&d, &module_id, &key);
 *     rv = chronicle_append_wait(bond, &seq, &d, 5000, &fault);
 *
 * Readers follow chronicle_surfaces[0] with a feed. audit.h verifies and proves the log, and
 * batch.h appends many entries at once. */
#ifndef CHRONICLE_CHRONICLE_H
#define CHRONICLE_CHRONICLE_H

#include <coalition/file.h>
#include <mosaik/proof.h>

#ifdef __cplusplus
extern "C" {
#endif

#define CHRONICLE_PAYLOAD_MAX 8192u
/* Bytes of entries in the members' state. At revision 0 a log ends there. */
#define CHRONICLE_LOG_MAX (512u << 20)

/* --- entries ---------------------------------------------------------------------------------- */

#define CHRONICLE_OTHER_TABLE(F, S) F(S, mk_name, tag)
MK_STRUCT_DECLARE(chronicle_other, CHRONICLE_OTHER_TABLE)
#define CHRONICLE_KIND_TABLE(F, S)                               \
    F(S, Published, 0, mk_unit, published)                       \
    F(S, MemberAdded, 1, mk_unit, member_added)                  \
    F(S, MemberRemoved, 2, mk_unit, member_removed)              \
    F(S, MemberRotated, 3, mk_unit, member_rotated)              \
    F(S, OrganismRetired, 4, mk_unit, organism_retired)          \
    F(S, ModuleShipped, 5, mk_unit, module_shipped)              \
    F(S, ModuleUpgraded, 6, mk_unit, module_upgraded)            \
    F(S, ModuleRetired, 7, mk_unit, module_retired)              \
    F(S, TicketIssuerRotated, 8, mk_unit, ticket_issuer_rotated) \
    F(S, CoalitionRetired, 9, mk_unit, coalition_retired)        \
    F(S, Advisory, 10, mk_unit, advisory)                        \
    F(S, BeaconChallenge, 11, mk_unit, beacon_challenge)         \
    F(S, Other, 12, chronicle_other, other)
MK_ENUM_DECLARE(chronicle_kind, CHRONICLE_KIND_TABLE)
MK_OPTION_DECLARE(chronicle_opt_tick, mk_at_tick)
MK_BLOB_DECLARE(chronicle_payload)

#define CHRONICLE_ENTRY_TABLE(F, S)                                     \
    F(S, mk_u64, seq) /* from 1, and on through continuations */        \
    F(S, chronicle_kind, kind)                                          \
    F(S, mk_id, coalition)                                              \
    F(S, chronicle_opt_tick, tick) /* the sender's claim, not signed */ \
    F(S, mk_u64, unix_ms)          /* machine time */                   \
    F(S, chronicle_payload, payload)                                    \
    F(S, mk_peer, author)                                               \
    F(S, mk_u64, author_nonce)                                          \
    F(S, mk_signature, author_signature)                                \
    F(S, mk_id, previous) /* H(pc(the entry before)), or zero */
MK_STRUCT_DECLARE(chronicle_entry, CHRONICLE_ENTRY_TABLE)

/** The part of an entry that its author writes. */
#define CHRONICLE_DRAFT_TABLE(F, S)                                              \
    F(S, chronicle_kind, kind)                                                   \
    F(S, mk_id, coalition)                                                       \
    F(S, chronicle_opt_tick, tick)                                               \
    F(S, chronicle_payload, payload) /* pc of chronicle_payload_type_of(kind) */ \
    F(S, mk_peer, author)                                                        \
    F(S, mk_u64, author_nonce) /* an author uses each once */                    \
    F(S, mk_signature, author_signature)
MK_STRUCT_DECLARE(chronicle_draft, CHRONICLE_DRAFT_TABLE)

/* --- payloads; MemberAdded and MemberRemoved carry a coa_atlas_member ------------------------- */

#define CHRONICLE_PUBLISHED_TABLE(F, S) \
    F(S, mk_id, coalition)              \
    F(S, mk_opt_id, previous)           \
    F(S, mk_id, notes)
MK_STRUCT_DECLARE(chronicle_published, CHRONICLE_PUBLISHED_TABLE)
#define CHRONICLE_MEMBER_ROTATED_TABLE(F, S) \
    F(S, mk_id, stable_id)                   \
    F(S, mk_opt_id, old)                     \
    F(S, mk_opt_id, new)
MK_STRUCT_DECLARE(chronicle_member_rotated, CHRONICLE_MEMBER_ROTATED_TABLE)
/** OrganismRetired and ModuleRetired. */
#define CHRONICLE_RETIRED_TABLE(F, S) \
    F(S, mk_component_ref, component) \
    F(S, mk_evidence_pointer, marker)
MK_STRUCT_DECLARE(chronicle_retired, CHRONICLE_RETIRED_TABLE)
/** ModuleShipped and ModuleUpgraded. */
#define CHRONICLE_MODULE_CHANGED_TABLE(F, S) \
    F(S, mk_u8, kind)                        \
    F(S, mk_opt_id, old)                     \
    F(S, mk_id, new)
MK_STRUCT_DECLARE(chronicle_module_changed, CHRONICLE_MODULE_CHANGED_TABLE)
#define CHRONICLE_ISSUER_ROTATED_TABLE(F, S) \
    F(S, mk_opt_id, old)                     \
    F(S, mk_opt_id, new)
MK_STRUCT_DECLARE(chronicle_issuer_rotated, CHRONICLE_ISSUER_ROTATED_TABLE)
MK_OPTION_DECLARE(chronicle_opt_name, mk_name)
#define CHRONICLE_COALITION_RETIRED_TABLE(F, S) F(S, chronicle_opt_name, next_instance)
MK_STRUCT_DECLARE(chronicle_coalition_retired, CHRONICLE_COALITION_RETIRED_TABLE)
#define CHRONICLE_ADVISORY_TABLE(F, S) \
    F(S, mk_component_ref, component)  \
    F(S, mk_text, text)
MK_STRUCT_DECLARE(chronicle_advisory, CHRONICLE_ADVISORY_TABLE)
MK_SEQ_DECLARE(chronicle_pointers, mk_evidence_pointer)
#define CHRONICLE_CHALLENGE_TABLE(F, S) \
    F(S, mk_u64, round)                 \
    F(S, mk_member_id, provider)        \
    F(S, chronicle_pointers, evidence)  \
    F(S, mk_text, reason)
MK_STRUCT_DECLARE(chronicle_challenge, CHRONICLE_CHALLENGE_TABLE)
/** Other("agent-heartbeat"). */
#define CHRONICLE_AGENT_HEARTBEAT_TABLE(F, S) \
    F(S, mk_member_id, agent)                 \
    F(S, mk_id, scope_digest)                 \
    F(S, mk_almanac_range, window)            \
    F(S, mk_evidence_pointer, latest)
MK_STRUCT_DECLARE(chronicle_agent_heartbeat, CHRONICLE_AGENT_HEARTBEAT_TABLE)
/** Other("provider-heartbeat"). */
#define CHRONICLE_PROVIDER_HEARTBEAT_TABLE(F, S) \
    F(S, mk_id, provider)                        \
    F(S, mk_u32, active_grants)                  \
    F(S, mk_u64, last_refresh)                   \
    F(S, mk_almanac_range, window)
MK_STRUCT_DECLARE(chronicle_provider_heartbeat, CHRONICLE_PROVIDER_HEARTBEAT_TABLE)
/** Other("source-catalog"). */
#define CHRONICLE_SOURCE_CATALOG_TABLE(F, S) \
    F(S, mk_id, oracle)                      \
    F(S, mk_opt_id, old)                     \
    F(S, mk_id, new)
MK_STRUCT_DECLARE(chronicle_source_catalog, CHRONICLE_SOURCE_CATALOG_TABLE)

/* --- the machine ------------------------------------------------------------------------------ */

/** A member's cosignature of the checkpoint of that size. */
#define CHRONICLE_COSIGNATURE_TABLE(F, S) \
    F(S, mk_peer, peer)                   \
    F(S, mk_u64, size)                    \
    F(S, mk_u64, unix_s)                  \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(chronicle_cosignature, CHRONICLE_COSIGNATURE_TABLE)
/** A member's report of how many full bundles its files reach to. */
#define CHRONICLE_STORED_TABLE(F, S) \
    F(S, mk_peer, peer)              \
    F(S, mk_u64, bundles)            \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(chronicle_stored, CHRONICLE_STORED_TABLE)
/** A draft that its author has signed again, with the log's size at that time. This shows that it
 * is no replay, where the log has forgotten the author's oldest nonces. */
#define CHRONICLE_FRESH_TABLE(F, S) \
    F(S, chronicle_draft, draft)    \
    F(S, mk_u64, size)              \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(chronicle_fresh, CHRONICLE_FRESH_TABLE)
/** A draft without author and signature, and a batch of them (batch.h). */
#define CHRONICLE_ITEM_TABLE(F, S)   \
    F(S, chronicle_kind, kind)       \
    F(S, mk_id, coalition)           \
    F(S, chronicle_opt_tick, tick)   \
    F(S, chronicle_payload, payload) \
    F(S, mk_u64, author_nonce)
MK_STRUCT_DECLARE(chronicle_item, CHRONICLE_ITEM_TABLE)
MK_SEQ_DECLARE(chronicle_items, chronicle_item)
#define CHRONICLE_BATCH_TABLE(F, S)               \
    F(S, mk_peer, author)                         \
    F(S, mk_u64, size) /* as in an AppendFresh */ \
    F(S, chronicle_items, items)                  \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(chronicle_batch, CHRONICLE_BATCH_TABLE)
/** The rule (mosaik/refusal.h) that refuses an Append which needs to be an AppendFresh, and a batch
 * whose size is too old. */
#define CHRONICLE_RULE_REPLAY "replay"
/* Append and AppendFresh answer with pc(u64), the seq; AppendBatch with that of its first item. The
 * members' drivers send the others. Stored and all after it are of revision 1. */
#define CHRONICLE_COMMAND_TABLE(F, S)                   \
    F(S, Append, 0, chronicle_draft, append)            \
    F(S, Cosign, 1, chronicle_cosignature, cosign)      \
    F(S, Rotate, 2, mk_roster_change, rotate)           \
    F(S, Stored, 3, chronicle_stored, stored)           \
    F(S, AppendFresh, 4, chronicle_fresh, append_fresh) \
    F(S, AppendBatch, 5, chronicle_batch, append_batch)
MK_ENUM_DECLARE(chronicle_command, CHRONICLE_COMMAND_TABLE)
/** Answered with up to MK_ANSWER_MAX bytes of a published file; with none if it does not exist.
 * Refused while the member that answers is still fetching that file. */
#define CHRONICLE_QUERY_TABLE(F, S)                                        \
    F(S, mk_name, path) /* "checkpoint", "manifest", "size", "tile/..." */ \
    F(S, mk_u32, offset)
MK_STRUCT_DECLARE(chronicle_query, CHRONICLE_QUERY_TABLE)
/** The file "manifest": whose cosignatures count, and where the log begins. */
#define CHRONICLE_MANIFEST_TABLE(F, S)                           \
    F(S, mk_roster, first) /* its deployment is the module id */ \
    F(S, mk_proof_chain, changes)                                \
    F(S, coa_opt_continuation, continues)
MK_STRUCT_DECLARE(chronicle_manifest, CHRONICLE_MANIFEST_TABLE)

/** The stream `entries`. */
extern const struct mk_surface_spec chronicle_surfaces[1];

/* --- writing and reading entries -------------------------------------------------------------- */

/** The type of a kind's payload; NULL for Other with an unknown tag, whose payload is any bytes. */
const struct mk_type *chronicle_payload_type_of(const struct chronicle_kind *kind);

/** A kind from its name, as below; lent from the text. MK_EMALFORMED, with the names; MK_ELIMIT. */
MK_NODISCARD int chronicle_kind_parse(struct chronicle_kind *ret, const char *text,
                                      struct mk_fault *reterr);
/** Fills in kind, coalition and payload from texts; lent from them and from a. kind is a name such
 * as "member-added", or "other:TAG". A typed payload is JSON; plain text as an advisory is about
 * the coalition itself. MK_EMALFORMED, with the fields that are wanted; MK_ELIMIT. */
MK_NODISCARD int chronicle_draft_parse(struct chronicle_draft *io, const struct mk_id *coalition,
                                       const char *kind, struct mk_bytes payload,
                                       struct mk_arena *a, struct mk_fault *reterr);
/** Fills in the author and the signature. */
void chronicle_draft_sign(struct chronicle_draft *io, const struct mk_id *module,
                          const struct mk_key *key);
/** The same with the key of a network handle, as a driver has it. */
void chronicle_draft_sign_as(struct chronicle_draft *io, const struct mk_id *module,
                             const struct mk_network *author);
/** The AppendFresh of a signed draft, by its author's key. size: the answer to the query "size". */
struct chronicle_command chronicle_fresh_command(const struct chronicle_draft *d,
                                                 struct mk_bytes size, const struct mk_id *module,
                                                 const struct mk_key *key);
/** MK_EMALFORMED: the payload is not of the kind's type; MK_ESIGNATURE. */
MK_NODISCARD int chronicle_entry_check(const struct chronicle_entry *e, const struct mk_id *module,
                                       struct mk_fault *reterr);
/** Blocks until the entry is certified. Fails as mk_execute_wait(). After an unknown outcome the
 * same draft may be sent again: if it is there already, the refusal names its seq. If the
 * bond has the author's key, it sends an AppendFresh where one is needed; each of the three steps
 * then has the timeout. */
MK_NODISCARD int chronicle_append_wait(struct mk_bond *b, uint64_t *ret_seq,
                                       const struct chronicle_draft *d, uint32_t timeout_ms,
                                       struct mk_fault *reterr);

/** Whether an entry of the kinds 0 to 9 is by whom the file lets speak for the coalition, or for
 * the member that was rotated or retired. The machine does not ask this. */
bool chronicle_is_authoritative(const struct chronicle_entry *e,
                                const struct coa_coalition_file *f);
/** Appends one line, or the entry's JSON with `value` (the decoded payload, its text, or null) and
 * `authoritative`. */
void chronicle_entry_print(struct mk_buf *out, const struct chronicle_entry *e,
                           const struct coa_coalition_file *f, bool json);

#ifdef __cplusplus
}
#endif

#endif /* CHRONICLE_CHRONICLE_H */
