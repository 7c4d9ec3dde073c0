/* committee_change.c - changes a committee's roster or leader, checks it, or recovers it.
 *
 * The present roster is what its members say (survey.h); the next one is signed over its hash. Then
 * the command waits until the group says that the epoch is there and every peer of the roster
 * votes.
 *
 * A roster is authorised by its signatures; leadership and checks are by the peer of the link, so
 * for these alone there is a second network under --key. It never uses a member's key: of two links
 * from one peer the newer one wins, so the request would disconnect the running member. */
#include "check_states.h"
#include "committee.h"
#include "host/service_hooks.h"
#include "recover.h"
#include "roster_change.h"

#include <coalition/service.h>
#include <internal/unverified.h>
#include <mosaik/node.h>
#include <mosaik/records.h>

#include <internal/choices.h>

#include <string.h>

#define ASK_AGAIN_MS 2000u

bool committee_changes_roster(const struct committee_input *in)
{
    return in->n_add + in->n_remove > 0 || in->takes != MK_TRUST_ALL || in->force || in->cancel;
}

/* Completes the start of a peer id from the present roster. */
static int committee_find_member(struct mk_peer *ret, const struct committee_view *v,
                                 const char *word)
{
    const struct mk_peers roster = v->component->roster;
    const size_t n = strcspn(word, "@");
    unsigned found = 0;

    if (mk_peer_unhex(ret, (struct mk_str){word, n}) == 0)
        return 0;
    for (size_t i = 0; i < roster.n; i++) {
        if (strncasecmp(MK_HEX(&roster.v[i]), word, n) == 0) {
            *ret = roster.v[i];
            found++;
        }
    }
    if (found == 1)
        return 0;
    return complain(STATUS_USAGE,
                    "%s matches %u members; `coalition status -v` prints their full ids", word,
                    found);
}

/* Only a warning, since this command also makes a change in several steps. */
static void committee_ask_service(const struct component *c, const struct roster_change *x,
                                  struct mk_peers roster)
{
    struct mk_arena a = {0};
    const struct service_change change = {
        mk_arena_str(&a, c->reference.label).p, NULL, c->organism, roster, x->add, x->remove};
    struct mk_fault why = {{0}};

    if (service_before_change(NULL, &change, &why) != 0)
        complain_from(STATUS_DONE, &why, "warning: %s", why.text);
    mk_arena_done(&a);
}

/* The rule that comes with the next roster: the safest that the owners have not declined. */
static enum mk_trust_rule committee_next_rule(const struct committee_input *in,
                                              const struct component *c,
                                              const struct committee_view *v, size_t members)
{
    const struct mk_tolerance now = owners_tolerance(v->component);
    const struct mk_tolerance asked = mk_tolerance_of(in->takes, members);
    const enum mk_trust_rule rule = coa_choices_next_rule(&c->choices, &now, members);

    if (in->takes != MK_TRUST_ALL)
        return mk_tolerance_gains_by_raise(&asked) && !in->keeps_majority ? MK_TRUST_TWO_THIRDS
                                                                          : in->takes;
    return rule > now.rule ? rule : MK_TRUST_ALL;
}

static int committee_next_roster(struct committee_input *in, const struct component *c,
                                 const struct committee_view *v, struct mk_roster *ret,
                                 struct mk_peer peers[2 * MK_ROSTER_MAX])
{
    struct mk_peer members[MK_ROSTER_MAX];
    struct mk_roster present;
    struct mk_id id;
    struct roster_change change = {
        {in->add, in->n_add}, {in->leaving, in->n_remove}, in->takes, in->cancel};
    int status = owners_roster(&present, &id, members, v->component, &c->reference, v->address);

    if (status != 0)
        return status;
    *ret = (struct mk_roster){present.deployment, present.epoch + 1, id};
    status = roster_change_apply(&change, &ret->peers, peers, &present);
    if (status == 0 && !in->cancel) {
        change.takes = in->takes = committee_next_rule(in, c, v, ret->peers.n);
        roster_change_warn(&change, v->component, ret);
        committee_ask_service(c, &change, present.peers);
    }
    return status;
}

/* No member decides alone: the leader may lie, and one that lags need not hold the command up. */
static bool committee_certifies(const struct committee_view *v)
{
    const struct health *h = &v->health;
    size_t certifying = 0;

    for (const struct health_member *m = h->members; m < h->members + h->n; m++)
        certifying += m->component != NULL && !m->said->cannot_certify &&
                      m->said->epoch >= v->component->epoch;
    return !h->verdict.writes_blocked && 2 * certifying > h->n;
}

