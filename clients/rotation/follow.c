/* follow.c - a node's part in a proposed rotation (proposal.h): its rounds, and its release.
 *
 * The node writes its own release, with the code that writes the operator's. So the deployments
 * that it starts follow from the agreed files alone. */
#include "chronicle/member.h"
#include "rotation/following.h"

#include <internal/assert.h>
#include <internal/code_key.h>
#include <mosaik/deployment.h>
#include <mosaik/issuance.h>

#define FOLLOW_PROGRESS "progress.json"
#define FOLLOW_MEMORY "memory.json"
#define FOLLOW_ARCHIVED "archived"
#define FOLLOW_ASK_MS 1000u
#define FOLLOW_MOVES_MAX 65536u

MK_STRUCT_DEFINE(rotation_progress, "RotationProgress", FOLLOW_PROGRESS_TABLE)
MK_STRUCT_DEFINE(rotation_learned, "RotationLearned", FOLLOW_LEARNED_TABLE)
MK_SEQ_DEFINE(rotation_learned_moves, rotation_learned, FOLLOW_MOVES_MAX, 0)
MK_STRUCT_DEFINE(rotation_memory, "RotationMemory", FOLLOW_MEMORY_TABLE)

/* This member may only be behind, so the others are asked before the proposal ends. */
static bool follow_is_deposed(struct following *x, const struct rotation_move *m)
{
    const struct mk_opt_peer present = rotation_ask_predecessor(&x->p.r, m).operator_;

    return present.some && !mk_peer_eq(&present.v, &x->record->header.proposer);
}

/* Consent may be older than a handover, and the former operator must not take the component back.
 */
static int follow_check_operator(struct following *x)
{
    struct rotation *r = &x->p.r;

    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        struct mk_hosted own;

        if (!m->ends || x->old[m - r->moves].is_marked ||
            !mk_hosted_state(x->f->node, &own, &follow_old(m)->deployment) || !own.operator_.some)
            continue;
        if (!mk_peer_eq(&own.operator_.v, &x->record->header.proposer))
            return mk_fault(r->fault, follow_is_deposed(x, m) ? MK_ECONFLICT : MK_EREFUSED,
                            "the operator of %s is %.16s, and not the proposer",
                            follow_old(m)->label.p, MK_HEX(&own.operator_.v));
    }
    return 0;
}

/* --- the seal --------------------------------------------------------------------------------- */

/* Hosts of the old Chronicle verify it. The others sign nothing until the new Chronicle runs. */
static int follow_verify_seal(struct following *x)
{
    struct rotation *r = &x->p.r;
    const struct mk_id *module = &r->before.ids.modules[COA_CHRONICLE].module_id;
    const struct chronicle_machine *m;
    struct mk_hosted old;

    if (!mk_hosted_runs(x->f->node, module))
        return 0;
    if (!mk_seating_is_done(x->f->node, &(struct mk_seating){{*module}, x->self}))
        return 0; /* it still waits for a seat there */
    if (!mk_hosted_state(x->f->node, &old, module))
        return mk_fault(r->fault, MK_ETIMEDOUT, "waits for the old Chronicle, to verify the seal");
    if (!mk_roster_has(old.roster, x->self))
        return 0;
    m = mk_container_of(mk_machine_innermost(old.machine), struct chronicle_machine, machine);
    return rotation_verify_seal(r, &m->log, &x->update.seal.v);
}

static bool follow_is_same_seal(struct following *x)
{
    struct mk_arena *a = &x->p.arena;

    return mk_bytes_eq(mk_encode_in(a, &coa_opt_continuation_type, &x->update.seal),
                       mk_encode_in(a, &coa_opt_continuation_type, &x->progress.seal));
}

