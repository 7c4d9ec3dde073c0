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
MK_STRUCT_DEFINE(mk_write_command, "WriteCommand", MK_WRITE_COMMAND_TABLE)
MK_SEQ_DEFINE(mk_write_commands, mk_write_command, MK_WRITE_COMMANDS_MAX, MK_SEQ_NONEMPTY)
MK_STRUCT_DEFINE(mk_signed_write, "SignedWrite", MK_SIGNED_WRITE_TABLE)
MK_STRUCT_DEFINE(mk_receipt, "Receipt", MK_RECEIPT_TABLE)
MK_STRUCT_DEFINE(mk_admit_share, "AdmitShare", MK_ADMIT_SHARE_TABLE)
MK_SEQ_DEFINE(mk_admit_shares, mk_admit_share, MK_ROSTER_MAX, MK_SEQ_KEYED)
MK_STRUCT_DEFINE(mk_admit, "Admit", MK_ADMIT_TABLE)
MK_STRUCT_DEFINE(mk_run_place, "RunPlace", MK_RUN_PLACE_TABLE)
MK_STRUCT_DEFINE(mk_skip_ballot, "SkipBallot", MK_SKIP_BALLOT_TABLE)
MK_ENUM_DEFINE(mk_logged, "Logged", MK_LOGGED_TABLE)
