/* tolerance.c - see internal/tolerance.h. */
#include <internal/tolerance.h>

struct mk_tolerance mk_tolerance_of(enum mk_trust_rule rule, size_t members)
{
    const struct mk_trust t = {(uint8_t)rule, rule != MK_TRUST_ALL};
    const struct mk_roster r = {.epoch = 1, .peers.n = members};
    const size_t quorum = mk_trust_quorum(&t, &r);

    if (members == 0)
        return (struct mk_tolerance){rule};
    return (struct mk_tolerance){rule,
                                 members,
                                 quorum,
                                 members - quorum,
                                 mk_trust_to_forge(&t, &r),
                                 mk_trust_to_fork(&t, &r),
                                 mk_min(members - quorum + 1, mk_trust_to_fork(&t, &r))};
}

bool mk_tolerance_gains_by_raise(const struct mk_tolerance *t)
{
    return t->rule == MK_TRUST_MAJORITY &&
           mk_tolerance_of(MK_TRUST_TWO_THIRDS, t->members).to_fork > t->to_fork;
}

bool mk_tolerance_wants_raise(const struct mk_tolerance *now, const struct mk_tolerance *next)
{
    return mk_tolerance_gains_by_raise(next) &&
           (next->to_fork < now->to_fork || !mk_tolerance_gains_by_raise(now));
}

static void tolerance_put_failures(struct mk_buf *out, const struct mk_tolerance *t)
{
    if (t->members == 1)
        mk_buf_put_str(out, "One host runs it, and its disk has the only copy.\n");
    else if (t->members == 2)
        mk_buf_put_str(
            out,
            "2 hosts run it, and it stops while either host is down. Three would survive that.\n");
    else
        mk_buf_printf(out, "%zu hosts run it. %zu must sign, so %zu may be down.\n", t->members,
                      t->quorum, t->spare);
}

static void tolerance_put_dishonesty(struct mk_buf *out, const struct mk_tolerance *t)
{
    const struct mk_tolerance raised = mk_tolerance_of(MK_TRUST_TWO_THIRDS, t->members);

    if (t->to_forge == 1) {
        mk_buf_printf(out,
                      "You must trust %s, since one host alone can forge data, show two histories "
                      "or stop the committee.\n",
                      t->members == 1 ? "its owner" : "every owner");
        return;
    }
    mk_buf_printf(out,
                  "It takes %zu dishonest hosts to forge data, %zu to show two histories, and %zu "
                  "to stop the committee%s.",
                  t->to_forge, t->to_fork, t->to_stop,
                  t->to_stop > 1 ? " (1 if `coalition status -v` still shows Raft)" : "");
    if (t->to_fork == 1 && mk_tolerance_gains_by_raise(t))
        mk_buf_printf(out,
                      " With a quorum of two thirds, two histories would take %zu, and %zu could "
                      "be down.",
                      raised.to_fork, raised.spare);
    else if (t->to_fork == 1)
        mk_buf_put_str(out, " With a fourth host, two histories would take 2.");
    mk_buf_put_u8(out, '\n');
}

static void tolerance_put_warnings(struct mk_buf *out, const struct mk_tolerance *t,
                                   const struct mk_tolerance *before)
{
    if (t->to_fork < before->to_fork)
        mk_buf_printf(out,
                      "warning: after this change %zu of the %zu members can fork the committee; "
                      "now it takes %zu of %zu\n",
                      t->to_fork, t->members, before->to_fork, before->members);
    if (t->to_forge < before->to_forge)
        mk_buf_printf(out,
                      "warning: after this change %zu of the %zu members can forge data; now it "
                      "takes %zu of %zu\n",
                      t->to_forge, t->members, before->to_forge, before->members);
    if (t->spare < before->spare)
        mk_buf_printf(out,
                      "warning: after this change the committee can spare %zu of its %zu members; "
                      "now it can spare %zu of %zu\n",
                      t->spare, t->members, before->spare, before->members);
}

/* A host that lies also counts as one that is down. */
static void tolerance_put_liars(struct mk_buf *out, const struct mk_tolerance *t)
{
    const size_t liars = mk_min(t->to_forge, t->to_stop) - 1;

    if (t->members == 1)
        mk_buf_put_str(out, "its only host must be honest and running");
    else if (liars == t->spare && liars > 0)
        mk_buf_printf(out, "%zu of %zu hosts may lie or be down", liars, t->members);
    else
        mk_buf_printf(out, "%zu of %zu hosts may lie, and %zu may be down", liars, t->members,
                      t->spare);
}

void mk_tolerance_describe(struct mk_buf *out, enum mk_tolerance_form form,
                           const struct mk_tolerance *t, const struct mk_tolerance *before)
{
    switch (form) {
    case MK_TOLERANCE_SENTENCES:
        tolerance_put_failures(out, t);
        tolerance_put_dishonesty(out, t);
        break;
    case MK_TOLERANCE_BRIEF:
        mk_buf_printf(out, "%zu of %zu sign, it takes %zu to forge and %zu to fork", t->quorum,
                      t->members, t->to_forge, t->to_fork);
        if (t->to_fork == 1 && mk_tolerance_of(t->rule, t->members + 1).to_fork == 2)
            mk_buf_put_str(out, " (2 with one member more)");
        break;
    case MK_TOLERANCE_LIARS:
        tolerance_put_liars(out, t);
        break;
    case MK_TOLERANCE_WARNINGS:
        tolerance_put_warnings(out, t, before);
        break;
    }
}