/** Completes the agreed file as the operator has completed its own, and plans again. */
static int follow_complete_file(struct following *x)
{
    struct rotation *r = &x->p.r;
    struct rotation_texts *files = &x->p.files.texts[ROTATION_NEW];
    const struct coa_opt_continuation *seal = &x->update.seal;
    struct mk_buf text = {0};
    int rv = 0;

    if (seal->some != rotation_continues_log(r) || (x->has_progress && !follow_is_same_seal(x)))
        return mk_fault(r->fault, MK_EREFUSED,
                        "refused a stage: it does not have the seal of the agreed rotation");
    if (seal->some && !x->has_progress)
        rv = follow_verify_seal(x);
    if (rv != 0 || files->n == 0)
        return rv;
    mk_buf_put(&text, files->v[0].text.p, files->v[0].text.n);
    rv = rotation_complete_text(r, &text, seal->some ? &seal->v : NULL);
    rotation_texts_put(files,
                       (struct rotation_text){files->v[0].name, mk_arena_keep(&x->p.arena, &text)},
                       &x->p.arena);
    if (rv == 0)
        rv = rotation_load(r, &r->after);
    return rv != 0 ? rv : rotation_plan(r);
}

/* --- Deployments and tickets ------------------------------------------------------------------ */

/* The operator may know later hosts by other addresses. Statements, such as the trust, come last.
 */
static struct mk_addresses follow_hints_of(const struct mk_deployment *d)
{
    struct mk_addresses hints = {d->addresses.v};
    struct coa_contact c;

    while (hints.n < d->addresses.n && coa_contact_parse(&c, hints.v[hints.n], NULL) == 0 &&
           mk_roster_has(&d->roster, &c.peer))
        hints.n++;
    return hints;
}

static bool follow_is_record_of(struct rotation *r, const struct mk_deployment *d,
                                const struct mk_reference *of, bool was_rebased)
{
    struct mk_deployment agreed = {of->stable_id, of->deployment, of->deployed_content,
                                   .roster = of->roster};

    agreed.version = d->version;
    agreed.addresses =
        was_rebased ? follow_hints_of(d) : (struct mk_addresses){of->addresses, of->n_addresses};
    mk_deployment_state_trust(&agreed, &of->trust, &r->arena);
    agreed.operator = of->operator_.v;
    agreed.signature = d->signature;
    return mk_bytes_eq(mk_encode_in(&r->arena, &mk_deployment_type, &agreed),
                       mk_encode_in(&r->arena, &mk_deployment_type, d));
}

/* Under a stable id that stays, a Deployment moves the readers. So it is spread only after the
 * marker, which a late node may not have applied yet. */
static int follow_take_record(struct following *x, struct mk_bytes record, bool write,
                              bool complete)
{
    struct rotation *r = &x->p.r;
    struct mk_deployment d;
    bool agreed;

    if (mk_decode(&d, &mk_deployment_type, record, &r->arena, NULL) != 0)
        return mk_fault(r->fault, MK_EREFUSED, "refused a stage: it has a malformed Deployment");
    agreed = rotation_starts_signers(r) &&
             follow_is_record_of(r, &d, &r->after.issuer, /* was_rebased= */ false);
    for (const struct rotation_move *m = r->moves; !agreed && m < r->moves_end; m++) {
        agreed = m->starts &&
                 follow_is_record_of(r, &d, follow_new(m), x->learned[m - r->moves].epoch != 0);
        write &= !agreed || complete || !coa_change_stays(&m->change);
    }
    if (!agreed)
        return mk_fault(r->fault, MK_EREFUSED,
                        "refused a stage: it has a Deployment that the owner did not agree to");
    return write ? rotation_write(r, rotation_record_name(r, &d.deployment), record) : 0;
}

/** Keeps a ticket only if it is this node's, for a deployment that needs a new one. */
static int follow_take_ticket(struct following *x, struct mk_bytes ticket)
{
    struct rotation *r = &x->p.r;
    const char *path = NULL;
    struct mk_bytes stored;
    struct mk_claims c;

    if (!mk_ticket_claims(&c, ticket) || !mk_peer_eq(&c.sub, x->self))
        return 0;
    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        if ((m->starts || rotation_keeps_old_root(r, m)) &&
            mk_id_eq(&c.aud, &follow_new(m)->stable_id))
            path = rotation_ticket_path(&r->arena, r->o->folder, &c.sub, &c.aud);
    }
    if (path == NULL || (rotation_read(r->o->loop, &stored, path, &r->arena, NULL) == 0 &&
                         mk_bytes_eq(stored, ticket)))
        return 0;
    return mk_files_write(r->o->loop, path, 0, ticket, r->fault);
}

