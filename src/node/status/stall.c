/* stall.c - see stall.h.
 *
 * A verdict takes only numbers and peer ids from the reports, so no member chooses the command that
 * an owner is told to run. */
#include "node/status/stall.h"
#include "group/certificates/stall.h"
#include "group/upkeep/warning.h"
#include "group/core/clocks.h"
#include "node/node.h"

#include <internal/tolerance.h>

/* The advice is pasted into a shell, so a name that would need quotes gets a placeholder. */
static struct mk_str stall_typed_name(struct mk_str label)
{
    for (size_t i = 0; i < label.n; i++) {
        const char c = label.p[i];

        if (!((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
              c == '.' || c == '-' || c == '_' || c == '/' || c == '@'))
            return MK_STR("COMPONENT");
    }
    return label;
}

static void stall_put_advice(struct mk_buf *out, const struct mk_stall *s, struct mk_str label,
                             const struct mk_tolerance *t, bool leader_is_member)
{
    if (!s->by_leader && s->n_unsigning == 0) {
        mk_buf_put_str(out,
                       "repeat this command in ten seconds to see the cause; if none is named, "
                       "check the members' disks, load and links");
    } else if (!s->by_leader) {
        mk_buf_put_str(out, "their owners run `coalition doctor NODE`, or restart those nodes; if "
                            "they refuse, `coalition fork` continues without them");
    } else if (t->rule == MK_TRUST_ALL) {
        mk_buf_printf(out,
                      "the operator runs `coalition committee FILE -c %.*s --transfer --key KEY`",
                      (int)label.n, label.p);
    } else {
        mk_buf_printf(out,
                      "%zu owners run this together: `coalition committee NODE -c %.*s --force",
                      t->quorum, (int)label.n, label.p);
        if (leader_is_member)
            mk_buf_printf(out, " --remove %.16s%s", MK_HEX(&s->leader),
                          t->members <= MK_TRUST_MEMBERS_MIN ? " --add PEER" : "");
        mk_buf_put_str(out, " --key NODE/node.key`");
        if (leader_is_member)
            mk_buf_printf(out, "%s PEER is a new host that has run `coalition host join`",
                          t->members <= MK_TRUST_MEMBERS_MIN
                              ? ", where"
                              : "; to replace that host, append `--add PEER`, where");
    }
}

/* --- one member ------------------------------------------------------------------------------- */

bool mk_stall_explain(const struct mk_host *h, struct mk_buf *cause, struct mk_buf *advice)
{
    const struct mk_roster *roster = mk_group_roster(h->group);
    const struct mk_tolerance t = mk_tolerance_of(mk_group_trust(h->group)->rule, roster->peers.n);
    struct mk_stall s;

    if (!mk_group_stall(h->group, &s))
        return false;
    mk_stall_put_cause(cause, &s);
    stall_put_advice(advice, &s, stall_typed_name(h->label), &t, mk_roster_has(roster, &s.leader));
    return true;
}

static json_t *stall_json_of(const struct mk_stall *s)
{
    json_t *o = json_object(), *unsigning = json_array();

    for (size_t i = 0; i < s->n_unsigning; i++)
        json_array_append_new(unsigning, json_string(MK_HEX(&s->unsigning[i])));
    mk_json_u64(o, "waited_ms", s->waited_ms);
    json_object_set_new(o, "leader", s->by_leader ? json_string(MK_HEX(&s->leader)) : json_null());
    json_object_set_new(o, "not_signing", unsigning);
    return o;
}

void mk_stall_put_status(json_t *io, const struct mk_host *h)
{
    char cause[MK_REASON_MAX];
    enum mk_why refusal;
    struct mk_stall s;

    json_object_set_new(io, "certifies", json_boolean(mk_group_certifies(h->group)));
    if (!mk_group_writes_blocked(h->group, cause))
        return;
    json_object_set_new(io, "writes_blocked", json_string(cause));
    refusal = mk_group_writes_refused(h->group, cause);
    json_object_set_new(io, "writes_blocked_cause",
                        json_string(mk_why_name(refusal != MK_WHY_NONE ? refusal : MK_WHY_OTHER)));
    if (refusal == MK_WHY_NONE && mk_group_stall(h->group, &s))
        json_object_set_new(io, "stall", stall_json_of(&s));
}

/* --- all members ------------------------------------------------------------------------------ */

size_t mk_stall_witnesses(size_t n)
{
    return mk_min(n, mk_max(2, mk_tolerance_of(MK_TRUST_MAJORITY, n).to_forge));
}

/* A member that nobody has asked for a certificate has only the ages. */
static uint64_t stall_waited_ms(const struct mk_component_status *component)
{
    uint64_t ms = component->stall.waited_ms;

    for (size_t i = 0; i < component->n_surfaces; i++)
        ms = mk_max(ms, component->surfaces[i].uncertified_ms);
    return ms;
}

/* Do enough reports say that this peer does not sign? */
static bool stall_is_named(const struct mk_component_status *const *components, size_t n,
                           const struct mk_peer *peer)
{
    size_t named = 0;

    for (size_t i = 0; i < n; i++)
        named += mk_peer_among(peer, components[i]->stall.not_signing.v,
                               components[i]->stall.not_signing.n);
    return named >= mk_stall_witnesses(n);
}

static void stall_find_cause(struct mk_stall *io,
                             const struct mk_component_status *const *components, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        const struct mk_opt_peer *leader = &components[i]->stall.leader;
        const struct mk_peers unsigning = components[i]->stall.not_signing;
        size_t named = 0;

        for (size_t k = 0; leader->some && k < n; k++)
            named += mk_opt_peer_is(&components[k]->stall.leader, &leader->v);
        if (!io->by_leader && named >= mk_stall_witnesses(n)) {
            io->by_leader = true;
            io->leader = leader->v;
        }
        for (size_t k = 0; k < unsigning.n && io->n_unsigning < MK_ROSTER_MAX; k++) {
            if (stall_is_named(components, n, &unsigning.v[k]) &&
                !mk_peer_among(&unsigning.v[k], io->unsigning, io->n_unsigning))
                io->unsigning[io->n_unsigning++] = unsigning.v[k];
        }
    }
}

