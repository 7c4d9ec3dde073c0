/* wire.c - the descriptors of the messages of wire.h. The limits are what a receiver accepts;
 * a sender cuts batches and proofs so that no message passes MK_NET_MESSAGE_MAX. */
#include "reader/wire.h"

#include "net/net.h"

#include <string.h>
#include "collections/erasures.h"
#include "reader/carried.h"

#include <mosaik/ticket.h>

MK_BLOB_DEFINE(mk_wire_ticket, MK_TICKET_MAX)
MK_SEQ_DEFINE(mk_wire_tickets, mk_wire_ticket, MK_WIRE_TICKETS_MAX, 0)
MK_OPTION_DEFINE(mk_opt_certificate, mk_certificate)

MK_STRUCT_DEFINE(mk_exec_hello, "ExecHello", MK_EXEC_HELLO_TABLE)
MK_STRUCT_DEFINE(mk_exec_command, "ExecCommand", MK_EXEC_COMMAND_TABLE)
MK_STRUCT_DEFINE(mk_exec_query, "ExecQuery", MK_EXEC_QUERY_TABLE)
MK_SEQ_DEFINE(mk_exec_ids, mk_u64, MK_WRITE_COMMANDS_MAX, 0)
MK_STRUCT_DEFINE(mk_exec_write, "ExecWrite", MK_EXEC_WRITE_TABLE)
MK_STRUCT_DEFINE(mk_exec_time, "ExecTime", MK_EXEC_TIME_TABLE)
MK_ENUM_DEFINE(mk_exec_request, "ExecRequest", MK_EXEC_REQUEST_TABLE)
MK_SEQ_DEFINE(mk_chain_links, mk_chain_link, MK_WIRE_BATCH_MAX, 0)
MK_STRUCT_DEFINE(mk_commit_proof, "CommitProof", MK_COMMIT_PROOF_TABLE)
MK_SEQ_DEFINE(mk_commit_proofs, mk_commit_proof, MK_WIRE_BATCH_MAX, 0)
MK_STRUCT_DEFINE(mk_exec_outcome, "ExecOutcome", MK_EXEC_OUTCOME_TABLE)
MK_SEQ_DEFINE(mk_exec_outcomes, mk_exec_outcome, MK_WRITE_COMMANDS_MAX, 0)
MK_STRUCT_DEFINE(mk_exec_answer, "ExecAnswer", MK_EXEC_ANSWER_TABLE)

MK_STRUCT_DEFINE(mk_from_after, "After", MK_FROM_AFTER_TABLE)
MK_STRUCT_DEFINE(mk_from_held, "Held", MK_FROM_HELD_TABLE)
MK_ENUM_DEFINE(mk_from, "From", MK_FROM_TABLE)
MK_STRUCT_DEFINE(mk_surface_hello, "SurfaceHello", MK_SURFACE_HELLO_TABLE)
MK_STRUCT_DEFINE(mk_lookup, "Lookup", MK_LOOKUP_TABLE)
MK_STRUCT_DEFINE(mk_range_lookup, "RangeLookup", MK_RANGE_LOOKUP_TABLE)
MK_STRUCT_DEFINE(mk_welcome, "Welcome", MK_WELCOME_TABLE)
MK_STRUCT_DEFINE(mk_snap_item, "SnapItem", MK_SNAP_ITEM_TABLE)
MK_SEQ_DEFINE(mk_snap_items, mk_snap_item, MK_WIRE_BATCH_MAX, 0)
MK_STRUCT_DEFINE(mk_record, "Record", MK_RECORD_TABLE)
MK_SEQ_DEFINE(mk_record_seq, mk_record, MK_WIRE_BATCH_MAX, 0)
MK_STRUCT_DEFINE(mk_records, "Records", MK_RECORDS_TABLE)
MK_STRUCT_DEFINE(mk_snap_begin, "SnapBegin", MK_SNAP_BEGIN_TABLE)
MK_STRUCT_DEFINE(mk_found, "Found", MK_FOUND_TABLE)
MK_STRUCT_DEFINE(mk_found_range, "FoundRange", MK_FOUND_RANGE_TABLE)
MK_STRUCT_DEFINE(mk_gone, "Gone", MK_GONE_TABLE)
MK_STRUCT_DEFINE(mk_erased_record, "Erased", MK_ERASED_RECORD_TABLE)
MK_SEQ_DEFINE(mk_erased_indices, mk_u64, MK_ERASURES_MAX, 0)
MK_STRUCT_DEFINE(mk_erasure_list, "Erasures", MK_ERASURE_LIST_TABLE)
MK_ENUM_DEFINE(mk_surface_message, "SurfaceMessage", MK_SURFACE_MESSAGE_TABLE)

MK_STRUCT_DEFINE(mk_carried_question, "CarriedQuestion", MK_CARRIED_QUESTION_TABLE)
MK_STRUCT_DEFINE(mk_carried_answer, "CarriedAnswer", MK_CARRIED_ANSWER_TABLE)

struct mk_outcome mk_exec_waiting(const struct mk_fault *why, bool in_time,
                                  uint8_t room[MK_EXEC_WAITING_LEN])
{
    const struct mk_cause_tag tag = mk_cause_tag_of(why);

    room[0] = in_time ? MK_EXEC_IN_TIME : 0;
    memcpy(room + 1, tag.b, sizeof tag.b);
    return (struct mk_outcome){.rule = mk_str_of(why->text), .answer = {room, MK_EXEC_WAITING_LEN}};
}

struct mk_fault mk_exec_waiting_fault(const struct mk_outcome *o)
{
    const struct mk_bytes tag =
        o->answer.n > 1 ? MK_BYTES(o->answer.p + 1, o->answer.n - 1) : MK_BYTES(NULL, 0);
    struct mk_fault why;

    mk_fault_received(&why, 0, MK_OLDER_RUNTIME, o->rule, tag);
    return why;
}