/* --- phases ----------------------------------------------------------------------------------- */

static enum rotation_node_phase follow_phase(const struct following *x)
{
    if (x->progress.stage.tag == rotation_stage_Complete)
        return ROTATION_NODE_COMPLETE;
    if (x->memory.has_signed)
        return ROTATION_NODE_SIGNED;
    if (x->progress.ready_ms != 0)
        return ROTATION_NODE_READY;
    return x->has_progress ? ROTATION_NODE_STARTED : ROTATION_NODE_WAITING;
}

static enum rotation_undoing follow_undoing(const struct rotation_memory *m)
{
    if (m->is_closed)
        return ROTATION_UNDOING_CLOSED;
    if (m->is_dropped)
        return ROTATION_UNDOING_DROPPED;
    return m->abandoned_ms != 0 ? ROTATION_UNDOING_BEGUN : ROTATION_UNDOING_NONE;
}

/* It checks this round's change, so it holds for any content of the two files. */
static void follow_pass(struct following *x)
{
    MK_ASSERT(rotation_node_may_pass(x->phase, follow_phase(x)));
    MK_ASSERT(rotation_undoing_may_pass(x->undoing, follow_undoing(&x->memory)));
    x->phase = follow_phase(x);
    x->undoing = follow_undoing(&x->memory);
}

/* --- the release ------------------------------------------------------------------------------ */

static enum rotation_wait follow_check_complete(struct following *x, const struct rotation_move *m,
                                                bool is_said_complete)
{
    struct rotation_completion_facts f = {rotation_move_phase(x, m), is_said_complete};
    struct mk_hosted old;

    if (m->ends) {
        f.runs_old = mk_hosted_runs(x->f->node, &follow_old(m)->deployment);
        f.is_outsider = mk_hosted_state(x->f->node, &old, &follow_old(m)->deployment) &&
                        !mk_roster_has(old.roster, x->self);
    }
    return rotation_check_complete(&f);
}

/* A complete release tells the node to forget the old deployments, so their markers decide that. */
static enum rotation_stage_tag follow_choose_stage(struct following *x)
{
    struct rotation *r = &x->p.r;
    const uint32_t stated =
        r->is_detached && x->progress.ready_ms != 0 ? rotation_stage_Running : x->update.stage.tag;

    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        if (follow_check_complete(x, m, stated == rotation_stage_Complete) != ROTATION_WAITS_NOT)
            return (enum rotation_stage_tag)mk_max(mk_min(stated, rotation_stage_Running),
                                                   x->progress.stage.tag);
    }
    return rotation_stage_Complete;
}

static struct mk_id follow_hash_memory(struct following *x)
{
    return mk_hash(mk_encode_in(&x->p.arena, &rotation_memory_type, &x->memory));
}

int rotation_save_memory(struct following *x)
{
    const struct mk_id hash = follow_hash_memory(x);
    int rv = 0;

    follow_pass(x);
    if (!mk_id_eq(&hash, &x->stored))
        rv = rotation_write_json(&x->p.r, FOLLOW_MEMORY, &rotation_memory_type, &x->memory);
    if (rv == 0)
        x->stored = hash;
    return rv;
}

int rotation_save_progress(struct following *x)
{
    x->has_progress = true;
    follow_pass(x);
    return rotation_write_json(&x->p.r, FOLLOW_PROGRESS, &rotation_progress_type, &x->progress);
}

