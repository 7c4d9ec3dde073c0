/* penalties.c - see penalties.h. */
#include "organism/penalties.h"

#include <internal/apply.h>

#include <inttypes.h>
#include <string.h>

#define PENALTIES_SENDER_MS (2 * ORGANISM_PRICE_MS)
#define PENALTIES_REMEMBERED_MS (5 * ORGANISM_PRICE_MS)
#define PENALTIES_FREE 4u        /* skips whose debt has no effect */
#define PENALTIES_FREE_OTHERS 6u /* ... on commands that were not skipped */

/* For how long a debt still exceeds that of so many skips. */
static uint64_t penalties_excess_ms(uint64_t paid_ms, uint64_t now_ms, uint64_t price_ms,
                                    unsigned skips)
{
    return mk_sub_sat(paid_ms, mk_add_sat(now_ms, skips * price_ms));
}

/* The newest, or NULL. A key that equals a source's id does not share its record. */
static const struct organism_offence *penalties_last_of(const struct organism_penalties *p,
                                                        const struct organism_suspect *s)
{
    for (unsigned i = p->n; i > 0; i--) {
        const struct organism_offence *o = &p->offences[i - 1];

        if ((o->command == 0) == (s->origin == ORGANISM_SOURCES) &&
            mk_peer_eq(&o->sender, &s->sender))
            return o;
    }
    return NULL;
}

static enum organism_class penalties_class_of(const struct organism_penalties *p,
                                              const struct organism_suspect *s)
{
    if (s->origin == ORGANISM_STRANGERS && p->regulars.n > 0 &&
        coa_table_find(&p->regulars, &s->sender) != NULL)
        return ORGANISM_REGULARS;
    return s->origin;
}

static uint64_t penalties_sender_wait_ms(const struct organism_penalties *p,
                                         const struct organism_suspect *s, uint64_t now_ms)
{
    const struct organism_offence *last = penalties_last_of(p, s);

    return last == NULL
               ? 0
               : penalties_excess_ms(last->paid_ms, now_ms, PENALTIES_SENDER_MS, PENALTIES_FREE);
}

static uint64_t penalties_class_wait_ms(const struct organism_penalties *p, enum organism_class c,
                                        uint64_t now_ms, unsigned skips)
{
    return penalties_excess_ms(p->paid_ms[c], now_ms, ORGANISM_PRICE_MS, skips);
}

/* --- what may run ----------------------------------------------------------------------------- */

static bool penalties_has_skipped(const struct organism_penalties *p, unsigned command)
{
    for (unsigned i = 0; i < p->n; i++) {
        if (p->offences[i].command == command + UINT64_C(1))
            return true;
    }
    return false;
}

/* The same arguments may work for another sender, so those wait less. */
static uint64_t penalties_input_wait_ms(const struct organism_penalties *p,
                                        const struct organism_suspect *s, uint64_t now_ms)
{
    const uint64_t others_ms =
        penalties_class_of(p, s) == ORGANISM_REGULARS ? 0 : ORGANISM_PRICE_MS;
    const struct mk_id input = mk_hash(s->input);
    uint64_t until_ms = 0;

    for (const struct organism_offence *o = p->offences; o < p->offences + p->n; o++) {
        const uint64_t ms =
            mk_peer_eq(&o->sender, &s->sender) ? PENALTIES_REMEMBERED_MS : others_ms;

        if (o->command == s->command + UINT64_C(1) && mk_id_eq(&o->input, &input))
            until_ms = mk_max(until_ms, mk_add_sat(o->at_ms, ms));
    }
    return mk_sub_sat(until_ms, now_ms);
}

int organism_penalties_admit(const struct organism_penalties *p, const struct organism_suspect *s,
                             uint64_t now_ms, struct mk_fault *reterr)
{
    uint64_t class_ms, sender_ms = 0, input_ms = 0;
    const char *why;
    bool has_skipped;

    if (p->n == 0) /* an offence is remembered for longer than any debt has an effect */
        return 0;
    has_skipped = penalties_has_skipped(p, s->command);
    class_ms = penalties_class_wait_ms(p, penalties_class_of(p, s), now_ms,
                                       has_skipped ? PENALTIES_FREE : PENALTIES_FREE_OTHERS);
    if (has_skipped) {
        sender_ms = penalties_sender_wait_ms(p, s, now_ms);
        input_ms = penalties_input_wait_ms(p, s, now_ms);
    }
    if (input_ms > 0)
        why = "the rule did not finish for these same arguments; change them, or";
    else if (sender_ms > 0)
        why = "too many commands of this sender did not finish;";
    else if (class_ms > 0)
        why = "too many commands did not finish lately;";
    else
        return 0;
    return mk_fault(reterr, MK_EREFUSED, "paused: %s try again in %" PRIu64 " s", why,
                    (mk_max(class_ms, mk_max(sender_ms, input_ms)) - 1) / 1000 + 1);
}

