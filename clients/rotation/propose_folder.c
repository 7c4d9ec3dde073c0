/* propose_folder.c - signs the operator's proposal, stores it in the rotation's folder, and reads
 * it back. */
#include "rotation/propose.h"
#include "rotation/rosters.h"

#include <mosaik/roster.h>
#include <mosaik/text.h>

#define PROPOSE_TERMS "proposal.terms" /* written before ROTATION_PROPOSAL, which names them */

static int propose_parse(struct rotation *r, struct rotation_proposal *p)
{
    const char *path = rotation_path(r, PROPOSE_TERMS);
    int rv = rotation_read(r->o->loop, &p->content, path, &r->arena, r->fault);

    p->hash = mk_proposal_hash(&p->record.header);
    if (rv == 0 && mk_decode(&p->terms, &rotation_terms_type, p->content, &r->arena, NULL) != 0)
        return mk_fault(r->fault, MK_EMALFORMED, "%s is damaged", path);
    return rv;
}

/* The journal, which records the choice, is written only after the owners have agreed. */
int rotation_plan_as_proposed(struct rotation *r, const struct rotation_terms *terms)
{
    const int rv = rotation_plan_by_terms(r, terms);

    r->journal.plan = r->plan;
    return rv;
}

/* rebase.c may have put later hosts into the files. */
static int propose_match_files(struct rotation *r, bool *ret_same,
                               const struct rotation_proposal *p)
{
    struct rotation_proposed proposed = {.o.loop = r->o->loop};
    struct mk_id outcome;
    int rv;

    if (!rotation_was_rebased(r)) {
        rv = rotation_plan_as_proposed(r, &p->terms);
        outcome = rotation_outcome(r);
        *ret_same = mk_id_eq(&outcome, &p->terms.outcome);
        return rv;
    }
    rv = rotation_proposed_open(&proposed, &p->record.header, p->content, NULL, r->fault);
    r->keeps = proposed.r.keeps;
    if (rv == 0)
        rv = rotation_plan(r);
    *ret_same = rv == 0 && rotation_is_same_but_for_committees(r, &proposed.r);
    rotation_proposed_close(&proposed);
    return rv;
}

/* What the owners saw stays as it was: a later run cannot change it. */
int rotation_read_proposal(struct rotation *r)
{
    struct rotation_proposal *p = mk_arena_take(&r->arena, sizeof *p);
    bool same = false;
    int rv;

    if (!r->o->propose || !r->ends)
        return 0;
    rv = rotation_read_json(r->o->loop, &p->record, &mk_proposal_record_type,
                            rotation_path(r, ROTATION_PROPOSAL), &r->arena, r->fault);
    if (rv == MK_ENOTFOUND && rotation_phase(r) != ROTATION_PHASE_NEW)
        return mk_fault(r->fault, MK_EINVALID,
                        "the rotation in %s began without a proposal; go on without --propose",
                        r->o->folder);
    if (rv == MK_ENOTFOUND)
        return 0;
    rv = rv != 0 ? rv : propose_parse(r, p);
    rv = rv != 0 ? rv : propose_match_files(r, &same, p);
    if (rv != 0)
        return rv;
    if (!same || !mk_peer_eq(&p->record.header.proposer, &r->o->keys.v[0].peer))
        return mk_fault(r->fault, MK_EINVALID,
                        "%s has proposed another rotation; give the same files, key and options as "
                        "before, or use another folder",
                        r->o->folder);
    r->proposal = p;
    r->journal.started_ms = p->terms.started_ms;
    r->journal.window_ms =
        mk_max(p->terms.window_ms, r->o->window_ms != NULL ? *r->o->window_ms : 0);
    return 0;
}