static int follow_allow_code(struct following *x)
{
    struct rotation *r = &x->p.r;
    int rv = 0;

    for (const struct rotation_move *m = r->moves; rv == 0 && m < r->moves_end; m++) {
        const struct coa_organism_file *new = rotation_new_code(m, x->self);

        rv = new != NULL ? x->f->allow_code(x->f->arg, new, r->fault) : 0;
    }
    return rv;
}

/* Its file may be stale, and this host's disk may have been erased since it first ran. */
static int follow_read_history(struct rotation *r, const struct rotation_view *v, void *has_run)
{
    (void)r;
    *(bool *)has_run = v->health.with_log > 0 || v->health.epoch > v->of->roster.epoch;
    return 0;
}

/* Only for a complete rotation, so that a withdrawal never abandons an added organism's data. */
static void follow_choose_additions(struct following *x, enum rotation_stage_tag stage)
{
    struct rotation *r = &x->p.r;

    for (struct rotation_move *m = r->moves; m < r->moves_end; m++)
        m->founds = stage == rotation_stage_Complete && rotation_addition(r, m, x->self) != NULL &&
                    x->f->may_found(x->f->arg, follow_new(m));
}

static int follow_take_additions(struct following *x)
{
    struct rotation *r = &x->p.r;
    int rv = 0;

    for (struct rotation_move *m = r->moves; rv == 0 && m < r->moves_end; m++) {
        const struct coa_organism_file *f = rotation_addition(r, m, x->self);

        if (m->founds)
            rotation_await(r, follow_new(m), follow_read_history, &m->has_run);
        if (m->founds && coa_code_of(NULL, f->config.content))
            rv = x->f->allow_code(x->f->arg, f, r->fault);
    }
    return rv;
}

/** A hash of all that the release depends on, besides its stage. */
static struct mk_id follow_hash_sources(struct following *x)
{
    struct mk_buf all = {0};

    mk_buf_put(&all, x->encoded.p, x->encoded.n);
    mk_encode(&all, &rotation_learned_moves_type, &x->memory.moves);
    mk_buf_put_u8(&all, mk_proposal_agreed_by(x->record, x->self));
    for (const struct rotation_move *m = x->p.r.moves; m < x->p.r.moves_end; m++) {
        if (m->founds)
            mk_buf_put(&all, &follow_new(m)->deployment, sizeof(struct mk_id));
    }
    return mk_hash(mk_arena_keep_bytes(&x->p.arena, &all));
}

static int follow_write_release(struct following *x)
{
    const struct rotation_update *u = &x->update;
    struct rotation *r = &x->p.r;
    const enum rotation_stage_tag stage = follow_choose_stage(x);
    struct mk_id sources;
    int rv = 0;

    MK_ASSERT(stage >= x->progress.stage.tag && !r->is_abandoned);
    follow_choose_additions(x, stage);
    sources = follow_hash_sources(x);
    if (mk_id_eq(&sources, &x->progress.update) && stage == x->progress.stage.tag)
        return 0;
    for (size_t i = 0; rv == 0 && i < u->records.n; i++)
        rv = follow_take_record(x, u->records.v[i], /* write= */ false, /* complete= */ false);
    if (rv == 0)
        rv = rotation_write(r, FOLLOW_TERMS, x->terms);
    if (rv == 0)
        rv = rotation_write(r, FOLLOW_UPDATE, x->encoded);
    /* The seal and the stage are fixed before anything can start from them. */
    if (rv == 0) {
        x->progress =
            (struct rotation_progress){MK_ZERO_ID, {stage}, u->seal, x->progress.ready_ms};
        rv = rotation_save_progress(x);
    }
    for (size_t i = 0; rv == 0 && i < u->records.n; i++)
        rv = follow_take_record(x, u->records.v[i], /* write= */ true,
                                stage == rotation_stage_Complete);
    for (size_t i = 0; rv == 0 && i < u->tickets.n; i++)
        rv = follow_take_ticket(x, u->tickets.v[i]);
    if (rv == 0)
        rv = follow_allow_code(x);
    if (rv == 0)
        rv = follow_take_additions(x);
    if (rv == 0 && r->starts)
        rv = rotation_deliver(r, stage);
    x->progress.update = sources;
    return rv != 0 ? rv : rotation_save_progress(x);
}

