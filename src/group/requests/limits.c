/* limits.c - see limits.h. */
#include "group/requests/limits.h"

#include "group/core/core.h"
#include "group/requests/exec.h"

#include <internal/outcome.h>
#include <mosaik/values.h>

#include <string.h>

struct limits_report {
    struct mk_stopped said;
    struct mk_peer member;
    unsigned slot;
};

enum mk_cause mk_limits_cause_of(struct mk_bytes outcome)
{
    struct mk_arena arena = {0};
    const struct mk_outcome *o = mk_decode_in(&arena, &mk_outcome_type, outcome);
    struct mk_fault why;
    const enum mk_cause cause =
        o != NULL ? mk_cause_of(mk_outcome_fault(o, &why), &why) : MK_CAUSE_OTHER;

    mk_arena_done(&arena);
    return cause;
}

/* --- reports ---------------------------------------------------------------------------------- */

static struct limits_report *limits_reports(const struct mk_group *g, size_t *ret_n)
{
    *ret_n = g->limits.reports.n / sizeof(struct limits_report);
    return (struct limits_report *)(void *)g->limits.reports.p;
}

static bool limits_is_of(const struct mk_stopped *x, const struct mk_peer *sender, uint64_t session,
                         uint64_t number)
{
    return x->session == session && x->number == number && mk_peer_eq(&x->sender, sender);
}

/* Each member has its own share, so a liar displaces no other member's report. */
void mk_limits_received(struct mk_member *m, const struct mk_stopped *report)
{
    struct mk_group *g = m->g;
    const struct limits_report fresh = {*report, m->peer, m->i};
    size_t n, kept = 0, oldest = 0;
    struct limits_report *v = limits_reports(g, &n);

    if (!g->options.skips || report->cause > MK_RUN_FUEL)
        return;
    for (size_t i = n; i-- > 0;) {
        if (v[i].slot != m->i)
            continue;
        if (limits_is_of(&v[i].said, &report->sender, report->session, report->number)) {
            v[i] = fresh;
            return;
        }
        kept++;
        oldest = i;
    }
    if (kept == MK_SKIPS_KEPT) {
        memmove(v + 1, v, oldest * sizeof *v);
        mk_buf_drop_front(&g->limits.reports, sizeof *v);
    }
    mk_buf_put(&g->limits.reports, &fresh, sizeof fresh);
}

static void limits_send(struct mk_member *m, const struct mk_stopped *report)
{
    if (m->up)
        (void)mk_member_send(
            m, &(struct mk_member_message){mk_member_message_Stopped, .u.stopped = *report});
}

void mk_limits_report(struct mk_group *g, const struct mk_doubt *x)
{
    const struct mk_run_note *note = mk_state_note(g->st, &x->place);
    struct mk_stopped report;

    if (!x->place.sender.some || note == NULL || !note->abandoned)
        return;
    report = (struct mk_stopped){x->place.index, x->place.sender.v, x->session, x->number,
                                 (uint8_t)(note->is_fuel ? MK_RUN_FUEL : note->cause)};
    for (unsigned i = 0; i < g->members.n; i++) {
        if (i == g->members.self)
            mk_limits_received(g->members.v[i], &report);
        else
            limits_send(g->members.v[i], &report);
    }
}

void mk_limits_greet(struct mk_member *m)
{
    size_t n;
    const struct limits_report *v = limits_reports(m->g, &n);

    for (size_t i = 0; i < n; i++)
        if (v[i].slot == m->g->members.self)
            limits_send(m, &v[i].said);
}

void mk_limits_close(struct mk_group *g)
{
    mk_buf_done(&g->limits.reports);
}

/* --- telling the writer ----------------------------------------------------------------------- */

/* The entry of the last skipped command; 0: this member has not applied such a decision yet. */
static uint64_t limits_last_skip(const struct mk_group *g)
{
    const struct mk_skips all = mk_state_skips(g->st);

    for (size_t i = all.n; i-- > 0;)
        if (all.v[i].place.sender.some)
            return all.v[i].place.index;
    return 0;
}

/* A pause may follow anybody's command. This member's own report comes first, then the newest. */
static const struct limits_report *limits_find(const struct mk_waiter *w, bool is_pause)
{
    const struct mk_group *g = w->client->g;
    const struct mk_peer *sender = mk_link_peer(w->client->conv->link);
    const uint64_t skipped = limits_last_skip(g);
    size_t n;
    const struct limits_report *v = limits_reports(g, &n), *found = NULL;

    for (size_t i = n; i-- > 0;) {
        if (is_pause ? skipped != 0 && v[i].said.index != skipped
                     : !limits_is_of(&v[i].said, sender, w->session, w->number))
            continue;
        if (v[i].slot == g->members.self)
            return &v[i];
        if (found == NULL)
            found = &v[i];
    }
    return found;
}

void mk_limits_tell(const struct mk_waiter *w, struct mk_bytes outcome)
{
    struct mk_exec_conv *x = w->client;
    const struct limits_report *report;
    struct mk_buf pc = {0};
    enum mk_cause cause;
    uint8_t answer[1 + sizeof report->member.b];

    if (outcome.p[0] == 0 /* its status */ || x->conv == NULL)
        return;
    cause = mk_limits_cause_of(outcome);
    if (cause != MK_CAUSE_RULE_FAILED && cause != MK_CAUSE_PAUSED)
        return;
    report = limits_find(w, cause == MK_CAUSE_PAUSED);
    if (report == NULL)
        return;
    answer[0] = report->said.cause;
    memcpy(answer + 1, report->member.b, sizeof report->member.b);
    mk_outcome_put(&pc, 0, "", MK_BYTES(NULL, 0), 0, MK_BYTES(answer, sizeof answer));
    mk_exec_plain(x, w->id, MK_EXEC_STEP_LIMIT, mk_buf_bytes(&pc));
    mk_buf_done(&pc);
}