bool organism_penalties_hold_source(const struct organism_penalties *p, const struct mk_id *source,
                                    uint64_t now_ms)
{
    struct organism_suspect s = {ORGANISM_SOURCES};

    memcpy(s.sender.b, source->b, sizeof s.sender.b);
    return penalties_class_wait_ms(p, ORGANISM_SOURCES, now_ms, PENALTIES_FREE) > 0 ||
           penalties_sender_wait_ms(p, &s, now_ms) > 0;
}

bool organism_penalties_hold_timers(const struct organism_penalties *p, uint64_t now_ms)
{
    return penalties_class_wait_ms(p, ORGANISM_TIMERS, now_ms, PENALTIES_FREE) > 0;
}

/* --- charging --------------------------------------------------------------------------------- */

static void penalties_forget_regulars(struct organism_penalties *p)
{
    coa_table_clear(&p->regulars);
    p->regulars = (struct coa_table){&mk_peer_type, sizeof(struct mk_peer)};
}

static bool penalties_add_regular(void *arg, const struct mk_peer *sender)
{
    struct organism_penalties *p = arg;

    if (penalties_last_of(p, &(struct organism_suspect){ORGANISM_STRANGERS, *sender}) == NULL)
        coa_table_put(&p->regulars, sender);
    return p->regulars.n < ORGANISM_REGULARS_MAX;
}

static uint64_t penalties_add(uint64_t paid_ms, uint64_t now_ms, uint64_t price_ms, bool in_a_row)
{
    const uint64_t least_ms = in_a_row ? PENALTIES_FREE * price_ms : 0;

    return mk_add_sat(mk_max(paid_ms, mk_add_sat(now_ms, least_ms)), price_ms);
}

static void penalties_record(struct organism_penalties *p, const struct organism_offence *o)
{
    if (p->n == ORGANISM_OFFENCES_MAX)
        memmove(p->offences, p->offences + 1, --p->n * sizeof *o);
    p->offences[p->n++] = *o;
}

void organism_penalties_charge(struct organism_penalties *p, const struct organism_suspect *s,
                               const struct mk_apply *a, uint64_t now_ms)
{
    const struct organism_offence *own = penalties_last_of(p, s);
    const bool in_a_row =
        p->streak != 0 && now_ms - p->offences[p->n - 1].at_ms < ORGANISM_PRICE_MS;
    const bool same_sender = own != NULL && own == &p->offences[p->n - 1];
    struct organism_offence o = {s->sender, mk_hash(s->input), 0, now_ms};
    enum organism_class c;

    /* Only while there is no debt, or an attacker would make new regulars as it goes. */
    if (s->origin < ORGANISM_SOURCES && p->paid_ms[ORGANISM_STRANGERS] <= now_ms &&
        p->paid_ms[ORGANISM_REGULARS] <= now_ms) {
        penalties_forget_regulars(p);
        mk_apply_each_satisfied(a, penalties_add_regular, p);
    }
    c = penalties_class_of(p, s);
    p->paid_ms[c] = penalties_add(p->paid_ms[c], now_ms, ORGANISM_PRICE_MS,
                                  in_a_row && !same_sender && p->streak == c + 1);
    if (c == ORGANISM_TIMERS)
        return;
    if (c == ORGANISM_REGULARS)
        coa_table_remove(&p->regulars, &s->sender);
    o.command = c == ORGANISM_SOURCES ? 0 : s->command + UINT64_C(1);
    o.paid_ms = penalties_add(own != NULL ? own->paid_ms : 0, now_ms, PENALTIES_SENDER_MS,
                              in_a_row && same_sender);
    penalties_record(p, &o);
    p->streak = (uint8_t)(c + 1);
}

