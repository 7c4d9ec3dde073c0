/* types.c - the descriptors of lattice.h. */
#include "lattice/lattice.h"

MK_OPTION_DEFINE(lattice_opt_address, lattice_address)
MK_OPTION_DEFINE(lattice_opt_hash, lattice_hash)
MK_SEQ_DEFINE(lattice_hashes, lattice_hash, LATTICE_LIST_MAX, 0)
MK_SEQ_DEFINE(lattice_blobs, mk_blob, LATTICE_LIST_MAX, 0)
MK_SEQ_DEFINE(lattice_points, mk_b32, LATTICE_LIST_MAX, 0)
MK_STRUCT_DEFINE(lattice_clock, "SlotClock", LATTICE_CLOCK_TABLE)
MK_ENUM_DEFINE(lattice_cause, "Cause", LATTICE_CAUSE_TABLE)
MK_OPTION_DEFINE(lattice_opt_cause, lattice_cause)
MK_STRUCT_DEFINE(lattice_report, "SlotReport", LATTICE_REPORT_TABLE)
MK_STRUCT_DEFINE(lattice_source, "Source", LATTICE_SOURCE_TABLE)
MK_STRUCT_DEFINE(lattice_turn, "Turn", LATTICE_TURN_TABLE)
MK_STRUCT_DEFINE(lattice_key, "ThresholdKey", LATTICE_KEY_TABLE)
MK_STRUCT_DEFINE(lattice_shares, "Shares", LATTICE_SHARES_TABLE)
LATTICE_ARRAY_DEFINE(lattice_ecdsa)
LATTICE_ARRAY_DEFINE(lattice_address)
LATTICE_ARRAY_DEFINE(lattice_hash)
