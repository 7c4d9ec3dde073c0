/* machine.c - the ledger's rules for the frame (ledger.h). A refund is booked as it is observed,
 * under the slot that paid it. A credit is booked under its origin, and waits for signatures. */
#include "ledger/internal.h"

#include <internal/libc.h>

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

MK_STRUCT_DEFINE(ledger_open, "LedgerOpen", LEDGER_OPEN_TABLE)

#define PAYMENTS_MAX 1024u      /* a block has at most 240 orders; Shared must fit into a value */
#define SHARES_MAX 2048u        /* of a row that takes credits, which leaves room for a refund */
#define ACCOUNTS_MAX (1u << 20) /* advised; a balance is money, so none is dropped beyond it */
#define OPEN_MAX 4096u

#define LEDGER_OF(m) SOCIETY_OF(m, ledger_machine)

/* struct society_at has padding, so it is no key of a table. */
static struct mk_id machine_key(const struct society_at *at)
{
    return mk_hash_value("", NULL, &society_at_type, at);
}

/* --- booking ---------------------------------------------------------------------------------- */

static mk_u128_d machine_add(mk_u128_d x, mk_u128_d y)
{
    return x + y >= x ? x + y : ~(mk_u128_d)0;
}

static int machine_by_account(const void *x, const void *y)
{
    return memcmp(x, y, sizeof(lattice_address_d));
}

/* One share for each account of either list. */
static struct ledger_shares machine_merge(struct ledger_shares x, struct ledger_shares y,
                                          struct mk_arena *arena)
{
    struct ledger_share *v = mk_arena_take(arena, (x.n + y.n + 1) * sizeof *v);
    size_t n = 0;

    for (size_t i = 0; i < x.n + y.n; i++)
        v[i] = i < x.n ? x.v[i] : y.v[i - x.n];
    mk_sort(v, x.n + y.n, sizeof *v, machine_by_account);
    for (size_t i = 0; i < x.n + y.n; i++) {
        if (n > 0 && machine_by_account(&v[n - 1], &v[i]) == 0)
            v[n - 1].amount = machine_add(v[n - 1].amount, v[i].amount);
        else
            v[n++] = v[i];
    }
    return (struct ledger_shares){v, n};
}

static void machine_add_to_row(struct ledger_machine *l, struct mk_apply *a,
                               const struct society_at *at, struct ledger_shares shares,
                               const struct mk_evidence_pointer *of)
{
    const struct ledger_shared *row = mk_apply_get(a, LEDGER_SHARED, at);

    if (row != NULL)
        shares = machine_merge(row->shares, shares, mk_apply_arena(a));
    l->rows += row == NULL;
    society_map_set(&l->shared, a, at,
                    &(struct ledger_shared){society_next_seq(a, LEDGER_SHARED), shares, *of});
}

static void machine_add_to_balance(struct mk_apply *a, const struct mk_member_id *payer,
                                   const struct ledger_share *share)
{
    const struct ledger_account account = {*payer, share->account};
    const struct ledger_balance *before = mk_apply_get(a, LEDGER_BALANCES, &account);
    const struct ledger_balance balance = {
        society_next_seq(a, LEDGER_BALANCES),
        machine_add(before != NULL ? before->amount : 0, share->amount)};

    mk_apply_set(a, LEDGER_BALANCES, &account, &balance);
}

static int machine_take_refund(struct ledger_machine *l, struct mk_apply *a,
                               const struct society_at *at, const struct span_datum *d)
{
    const struct tally_refund *refund = d->value;
    const struct mk_id key = machine_key(at);
    struct ledger_shares shares = {0};
    struct ledger_share *v;
    size_t n = 0;

    if (mk_apply_get(a, LEDGER_SHARED, at) != NULL && coa_table_find(&l->unpaid, &key) == NULL)
        return MK_ESTALE;
    if (refund == NULL || refund->payments.n > PAYMENTS_MAX)
        return refund == NULL ? MK_ENOTFOUND : MK_ELIMIT;
    v = mk_arena_take(mk_apply_arena(a), (refund->payments.n + 1) * sizeof *v);
    for (size_t i = 0; i < refund->payments.n; i++) {
        const struct tally_payment *p = &refund->payments.v[i];

        /* The credits say whose that money is. */
        if (l->content.signers.n == 0 || !tally_pays_escrow(p))
            v[n++] = (struct ledger_share){p->to, p->amount};
    }
    shares = machine_merge(shares, (struct ledger_shares){v, n}, mk_apply_arena(a));
    machine_add_to_row(l, a, at, shares, &d->commit->pointer);
    for (size_t i = 0; i < shares.n; i++)
        machine_add_to_balance(a, &at->member, &shares.v[i]);
    coa_table_remove(&l->unpaid, &key);
    return MK_ENOTFOUND;
}

/* --- credits ---------------------------------------------------------------------------------- */

