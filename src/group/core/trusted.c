/* trusted.c - which trust a member works by (spec/trust.md, "A member's trust").
 *
 * A committee that is founded with the trust has it only from its members' files, since it enters
 * no id. So each member stores it with the Founding, compares it with its file at every start, and
 * names it in its hello. One that a roster change brought is stored when that entry is applied, or
 * the change is shown. Files and members may still lack that one, since they learn it later.
 *
 * A raised quorum is stored apart from the trust. It enters no file and no hello, since the earlier
 * epochs are still verified with a majority. */
#include "collections/certificate.h"
#include "group/core/core.h"
#include "group/core/written.h"

#include <inttypes.h>
#include <stdio.h>

#define FACT_RAISED "raised" /* pc(Trust): two thirds, since the epoch of the raise */

struct trusted_text {
    char text[96];
};

static struct trusted_text trusted_text_of(const struct mk_trust *t)
{
    struct trusted_text x = {"trust = \"all\""};

    if (t->rule != MK_TRUST_ALL)
        snprintf(x.text, sizeof x.text, "trust = \"majority\"%s from epoch %" PRIu64,
                 t->rule == MK_TRUST_TWO_THIRDS ? " with quorum = \"two-thirds\"" : "", t->since);
    return x;
}

static bool trusted_is_same(const struct mk_trust *a, const struct mk_trust *b)
{
    return a->rule == b->rule && (a->rule == MK_TRUST_ALL || a->since == b->since);
}

/* They are equal, or one is the default and the other came after the founding. */
static bool trusted_fit(const struct mk_group *g, const struct mk_trust *a,
                        const struct mk_trust *b)
{
    uint64_t first = g->plan.roster.epoch;

    return trusted_is_same(a, b) ||
           ((a->rule == MK_TRUST_ALL || b->rule == MK_TRUST_ALL) &&
            !mk_trust_tolerates_liars(a, first) && !mk_trust_tolerates_liars(b, first));
}

const struct mk_trust *mk_seals_trust(const struct mk_group *g)
{
    return mk_state_tolerates_liars(g->st) ? mk_state_trust(g->st) : &g->trusted.known;
}

const struct mk_trust *mk_trusted_at(const struct mk_group *g, uint64_t epoch)
{
    if (g->trusted.raised == 0)
        return mk_seals_trust(g);
    return epoch >= g->trusted.raised ? &g->trusted.after : &g->trusted.known;
}

bool mk_trusted_doubts(const struct mk_group *g)
{
    return mk_seals_trust(g)->rule != MK_TRUST_ALL;
}

void mk_trusted_init(struct mk_group *g, const struct mk_trust *file)
{
    g->trusted.known = *file;
}

static struct mk_trust trusted_stored(const struct mk_group *g, const char *fact)
{
    struct mk_arena none = {0};
    struct mk_trust t = {0};
    struct mk_bytes pc;

    /* A malformed fact counts as a missing one. */
    if (mk_store_get(g->disk, &pc, fact) == 0)
        (void)mk_decode(&t, &mk_trust_type, pc, &none, NULL);
    return t;
}

static void trusted_set_raised(struct mk_group *g, uint64_t since, uint64_t epoch)
{
    g->trusted.known = (struct mk_trust){MK_TRUST_MAJORITY, since};
    g->trusted.after = (struct mk_trust){MK_TRUST_TWO_THIRDS, since};
    g->trusted.raised = epoch;
}

static void trusted_note_raise(struct mk_group *g, uint64_t epoch)
{
    if (epoch == g->trusted.raised)
        return;
    trusted_set_raised(g, mk_seals_trust(g)->since, epoch);
    mk_fact_put(g, FACT_RAISED, &mk_trust_type, &(struct mk_trust){MK_TRUST_TWO_THIRDS, epoch});
}

int mk_trusted_open(struct mk_group *g, struct mk_fault *reterr)
{
    const struct mk_trust stored = trusted_stored(g, FACT_TRUST);
    const uint64_t raised = trusted_stored(g, FACT_RAISED).since;

    if (mk_state_tolerates_liars(g->st) && mk_state_surfaces(g->st)->n > MK_TRUST_SURFACES_MAX)
        return mk_fault(reterr, MK_EINVALID,
                        "a committee with `trust` has at most %u surfaces: split the component",
                        MK_TRUST_SURFACES_MAX);
    if (stored.rule == MK_TRUST_ALL && !g->found.known)
        return 0;
    if (raised != 0 && g->trusted.known.rule == MK_TRUST_TWO_THIRDS)
        return mk_fault(reterr, MK_EINVALID,
                        "the quorum was raised in epoch %" PRIu64 ", which changes no file: remove "
                        "`quorum` from the file",
                        raised);
    if (!trusted_fit(g, &stored, &g->trusted.known))
        return mk_fault(reterr, MK_EINVALID,
                        "the committee has %s, and the file names %s: restore the file; only a "
                        "change of the roster raises the trust, and nothing lowers it",
                        trusted_text_of(&stored).text, trusted_text_of(&g->trusted.known).text);
    if (stored.rule != MK_TRUST_ALL)
        g->trusted.known = stored;
    if (raised != 0)
        trusted_set_raised(g, stored.since, raised);
    return 0;
}

static void trusted_put(struct mk_group *g, const struct mk_trust *t)
{
    struct mk_trust stored = trusted_stored(g, FACT_TRUST);

    if (!trusted_is_same(&stored, t))
        mk_fact_put(g, FACT_TRUST, &mk_trust_type, t);
}

void mk_trusted_store(struct mk_group *g)
{
    const uint64_t raised = mk_state_raised(g->st);
    const struct mk_trust stated = mk_trust_stated(mk_state_trust(g->st), raised);

    if (mk_state_tolerates_liars(g->st))
        trusted_put(g, &stated);
    if (raised != 0)
        trusted_note_raise(g, raised);
}

/* Nobody shows a member a change twice, so a restart must not forget what it brought. */
void mk_trusted_learn(struct mk_group *g, const struct mk_roster_change *c)
{
    struct mk_trust taken = mk_change_trust(c);

    if (mk_change_raises(c) && mk_trusted_doubts(g))
        trusted_note_raise(g, c->roster.epoch);
    if (taken.rule == MK_TRUST_ALL)
        return;
    g->trusted.known = mk_trust_join(&g->trusted.known, &taken);
    trusted_put(g, &taken);
}

unsigned mk_trusted_judge(const struct mk_member *m, const struct mk_trust *theirs,
                          char detail[MK_REASON_MAX])
{
    const struct mk_trust *ours = mk_trusted_at(m->g, 0);

    if (trusted_fit(m->g, ours, theirs))
        return 0;
    snprintf(detail, MK_REASON_MAX, "node %.16s has %.75s, node %.16s %.75s: give both one file",
             MK_HEX(mk_net_self(m->g->net)), trusted_text_of(ours).text, MK_HEX(&m->peer),
             trusted_text_of(theirs).text);
    return MK_CLOSE_OTHER_VERSION;
}
