/* types.c - the descriptors of broker.h. */
#include "broker/broker.h"

#define JOBS_RETAINED 256u /* a worker that starts reads them all */
#define BOOKS_RETAINED 16u

MK_STRUCT_DEFINE(broker_seat, "BrokerSeat", BROKER_SEAT_TABLE)
MK_SEQ_DEFINE(broker_seats, broker_seat, BROKER_WORKERS_MAX, MK_SEQ_NONEMPTY)
MK_STRUCT_DEFINE(broker_content, "BrokerContent", BROKER_CONTENT_TABLE)
MK_STRUCT_DEFINE(broker_agreed, "BrokerAgreed", BROKER_AGREED_TABLE)
MK_STRUCT_DEFINE(broker_declined, "BrokerDeclined", BROKER_DECLINED_TABLE)
MK_ENUM_DEFINE(broker_outcome, "BrokerOutcome", BROKER_OUTCOME_TABLE)
MK_SEQ_DEFINE(broker_numbers, mk_u8, BROKER_WORKERS_MAX, 0)
MK_STRUCT_DEFINE(broker_result, "Result", BROKER_RESULT_TABLE)
MK_SEQ_DEFINE(broker_points, mk_b32, BROKER_BATCH_MAX, 0)
MK_STRUCT_DEFINE(broker_mint, "Mint", BROKER_MINT_TABLE)
MK_STRUCT_DEFINE(broker_issue, "Issue", BROKER_ISSUE_TABLE)
MK_STRUCT_DEFINE(broker_order, "BrokerOrder", BROKER_ORDER_TABLE)
MK_SEQ_DEFINE(broker_orders, broker_order, LATTICE_LIST_MAX, 0)
MK_STRUCT_DEFINE(broker_infer, "BrokerInfer", BROKER_INFER_TABLE)
MK_ENUM_DEFINE(broker_work, "BrokerWork", BROKER_WORK_TABLE)
MK_STRUCT_DEFINE(broker_job, "BrokerJob", BROKER_JOB_TABLE)
MK_STRUCT_DEFINE(broker_account, "BrokerAccount", BROKER_ACCOUNT_TABLE)
MK_SEQ_DEFINE(broker_accounts, broker_account, BROKER_WORKERS_MAX, 0)
MK_STRUCT_DEFINE(broker_totals, "BrokerTotals", BROKER_TOTALS_TABLE)
MK_STRUCT_DEFINE(broker_books, "BrokerBooks", BROKER_BOOKS_TABLE)
MK_SEQ_DEFINE(broker_weights, mk_u16, BROKER_WORKERS_MAX, 0)
MK_STRUCT_DEFINE(broker_shares, "BrokerShares", BROKER_SHARES_TABLE)
MK_STRUCT_DEFINE(broker_receipt, "BrokerReceipt", BROKER_RECEIPT_TABLE)
MK_ENUM_DEFINE(broker_command, "BrokerCommand", BROKER_COMMAND_TABLE)

#define FIRST_SURFACES                                                          \
    {MK_SURFACE_STREAM, "results", NULL, &broker_result_type},                  \
        {MK_SURFACE_STREAM, "mint", NULL, &broker_mint_type},                   \
        {MK_SURFACE_STREAM, "jobs", NULL, &broker_job_type, JOBS_RETAINED},     \
        {MK_SURFACE_STREAM, "books", NULL, &broker_books_type, BOOKS_RETAINED}, \
    {                                                                           \
        MK_SURFACE_MAP, "spent", &mk_b16_type, &mk_id_type                      \
    }
const struct mk_surface_spec broker_surfaces[BROKER_SURFACES] = {FIRST_SURFACES};
const struct mk_surface_spec broker_all_surfaces[BROKER_ALL_SURFACES] = {
    FIRST_SURFACES,
    {MK_SURFACE_STREAM, "shares", NULL, &broker_shares_type, BOOKS_RETAINED, .since = 1},
};
const struct mk_evidence_surface broker_evidence = {&broker_surfaces[BROKER_RESULTS], "seq"};

bool broker_has_shares(const struct broker_content *c)
{
    bool ranked = false;

    for (size_t i = 0; i < c->frame.members.n; i++)
        ranked |= c->frame.members.v[i].role == SPAN_RANKS;
    return ranked || c->take_bps > 0 || c->forget_bps > 0;
}

unsigned broker_needs(const struct broker_content *c)
{
    return c->needs > 0 ? c->needs : (unsigned)c->workers.n / 2 + 1;
}

size_t broker_seat_of(const struct broker_content *c, const struct mk_peer *peer)
{
    size_t i = 0;

    while (i < c->workers.n && !mk_peer_eq(&c->workers.v[i].peer, peer))
        i++;
    return i;
}