static void machine_note_landing(struct ledger_machine *l, struct mk_apply *a,
                                 const struct ledger_open *o, const struct tally_credit *c)
{
    const struct ledger_intent *known = mk_apply_get(a, LEDGER_INTENTS, &c->origin.intent);
    struct ledger_intent row = known != NULL ? *known : (struct ledger_intent){.origin = c->origin};
    struct ledger_landed v[LEDGER_LANDED_MAX];

    if (row.landed.n == LEDGER_LANDED_MAX)
        return;
    for (size_t i = 0; i < row.landed.n; i++)
        v[i] = row.landed.v[i];
    v[row.landed.n] = (struct ledger_landed){o->at, c->tx, c->amount, o->of};
    row.landed = (struct ledger_landings){v, row.landed.n + 1};
    row.complete = row.landed.n >= row.origin.legs;
    row.seq = society_next_seq(a, LEDGER_INTENTS);
    society_map_set(&l->intents, a, &c->origin.intent, &row);
}

static void machine_book_credits(struct ledger_machine *l, struct mk_apply *a,
                                 const struct ledger_open *o)
{
    for (size_t i = 0; i < o->release.credits.n; i++) {
        const struct tally_credit *c = &o->release.credits.v[i];
        const struct society_at origin = {c->origin.member, c->origin.slot};
        const struct ledger_shared *row = mk_apply_get(a, LEDGER_SHARED, &origin);
        const struct ledger_share share = {c->origin.user, c->amount};
        const struct mk_id key = machine_key(&origin);

        machine_note_landing(l, a, o, c);
        if (c->amount == 0)
            continue;
        if (row == NULL)
            coa_table_put(&l->unpaid, &key);
        if (row == NULL || row->shares.n < SHARES_MAX)
            machine_add_to_row(l, a, &origin, (struct ledger_shares){&share, 1}, &o->of);
        machine_add_to_balance(a, &o->at.member, &share);
    }
    coa_table_trim(&l->unpaid, SOCIETY_KEYS_MAX);
}

static int machine_take_credits(struct ledger_machine *l, struct mk_apply *a,
                                const struct society_at *at, const struct span_datum *d)
{
    const struct tally_release *release = d->value;
    struct ledger_open o = {machine_key(at), *at, .of = d->commit->pointer};

    if (coa_table_find(&l->credited, &o.key) != NULL)
        return MK_ESTALE;
    if (release == NULL)
        return MK_ENOTFOUND;
    o.release = *release;
    coa_table_put(&l->credited, &o.key);
    coa_table_trim(&l->credited, SOCIETY_KEYS_MAX);
    coa_table_put(&l->open, &o);
    coa_table_trim(&l->open, OPEN_MAX);
    if (l->base.machine.revision > 0)
        machine_book_credits(l, a, &o);
    return MK_ENOTFOUND;
}

/* Credits that came before the revision have waited for its surfaces. */
static void machine_revised(struct mk_machine *m, struct mk_apply *a)
{
    struct ledger_machine *l = LEDGER_OF(m);

    for (const struct ledger_open *o = coa_table_oldest(&l->open); o != NULL;
         o = coa_table_newer(o))
        machine_book_credits(l, a, o);
}

/* Nothing belongs to a case of the frame, so all that is booked is MK_ENOTFOUND. */
static int machine_observe(struct mk_machine *m, struct span *s, struct mk_apply *a,
                           const struct span_datum *d, struct mk_buf *ret_key)
{
    const struct mk_evidence_pointer *of = &d->commit->pointer;
    struct ledger_machine *l = LEDGER_OF(m);
    const struct society_at at = {mk_member_id_of(society_lattice_of(&l->content, &of->member)),
                                  of->clock};

    (void)s;
    (void)ret_key;
    return d->commit->spec == tally_credits_evidence.spec ? machine_take_credits(l, a, &at, d)
                                                          : machine_take_refund(l, a, &at, d);
}

/* A backlog must not push out credits faster than the signers sign them. */
static size_t machine_backlog_room(const struct mk_machine *m)
{
    return LEDGER_OF(m)->open.n < OPEN_MAX / 2 ? OPEN_MAX / 2 / SPAN_MEMBERS_MAX : 0;
}

/* --- attestations ----------------------------------------------------------------------------- */

static void machine_publish(struct ledger_machine *l, struct mk_apply *a,
                            const struct ledger_open *o)
{
    struct ledger_attestation item = {0, o->at.member, o->release, o->of, o->signatures};

    society_publish(a, LEDGER_ATTESTATIONS, &item);
    for (size_t i = 0; i < o->release.credits.n; i++) {
        const struct mk_id *intent = &o->release.credits.v[i].origin.intent;
        struct ledger_intent *row = mk_apply_get(a, LEDGER_INTENTS, intent);
        struct ledger_landed v[LEDGER_LANDED_MAX];

        if (row == NULL)
            continue;
        for (size_t k = 0; k < row->landed.n; k++) {
            v[k] = row->landed.v[k];
            if (mk_id_eq(&v[k].of.commit, &o->of.commit))
                v[k].attestation = item.seq;
        }
        row->landed.v = v;
        row->seq = society_next_seq(a, LEDGER_INTENTS);
        society_map_set(&l->intents, a, intent, row);
    }
}

