/* types.c - the reputation's types and surfaces (reputation.h). */
#include "reputation/reputation.h"

MK_SEQ_DEFINE(reputation_seeds, mk_id, SPAN_MEMBERS_MAX, MK_SEQ_SORTED)
MK_CHOICE_DEFINE(reputation_rule, REPUTATION_RULE_TABLE)
MK_STRUCT_DEFINE(reputation, "Reputation", REPUTATION_TABLE)
MK_STRUCT_DEFINE(reputation_staff, "ReputationStaff", REPUTATION_STAFF_TABLE)
MK_OPTION_DEFINE(reputation_measure, mk_u64)
MK_STRUCT_DEFINE(reputation_measured, "ReputationMeasured", REPUTATION_MEASURED_TABLE)
MK_STRUCT_DEFINE(reputation_report, "ReputationReport", REPUTATION_REPORT_TABLE)
MK_ENUM_DEFINE(reputation_command, "ReputationCommand", REPUTATION_COMMAND_TABLE)
MK_STRUCT_DEFINE(reputation_mean, "ReputationMean", REPUTATION_MEAN_TABLE)
