/* formats.c - the descriptors of the types of formats.h. */
#include "group/simplex/formats.h"

MK_BLOB_DEFINE(mk_sx_tail, MK_SX_TAIL_MAX)
MK_STRUCT_DEFINE(mk_sx_header, "BlockHeader", MK_SX_HEADER_TABLE)
MK_STRUCT_DEFINE(mk_sx_snapshot, "AnchoredSnapshot", MK_SX_SNAPSHOT_TABLE)
MK_STRUCT_DEFINE(mk_sx_role, "RoleReport", MK_SX_ROLE_TABLE)
MK_STRUCT_DEFINE(mk_sx_input, "RelayedInput", MK_SX_INPUT_TABLE)
MK_STRUCT_DEFINE(mk_sx_highest, "HighestView", MK_SX_HIGHEST_TABLE)
MK_STRUCT_DEFINE(mk_sx_position, "ViewPosition", MK_SX_POSITION_TABLE)
MK_STRUCT_DEFINE(mk_sx_span, "ViewSpan", MK_SX_SPAN_TABLE)
MK_STRUCT_DEFINE(mk_sx_certs, "KeptCerts", MK_SX_CERTS_TABLE)
MK_STRUCT_DEFINE(mk_sx_compared, "Compared", MK_SX_COMPARED_TABLE)
MK_SEQ_DEFINE(mk_sx_comparisons, mk_sx_compared, MK_ROSTER_MAX, 0)
MK_ENUM_DEFINE(mk_sx_message, "DriverMessage", MK_SX_MESSAGE_TABLE)
