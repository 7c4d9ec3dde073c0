/* divide.c - who gets what of a block's income (internal.h). */
#include "offer/bid.h"
#include "tally/internal.h"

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
