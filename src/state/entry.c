/* entry.c - the descriptors of log entries and of their outcomes. */
#include "state/entry.h"

MK_STRUCT_DEFINE(mk_commit_ref, "CommitRef", MK_COMMIT_REF_TABLE)
MK_SEQ_DEFINE(mk_commit_refs, mk_commit_ref, MK_WIRE_BATCH_MAX, 0)
MK_STRUCT_DEFINE(mk_outcome, "Outcome", MK_OUTCOME_TABLE)

MK_BLOB_DEFINE(mk_wire_command, MK_COMMAND_MAX)
MK_OPTION_DEFINE(mk_opt_founding, mk_founding)

MK_STRUCT_DEFINE(mk_execute, "Execute", MK_EXECUTE_TABLE)
MK_STRUCT_DEFINE(mk_seat, "Seat", MK_SEAT_TABLE)
MK_STRUCT_DEFINE(mk_signed_seat, "SignedSeat", MK_SIGNED_SEAT_TABLE)
MK_STRUCT_DEFINE(mk_proposal, "Proposal", MK_PROPOSAL_TABLE)
MK_STRUCT_DEFINE(mk_level, "Level", MK_LEVEL_TABLE)
MK_STRUCT_DEFINE(mk_check, "Check", MK_CHECK_TABLE)
MK_STRUCT_DEFINE(mk_retire, "Retire", MK_RETIRE_TABLE)
MK_STRUCT_DEFINE(mk_revise, "Revise", MK_REVISE_TABLE)
MK_SEQ_DEFINE(mk_revises, mk_revise, MK_MACHINE_LAYERS_MAX, 0)
MK_ENUM_DEFINE(mk_logged, "Logged", MK_LOGGED_TABLE)
