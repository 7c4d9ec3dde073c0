/* types.c - the descriptors of zipnet.h. */
#include "zipnet/zipnet.h"

MK_STRUCT_DEFINE(zipnet_server, "ZipnetServer", ZIPNET_SERVER_TABLE)
MK_SEQ_DEFINE(zipnet_servers, zipnet_server, MK_ROSTER_MAX, MK_SEQ_KEYED)
MK_SEQ_DEFINE(zipnet_aggregators, mk_peer, ZIPNET_AGGREGATORS_MAX, MK_SEQ_SORTED | MK_SEQ_NONEMPTY)
MK_STRUCT_DEFINE(zipnet_content, "ZipnetContent", ZIPNET_CONTENT_TABLE)
MK_STRUCT_DEFINE(zipnet_joined, "Client", ZIPNET_JOINED_TABLE)
MK_SEQ_DEFINE(zipnet_keys, mk_b32, ZIPNET_CLIENTS_MAX, MK_SEQ_SORTED)
MK_STRUCT_DEFINE(zipnet_round, "Round", ZIPNET_ROUND_TABLE)
MK_STRUCT_DEFINE(zipnet_broadcast, "Broadcast", ZIPNET_BROADCAST_TABLE)
MK_STRUCT_DEFINE(zipnet_envelope, "Envelope", ZIPNET_ENVELOPE_TABLE)
MK_STRUCT_DEFINE(zipnet_fold, "Fold", ZIPNET_FOLD_TABLE)
MK_STRUCT_DEFINE(zipnet_join, "Join", ZIPNET_JOIN_TABLE)
MK_STRUCT_DEFINE(zipnet_aggregate, "Aggregate", ZIPNET_AGGREGATE_TABLE)
MK_STRUCT_DEFINE(zipnet_partial, "Partial", ZIPNET_PARTIAL_TABLE)
MK_STRUCT_DEFINE(zipnet_leave, "Leave", ZIPNET_LEAVE_TABLE)
MK_STRUCT_DEFINE(zipnet_moved, "Moved", ZIPNET_MOVED_TABLE)
MK_ENUM_DEFINE(zipnet_command, "ZipnetCommand", ZIPNET_COMMAND_TABLE)

const struct mk_surface_spec zipnet_surfaces[ZIPNET_SURFACES] = {
    {MK_SURFACE_MAP, "clients", &mk_peer_type, &zipnet_joined_type, LATTICE_RETAINED},
    {MK_SURFACE_CELL, "round", NULL, &zipnet_round_type, ZIPNET_JOIN_SLOTS},
    {MK_SURFACE_STREAM, "broadcasts", NULL, &zipnet_broadcast_type, LATTICE_RETAINED},
};
const struct mk_evidence_surface zipnet_evidence = {&zipnet_surfaces[ZIPNET_BROADCASTS], "slot"};
const struct mk_surface_spec zipnet_envelopes = {MK_SURFACE_STREAM, "envelopes", NULL,
                                                 &zipnet_envelope_type};
const struct mk_surface_spec zipnet_folds = {MK_SURFACE_STREAM, "folds", NULL, &zipnet_fold_type};
