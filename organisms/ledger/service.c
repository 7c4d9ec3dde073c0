/* service.c - the ledger's rules for the frame (ledger.h). A refund is booked as it is observed. */
#include "ledger/ledger.h"

#include "society/map.h"
#include "society/observer.h"

#include <stdlib.h>
#include <string.h>

MK_STRUCT_DEFINE(ledger_share, "Share", LEDGER_SHARE_TABLE)
MK_SEQ_DEFINE(ledger_shares, ledger_share, LATTICE_LIST_MAX, MK_SEQ_KEYED)
MK_STRUCT_DEFINE(ledger_shared, "Shared", LEDGER_SHARED_TABLE)
MK_STRUCT_DEFINE(ledger_account, "Account", LEDGER_ACCOUNT_TABLE)
MK_STRUCT_DEFINE(ledger_balance, "Balance", LEDGER_BALANCE_TABLE)

#define PAYMENTS_MAX 1024u      /* a block has at most 240 orders; Shared must fit into a value */
#define ACCOUNTS_MAX (1u << 20) /* advised; a balance is money, so none is dropped beyond it */

const struct mk_surface_spec ledger_surfaces[LEDGER_SURFACES] = {
    {MK_SURFACE_MAP, "shared", &society_at_type, &ledger_shared_type},
    {MK_SURFACE_MAP, "balances", &ledger_account_type, &ledger_balance_type},
};

static const struct mk_metric metrics[] = {
    {"ledger_rows_total", "", "Slots that were booked.", true},
    SPAN_METRICS,
    {0},
};

struct ledger_machine {
    struct society_machine base;
    struct society_lattices content;
    struct society_map shared;
    uint64_t rows;
};

static mk_u128_d ledger_add(mk_u128_d x, mk_u128_d y)
{
    return x + y >= x ? x + y : ~(mk_u128_d)0;
}

static int ledger_by_account(const void *x, const void *y)
{
    return memcmp(x, y, sizeof(lattice_address_d));
}

static struct ledger_shares ledger_merge(const struct tally_payments *payments,
                                         struct mk_arena *arena)
{
    struct ledger_share *v = mk_arena_take(arena, (payments->n + 1) * sizeof *v);
    size_t n = 0;

    for (size_t i = 0; i < payments->n; i++)
        v[i] = (struct ledger_share){payments->v[i].to, payments->v[i].amount};
    qsort(v, payments->n, sizeof *v, ledger_by_account);
    for (size_t i = 0; i < payments->n; i++) {
        if (n > 0 && ledger_by_account(&v[n - 1], &v[i]) == 0)
            v[n - 1].amount = ledger_add(v[n - 1].amount, v[i].amount);
        else
            v[n++] = v[i];
    }
    return (struct ledger_shares){v, n};
}

static void ledger_book(struct ledger_machine *l, struct mk_apply *a, const struct society_at *at,
                        const struct ledger_shared *row)
{
    l->rows++;
    society_map_set(&l->shared, a, at, row);
    for (size_t i = 0; i < row->shares.n; i++) {
        const struct ledger_account account = {at->member, row->shares.v[i].account};
        const struct ledger_balance *before = mk_apply_get(a, LEDGER_BALANCES, &account);
        const struct ledger_balance balance = {
            society_next_seq(a, LEDGER_BALANCES),
            ledger_add(before != NULL ? before->amount : 0, row->shares.v[i].amount)};

        mk_apply_set(a, LEDGER_BALANCES, &account, &balance);
    }
}

static int ledger_take_refund(struct mk_machine *m, struct span *s, struct mk_apply *a,
                              const struct span_datum *d, struct mk_buf *ret_key)
{
    const struct mk_evidence_pointer *of = &d->commit->pointer;
    struct ledger_machine *l = SOCIETY_OF(m, ledger_machine);
    const struct society_at at = {mk_member_id_of(society_lattice_of(&l->content, &of->member)),
                                  of->clock};
    const struct tally_refund *refund = d->value;

    (void)s;
    (void)ret_key;
    if (mk_apply_get(a, LEDGER_SHARED, &at) != NULL)
        return MK_ESTALE;
    if (refund != NULL && refund->payments.n > PAYMENTS_MAX)
        return MK_ELIMIT;
    if (refund != NULL)
        ledger_book(l, a, &at,
                    &(struct ledger_shared){society_next_seq(a, LEDGER_SHARED),
                                            ledger_merge(&refund->payments, mk_apply_arena(a)),
                                            *of});
    return MK_ENOTFOUND; /* a refund belongs to no case of the frame */
}

static void ledger_metrics(const struct mk_machine *m, const struct mk_surfaces *s,
                           struct mk_metrics *out)
{
    (void)s;
    mk_metric_put(out, &metrics[0], NULL, SOCIETY_OF(m, ledger_machine)->rows);
}

static void ledger_caps(const struct mk_machine *m, const struct mk_surfaces *s, struct mk_caps *io)
{
    (void)m;
    mk_caps_put(io, society_rolling_cap("slots", mk_map_count(s, LEDGER_SHARED), SOCIETY_KEYS_MAX));
    mk_caps_put(io, (struct mk_cap){"accounts", mk_map_count(s, LEDGER_BALANCES), ACCOUNTS_MAX,
                                    .remedy = "spread the lattices over several ledgers"});
}

static int ledger_open(struct mk_machine **ret, const struct coa_start *start,
                       struct mk_fault *reterr)
{
    static const struct mk_machine_ops ops = {SOCIETY_OPS("ledger", ledger_surfaces),
                                              .caps = ledger_caps};
    static const struct span_rules rules = {
        .cited[SPAN_VOICE] = {{&tally_surfaces[TALLY_REFUNDS], "slot"}},
        .key = ledger_take_refund,
        .metrics = ledger_metrics,
        .unpaced = true};
    struct ledger_machine *l;

    if (society_lattices_check(start->content, reterr) != 0)
        return MK_EMALFORMED;
    l = mk_alloc(sizeof *l);
    l->base = (struct society_machine){{&ops}, &mk_u64_type, &l->rows};
    mk_datum_copy(&l->content, &society_lattices_type, start->content, &l->base.arena);
    society_machine_map(&l->base, &l->shared, LEDGER_SHARED);
    return society_observe(ret, &l->base, &rules, &l->content.frame, reterr);
}

static const struct society_lattices defaults = {SOCIETY_FRAME(5 * COA_SECOND_MS, 0)};

const struct coa_service ledger_service = {
    .type = "ledger",
    .about = "Adds up what each lattice has paid to each account.",
    .content = {&society_lattices_type, &defaults, "lattices", span_shorten, society_lattices_check,
                society_lattices_complete},
    .check_span = society_lattices_check_span,
    COA_SURFACES(ledger_surfaces),
    .machine = ledger_open,
    .driver = span_service_driver,
    .commands = span_commands,
    .metrics = metrics,
    .command = &span_command_type,
    .evidenced = true,
};
