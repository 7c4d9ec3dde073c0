/* wire.c - the descriptors of the messages of wire.h.
 *
 * Limits are chosen so that no message of ours passes MK_NET_MESSAGE_MAX: what
 * fills a message up to a number of bytes (batches, chunks)
 * is cut by its sender, and the limits here are what a receiver accepts at most. */
#include "group/core/wire.h"

MK_BLOB_DEFINE(mk_wire_raft, MK_WIRE_RAFT_MAX)
MK_BLOB_DEFINE(mk_wire_chunk, MK_WIRE_CHUNK)

MK_STRUCT_DEFINE(mk_member_hello, "MemberHello", MK_MEMBER_HELLO_TABLE)
MK_STRUCT_DEFINE(mk_head_signature, "HeadSignature", MK_HEAD_SIGNATURE_TABLE)
MK_SEQ_DEFINE(mk_head_signatures, mk_head_signature, MK_WIRE_BATCH_MAX, 0)
MK_STRUCT_DEFINE(mk_snap_offer, "SnapOffer", MK_SNAP_OFFER_TABLE)
MK_STRUCT_DEFINE(mk_snap_chunk, "SnapChunk", MK_SNAP_CHUNK_TABLE)
MK_STRUCT_DEFINE(mk_snap_want, "SnapWant", MK_SNAP_WANT_TABLE)
MK_STRUCT_DEFINE(mk_forward, "Forward", MK_FORWARD_TABLE)
MK_STRUCT_DEFINE(mk_placement, "Placement", MK_PLACEMENT_TABLE)
MK_STRUCT_DEFINE(mk_disk_report, "DiskReport", MK_DISK_REPORT_TABLE)
MK_STRUCT_DEFINE(mk_forwarded, "Forwarded", MK_FORWARDED_TABLE)
MK_STRUCT_DEFINE(mk_change_signature, "ChangeSignature", MK_CHANGE_SIGNATURE_TABLE)
MK_STRUCT_DEFINE(mk_applied_to, "Applied", MK_APPLIED_TABLE)
MK_STRUCT_DEFINE(mk_trust_hello, "TrustHello", MK_TRUST_HELLO_TABLE)
MK_SEQ_DEFINE(mk_log_seals, mk_log_seal, MK_WIRE_SEALS_MAX, 0)
MK_STRUCT_DEFINE(mk_position, "Position", MK_POSITION_TABLE)
MK_STRUCT_DEFINE(mk_forward_write, "ForwardWrite", MK_FORWARD_WRITE_TABLE)
MK_STRUCT_DEFINE(mk_admit_judge, "Judge", MK_ADMIT_JUDGE_TABLE)
MK_STRUCT_DEFINE(mk_admit_judged, "Judged", MK_ADMIT_JUDGED_TABLE)
MK_STRUCT_DEFINE(mk_testimony, "Testimony", MK_TESTIMONY_TABLE)
MK_STRUCT_DEFINE(mk_result_report, "ResultReport", MK_RESULT_REPORT_TABLE)
MK_STRUCT_DEFINE(mk_run_stance, "RunStance", MK_RUN_STANCE_TABLE)
MK_STRUCT_DEFINE(mk_stopped, "Stopped", MK_STOPPED_TABLE)
MK_STRUCT_DEFINE(mk_wire_code, "Code", MK_WIRE_CODE_TABLE)
MK_STRUCT_DEFINE(mk_switched, "Switched", MK_SWITCHED_TABLE)
MK_ENUM_DEFINE(mk_member_message, "MemberMessage", MK_MEMBER_MESSAGE_TABLE)

MK_STRUCT_DEFINE(mk_roster_known, "RosterKnown", MK_ROSTER_KNOWN_TABLE)
MK_ENUM_DEFINE(mk_roster_message, "RosterMessage", MK_ROSTER_MESSAGE_TABLE)

MK_STRUCT_DEFINE(mk_room_question, "RoomQuestion", MK_ROOM_QUESTION_TABLE)

MK_STRUCT_DEFINE(mk_beat_hello, "BeatHello", MK_BEAT_HELLO_TABLE)
MK_STRUCT_DEFINE(mk_beat, "Beat", MK_BEAT_TABLE)
MK_STRUCT_DEFINE(mk_beat_interest, "BeatInterest", MK_BEAT_INTEREST_TABLE)
MK_ENUM_DEFINE(mk_beat_message, "BeatMessage", MK_BEAT_MESSAGE_TABLE)

MK_STRUCT_DEFINE(mk_operate_propose, "OperatePropose", MK_OPERATE_PROPOSE_TABLE)
MK_STRUCT_DEFINE(mk_operate_transfer, "OperateTransfer", MK_OPERATE_TRANSFER_TABLE)
MK_STRUCT_DEFINE(mk_operate_evidence, "OperateEvidence", MK_OPERATE_EVIDENCE_TABLE)
MK_STRUCT_DEFINE(mk_operate_check, "OperateCheck", MK_OPERATE_CHECK_TABLE)
MK_STRUCT_DEFINE(mk_operate_retire, "OperateRetire", MK_OPERATE_RETIRE_TABLE)
MK_STRUCT_DEFINE(mk_operate_recover, "RecoverBy", MK_OPERATE_RECOVER_TABLE)
MK_STRUCT_DEFINE(mk_operate_remove, "OperateRemove", MK_OPERATE_REMOVE_TABLE)
MK_ENUM_DEFINE(mk_operate, "Operate", MK_OPERATE_TABLE)
