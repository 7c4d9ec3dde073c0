/* withdraw.c - withdraws a proposed rotation. If its folder is lost, the members have a copy. */
#include "rotation/propose.h"

#include <internal/assert.h>
#include <internal/cleanup.h>
#include <mosaik/roster.h>
#include <mosaik/text.h>

#include <inttypes.h>

#define WITHDRAW_WAIT_MS 10000u /* for the markers of the new deployments */

static int withdraw_fetch(struct rotation *r, struct mk_bytes *ret,
                          const struct mk_proposals_client *c, const struct mk_id *hash,
                          const struct mk_proposal_content *content)
{
    struct mk_buf bytes = {0};
    const int rv = mk_proposals_fetch(c, &bytes, hash, content, r->fault);

    *ret = mk_arena_keep_bytes(&r->arena, &bytes);
    return rv;
}

static uint64_t withdraw_update_number(const struct mk_proposal_record *record)
{
    return rotation_proposal_is_cancelled(record) ? UINT64_MAX
           : record->update.some                  ? record->update.v.number
                                                  : 0;
}

/** Adds a member's copy to a list of struct rotation_proposal, unless that has a newer one. */
static int withdraw_keep_copy(struct rotation *r, struct mk_buf *list,
                              const struct mk_proposals_client *c,
                              const struct mk_proposal_record *record)
{
    struct rotation_proposal p = {*record, mk_proposal_hash(&record->header),
                                  .has_no_folder = true};
    struct rotation_proposal *all = (void *)list->p;
    const size_t n = list->n / sizeof p;
    size_t i = 0;
    int rv = 0;

    while (i < n && !mk_id_eq(&all[i].hash, &p.hash))
        i++;
    if (i < n && withdraw_update_number(&all[i].record) >= withdraw_update_number(record))
        return 0;
    if (!rotation_proposal_is_cancelled(record))
        rv = withdraw_fetch(r, &p.content, c, &p.hash, &record->header.content);
    if (rv == 0 && !rotation_proposal_is_cancelled(record) && record->update.some)
        rv = withdraw_fetch(r, &p.update, c, &p.hash, &record->update.v.content);
    if (rv == 0 && i < n)
        all[i] = p;
    else if (rv == 0)
        mk_buf_put(list, &p, sizeof p);
    return rv;
}

static int withdraw_list_own(struct rotation *r, const struct rotation_view *v, void *list)
{
    unsigned n_listed = 0;

    for (unsigned i = 0; i < v->health.n; i++) {
        const struct mk_proposals_client c = {r->o->network, mk_survey_route(v->survey, 0, i),
                                              &r->o->keys.v[0], ROTATION_PROPOSAL_REQUEST_MS};
        struct mk_proposal_views views = {0};
        int rv = mk_survey_member(v->survey, 0, i)->status;

        rv = rv != 0 ? rv : mk_proposals_list(&c, &views, &r->arena, r->fault);
        for (size_t k = 0; rv == 0 && k < views.n; k++) {
            const struct mk_proposal_record *record = &views.v[k].record;

            if (mk_str_is(record->header.kind, ROTATION_KIND) &&
                mk_peer_eq(&record->header.proposer, &c.as->peer) &&
                (!views.v[k].ended || rotation_proposal_is_cancelled(record)))
                rv = withdraw_keep_copy(r, list, &c, record);
        }
        n_listed += rv == 0;
    }
    return 2 * n_listed > v->health.n
               ? 0
               : mk_fault(r->fault, MK_ETIMEDOUT,
                          "too few members of %s list their proposals; check `coalition status`",
                          v->of->label.p);
}

/* A draft has the members and addresses of the moment, which may have changed since the proposal.
 * In a file that the operator wrote, they are part of the change. */