static int propose_state_terms(struct rotation *r, struct rotation_terms *t)
{
    const struct rotation_options *o = r->o;
    struct mk_peer *offline = mk_arena_take(&r->arena, (o->issuer_keys.n + 1) * sizeof *offline);
    struct mk_buf retire = {0};
    int rv =
        rotation_texts_gather(&t->before, r->before.path, rotation_loader(r), &r->arena, r->fault);

    if (rv == 0 && r->after.path != NULL)
        rv = rotation_texts_gather(&t->after, r->after.path, rotation_loader(r), &r->arena,
                                   r->fault);
    for (size_t i = 0; o->retire != NULL && o->retire[i] != NULL; i++, t->retire.n++)
        mk_buf_put(&retire, &(struct mk_str[]){mk_str_of(o->retire[i])}, sizeof(struct mk_str));
    t->retire.v = (const void *)mk_arena_keep_bytes(&r->arena, &retire).p;
    t->offline.v = offline;
    for (size_t i = 0; rotation_signs_offline(r, &r->after) && i < o->issuer_keys.n; i++)
        offline[t->offline.n++] = o->issuer_keys.v[i].peer;
    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++)
        t->keeps_state |= m->carries;
    t->lists_only = o->lists_only;
    t->started_ms = r->journal.started_ms;
    t->window_ms = r->journal.window_ms;
    t->grace_ms = rotation_grace_ms(r);
    t->outcome = rotation_outcome(r);
    return rv != 0 ? rv : mk_validate(&rotation_terms_type, t, r->fault);
}

static int propose_read_roster(struct rotation *r, const struct rotation_view *v, void *arg)
{
    struct rotation_predecessor *ret = arg;

    *ret = (struct rotation_predecessor){.roster.epoch = v->health.epoch};
    rotation_read_predecessor(r, v, ret);
    return rotation_need_answers(r, v);
}

/* A draft has the committee of a moment ago. If it differs, a change has just been committed. */
static int propose_read_epoch(struct rotation *r, uint64_t *ret, const struct rotation_move *m)
{
    const struct mk_reference *new = m->starts ? &m->change.after->component.reference : NULL;
    struct rotation_predecessor present = {0};
    const int rv =
        rotation_await(r, &m->change.before->component.reference, propose_read_roster, &present);
    const bool is_behind = r->o->is_draft && new != NULL && present.is_known &&
                           (!rotation_has_peers(&new->roster, present.roster.peers) ||
                            new->trust.rule < present.trust.rule);

    *ret = mk_sub_sat(present.roster.epoch, is_behind);
    return rv;
}

/* By these epochs, the members tell which hosts have come and gone since the proposal. */
static int propose_read_committees(struct rotation *r, struct mk_proposal_committees *ret)
{
    struct mk_proposal_committee *v =
        mk_arena_take(&r->arena, (rotation_ending(r).n + 1) * sizeof *v);
    size_t n = 0;
    int rv = 0;

    for (const struct rotation_move *m = r->moves; rv == 0 && m < r->moves_end; m++) {
        if (!m->ends)
            continue;
        v[n].deployment = m->change.before->component.reference.deployment;
        rv = propose_read_epoch(r, &v[n++].epoch, m);
    }
    if (rv == 0)
        *ret = (struct mk_proposal_committees){v, n};
    return rv;
}

int rotation_create_proposal(struct rotation *r)
{
    struct rotation_proposal *p = mk_arena_take(&r->arena, sizeof *p);
    struct mk_proposal_header h = {MK_STR(ROTATION_KIND)};
    int rv = propose_read_committees(r, &h.committees);

    if (rv == 0)
        rv = propose_state_terms(r, &p->terms);
    if (rv != 0)
        return rv;
    p->content = mk_encode_in(&r->arena, &rotation_terms_type, &p->terms);
    if (p->content.n > MK_PROPOSAL_CONTENT_MAX || h.committees.n > MK_PROPOSAL_COMMITTEES_MAX)
        return mk_fault(r->fault, MK_ELIMIT,
                        "a proposal has at most 4 MiB of files, and ends at most %u deployments; "
                        "copy the folder to the hosts instead",
                        MK_PROPOSAL_COMMITTEES_MAX);
    h.expires_ms = p->terms.started_ms + MK_PROPOSAL_LIFE_MAX_MS - MK_PROPOSAL_DAY_MS;
    h.content = mk_proposal_content_of(p->content);
    p->record = mk_proposal_sign(&h, &r->o->keys.v[0]);
    p->hash = mk_proposal_hash(&p->record.header);
    r->proposal = p;
    rv = rotation_write(r, PROPOSE_TERMS, p->content);
    return rv != 0
               ? rv
               : rotation_write_json(r, ROTATION_PROPOSAL, &mk_proposal_record_type, &p->record);
}
