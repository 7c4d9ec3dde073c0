/* machine.c - the broker on the frame: unseal is its judge, and the workers are its voices. */
#include "broker/state.h"
#include "span/ranks.h"
#include "unseal/unseal.h"

MK_STRUCT_DEFINE(broker_vote, "BrokerVote", BROKER_VOTE_TABLE)
MK_SEQ_DEFINE(broker_votes, broker_vote, BROKER_WORKERS_MAX, 0)
MK_STRUCT_DEFINE(broker_request, "BrokerRequest", BROKER_REQUEST_TABLE)
MK_STRUCT_DEFINE(broker_hold, "BrokerHold", BROKER_HOLD_TABLE)
MK_STRUCT_DEFINE(broker_purchase, "BrokerPurchase", BROKER_PURCHASE_TABLE)
MK_STRUCT_DEFINE(broker_progress, "BrokerProgress", BROKER_PROGRESS_TABLE)

struct broker_account broker_account_of(const struct broker_machine *m, size_t worker)
{
    const struct broker_account empty = {(uint8_t)worker};
    const struct broker_account *found = coa_table_find(&m->accounts, &empty);

    return found != NULL ? *found : empty;
}

void broker_publish_books(struct broker_machine *m, struct mk_apply *a)
{
    struct broker_account accounts[BROKER_WORKERS_MAX];
    uint16_t weights[BROKER_WORKERS_MAX];
    struct broker_books books = {0, m->progress.totals, {accounts, m->content.workers.n}};

    for (uint8_t i = 0; i < books.accounts.n; i++) {
        accounts[i] = broker_account_of(m, i);
        weights[i] = broker_weight_of(m, i);
    }
    society_publish(a, BROKER_BOOKS, &books);
    if (m->base.machine.revision > 0 && broker_has_shares(&m->content))
        society_publish(
            a, BROKER_SHARES,
            &(struct broker_shares){0, books.seq, m->taken_microusd, {weights, books.accounts.n}});
}

static int machine_observe(struct mk_machine *machine, struct span *s, struct mk_apply *a,
                           const struct span_datum *d, struct mk_buf *ret_key)
{
    struct broker_machine *m = SOCIETY_OF(machine, broker_machine);

    (void)ret_key;
    if (d->role == SPAN_JUDGE)
        return broker_observe_pool(m, s, a, d, mk_apply_arena(a)) ? MK_ENOTFOUND : MK_ELIMIT;
    if (d->role == SPAN_VOICE)
        broker_observe_answer(m, s, a, d, mk_apply_arena(a));
    else if (d->role == SPAN_RANKS)
        broker_observe_ranks(m, d);
    else
        broker_observe_market(m, a, d, mk_apply_arena(a));
    return MK_ENOTFOUND;
}

static void machine_caps(const struct mk_machine *m, const struct mk_surfaces *s,
                         struct mk_caps *io)
{
    const struct broker_machine *b = SOCIETY_OF(m, broker_machine);

    mk_caps_put(io, (struct mk_cap){"spent_coupons", mk_map_count(s, BROKER_SPENT),
                                    BROKER_SPENT_MAX, .remedy = BROKER_SPENT_REMEDY});
    mk_caps_put(io, society_rolling_cap("purchases", b->purchases.n, SOCIETY_KEYS_MAX));
}

int broker_machine_open(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct mk_machine_ops ops = {SOCIETY_OPS("broker", broker_all_surfaces),
                                              .query = society_query_length, .revision = 2,
                                              .baseline = 2, .caps = machine_caps};
    static const struct span_rules rules = {
        .cited = {[SPAN_VOICE] = {{&voice_surfaces[VOICE_ANSWERS], "seq"}},
                  [SPAN_JUDGE] = {{&unseal_surfaces[UNSEAL_POOL], "slot"}},
                  [SPAN_RANKS] = {{&reputation_surfaces[REPUTATION_RANKS], "seq"}},
                  [SPAN_MARKET] = {{&market_surfaces[MARKET_ROUNDS], "seq"}}},
        .key = machine_observe,
        .seal = broker_close_slot,
        .command = broker_apply,
        .unpaced = true};
    struct broker_machine *m = mk_alloc(sizeof *m);

    m->base = (struct society_machine){{&ops}, &broker_progress_type, &m->progress};
    mk_datum_copy(&m->content, &broker_content_type, s->content, &m->base.arena);
    society_machine_table(&m->base, &m->requests, &broker_request_type,
                          COA_KEY_SIZE(broker_request, prompt));
    society_machine_table(&m->base, &m->holds, &broker_hold_type, COA_KEY_SIZE(broker_hold, seed));
    society_machine_table(&m->base, &m->accounts, &broker_account_type,
                          COA_KEY_SIZE(broker_account, worker));
    society_machine_table(&m->base, &m->lots, &mk_id_type, sizeof(struct mk_id));
    society_machine_table(&m->base, &m->purchases, &broker_purchase_type,
                          COA_KEY_SIZE(broker_purchase, buyer));
    society_machine_since(&m->base, 1, &mk_u64_type, &m->taken_microusd);
    society_machine_table(&m->base, &m->standings, &broker_standing_type,
                          COA_KEY_SIZE(broker_standing, worker));
    return society_observe(ret, &m->base, &rules, &m->content.frame, reterr);
}
