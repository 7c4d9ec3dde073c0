/* divide.c - who gets what of a block's income (internal.h). */
#include "offer/bid.h"
#include "tally/internal.h"

#include <string.h>

#define OTHER_PAYEES 3u /* the searcher, the builder and the proposer */

int tally_seen_check(const struct tally_seen *s, const struct atelier_candidate *c,
                     struct mk_fault *reterr)
{
    evm_wei bits = s->earned | c->flow | c->back | c->builder;
    char seen[EVM_AMOUNT_TEXT], due[EVM_AMOUNT_TEXT];

    for (size_t i = 0; i < s->fees.n; i++)
        bits |= s->fees.v[i];
    if (bits >= OFFER_AMOUNT_LIMIT)
        return mk_fault(reterr, MK_EREFUSED, "seen: amounts are under 2^96");
    if (s->fees.n != c->orders.n)
        return mk_fault(reterr, MK_EREFUSED, "fees: %zu, for %zu orders", s->fees.n, c->orders.n);
    if (s->earned < c->earned)
        return mk_fault(reterr, MK_EREFUSED, "earned: %s, the candidate has %s",
                        evm_wei_text(s->earned, seen), evm_wei_text(c->earned, due));
    if (s->earned < c->flow + c->back + c->builder)
        return mk_fault(reterr, MK_EREFUSED, "earned: less than the candidate gives away");
    if (s->number != c->number || (c->block.some && !evm_word_eq(&s->block, &c->block.v)))
        return mk_fault(reterr, MK_EREFUSED, "block: not the candidate's");
    return 0;
}

/** total * part / whole, by long division in bytes, since the product may need 192 bits. whole is
 * below 2^112. */
static evm_wei divide_share(evm_wei total, evm_wei part, evm_wei whole)
{
    evm_wei quotient = 0, rest = 0;

    for (size_t i = sizeof total; i-- > 0;) {
        rest = (rest << 8) + part * (uint8_t)(total >> 8 * i);
        quotient = (quotient << 8) + rest / whole;
        rest %= whole;
    }
    return quotient;
}

struct tally_payments tally_divide(const struct tally_seen *s, const struct atelier_candidate *c,
                                   const struct evm_address *proposer, struct mk_arena *a)
{
    struct tally_payment *v = mk_arena_take(a, (c->orders.n + OTHER_PAYEES) * sizeof *v);
    evm_wei fees = 0, left = c->flow;
    size_t n, kept = 0;

    for (size_t i = 0; i < s->fees.n; i++)
        fees += s->fees.v[i];
    for (n = 0; n < c->orders.n; n++) {
        const evm_wei share =
            fees > 0 ? divide_share(c->flow, s->fees.v[n], fees) : c->flow / c->orders.n;

        v[n] = (struct tally_payment){
            c->orders.v[n].refund, share, {tally_why_Order, .u.order = {c->orders.v[n].tx}}};
        left -= share;
    }
    v[n++] =
        (struct tally_payment){c->payee, c->back, {tally_why_Searcher, .u.searcher = {c->bid.v}}};
    v[n++] = (struct tally_payment){s->builder, c->builder + left, {tally_why_Builder}};
    /* Only a payer's candidate names its block, and that block has paid the proposer. */
    if (!c->block.some)
        v[n++] = (struct tally_payment){
            *proposer, s->earned - c->flow - c->back - c->builder, {tally_why_Proposer}};
    for (size_t i = 0; i < n; i++) {
        if (v[i].amount > 0)
            v[kept++] = v[i];
    }
    return (struct tally_payments){v, kept};
}

/* --- legs ------------------------------------------------------------------------------------- */

static struct tally_why divide_escrow_why(void)
{
    struct tally_why why = {tally_why_Order};

    memset(&why.u.order.tx, UINT8_MAX, sizeof why.u.order.tx);
    return why;
}

static bool divide_is_for(const struct tally_payment *p, const struct evm_word *tx)
{
    return p->why.tag == tally_why_Order && evm_word_eq(&p->why.u.order.tx, tx);
}

bool tally_pays_escrow(const struct tally_payment *p)
{
    const struct tally_why escrow = divide_escrow_why();

    return divide_is_for(p, &escrow.u.order.tx);
}

bool tally_has_legs(const struct tally_content *c, const struct atelier_candidate *candidate)
{
    for (size_t i = 0; c->escrow.some && i < candidate->orders.n; i++) {
        if (evm_address_eq(&candidate->orders.v[i].refund, &c->escrow.v))
            return true;
    }
    return false;
}

struct tally_release tally_release_of(const struct tally_content *c,
                                      const struct atelier_included *legs, struct mk_arena *a)
{
    struct tally_credit *v = mk_arena_take(a, legs->legs.n * sizeof *v);

    for (size_t i = 0; i < legs->legs.n; i++)
        v[i] = (struct tally_credit){legs->legs.v[i].tx, 0, legs->legs.v[i].origin};
    return (struct tally_release){legs->slot, c->chain_id, c->escrow.v,
                                  .credits = {v, legs->legs.n}};
}

void tally_divide_legs(const struct tally_content *c, struct tally_refund *io_refund,
                       struct tally_release *io, struct mk_arena *a)
{
    const struct tally_payments all = io_refund->payments;
    struct tally_payment *v = mk_arena_take(a, (all.n + 1) * sizeof *v);
    struct tally_credit *credits = mk_arena_copy(a, io->credits.v, io->credits.n * sizeof *credits);
    evm_wei sum = 0;
    size_t n = 0;

    for (size_t i = 0; i < all.n; i++) {
        size_t k = 0;

        while (k < io->credits.n && !divide_is_for(&all.v[i], &credits[k].tx))
            k++;
        if (k == io->credits.n) {
            v[n++] = all.v[i];
            continue;
        }
        credits[k].amount += all.v[i].amount;
        sum += all.v[i].amount;
    }
    if (sum > 0)
        v[n++] = (struct tally_payment){io->escrow, sum, divide_escrow_why()};
    io_refund->payments = (struct tally_payments){v, n};
    io->credits.v = credits;
    io->refund = tally_refund_digest(c, io_refund);
}