static int machine_attest(struct ledger_machine *l, struct mk_apply *a,
                          const struct ledger_attest *x)
{
    const struct mk_id key = machine_key(&x->at);
    const struct ledger_open *known = coa_table_find(&l->open, &key);
    struct evm_word digest;
    struct ledger_open o;
    uint64_t bit;

    if (known == NULL)
        return mk_refuse(a, "at: no credits of slot %" PRIu64 " wait for signatures", x->at.slot);
    o = *known;
    digest = tally_release_digest(&o.release);
    bit = tally_signature_bit(ledger_signers_of(&l->content), &digest, &x->signature);
    if (tally_signature_check(a, o.signers, bit) != 0)
        return MK_EREFUSED;
    o.signatures =
        tally_signatures_with(o.signatures, o.signers, bit, &x->signature, mk_apply_arena(a));
    o.signers |= bit;
    if (o.signatures.n < l->content.threshold) {
        coa_table_put(&l->open, &o);
    } else {
        machine_publish(l, a, &o);
        coa_table_remove(&l->open, &key);
    }
    return 0;
}

static int machine_command(struct mk_machine *m, struct span *s, struct mk_apply *a,
                           struct mk_bytes command)
{
    const struct ledger_command *c;

    (void)s;
    if (m->revision == 0)
        return mk_refuse(a, "command: attestations need revision 1; start every member");
    c = mk_apply_command(a, &ledger_command_type, command);
    return c != NULL ? machine_attest(LEDGER_OF(m), a, &c->u.attest) : MK_EREFUSED;
}

/* --- the machine ------------------------------------------------------------------------------ */

const struct mk_metric ledger_metrics[] = {
    {"ledger_rows_total", "", "Slots that were booked.", true},
    SPAN_METRICS,
    {0},
};

static void machine_metrics(const struct mk_machine *m, const struct mk_surfaces *s,
                            struct mk_metrics *out)
{
    (void)s;
    mk_metric_put(out, &ledger_metrics[0], NULL, LEDGER_OF(m)->rows);
}

static void machine_caps(const struct mk_machine *m, const struct mk_surfaces *s,
                         struct mk_caps *io)
{
    const struct ledger_machine *l = LEDGER_OF(m);

    mk_caps_put(io, society_rolling_cap("slots", mk_map_count(s, LEDGER_SHARED), SOCIETY_KEYS_MAX));
    mk_caps_put(io, (struct mk_cap){"accounts", mk_map_count(s, LEDGER_BALANCES), ACCOUNTS_MAX,
                                    .remedy = "spread the lattices over several ledgers"});
    if (l->content.signers.n == 0)
        return;
    mk_caps_put(io, society_rolling_cap("landed_intents", l->intents.keys.n, SOCIETY_KEYS_MAX));
    /* What is dropped is money, so this one raises alerts. */
    mk_caps_put(io, (struct mk_cap){"unsigned_credits", l->open.n, OPEN_MAX,
                                    .remedy = "start the signers, each with its setting `seat`"});
}

int ledger_check(const void *content, struct mk_fault *reterr)
{
    const struct ledger_content *c = content;

    if (c->signers.n == 0 && c->threshold > 0)
        return mk_fault(reterr, MK_EMALFORMED, "threshold: it needs signers");
    if (c->signers.n > 0 &&
        lattice_range_check("threshold", c->threshold, 1, (unsigned)c->signers.n, reterr) != 0)
        return MK_EMALFORMED;
    return society_lattices_check(c, reterr);
}

int ledger_service_machine(struct mk_machine **ret, const struct coa_start *start,
                           struct mk_fault *reterr)
{
    static const struct mk_machine_ops ops = {SOCIETY_OPS("ledger", ledger_all_surfaces),
                                              .revision = 1, .baseline = 1,
                                              .revised = machine_revised, .caps = machine_caps};
    struct span_rules rules = {.cited[SPAN_VOICE] = {tally_evidence},
                               .key = machine_observe,
                               .metrics = machine_metrics,
                               .unpaced = true};
    struct ledger_machine *l;

    if (ledger_check(start->content, reterr) != 0)
        return MK_EMALFORMED;
    l = mk_alloc(sizeof *l);
    l->base = (struct society_machine){{&ops}, &mk_u64_type, &l->rows};
    mk_datum_copy(&l->content, &ledger_content_type, start->content, &l->base.arena);
    society_machine_map(&l->base, &l->shared, LEDGER_SHARED);
    /* Only a build with revision 1 opens such a content, so this changes no released state. */
    if (l->content.signers.n > 0) {
        rules.cited[SPAN_VOICE][1] = tally_credits_evidence;
        rules.command = machine_command;
        rules.backlog_room = machine_backlog_room;
        society_machine_map(&l->base, &l->intents, LEDGER_INTENTS);
        society_machine_table(&l->base, &l->open, &ledger_open_type, sizeof(struct mk_id));
        society_machine_table(&l->base, &l->credited, &mk_id_type, sizeof(struct mk_id));
        society_machine_table(&l->base, &l->unpaid, &mk_id_type, sizeof(struct mk_id));
    }
    return society_observe(ret, &l->base, &rules, &l->content.frame, reterr);
}