/* A member may have a verdict on another before it reports the stall itself. A liar can pass for
 * slow, so a signature that is missing for as long as a stall takes counts too. */
static bool stall_accuses(const struct mk_component_status *component, const struct mk_peer *peer)
{
    for (size_t i = 0; i < component->n_conduct; i++) {
        const struct mk_reported_conduct *row = &component->conduct[i];

        if (mk_peer_eq(&row->peer, peer))
            return row->verdict == MK_CONDUCT_UNSIGNING || row->verdict == MK_CONDUCT_SILENT ||
                   row->late_ms > MK_STALL_MS;
    }
    return false;
}

/* A liar can starve one honest member, which the others then name. Only that member knows the
 * cause, so its word is passed on, as no more than that. */
static void stall_find_accused(struct mk_stall *io, struct mk_buf *out_disputes,
                               const struct mk_component_status *const *components, size_t n,
                               const struct mk_peer *peers)
{
    for (size_t at = 0; at < n && !io->by_leader; at++) {
        size_t accusers = 0, last = 0;

        for (size_t i = 0; i < n; i++) {
            if (i != at && stall_accuses(components[i], &peers[at])) {
                accusers++;
                last = i;
            }
        }
        if (accusers == 0 || mk_peer_among(&peers[at], io->unsigning, io->n_unsigning))
            continue;
        if (accusers >= mk_stall_witnesses(n) && io->n_unsigning < MK_ROSTER_MAX)
            io->unsigning[io->n_unsigning++] = peers[at];
        else
            mk_buf_printf(out_disputes,
                          "; %.16s says that %.16s does not sign, and either of them may lie",
                          MK_HEX(&peers[last]), MK_HEX(&peers[at]));
    }
}

bool mk_stall_verdict(struct mk_buf *out, const struct mk_component_status *const *components,
                      size_t n, const struct mk_peer *peers, struct mk_str label)
{
    struct mk_stall s = {.waited_ms = UINT64_MAX};
    size_t reports = 0, waiting = 0, rules[MK_TRUST_TWO_THIRDS + 1] = {0};
    enum mk_trust_rule rule = MK_TRUST_ALL;
    struct mk_buf disputes = {0};
    struct mk_tolerance t;

    for (size_t i = 0; i < n; i++) {
        const uint64_t ms = stall_waited_ms(components[i]);

        if (ms <= MK_STALL_MS)
            continue;
        waiting++;
        reports += components[i]->stall.is_reported;
        s.waited_ms = mk_min(s.waited_ms, ms);
        if (++rules[components[i]->trust.in_force.rule] > rules[rule])
            rule = components[i]->trust.in_force.rule;
    }
    if (reports == 0 || waiting < mk_stall_witnesses(n))
        return false;
    t = mk_tolerance_of(rule, n);
    stall_find_cause(&s, components, n);
    stall_find_accused(&s, &disputes, components, n, peers);
    mk_stall_put_cause(out, &s);
    mk_buf_put(out, disputes.p, disputes.n);
    mk_buf_done(&disputes);
    mk_buf_put_str(out, "; ");
    stall_put_advice(out, &s, stall_typed_name(label), &t, mk_peer_among(&s.leader, peers, n));
    return true;
}