/* --- a round ---------------------------------------------------------------------------------- */

/* The proposal may stay open for many more rounds. */
static int follow_archive_once(struct following *x)
{
    struct rotation *r = &x->p.r;
    struct mk_bytes unused;
    int rv;

    if (rotation_read(r->o->loop, &unused, rotation_path(r, FOLLOW_ARCHIVED), &r->arena, NULL) == 0)
        return 0;
    rv = rotation_archive_own(x);
    return rv != 0 ? rv : rotation_write(r, FOLLOW_ARCHIVED, MK_BYTES("", 0));
}

/* The proposal stays open while this owner could still agree to run an added organism. An owner
 * who has agreed may have lacked its code then, or have restored an older backup since. */
static int follow_finish(struct following *x)
{
    struct rotation *r = &x->p.r;
    bool lacks_archive;

    MK_ASSERT(x->phase == ROTATION_NODE_COMPLETE);
    if (!r->is_detached && x->update.stage.tag != rotation_stage_Complete)
        return mk_fault(r->fault, MK_ETIMEDOUT, "the old deployments have retired");
    lacks_archive = r->is_detached && follow_archive_once(x) != 0;
    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        if (!m->founds && rotation_addition(r, m, x->self) != NULL &&
            !x->f->has_hosted(x->f->arg, follow_new(m))) {
            x->state = MK_PROPOSAL_LACKS_ADDITION;
            return mk_fault(r->fault, MK_ETIMEDOUT,
                            ROTATION_NOTE_COMPLETE ", but %s " ROTATION_NOTE_NOT_RUN,
                            follow_new(m)->label.p);
        }
    }
    if (lacks_archive) {
        rotation_blame(r, MK_EIO, ROTATION_NOTE_COMPLETE ", but the old Chronicle is not archived");
        return 0;
    }
    return mk_fault(r->fault, 0, ROTATION_NOTE_COMPLETE);
}

int rotation_follow_advance(struct following *x)
{
    int rv = rotation_save_memory(x);

    if (rv == 0)
        rv = follow_write_release(x);
    if (rv != 0)
        return rv;
    rv = rotation_repeat_host_changes(x);
    if (x->phase != ROTATION_NODE_COMPLETE)
        return rotation_retire_old(x);
    if (rv == 0)
        return follow_finish(x);
    x->state = MK_PROPOSAL_COMPLETE;
    return rotation_blame(&x->p.r, rv, ROTATION_NOTE_COMPLETE ", but a change of hosts is not");
}

/* The window runs here too, so that a late consent does not start it again. */
static int follow_stand_by(struct following *x, bool is_decided)
{
    struct rotation *r = &x->p.r;

    if (r->is_detached && !is_decided)
        return mk_fault(r->fault, MK_ETIMEDOUT, "waits for the owners");
    if (is_decided && r->journal.window_ms > 0)
        (void)rotation_open_window(x);
    x->state = MK_PROPOSAL_ABSENT;
    return mk_fault(r->fault, MK_ETIMEDOUT, ROTATION_NOTE_ABSENT);
}

static int follow_round(struct following *x)
{
    struct rotation *r = &x->p.r;
    const bool is_decided = rotation_is_decided(x);
    const bool takes_part = rotation_takes_part(x, is_decided);
    /* Without the seal, the new ids are not known yet. */
    int rv = x->encoded.n == 0 && rotation_continues_log(r) ? 0 : rotation_check_rivals(x);

    if (rv == 0)
        rv = follow_check_operator(x);
    if (rv == 0 && is_decided)
        rv = rotation_save_memory(x);
    if (rv != 0)
        return rv;
    if (x->encoded.n == 0 && is_decided)
        x->state = takes_part ? MK_PROPOSAL_DECIDED : MK_PROPOSAL_NEEDS_OWNER;
    if (x->encoded.n == 0)
        return mk_fault(r->fault, MK_ETIMEDOUT, "%s",
                        !is_decided  ? "waits for the owners"
                        : takes_part ? ROTATION_NOTE_DECIDED " to run or repeat `coalition rotate`"
                                     : ROTATION_NOTE_NEEDS_OWNER);
    return takes_part ? rotation_follow_advance(x) : follow_stand_by(x, is_decided);
}

