/* reports.c - members tell each other how fast their disks are and what is sealed there.
 *
 * Reports are sent only on request, so a healthy committee exchanges none. They are not signed: a
 * false one can move the lead or loosen a storage limit, but cannot affect safety. */
#include "group/core/core.h"
#include "group/raft/frozen/intake.h"
#include "group/raft/leader_checks.h"

bool mk_reports_reaches(const struct mk_member *m)
{
    return m->i != m->g->members.self && m->in_roster && m->up && m->conv != NULL;
}

static void reports_send(struct mk_member *m, bool asks)
{
    const struct mk_group *g = m->g;
    const struct mk_member_message msg = {mk_member_message_DiskReport,
                                          .u.disk_report = {asks, mk_store_sync_ns(g->store),
                                                            g->seals.sealed.point.index,
                                                            g->snap_take.bytes}};

    mk_member_send(m, &msg);
}

void mk_reports_ask(struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++)
        if (mk_reports_reaches(g->members.v[i]))
            reports_send(g->members.v[i], /* asks= */ true);
}

void mk_reports_received(struct mk_member *m, const struct mk_disk_report *r)
{
    m->report = *r;
    m->report_ns = mk_now(m->g->env);
    if (r->asks)
        reports_send(m, /* asks= */ false);
    else
        mk_intake_reported(m->g);
}