static bool committee_is_done(const struct committee_view *v, uint64_t epoch,
                              const struct committee_input *in)
{
    const struct mk_opt_peer *leader = &v->component->leader;

    if (in->transfer && in->to != NULL)
        return mk_opt_peer_is(leader, &in->leader);
    if (in->transfer)
        return leader->some && (!mk_opt_peer_is(leader, &in->leader) || v->health.n == 1);
    return v->component->epoch >= epoch && v->component->is_settled &&
           (committee_certifies(v) || health_is_retired(&v->health));
}

static int committee_complain_undone(const struct committee_view *v,
                                     const struct committee_input *in, const struct mk_roster *next)
{
    const struct mk_opt_peer *leader = &v->component->leader;
    const char *why = v->health.verdict.why;

    if (in->transfer && leader->some)
        return complain(STATUS_TIMEOUT,
                        "%.16s still leads after %u ms; name a member that is up to date, or have "
                        "the leader's owner restart its node",
                        MK_HEX(&leader->v), in->timeout_ms);
    if (!in->transfer && v->health.verdict.writes_blocked && v->component->epoch >= next->epoch)
        return complain(STATUS_TIMEOUT,
                        "the roster has changed, but the committee does not work: %s", why);
    return complain(
        STATUS_TIMEOUT,
        "the change was accepted, but not done within %u ms: %s; follow it with --wait%s",
        in->timeout_ms, why[0] != '\0' ? why : "nothing is certified yet",
        roster_change_advice(v->component, next).text);
}

static int committee_wait_done(struct agent *a, const struct component *c, struct committee_view *v,
                               const struct committee_input *in, const struct mk_roster *next,
                               uint64_t deadline)
{
    while (!committee_survey(c, v, v->look_ms) || !committee_is_done(v, next->epoch, in)) {
        if (left_until(deadline) <= 1)
            return committee_complain_undone(v, in, next);
        agent_pause(a, COMMITTEE_AGAIN_MS);
    }
    return 0;
}

/* A refusal that may pass by itself is asked again. */
static bool committee_is_passing(const struct committee_input *in, int rv,
                                 const struct mk_fault *why)
{
    if (rv == MK_EREFUSED && (in->wait || in->timeout_given))
        return mk_cause_of(rv, why) == MK_CAUSE_MEMBER_UNLINKED ||
               mk_cause_of(rv, why) == MK_CAUSE_CHANGE_UNDER_WAY;
    return rv == MK_ENOTLEADER;
}

/* asker is for a transfer alone. */
static int committee_ask_once(struct agent *a, struct mk_network *asker, const struct component *c,
                              const struct committee_view *v, const struct committee_input *in,
                              const struct mk_roster *next, uint64_t deadline,
                              struct mk_fault *reterr)
{
    if (in->transfer)
        return mk_node_transfer(asker, v->address, &c->reference.deployment,
                                in->to != NULL ? &in->leader : NULL, left_until(deadline), reterr);
    return mk_node_propose_trust(a->net, v->address, next, in->takes, &in->signing.by,
                                 left_until(deadline), reterr);
}

/* Looks on until the epoch has begun, or it is time to ask again. */
static bool committee_wait_epoch(struct agent *a, const struct component *c,
                                 struct committee_view *v, uint64_t epoch, uint64_t again,
                                 uint64_t deadline)
{
    do {
        agent_pause(a, COMMITTEE_AGAIN_MS);
        if (!committee_survey(c, v, left_until(deadline)))
            return true; /* nobody is there to be asked */
        if (v->component->epoch >= epoch)
            return true;
    } while (left_until(again) > 1 && left_until(deadline) > 1);
    return left_until(deadline) <= 1;
}

/* Asks members other than the leader, until half of the roster accepts. Returns 0 if any does, and
 * otherwise the last error. */
static int committee_ask_followers(struct mk_network *asker, const struct component *c,
                                   const struct committee_view *v, const struct mk_peer *to,
                                   struct mk_fault *reterr)
{
    const struct health *h = &v->health;
    unsigned accepted = 0;
    int error = 0;

    for (const struct health_member *m = h->members; m < h->members + h->n; m++) {
        int rv;

        if (m->component == NULL ||
            mk_opt_peer_is(&v->component->leader, &h->verdict.members[m - h->members].peer))
            continue;
        rv = mk_node_transfer(asker, m->route, &c->reference.deployment, to, v->look_ms, reterr);
        if (rv != 0)
            error = rv;
        else if (2 * ++accepted >= h->n)
            break;
    }
    return accepted > 0 ? 0 : error;
}

/* On Simplex the others take the role from a holder that refuses or ignores the request, once
 * enough of them are asked too. */