static bool withdraw_is_same_change(struct rotation *r, const struct rotation_proposal *p)
{
    const struct mk_id outcome = rotation_outcome(r);
    struct rotation_proposed proposed = {.o.loop = r->o->loop};
    bool same = mk_id_eq(&outcome, &p->terms.outcome);

    if (same || !r->o->is_draft)
        return same;
    same = rotation_proposed_open(&proposed, &p->record.header, p->content, NULL, NULL) == 0 &&
           rotation_is_same_but_for_committees(r, &proposed.r);
    rotation_proposed_close(&proposed);
    return same;
}

/** Sets r->proposal to the oldest open one of this key that makes the same change. */
static int withdraw_find_without_folder(struct rotation *r)
{
    const struct rotation_move *m = r->moves;
    struct rotation_proposal *all, *found = NULL;
    struct mk_buf list = {0};
    int rv = 0;

    while (m < r->moves_end && !m->ends)
        m++;
    if (m < r->moves_end)
        rv = rotation_await(r, &m->change.before->component.reference, withdraw_list_own, &list);
    all = (void *)list.p;
    for (size_t i = 0; rv == 0 && i < list.n / sizeof *all; i++) {
        struct rotation_proposal *p = &all[i];

        if (rotation_proposal_is_cancelled(&p->record) ||
            mk_decode(&p->terms, &rotation_terms_type, p->content, &r->arena, NULL) != 0 ||
            rotation_plan_as_proposed(r, &p->terms) != 0)
            continue;
        if ((found == NULL || p->terms.started_ms < found->terms.started_ms) &&
            withdraw_is_same_change(r, p))
            found = p;
    }
    if (found != NULL) {
        r->proposal = mk_arena_take(&r->arena, sizeof *found);
        *r->proposal = *found;
        rv = rotation_plan_as_proposed(r, &found->terms);
    }
    mk_buf_done(&list);
    if (rv != 0 || r->proposal != NULL)
        return rv;
    return mk_fault(r->fault, MK_EINVALID,
                    "%s has no proposal, and the members have no open one of this key for this "
                    "change; unless it is already withdrawn, give the same key and options as when "
                    "you proposed it",
                    r->o->folder);
}

/* Without the journal, the last update and the members show how far the rotation has come. */
static bool withdraw_is_retiring(struct rotation *r)
{
    struct rotation_update u;

    if (mk_decode(&u, &rotation_update_type, r->proposal->update, &r->arena, NULL) == 0 &&
        (u.due.some || u.stage.tag == rotation_stage_Complete))
        return true;
    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        if (m->ends && rotation_ask_predecessor(r, m).is_marked)
            return true;
    }
    return rotation_most_members_say(r, MK_PROPOSAL_RETIRING);
}

static int withdraw_has_stopped(struct rotation *r, const struct rotation_view *v, void *unused)
{
    (void)unused;
    if (v->marked || v->health.with_log == 0)
        return 0;
    if (v->left_ms > mk_sub_sat(r->o->timeout_ms, WITHDRAW_WAIT_MS))
        return MK_ETIMEDOUT;
    return MK_ENOMAJORITY;
}

/* A retirement marker is a commit of each surface, and no write. */
static int withdraw_count_writes(struct rotation *r, const struct rotation_view *v, void *arg)
{
    const struct mk_component_status *c =
        v->health.best < 0
            ? NULL
            : mk_peer_component_at(mk_survey_status(v->survey, 0, (size_t)v->health.best),
                                   (size_t)v->health.members[v->health.best].component);
    uint64_t *writes = arg;

    (void)r;
    if (c == NULL || !c->has_surfaces)
        return MK_ENOTFOUND;
    for (size_t i = 0; i < c->n_surfaces; i++)
        *writes += mk_sub_sat(c->surfaces[i].index, c->is_marked);
    return 0;
}

