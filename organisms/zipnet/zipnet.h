/* zipnet.h - anonymous broadcast: once a slot, zipnet publishes what its clients sent, but not who
 * sent what (spec/lattice.md, "zipnet"). Send with client.h; receive by following the stream
 * zipnet_surfaces[ZIPNET_BROADCASTS]. */
#ifndef ORGANISMS_ZIPNET_H
#define ORGANISMS_ZIPNET_H

#include "lattice/lattice.h"

#ifdef __cplusplus
extern "C" {
#endif

#define ZIPNET_CLIENTS_MAX 512u
#define ZIPNET_AGGREGATORS_MAX 4u
#define ZIPNET_PLACES_MAX 240u
#define ZIPNET_COPIES_MAX 4u
#define ZIPNET_PAYLOAD_MIN 256u
#define ZIPNET_PAYLOAD_MAX 4096u
#define ZIPNET_BYTES_MAX 61440u /* places times payload, so that a broadcast fits into evidence */
#define ZIPNET_JOIN_SLOTS 64u   /* for which a Join counts */

#define ZIPNET_SERVER_TABLE(F, S) \
    F(S, mk_peer, peer)           \
    F(S, mk_b32, dh)
MK_STRUCT_DECLARE(zipnet_server, ZIPNET_SERVER_TABLE)
MK_SEQ_DECLARE(zipnet_servers, zipnet_server)
MK_SEQ_DECLARE(zipnet_aggregators, mk_peer)
/** The times are ms before the slot's block is due. */
#define ZIPNET_CONTENT_TABLE(F, S)                               \
    F(S, lattice_clock, clock)                                   \
    F(S, zipnet_servers, servers)                                \
    F(S, zipnet_aggregators, aggregators)                        \
    F(S, mk_u16, places)                                         \
    F(S, mk_u16, payload) /* bytes of a message */               \
    F(S, mk_u8, copies)   /* places in which a message stands */ \
    F(S, mk_u16, min_clients)                                    \
    F(S, mk_u16, max_clients)                                    \
    F(S, mk_u32, open_ms)                                        \
    F(S, mk_u32, fold_ms)                                        \
    F(S, mk_u32, done_ms)
MK_STRUCT_DECLARE(zipnet_content, ZIPNET_CONTENT_TABLE)
extern const struct zipnet_content zipnet_defaults;
/** Checks a struct zipnet_content. MK_EMALFORMED with the rule. */
MK_NODISCARD int zipnet_content_check(const void *content, struct mk_fault *reterr);

/* --- surfaces --------------------------------------------------------------------------------- */

#define ZIPNET_JOINED_TABLE(F, S) \
    F(S, mk_b32, dh)              \
    F(S, mk_u64, joined)
MK_STRUCT_DECLARE(zipnet_joined, ZIPNET_JOINED_TABLE)
MK_SEQ_DECLARE(zipnet_keys, mk_b32)
#define ZIPNET_ROUND_TABLE(F, S) \
    F(S, mk_u64, slot)           \
    F(S, zipnet_keys, clients)
MK_STRUCT_DECLARE(zipnet_round, ZIPNET_ROUND_TABLE)
#define ZIPNET_BROADCAST_TABLE(F, S)                                    \
    F(S, mk_u64, slot)                                                  \
    F(S, lattice_cause, cause)                                          \
    F(S, mk_id, round)                                                  \
    F(S, mk_blob, present)     /* a bit for each client of the round */ \
    F(S, mk_u16, lost)         /* places that could not be read */      \
    F(S, lattice_blobs, items) /* the messages, sorted */
MK_STRUCT_DECLARE(zipnet_broadcast, ZIPNET_BROADCAST_TABLE)
bool zipnet_broadcast_has(const struct zipnet_broadcast *b, struct mk_bytes message);

enum { ZIPNET_CLIENTS, ZIPNET_ROUND, ZIPNET_BROADCASTS, ZIPNET_SURFACES };
extern const struct mk_surface_spec zipnet_surfaces[ZIPNET_SURFACES];
/** `broadcasts` as evidence, whose clock is the slot. */
extern const struct mk_evidence_surface zipnet_evidence;

/** Direct streams: each client produces `envelopes`, and each aggregator `folds`. */
#define ZIPNET_ENVELOPE_TABLE(F, S) \
    F(S, mk_u64, slot)              \
    F(S, mk_id, round)              \
    F(S, mk_blob, sum)
MK_STRUCT_DECLARE(zipnet_envelope, ZIPNET_ENVELOPE_TABLE)
#define ZIPNET_FOLD_TABLE(F, S) \
    F(S, mk_u64, slot)          \
    F(S, mk_id, round)          \
    F(S, mk_blob, present)
MK_STRUCT_DECLARE(zipnet_fold, ZIPNET_FOLD_TABLE)
extern const struct mk_surface_spec zipnet_envelopes, zipnet_folds;

/* --- commands --------------------------------------------------------------------------------- */

#define ZIPNET_JOIN_TABLE(F, S) \
    F(S, mk_u64, slot)          \
    F(S, mk_b32, dh)            \
    LATTICE_SIGNED(F, S)
MK_STRUCT_DECLARE(zipnet_join, ZIPNET_JOIN_TABLE)
#define ZIPNET_AGGREGATE_TABLE(F, S) \
    F(S, mk_u64, slot)               \
    F(S, mk_id, round)               \
    F(S, mk_blob, present)           \
    F(S, mk_blob, sum)               \
    LATTICE_SIGNED(F, S)
MK_STRUCT_DECLARE(zipnet_aggregate, ZIPNET_AGGREGATE_TABLE)
#define ZIPNET_PARTIAL_TABLE(F, S) \
    F(S, mk_u64, slot)             \
    F(S, mk_id, aggregate)         \
    F(S, mk_blob, sum)             \
    LATTICE_SIGNED(F, S)
MK_STRUCT_DECLARE(zipnet_partial, ZIPNET_PARTIAL_TABLE)
/** The partial of a server whose host has left the committee, by the member that has its seat. */
#define ZIPNET_MOVED_TABLE(F, S) \
    F(S, mk_u64, slot)           \
    F(S, mk_id, aggregate)       \
    F(S, mk_u8, seat)            \
    F(S, mk_blob, sum)           \
    LATTICE_SIGNED(F, S)
MK_STRUCT_DECLARE(zipnet_moved, ZIPNET_MOVED_TABLE)
/** A client gives up its place before its Join runs out. */
#define ZIPNET_LEAVE_TABLE(F, S) \
    F(S, mk_b32, dh)             \
    LATTICE_SIGNED(F, S)
MK_STRUCT_DECLARE(zipnet_leave, ZIPNET_LEAVE_TABLE)
#define ZIPNET_COMMAND_TABLE(F, S)                  \
    F(S, Turn, 0, lattice_turn, turn)               \
    F(S, Join, 1, zipnet_join, join)                \
    F(S, Aggregate, 2, zipnet_aggregate, aggregate) \
    F(S, Partial, 3, zipnet_partial, partial)       \
    F(S, Leave, 4, zipnet_leave, leave)             \
    F(S, Moved, 5, zipnet_moved, moved)
MK_ENUM_DECLARE(zipnet_command, ZIPNET_COMMAND_TABLE)

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_ZIPNET_H */