static int committee_transfer_role(struct agent *a, struct mk_network *asker,
                                   const struct component *c, struct committee_view *v,
                                   const struct committee_input *in, uint64_t deadline)
{
    const struct mk_peer *to = in->to != NULL ? &in->leader : NULL;
    struct mk_fault fault = {{0}};
    int rv = mk_node_transfer(asker, v->address, &c->reference.deployment, to, v->look_ms, &fault);
    uint64_t again = deadline_in(ASK_AGAIN_MS);

    while (!committee_survey(c, v, v->look_ms) || rv != 0 || !committee_is_done(v, 0, in)) {
        if (rv != 0 || left_until(again) <= 1) {
            rv = committee_ask_followers(asker, c, v, to, &fault);
            again = deadline_in(ASK_AGAIN_MS);
        }
        if (rv == MK_EREFUSED || rv == MK_ENOTFOUND || (rv != 0 && left_until(deadline) <= 1))
            return roster_change_refused(rv, &fault, v->component, in->takes);
        if (left_until(deadline) <= 1)
            return committee_complain_undone(v, in, &(struct mk_roster){0});
        agent_pause(a, COMMITTEE_AGAIN_MS);
    }
    return complain(STATUS_DONE,
                    "note: leaders rotate with every block here; %.16s now leads only the "
                    "services' periodic work",
                    v->component->leader.some ? MK_HEX(&v->component->leader.v) : "");
}

/* A member that does not lead passes a proposal on, and the leader may refuse it for what passes (a
 * peer is not linked yet, a replacement is under way) without anybody's hearing of it: so it is
 * asked again until the epoch begins. Asking twice does no harm. 0: some change has begun that
 * epoch. */
static int committee_request_epoch(struct agent *a, struct mk_network *asker,
                                   const struct component *c, struct committee_view *v,
                                   const struct committee_input *in, const struct mk_roster *next,
                                   uint64_t deadline)
{
    struct mk_fault fault = {{0}};
    bool asked = false, told = false;
    int rv;

    do {
        rv = committee_ask_once(a, asker, c, v, in, next, deadline, &fault);
        if (in->cancel)
            return roster_change_cancelled(rv, &fault);
        if (rv != 0 && !committee_is_passing(in, rv, &fault))
            break;
        if (rv == MK_EREFUSED && !told) {
            complain_from(STATUS_DONE, &fault, "warning: %s (retrying for up to %u ms)", fault.text,
                          in->timeout_ms);
            told = true;
        }
        asked = asked || rv == 0;
    } while (!(in->transfer && asked) &&
             !committee_wait_epoch(a, c, v, in->transfer ? UINT64_MAX : next->epoch,
                                   deadline_in(rv == 0 ? ASK_AGAIN_MS : COMMITTEE_AGAIN_MS),
                                   deadline));
    if (!asked &&
        (in->transfer || !committee_survey(c, v, v->look_ms) || v->component->epoch < next->epoch))
        return roster_change_refused(rv, &fault, v->component, in->takes);
    return committee_wait_done(a, c, v, in, next, deadline);
}

/* The switch to Simplex takes an epoch that no owner has asked for. With keys at hand, the request
 * is then signed again for the next one. */
static bool committee_lost_to_switch(const struct committee_view *v,
                                     const struct committee_input *in,
                                     const struct mk_component_status *before)
{
    return !before->is_simplex && mk_reports_say_simplex(&v->health.reports) &&
           mk_peers_are_same(before->roster, v->component->roster) &&
           before->trust.in_force.rule == v->component->trust.in_force.rule &&
           in->signing.by.n_made == 0;
}

static int committee_request(struct agent *a, struct mk_network *asker, const struct component *c,
                             struct committee_view *v, struct committee_input *in,
                             uint64_t deadline)
{
    struct mk_peer peers[2 * MK_ROSTER_MAX];
    struct mk_roster next = {0};
    const struct mk_component_status *before = v->component;
    struct mk_peer_status *kept;
    int status = in->transfer ? 0 : committee_next_roster(in, c, v, &next, peers);

    if (status != 0)
        return status;
    if (in->transfer || in->cancel)
        return committee_request_epoch(a, asker, c, v, in, &next, deadline);
    kept = mk_peer_status_share(v->health.best->status);
    status = committee_request_epoch(a, asker, c, v, in, &next, deadline);
    if (status == 0 && committee_lost_to_switch(v, in, before)) {
        status = committee_next_roster(in, c, v, &next, peers);
        if (status == 0)
            status = committee_request_epoch(a, asker, c, v, in, &next, deadline);
    }
    mk_peer_status_free(kept);
    return status != 0 ? status : roster_change_verify(v->component, &next, in->takes);
}

/* Does the file name this peer as a member, or the present roster? */
static bool committee_is_member(struct agent *a, const struct committee_view *v,
                                const struct mk_peer *peer)
{
    char hex[MK_ID_HEX];
    struct mk_status_answer *named;
    size_t i, n = agent_members(a, &named);

    mk_peer_hex(peer, hex);
    for (i = 0; i < n; i++)
        if (named[i].address.n >= 64 && memcmp(named[i].address.p, hex, 64) == 0)
            return true;
    return mk_component_lists(v->component, peer);
}