void organism_penalties_expire(struct organism_penalties *p, uint64_t now_ms)
{
    unsigned kept = 0;

    for (unsigned c = 0; c < ORGANISM_CLASSES; c++) {
        if (p->paid_ms[c] <= now_ms)
            p->paid_ms[c] = 0;
    }
    for (unsigned i = 0; i < p->n; i++) {
        const struct organism_offence *o = &p->offences[i];

        if (now_ms < mk_max(mk_add_sat(o->at_ms, PENALTIES_REMEMBERED_MS), o->paid_ms))
            p->offences[kept++] = *o;
        else if (i + 1 == p->n)
            p->streak = 0;
    }
    p->n = kept;
    if (p->n == 0 && p->regulars.n > 0)
        penalties_forget_regulars(p);
}

void organism_penalties_clear(struct organism_penalties *p)
{
    penalties_forget_regulars(p);
    memset(p->paid_ms, 0, sizeof p->paid_ms);
    p->n = p->streak = 0;
}

/* --- snapshots -------------------------------------------------------------------------------- */

static bool penalties_are_empty(const struct organism_penalties *p)
{
    for (unsigned c = 0; c < ORGANISM_CLASSES; c++) {
        if (p->paid_ms[c] != 0)
            return false;
    }
    return p->n == 0;
}

void organism_penalties_save(const struct organism_penalties *p, struct mk_buf *out)
{
    if (penalties_are_empty(p))
        return;
    for (unsigned c = 0; c < ORGANISM_CLASSES; c++)
        mk_put_varint(out, p->paid_ms[c]);
    mk_buf_put_u8(out, p->streak);
    mk_put_varint(out, p->n);
    for (const struct organism_offence *o = p->offences; o < p->offences + p->n; o++) {
        mk_buf_put(out, o->sender.b, sizeof o->sender.b);
        mk_buf_put(out, o->input.b, sizeof o->input.b);
        mk_put_varint(out, o->command);
        mk_put_varint(out, o->at_ms);
        mk_put_varint(out, o->paid_ms);
    }
    mk_put_varint(out, p->regulars.n);
    for (size_t i = 0; i < p->regulars.n; i++)
        mk_buf_put(out, coa_table_at(&p->regulars, i), sizeof(struct mk_peer));
}

static void penalties_read(struct mk_reader *in, uint8_t *ret, size_t n)
{
    const struct mk_bytes bytes = mk_read_bytes(in, n);

    if (!in->failed)
        memcpy(ret, bytes.p, n);
}

static void penalties_load_regulars(struct organism_penalties *p, struct mk_reader *in)
{
    const uint64_t n = mk_read_varint(in);
    struct mk_peer peer = {{0}};

    in->failed |= n > (p->n > 0 ? ORGANISM_REGULARS_MAX : 0);
    for (uint64_t i = 0; i < n && !in->failed; i++) {
        const struct mk_peer before = peer;

        penalties_read(in, peer.b, sizeof peer.b);
        in->failed |= i > 0 && memcmp(before.b, peer.b, sizeof peer.b) >= 0;
        coa_table_put(&p->regulars, &peer);
    }
}

void organism_penalties_load(struct organism_penalties *p, struct mk_reader *in)
{
    uint64_t n;
    uint8_t streak;

    organism_penalties_clear(p);
    if (in->n == 0)
        return;
    for (unsigned c = 0; c < ORGANISM_CLASSES; c++)
        p->paid_ms[c] = mk_read_varint(in);
    streak = mk_read_u8(in);
    n = mk_read_varint(in);
    in->failed |= n > ORGANISM_OFFENCES_MAX || streak > (n > 0 ? ORGANISM_TIMERS : 0);
    while (p->n < n && !in->failed) {
        struct organism_offence *o = &p->offences[p->n++];

        penalties_read(in, o->sender.b, sizeof o->sender.b);
        penalties_read(in, o->input.b, sizeof o->input.b);
        o->command = mk_read_varint(in);
        o->at_ms = mk_read_varint(in);
        o->paid_ms = mk_read_varint(in);
    }
    p->streak = in->failed ? 0 : streak;
    penalties_load_regulars(p, in);
    in->failed |= penalties_are_empty(p);
}
