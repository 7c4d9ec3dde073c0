/* recover.c - see recover.h. The survivor checks the conditions again
 * (src/group/recovery/loss.c). */
#include "recover.h"

#include <stdio.h>

#define RECOVER_AGAIN_MS 100u
#define RECOVER_ASK_MS 3000u

#define RECOVER_LOSS                                                                               \
    "every write that this member had not received, even if it was acknowledged and certified. "   \
    "Nobody can list these writes; check the newest ones with their writers. A write that timed "  \
    "out may take effect. A reader that remembers a lost write refuses the committee until it is " \
    "started again without its folder `readers`"

/* Raft's order of logs. */
static bool recover_newer(const struct mk_component_status *a, const struct mk_component_status *b)
{
    if (a->last_term != b->last_term)
        return a->last_term > b->last_term;
    return a->last > b->last;
}

static bool recover_survived(const struct recovering *r, const struct health_member *m)
{
    return m->said->has_log && !(r->by_owners && m->said->is_silent);
}

/* Under a trust, those that lost their data come back by themselves only while a quorum has not. */
static bool recover_is_needed(const struct recovering *r)
{
    const struct health *h = r->health;
    uint64_t survivors = 0;

    if (!r->by_owners)
        return !h->verdict.majority && h->verdict.with_log <= h->n / 2;
    for (unsigned i = 0; i < h->n; i++)
        survivors += recover_survived(r, &h->members[i]);
    return survivors <= h->n / 2 || survivors < h->best->said->trust.quorum;
}

bool recover_is_premature(const struct health *h)
{
    bool has_leader = false;

    for (unsigned i = 0; i < h->n; i++) {
        if (h->members[i].component == NULL)
            return false; /* recover_choose() reports that at once */
        has_leader |= h->verdict.members[i].leads;
    }
    return has_leader && h->verdict.with_log <= h->n / 2;
}

/* The survivor with the newest log. Where Raft still has its majority, logs grow and any will do:
 * the first, so that all owners sign the same. */
static int recover_choose(const struct recovering *r, const struct health_member **ret)
{
    const struct health *h = r->health;
    const struct health_member *best = NULL;
    const bool any = h->verdict.with_log > h->n / 2;

    if (!recover_is_needed(r))
        return complain(STATUS_CHECK, "a majority has its logs: the committee needs no recovery");
    for (const struct health_member *m = h->members; m < h->members + h->n; m++) {
        if (m->component == NULL)
            return complain(STATUS_TIMEOUT,
                            "%.16s does not answer, and may still have its log: start every member "
                            "with its own key, on an empty directory where the data is lost. If "
                            "a key is lost too, see `coalition fork --help`",
                            m->address.p);
        if (mk_peer_code_problem(m->status, &m->said->deployment) != NULL)
            return complain(STATUS_CHECK,
                            "%.16s has stopped for consent or code, and may still have its log: "
                            "`coalition status` says what it needs",
                            m->address.p);
        if (!m->said->has_log && !m->said->lacks_log)
            return complain(STATUS_CHECK, "%.16s runs a build without recovery: upgrade it first",
                            m->address.p);
        if (recover_survived(r, m) &&
            (best == NULL || (!any && recover_newer(m->said, best->said))))
            best = m;
    }
    if (best == NULL)
        return complain(STATUS_CHECK, "no member has a log: bring the newest backup back with "
                                      "`coalition restore --accept-loss`");
    *ret = best;
    return 0;
}

static json_t *recover_plan(const struct health_member *survivor)
{
    return json_pack("{s:s%, s:I, s:s}", "survivor", survivor->address.p, (size_t)64, "last",
                     (json_int_t)survivor->said->last, "may_be_lost", RECOVER_LOSS);
}

static void recover_print(const json_t *plan)
{
    printf("survivor: %s\nkept: its log, up to entry %lld; the other members are filled from it\n"
           "may be lost: %s\n",
           text_at(plan, "survivor"), number_of(plan, "last"), text_at(plan, "may_be_lost"));
    flush_output();
}

/* The survey has the members in the order of their roster. */
static int recover_describe(struct mk_recovery *ret, uint64_t raft_ids[MK_ROSTER_MAX],
                            const struct recovering *r, const struct health_member *survivor)
{
    const struct health *h = r->health;

    *ret = (struct mk_recovery){
        r->reference->deployment, h->verdict.members[survivor - h->members].peer, {raft_ids, h->n}};
    for (unsigned i = 0; i < h->n; i++) {
        raft_ids[i] = h->members[i].said->disk_id;
        if (!h->members[i].said->has_disk_id)
            return complain(STATUS_CHECK, "%.16s does not name its disk: upgrade it first",
                            h->members[i].address.p);
    }
    return 0;
}

/* Members that were just started may not be linked to the survivor yet. */
static int recover_ask(const struct recovering *r, const struct mk_recovery *signed_,
                       const struct health_member *m)
{
    struct mk_fault fault = {{0}};
    int rv;

    for (;; agent_pause(r->agent, RECOVER_AGAIN_MS)) {
        const uint32_t ms = RECOVER_ASK_MS + left_until(r->deadline);

        rv = r->by_owners
                 ? mk_node_recover_by(r->agent->net, m->address, signed_, &r->signing->by, ms,
                                      &fault)
                 : mk_node_recover(r->asker, m->address, &r->reference->deployment, ms, &fault);
        if (rv == MK_ESIGNATURE)
            return complain_for(rv, &fault,
                                "%s; if the survivor or a member's disk has changed, collect the "
                                "signatures again",
                                fault.text);
        if (rv != MK_ENOMAJORITY || left_until(r->deadline) <= 1)
            return complain_of(rv, &fault);
    }
}

int recover_run(const struct recovering *r, json_t **ret_plan)
{
    const struct health_member *survivor = NULL;
    uint64_t raft_ids[MK_ROSTER_MAX];
    struct mk_recovery recovery;
    struct mk_buf message = {0};
    int status = recover_choose(r, &survivor);

    if (status == 0 && r->by_owners)
        status = recover_describe(&recovery, raft_ids, r, survivor);
    if (status != 0)
        return status;
    if (r->signing->message) {
        complain(STATUS_DONE, "warning: this goes on from %.16s, and may lose " RECOVER_LOSS,
                 survivor->address.p);
        mk_recovery_message(&message, &recovery);
        return signing_print(r->signing, &message, r->json);
    }
    *ret_plan = recover_plan(survivor);
    if (!r->json)
        recover_print(*ret_plan);
    else if (!r->accept_loss)
        print_report(json_pack("{s:O}", "recovery", *ret_plan));
    if (!r->accept_loss)
        return complain(
            STATUS_CHECK, "nothing was changed; to recover, add --accept-loss and %s",
            r->by_owners ? "a quorum's --signature, which each owner makes with "
                           "--recover --message and its member's --key. Or let an owner propose it "
                           "with `coalition host recover NODE`, which needs no signature files"
                         : "the operator's --key");
    for (unsigned i = 0; status == 0 && r->by_owners && i < r->health->n; i++) {
        if (&r->health->members[i] != survivor)
            status = recover_ask(r, &recovery, &r->health->members[i]);
    }
    return status != 0 ? status : recover_ask(r, &recovery, survivor);
}
