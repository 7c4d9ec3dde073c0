/* survey.c - asks the original committees whether a fork is needed, and from this copy (fork.h). */
#include "fork/fork.h"
#include "health.h"

#include <mosaik/loop.h>

#include <inttypes.h>

static void survey_compare_logs(const struct fork *f, const struct fork_part *p,
                                const struct health *h)
{
    const struct mk_opt_peer *self = &f->generations.peer;

    for (unsigned i = 0; i < h->n; i++) {
        const uint64_t last = (uint64_t)number_of(h->members[i].component, "last");
        const bool is_source =
            f->unpacked == NULL && self->some && mk_peer_eq(&self->v, &h->verdict.members[i].peer);

        if (last > p->index && !is_source)
            complain(STATUS_DONE,
                     "warning: %s: the host %s reports %" PRIu64 " entries, and this copy has "
                     "%" PRIu64 "; a fork made there may keep more",
                     p->name, h->members[i].address.p, last, p->index);
    }
}

/** Returns whether the committee has a majority. */
static bool survey_check(const struct fork *f, const struct fork_part *p, const struct health *h)
{
    unsigned answered = 0;

    for (unsigned i = 0; i < h->n; i++)
        answered += h->members[i].component != NULL;
    if (h->verdict.majority)
        complain(STATUS_DONE, "%s%s still has a majority: %u of its %u members vote",
                 f->force ? "warning: " : "", p->name, h->verdict.voting, h->n);
    else if (answered == h->n && h->n > 0)
        complain(STATUS_DONE,
                 "warning: every member of %s answers; `%s` may resume it with the same ids",
                 p->name,
                 h->best != NULL && h->best->said->trust.in_force.rule != MK_TRUST_ALL
                     ? "coalition host recover NODE"
                     : "coalition committee --recover");
    survey_compare_logs(f, p, h);
    return h->verdict.majority;
}

/** Returns how many of the committees have a majority. */
static unsigned survey_ask(struct fork *f, struct mk_network *net)
{
    struct mk_survey *s = mk_survey_new(net);
    unsigned working = 0;
    size_t n = 0;

    FORK_EACH_CHOSEN(p, f)
    {
        if (!p->retired)
            mk_survey_add(s, &p->component.reference);
    }
    mk_survey_ask(s, f->timeout_ms);
    FORK_EACH_CHOSEN(p, f)
    {
        struct health h;

        if (p->retired)
            continue;
        health_read(&h, s, n++, &p->component.reference, /* any_deployment= */ false);
        working += survey_check(f, p, &h);
        health_done(&h);
    }
    mk_survey_free(s);
    return working;
}

int fork_survey(struct fork *f)
{
    struct mk_network *net = NULL;
    struct mk_fault fault = {{0}};
    struct mk_env *loop = NULL;
    unsigned working = 0;
    int rv = mk_loop_open(&loop, NULL, &fault);

    if (rv == 0)
        rv = mk_network_open(loop, &net, &(struct mk_network_options){0}, &fault);
    if (rv == 0) {
        complain(STATUS_DONE, "asking the original members");
        for (size_t i = 0; i < f->hosts.n; i++)
            mk_network_hint(net, f->hosts.v[i].address, NULL);
        working = survey_ask(f, net);
        mk_network_close(net);
    }
    mk_loop_free(loop);
    if (working > 0 && !f->force)
        return complain(STATUS_CHECK,
                        "nothing was forked. A majority can replace a lost host (`coalition host "
                        "join`). Choose other components with --component, or add --force to "
                        "start a second history");
    return complain_of(rv, &fault);
}