static int committee_open_asker(const struct committee_input *in, struct agent *a,
                                const struct committee_view *v, const struct mk_key *key,
                                struct mk_network **ret)
{
    struct mk_status_answer *members;
    struct mk_fault fault = {{0}};
    int rv;

    if (committee_is_member(a, v, &key->peer))
        return complain(STATUS_USAGE,
                        "%s: a running member's key must not be used from a second process, which "
                        "would take over its links; give the operator's key",
                        in->signing.files[0]);
    rv = mk_network_open(a->loop, ret, &(struct mk_network_options){.key = key}, &fault);
    /* A leader behind NAT is reached through the others. */
    for (size_t i = 0, n = agent_members(a, &members); rv == 0 && i < n; i++)
        rv = mk_network_hint(*ret, members[i].address, &fault);
    return complain_of(rv, &fault);
}

static int committee_print_message(struct committee_input *in, const struct component *c,
                                   const struct committee_view *v)
{
    struct mk_peer peers[2 * MK_ROSTER_MAX];
    struct mk_buf message = {0};
    struct mk_roster next;
    int status = committee_next_roster(in, c, v, &next, peers);

    if (status != 0)
        return status;
    mk_trust_proposal_message(&message, &next, in->takes);
    return signing_print(&in->signing, &message, in->json);
}

/* A file that states the trust has had this warning when it was read. */
static void committee_warn_unverified(const struct coa_organism_file *f)
{
    struct mk_fault warning;

    if (f != NULL && f->notes.trust.rule == MK_TRUST_ALL && coa_unverified_warning(&warning, f))
        complain_from(STATUS_DONE, &warning, "warning: %s", warning.text);
}

static int committee_act(struct committee_input *in, struct agent *a, const struct component *c,
                         struct committee_view *v, uint64_t deadline)
{
    const struct mk_trust stated = v->component->trust.in_force;
    const bool trusts = c->reference.trust.rule != MK_TRUST_ALL || stated.rule != MK_TRUST_ALL;
    struct mk_network *asker = NULL;
    int status = in->takes != MK_TRUST_ALL ? owners_can_take(v->component, in->takes) : 0;

    if (status != 0)
        return status;
    if (in->takes <= stated.rule) /* it is done already, or not asked for */
        in->takes = MK_TRUST_ALL;
    if (in->takes != MK_TRUST_ALL)
        committee_warn_unverified(c->organism);
    if (in->recover && !trusts &&
        (in->signing.message || (in->accept_loss && in->signing.by.n_keys != 1)))
        return complain(STATUS_USAGE,
                        "without a trust, --recover takes the operator's --key alone");
    if (in->signing.message && !in->recover)
        return committee_print_message(in, c, v);
    if (in->check || in->transfer || (in->accept_loss && !trusts))
        status = committee_open_asker(in, a, v, &in->signing.keys[0], &asker);
    if (status != 0)
        return status;
    if (in->check)
        status = check_states(
            &(struct checking){a, v->survey, asker, &c->reference, &v->health, in->json, deadline},
            v->address);
    else if (in->recover)
        status = recover_run(&(struct recovering){a, asker, &c->reference, &v->health, &in->signing,
                                                  trusts, in->accept_loss, in->json, deadline},
                             &v->recovery);
    else if (in->transfer && mk_reports_say_simplex(&v->health.reports))
        status = committee_transfer_role(a, asker, c, v, in, deadline);
    else if (in->transfer || committee_changes_roster(in))
        status = committee_request(a, asker, c, v, in, deadline);
    mk_network_close(asker);
    return status;
}

static int committee_await_step_down(const struct committee_input *in, struct agent *a,
                                     const struct component *c, struct committee_view *v,
                                     uint64_t deadline)
{
    int status = 0;

    while (status == 0 && recover_is_premature(&v->health) && left_until(deadline) > v->look_ms) {
        agent_pause(a, COMMITTEE_AGAIN_MS);
        status = committee_reach(in, a, c, v, deadline);
    }
    return status;
}

int committee_change(struct committee_input *in, struct agent *a, const struct component *c,
                     struct committee_view *v, uint64_t deadline)
{
    int status = 0;

    if (in->recover && !in->accept_loss)
        status = committee_await_step_down(in, a, c, v, deadline);
    if (status == 0 && in->to != NULL)
        status = committee_find_member(&in->leader, v, in->to);
    else if (in->transfer && v->component->leader.some)
        in->leader = v->component->leader.v;
    for (unsigned i = 0; status == 0 && i < in->n_remove; i++)
        status = committee_find_member(&in->leaving[i], v, in->remove[i]);
    if (status == 0)
        status = committee_act(in, a, c, v, deadline);
    return status;
}
