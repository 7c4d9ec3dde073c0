/* content.c - the type and the rules of a correlator's content (correlate.h). */
#include "correlate/correlate.h"

#include <string.h>

MK_STRUCT_DEFINE(correlate_lattice, "CorrelateLattice", CORRELATE_LATTICE_TABLE)
MK_SEQ_DEFINE(correlate_lattices, correlate_lattice, CORRELATE_LATTICES_MAX, 0)
MK_STRUCT_DEFINE(correlate, "Correlate", CORRELATE_TABLE)

#define WINDOW_MAX_MS (365 * 86400000ull)

static size_t content_count_lattices(const struct correlate *c, const struct mk_id *offer)
{
    size_t n = 0;

    for (size_t i = 0; i < c->lattices.n; i++)
        n += mk_id_eq(&c->lattices.v[i].offer, offer);
    return n;
}

static int content_check_members(const struct correlate *c, struct mk_fault *reterr)
{
    size_t offers = 0;

    for (size_t i = 0; i < c->frame.members.n; i++) {
        const struct span_member *m = &c->frame.members.v[i];

        if (m->role == SPAN_MARKET && content_count_lattices(c, &m->stable_id) == 1)
            offers++;
        else if (m->role != SPAN_VOICE && m->role != SPAN_FABRIC)
            return mk_fault(reterr, MK_EMALFORMED,
                            "frame.members.%zu.role: a correlator's member is a \"voice\", its "
                            "\"fabric\", or a \"market\" that `lattices` lists once",
                            i);
    }
    if (offers != c->lattices.n)
        return mk_fault(reterr, MK_EMALFORMED,
                        "lattices: add each `offer` to members, with role = \"market\"");
    for (size_t i = 0; i < c->lattices.n; i++) {
        if (c->frame.window > (uint64_t)c->lattices.v[i].slot_ms * CORRELATE_SLOTS_MAX)
            return mk_fault(reterr, MK_EMALFORMED,
                            "lattices.%zu: a window has at most %u slots; shorten the window", i,
                            CORRELATE_SLOTS_MAX);
    }
    return 0;
}

int correlate_check(const void *content, struct mk_fault *reterr)
{
    const struct correlate *c = content;
    const struct span_frame *f = &c->frame;
    const struct coa_pair pair = {c->base, c->quote, c->scale};
    struct mk_fault rule;

    /* The feeds' own rule for a pair, without its place in their content. */
    if (coa_price_feed_rule(&(struct coa_price_feed_content){.pairs = {&pair, 1}}, &rule) != 0)
        return mk_fault(reterr, MK_EMALFORMED, "%s", rule.text + strcspn(rule.text, " ") + 1);
    if (f->clock.tag != coa_clock_Millis)
        return mk_fault(reterr, MK_EMALFORMED,
                        "frame.clock: bins are windows of timestamps, so clock must be \"millis\"");
    if (f->window == 0 || f->window > WINDOW_MAX_MS)
        return mk_fault(reterr, MK_EMALFORMED, "frame.window: window must be 1 ms to 365 days");
    if (f->quorum == 0)
        return mk_fault(reterr, MK_EMALFORMED, "frame.quorum: quorum must be at least 1");
    return content_check_members(c, reterr) != 0 ? MK_EMALFORMED : span_check(f, reterr);
}