/* A successor that takes over the state has accepted nothing yet. */
static void withdraw_tell_loss(struct rotation *r, const struct rotation_move *m, bool has_stopped)
{
    const char *name = m->change.after->ref.role.p;
    const char *verb = r->o->dry_run ? "would be" : "are";
    uint64_t writes = 0;

    if (rotation_await(r, &m->change.after->component.reference, withdraw_count_writes, &writes) !=
        0)
        rotation_note(r, "no host reports the new %s; any writes that it has acknowledged %s lost",
                      name, verb);
    else if (writes == 0)
        rotation_note(r, "the new %s has acknowledged no write%s", name,
                      has_stopped ? ", so nothing is lost" : " so far");
    else
        rotation_note(r,
                      "the acknowledged writes to the new %s %s lost: %" PRIu64 "%s, counting each "
                      "changed entry or item, and those of the rotation itself",
                      name, verb, writes, has_stopped ? "" : " so far");
}

static void withdraw_tell_losses(struct rotation *r)
{
    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        bool has_stopped = false;

        if (!m->starts || m->carries)
            continue;
        if (!r->o->dry_run)
            has_stopped = rotation_await(r, &m->change.after->component.reference,
                                         withdraw_has_stopped, NULL) == 0;
        if (!r->o->dry_run && !has_stopped)
            rotation_note(r,
                          "the new %s still accepts writes; the nodes' logs say what its "
                          "retirement waits for",
                          m->change.after->ref.role.p);
        withdraw_tell_loss(r, m, has_stopped);
    }
}

static int withdraw_may_run(struct rotation *r, const struct rotation_view *v, void *ret)
{
    *(bool *)ret = !v->marked && (v->health.with_log > 0 || rotation_need_answers(r, v) != 0);
    return 0;
}

/* A count of 0 is not enough, since clients can write until the successor has retired. */
static int withdraw_check_losses(struct rotation *r)
{
    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        bool may_run = false;

        if (m->starts && !m->carries)
            MK_TRY(rotation_await(r, &m->change.after->component.reference, withdraw_may_run,
                                  &may_run));
        if (may_run)
            return mk_fault(
                r->fault, MK_EREFUSED,
                "the new %s may have acknowledged writes, so nothing was withdrawn; to "
                "keep them, let the rotation finish, and then rotate again. --dry-run counts "
                "them",
                m->change.after->ref.role.p);
    }
    return 0;
}

/* The proposal has ended in any case, so these failures are only reported. */
static void withdraw_tell_users(struct rotation *r, bool was_announced)
{
    r->journal.started_ms = r->proposal->terms.started_ms;
    if (was_announced && rotation_tell_withdrawal(r) != 0)
        rotation_note(r, "the Chronicle has not recorded it (%s); tell integrators yourself",
                      r->fault->text);
    if (was_announced)
        withdraw_tell_losses(r);
    if (r->starts)
        rotation_note(r,
                      "the nodes retire the new deployments that have started, and drop them after "
                      "the grace");
}

int rotation_cancel_proposal(struct rotation *r)
{
    int rv = r->proposal == NULL ? withdraw_find_without_folder(r) : 0;
    bool was_announced;

    if (rv != 0)
        return rv;
    MK_ASSERT(r->proposal != NULL);
    if (rotation_phase(r) >= ROTATION_PHASE_RETIRING ||
        ((r->proposal->has_no_folder || rotation_was_detached(r)) && withdraw_is_retiring(r)))
        return mk_fault(
            r->fault, MK_EREFUSED,
            "the old deployments are being retired, or have retired; finish the rotation");
    if (r->proposal->has_no_folder)
        rotation_note(r, "%s has no proposal, but the members have this one for the change: %s",
                      r->o->folder, MK_HEX(&r->proposal->hash));
    was_announced = rotation_phase(r) == ROTATION_PHASE_ANNOUNCED || r->proposal->update.n > 0;
    if (r->o->dry_run && was_announced)
        withdraw_tell_losses(r);
    if (r->o->dry_run)
        return 0;
    if (was_announced && !r->o->accepts_loss &&
        !rotation_proposal_is_cancelled(&r->proposal->record))
        MK_TRY(withdraw_check_losses(r));
    rv = rotation_send_update(r, MK_BYTES(NULL, 0), /* cancels= */ true);
    if (rv == 0)
        withdraw_tell_users(r, was_announced);
    return rv;
}