static int follow_read_update(struct following *x)
{
    struct rotation *r = &x->p.r;
    struct rotation_mandate m;
    const int rv = rotation_read_json(r->o->loop, &x->progress, &rotation_progress_type,
                                      rotation_path(r, FOLLOW_PROGRESS), &r->arena, r->fault);

    x->has_progress = rv == 0;
    if (rv != 0 && rv != MK_ENOTFOUND)
        return rv;
    r->is_detached = mk_decode(&m, &rotation_mandate_type, x->encoded, &r->arena, NULL) == 0;
    if (r->is_detached) {
        x->update = m.update;
        x->entries = m.entries;
    } else if (mk_decode(&x->update, &rotation_update_type, x->encoded, &r->arena, NULL) != 0) {
        return mk_fault(r->fault, MK_EREFUSED, "refused a stage: it is malformed");
    }
    return follow_complete_file(x);
}

int rotation_follow_open(struct following *x, const struct rotation_follower *f,
                         const struct mk_proposal_record *record, struct mk_fault *reterr)
{
    int rv;

    *x = (struct following){f, record, mk_network_peer(mk_node_network(f->node)),
                            .p.o = {f->loop, .folder = f->folder, .timeout_ms = 2 * FOLLOW_ASK_MS}};
    rv = rotation_read_json(f->loop, &x->memory, &rotation_memory_type,
                            mk_files_join(&x->p.arena, f->folder, MK_STR(FOLLOW_MEMORY)),
                            &x->p.arena, reterr);
    if (rv == 0)
        x->stored = follow_hash_memory(x);
    x->undoing = follow_undoing(&x->memory);
    return rv == MK_ENOTFOUND ? 0 : rv;
}

int rotation_follow_plan(struct following *x, struct mk_fault *reterr)
{
    struct rotation *r = &x->p.r;
    size_t n;
    int rv = rotation_proposed_open(&x->p, &x->record->header, x->terms, NULL, reterr);

    if (rv != 0)
        return rv;
    x->p.o.network = mk_node_network(x->f->node);
    rv = x->encoded.n > 0 ? follow_read_update(x) : 0;
    if (rv != 0)
        return rv;
    x->phase = follow_phase(x);
    n = (size_t)(r->moves_end - r->moves);
    x->learned = mk_arena_take(&r->arena, (n + 1) * sizeof *x->learned);
    for (size_t i = 0; i < mk_min(n, x->memory.moves.n); i++)
        x->learned[i] = x->memory.moves.v[i];
    x->memory.moves = (struct rotation_learned_moves){x->learned, n};
    return rotation_look_at_predecessors(x);
}

int rotation_follow_close(struct following *x, int rv, struct mk_fault *reterr)
{
    if (x->p.r.fault != NULL)
        mk_fault_from(reterr, rv, x->p.r.fault, "%s", x->p.r.fault->text);
    rotation_proposed_close(&x->p);
    return rv;
}

int rotation_follow(const struct rotation_follower *f, enum mk_proposal_state *ret_state,
                    const struct mk_proposal_record *proposal, struct mk_bytes terms,
                    struct mk_bytes update, struct mk_fault *reterr)
{
    struct following x;
    int rv = rotation_follow_open(&x, f, proposal, reterr);

    x.terms = terms;
    x.encoded = update;
    if (rv == 0)
        rv = rotation_follow_plan(&x, reterr);
    if (rv == 0)
        rv = follow_round(&x);
    *ret_state = x.state;
    return rotation_follow_close(&x, rv, reterr);
}
