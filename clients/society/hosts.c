/* hosts.c - which hosts answer, and how many may fail. See hosts.h. */
#include "host_files.h"
#include "internal.h"
#include "quorum.h"

#define SURVEY_MS 2000u

/* Without majority trust, the first host to wait has the replica's seat. */
static bool hosts_is_replica(const struct membership *m, const struct membership_hosts *hosts,
                             size_t i)
{
    size_t before = 0;

    for (size_t k = 0; k < i; k++)
        before += hosts->v[k].wanted;
    return before == 1 && hosts->v[i].wanted && !hosts->v[i].seated &&
           !membership_charter_tolerates_liars(m->charter);
}

struct survey {
    struct mk_network *net;
    struct question {
        struct mk_application application;
        const struct mk_peer *peer;
        bool answered;
    } *v;
    size_t n;
    struct society_statuses statuses;
};

static void hosts_answered_cb(struct mk_application *x, int status,
                              const struct mk_granted *granted, const struct mk_fault *fault)
{
    (void)granted;
    (void)fault;
    mk_container_of(x, struct question, application)->answered =
        status == 0 || status == MK_EREFUSED;
}

static bool hosts_are_surveyed(void *arg)
{
    const struct survey *s = arg;

    for (size_t i = 0; i < s->n; i++) {
        if (s->v[i].application.impl != NULL && !mk_network_reaches(s->net, s->v[i].peer))
            return false;
    }
    return true;
}

/* The request is empty, and only makes the network dial. A link proves the host's key. */
static void hosts_ask(struct survey *s, const struct membership *m,
                      const struct membership_hosts *hosts)
{
    if (mk_network_open(m->loop, &s->net, &(struct mk_network_options){0}, NULL) != 0)
        return;
    membership_charter_introduce(m->charter, s->net, m->state.nearby, NULL);
    for (size_t i = 0; i < s->n; i++) {
        if (s->v[i].peer != NULL)
            mk_issuer_apply_at(s->net, &s->v[i].application, &m->charter->ids.tickets_root,
                               s->v[i].peer, MK_BYTES("", 0), SURVEY_MS);
    }
    mk_loop_run_until(m->loop, hosts_are_surveyed, s, SURVEY_MS);
    for (size_t i = 0; i < s->n; i++) {
        s->v[i].answered |= s->v[i].peer != NULL && mk_network_reaches(s->net, s->v[i].peer);
        mk_application_cancel(&s->v[i].application);
    }
    s->statuses = society_host_files_ask(s->net, hosts);
    mk_network_close(s->net);
    mk_loop_turn(m->loop, 0);
}

static struct survey hosts_survey(struct coa_tool *t, const struct membership *m,
                                  const struct membership_hosts *hosts)
{
    struct survey s = {NULL, mk_arena_take(&t->arena, (hosts->n + 1) * sizeof *s.v), hosts->n};
    const bool stopped = society_is_host(t, m->folder) && !society_is_running(t, m->folder);

    for (size_t i = 0; i < s.n; i++)
        s.v[i] = (struct question){
            {hosts_answered_cb},
            stopped && mk_str_eq(hosts->v[i].name, m->state.name) ? NULL : &hosts->v[i].peer};
    hosts_ask(&s, m, hosts);
    return s;
}

struct society_statuses society_hosts_statuses(struct coa_tool *t, const struct membership *m,
                                               const struct membership_hosts *hosts)
{
    return hosts_survey(t, m, hosts).statuses;
}

struct society_availability society_hosts_survey(struct coa_tool *t, json_t *rows,
                                                 const struct membership *m,
                                                 const struct membership_hosts *hosts)
{
    const struct survey s = hosts_survey(t, m, hosts);
    struct society_availability all = {0};

    for (size_t i = 0; i < s.n; i++) {
        json_t *row = json_array_get(rows, i);

        json_object_set_new(row, "votes", json_boolean(hosts->v[i].seated));
        json_object_set_new(row, "answers", json_boolean(s.v[i].answered));
        society_host_files_put(row, i < s.statuses.n ? s.statuses.v[i] : NULL);
        all.voters += hosts->v[i].seated;
        all.answering += hosts->v[i].seated && s.v[i].answered;
        if (hosts_is_replica(m, hosts, i)) {
            json_object_set_new(row, "state", json_string("seated"));
            all.replicas++;
        }
    }
    all.tolerance = society_tolerance(m, all.voters, s.statuses);
    society_statuses_done(s.statuses);
    return all;
}

int society_may_fail(const struct society_availability *x)
{
    return (int)x->answering - (int)mk_max(x->tolerance.quorum, 1);
}

void society_print_availability(struct coa_tool *t, const struct society_availability *x)
{
    const int spare = society_may_fail(x);

    coa_tool_print(t, "Voting hosts that answer: %zu of %zu. %s", x->answering, x->voters,
                   spare > 0    ? mk_arena_printf(&t->arena, "%d may fail.", spare)
                   : spare == 0 ? "None of them may fail."
                                : "That is too few: start the others. If they are lost for good, "
                                  "see `coalition society fork --help`.");
    if (x->replicas > 0)
        coa_tool_print(t, "The second host keeps a copy, and may be down at any time. It gets a "
                          "vote together with a third.");
}
