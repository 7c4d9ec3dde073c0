/* follow.c - a node's part in a rotation to which its owner has agreed (proposal.h).
 *
 * The node writes its own release, with the code that writes the operator's. So the deployments
 * that it starts follow from the agreed files alone. Each call starts again from the proposal and
 * from FOLLOW_PROGRESS, which makes a crash at any point harmless. */
#include "chronicle/member.h"
#include "rotation/internal.h"
#include "web/json.h"

#include <internal/code_key.h>
#include <internal/gather.h>
#include <internal/hosted.h>
#include <mosaik/deployment.h>
#include <mosaik/issuance.h>
#include <mosaik/roster.h>

#define FOLLOW_PROGRESS "progress.json"
#define FOLLOW_ASK_MS 1000u
#define FOLLOW_SLACK_MS 900000u /* by which a marker's grace may differ from the agreed one */

#define FOLLOW_PROGRESS_TABLE(F, S)                                 \
    F(S, mk_id, update) /* the hash of the last that was written */ \
    F(S, rotation_stage, stage)                                     \
    F(S, coa_opt_continuation, seal)                                \
    F(S, mk_u64, ready_ms) /* when the window began here; 0: not yet */
MK_STRUCT_DECLARE(rotation_progress, FOLLOW_PROGRESS_TABLE)
MK_STRUCT_DEFINE(rotation_progress, "RotationProgress", FOLLOW_PROGRESS_TABLE)

struct following {
    const struct rotation_follower *f;
    const struct mk_peer *self;
    const struct mk_proposal_header *header;
    struct rotation_proposed p;
    struct rotation_update update;
    struct mk_id hash; /* of the update */
    struct rotation_progress progress;
    bool has_progress;
    json_t *status; /* the node's own */
};

static const struct mk_reference *follow_old(const struct rotation_move *m)
{
    return &m->change.before->component.reference;
}

static const struct mk_reference *follow_new(const struct rotation_move *m)
{
    return &m->change.after->component.reference;
}

/** What the node's status says of a deployment; NULL: it does not run it. */
static const json_t *follow_component(const struct following *x, const struct mk_id *deployment)
{
    const json_t *c;
    size_t i;

    json_array_foreach(json_object_get(x->status, "components"), i, c)
    {
        if (strcmp(web_get_text(c, "deployment"), MK_HEX(deployment)) == 0)
            return c;
    }
    return NULL;
}

static bool follow_is_member(const struct following *x, struct mk_hosted *ret,
                             const struct mk_reference *of)
{
    return mk_hosted_state(x->f->node, ret, &of->deployment) && mk_roster_has(ret->roster, x->self);
}

/* Consent may be older than a handover, and the former operator must not take the component back.
 */
static int follow_check_operator(struct following *x)
{
    struct rotation *r = &x->p.r;

    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        const json_t *c = m->ends ? follow_component(x, &follow_old(m)->deployment) : NULL;
        const char *present = web_get_text(c, "operator");

        if (present[0] != '\0' && strcmp(present, MK_HEX(&x->header->proposer)) != 0 &&
            !json_is_object(json_object_get(c, "retired")))
            return mk_fault(r->fault, MK_EREFUSED,
                            "refused a stage: the operator of %s is %.16s, and not the proposer",
                            follow_old(m)->label.p, present);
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

    if (follow_component(x, module) == NULL)
        return 0;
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

static bool follow_is_record_of(struct rotation *r, const struct mk_deployment *d,
                                const struct mk_reference *of)
{
    struct mk_deployment agreed = {of->stable_id, of->deployment, of->deployed_content,
                                   .roster = of->roster};

    agreed.version = d->version;
    agreed.addresses = (struct mk_addresses){of->addresses, of->n_addresses};
    mk_deployment_state_trust(&agreed, &of->trust, &r->arena);
    agreed.operator= of->operator_.v;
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
    agreed = rotation_starts_signers(r) && follow_is_record_of(r, &d, &r->after.issuer);
    for (const struct rotation_move *m = r->moves; !agreed && m < r->moves_end; m++) {
        agreed = m->starts && follow_is_record_of(r, &d, follow_new(m));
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

/* --- the release ------------------------------------------------------------------------------ */

/* The successor may have been carried on in its turn. */
static bool follow_was_carried(const struct following *x, const struct rotation_move *m)
{
    const json_t *all = json_object_get(x->status, "components");

    for (size_t i = 0; m->carries && i < json_array_size(all); i++) {
        const json_t *c = json_array_get(all, i);

        if (rotation_is_carried_from(c, &follow_old(m)->deployment) &&
            strcmp(web_get_text(c, "stable_id"), MK_HEX(&follow_old(m)->stable_id)) == 0)
            return true;
    }
    return false;
}

/** How many of the old deployments this node has seen retire, and how many it has yet to. */
static int follow_count_markers(struct following *x, size_t *ret_seen, size_t *ret_awaited)
{
    struct rotation *r = &x->p.r;
    struct mk_retirement_marker marker;
    const struct mk_opt_id *next = &marker.replacement.v.deployment;
    struct mk_hosted old;

    *ret_seen = *ret_awaited = 0;
    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        const struct mk_id *id = m->ends ? &follow_old(m)->deployment : NULL;

        if (id == NULL || follow_component(x, id) == NULL)
            continue;
        if (!mk_hosted_marker(x->f->node, &marker, id)) {
            /* The others may have freed their copies, so a successor with the state counts too. */
            *ret_awaited += !follow_was_carried(x, m) && (!mk_hosted_state(x->f->node, &old, id) ||
                                                          mk_roster_has(old.roster, x->self));
            continue;
        }
        if (m->starts && marker.replacement.some && next->some &&
            !mk_id_eq(&next->v, &follow_new(m)->deployment))
            return mk_fault(r->fault, MK_ECONFLICT,
                            "another rotation has replaced %s; remove %s if it is there",
                            follow_old(m)->label.p, r->o->folder);
        ++*ret_seen;
    }
    return 0;
}

/* A complete release tells the node to forget the old deployments, so their markers decide that. */
static int follow_choose_stage(struct following *x, enum rotation_stage_tag *ret)
{
    const uint32_t stated = x->update.stage.tag;
    size_t seen, awaited;
    const int rv = follow_count_markers(x, &seen, &awaited);

    *ret = (enum rotation_stage_tag)mk_min(stated, rotation_stage_Running);
    if (seen == rotation_ending(&x->p.r).n || (stated == rotation_stage_Complete && awaited == 0))
        *ret = rotation_stage_Complete;
    if (x->has_progress && *ret < x->progress.stage.tag)
        *ret = (enum rotation_stage_tag)x->progress.stage.tag;
    return rv;
}

static int follow_save(struct following *x)
{
    x->has_progress = true;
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

/* Only for a complete rotation, so that a withdrawal never abandons an added organism's data. */
static int follow_take_additions(struct following *x)
{
    struct rotation *r = &x->p.r;
    int rv = 0;

    for (struct rotation_move *m = r->moves; rv == 0 && m < r->moves_end; m++) {
        const struct coa_organism_file *f = rotation_addition(r, m, x->self);

        m->founds = f != NULL && x->f->may_found(x->f->arg, follow_new(m));
        if (m->founds && coa_code_of(NULL, f->config.content))
            rv = x->f->allow_code(x->f->arg, f, r->fault);
    }
    return rv;
}

static int follow_write_release(struct following *x)
{
    const struct rotation_update *u = &x->update;
    struct rotation *r = &x->p.r;
    enum rotation_stage_tag stage;
    int rv = follow_choose_stage(x, &stage);

    if (rv != 0 || (mk_id_eq(&x->hash, &x->progress.update) && stage == x->progress.stage.tag))
        return rv;
    for (size_t i = 0; rv == 0 && i < u->records.n; i++)
        rv = follow_take_record(x, u->records.v[i], /* write= */ false, /* complete= */ false);
    /* The seal and the stage are fixed before anything can start from them. */
    if (rv == 0) {
        x->progress =
            (struct rotation_progress){MK_ZERO_ID, {stage}, u->seal, x->progress.ready_ms};
        rv = follow_save(x);
    }
    for (size_t i = 0; rv == 0 && i < u->records.n; i++)
        rv = follow_take_record(x, u->records.v[i], /* write= */ true,
                                stage == rotation_stage_Complete);
    for (size_t i = 0; rv == 0 && i < u->tickets.n; i++)
        rv = follow_take_ticket(x, u->tickets.v[i]);
    if (rv == 0)
        rv = follow_allow_code(x);
    if (rv == 0 && stage == rotation_stage_Complete)
        rv = follow_take_additions(x);
    if (rv == 0 && r->starts)
        rv = rotation_deliver(r, stage);
    x->progress.update = x->hash;
    return rv != 0 ? rv : follow_save(x);
}

/* --- the markers ------------------------------------------------------------------------------ */

static int follow_has_majority(struct rotation *r, const struct rotation_view *v, void *unused)
{
    (void)r;
    (void)unused;
    return v->health.majority && !v->health.writes_blocked && !v->marked ? 0 : MK_EUNREACHABLE;
}

static bool follow_runs(struct following *x, const struct mk_reference *new)
{
    const json_t *c = follow_component(x, &new->deployment);
    struct mk_retirement_marker marker;
    struct mk_hosted state;

    if (!mk_roster_has(&new->roster, x->self))
        return rotation_await(&x->p.r, new, follow_has_majority, NULL) == 0;
    return mk_hosted_state(x->f->node, &state, &new->deployment) &&
           json_is_string(json_object_get(c, "leader")) && web_get_number(c, "applied") > 0 &&
           !mk_hosted_marker(x->f->node, &marker, &new->deployment);
}

/* Kept state stays with the same members. So the quorum that signs is a quorum that is ready. */
static bool follow_can_carry(struct following *x, const struct rotation_move *m)
{
    const struct mk_roster *next = &follow_new(m)->roster;
    const json_t *carry = json_object_get(follow_component(x, &follow_new(m)->deployment), "carry");
    struct mk_hosted old;
    bool same;

    if (!follow_is_member(x, &old, follow_old(m)))
        return true;
    same = old.roster->peers.n == next->peers.n;
    for (size_t i = 0; same && i < next->peers.n; i++)
        same = mk_roster_has(old.roster, &next->peers.v[i]);
    return (same && json_is_true(json_object_get(carry, "ready"))) || follow_runs(x, follow_new(m));
}

static int follow_check_successors(struct following *x)
{
    struct rotation *r = &x->p.r;

    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        if (m->starts && !(m->carries ? follow_can_carry(x, m) : follow_runs(x, follow_new(m))))
            return mk_fault(r->fault, MK_ETIMEDOUT,
                            m->carries ? "the new %s is not ready here, or the old one's members "
                                         "have changed"
                                       : "waits until the new %s runs",
                            follow_new(m)->label.p);
    }
    return 0;
}

struct follow_hosts {
    struct mk_peer v[MK_ROSTER_MAX];
    size_t n;
};

static int follow_read_hosts(struct rotation *r, const struct rotation_view *v, void *ret)
{
    struct follow_hosts *hosts = ret;

    (void)r;
    for (hosts->n = 0; hosts->n < v->health.n; hosts->n++)
        hosts->v[hosts->n] = v->health.members[hosts->n].peer;
    return 0;
}

static bool follow_was_removed(struct following *x, const struct mk_id *old,
                               const struct mk_peer *host)
{
    const struct mk_proposal_committees *all = &x->header->committees;
    const struct mk_roster *present;

    for (size_t i = 0; i < all->n; i++) {
        if (mk_id_eq(&all->v[i].deployment, old) && mk_seating_roster(x->f->node, &present, old))
            return !mk_roster_has(present, host) &&
                   mk_seating_is_done(x->f->node, &(struct mk_seating){all->v[i], .leaves = host});
    }
    return false;
}

/* The new file was written before the owners removed that host, perhaps for a stolen key. */
static int follow_check_removed(struct following *x, const struct rotation_move *m)
{
    struct rotation *r = &x->p.r;
    struct follow_hosts asked = {0};
    struct mk_peers hosts = {asked.v};
    struct mk_hosted new;

    if (follow_is_member(x, &new, follow_new(m))) {
        hosts = new.roster->peers;
    } else {
        rotation_await(r, follow_new(m), follow_read_hosts, &asked);
        hosts.n = asked.n;
    }
    for (size_t i = 0; i < hosts.n; i++) {
        if (follow_was_removed(x, &follow_old(m)->deployment, &hosts.v[i]))
            return mk_fault(r->fault, MK_ETIMEDOUT,
                            "%.16s was removed after the proposal, but is a host of the successor; "
                            "use `coalition host remove`, or `host join` with the new handshake",
                            MK_HEX(&hosts.v[i]));
    }
    return 0;
}

static int follow_sign(struct following *x, const struct rotation_move *m)
{
    struct rotation *r = &x->p.r;
    const uint64_t at = x->update.due.v.effective_ms,
                   agreed = mk_wall_ms(r->o->loop) + r->o->grace_ms;
    const struct mk_retirement_marker marker = rotation_marker(m, at);
    int rv;

    if (!m->carries && (at < mk_sub_sat(agreed, FOLLOW_SLACK_MS) || at > agreed + FOLLOW_SLACK_MS))
        return mk_fault(r->fault, MK_ETIMEDOUT,
                        "the marker of %s lacks the agreed grace; the operator must run `coalition "
                        "rotate` again",
                        follow_old(m)->label.p);
    rv = follow_check_successors(x);
    if (rv == 0 && m->starts && !m->carries)
        rv = follow_check_removed(x, m);
    if (rv == 0)
        rv = mk_gather_retirement(x->f->node, &follow_old(m)->deployment, &marker, r->fault);
    if (rv == 0 || rv == MK_EEXISTS)
        mk_fault(r->fault, 0, "the marker is submitted");
    return rotation_blame(r, MK_ETIMEDOUT,
                          mk_arena_printf(&r->arena, "retiring %s", follow_old(m)->label.p));
}

/* The window begins when this node first sees the successors ready, whatever the operator says. */
static int follow_retire(struct following *x)
{
    struct rotation *r = &x->p.r;
    const uint64_t now = mk_wall_ms(r->o->loop);
    struct mk_retirement_marker marker;
    struct mk_hosted old;
    int rv = x->progress.ready_ms == 0 ? follow_check_successors(x) : 0;

    if (rv == 0 && x->progress.ready_ms == 0) {
        x->progress.ready_ms = now;
        rv = follow_save(x);
    }
    if (rv != 0)
        return rv;
    if (mk_sub_sat(now, x->progress.ready_ms) < r->journal.window_ms)
        return mk_fault(r->fault, MK_ETIMEDOUT, "the agreed window of %s is still open",
                        rotation_duration(&r->arena, r->journal.window_ms));
    for (const struct rotation_move *m = r->moves; x->update.due.some && m < r->moves_end; m++) {
        if (m->ends && mk_id_eq(&follow_old(m)->deployment, &x->update.due.v.deployment) &&
            follow_is_member(x, &old, follow_old(m)) &&
            !mk_hosted_marker(x->f->node, &marker, &follow_old(m)->deployment))
            return follow_sign(x, m);
    }
    return mk_fault(r->fault, MK_ETIMEDOUT, "waits for the operator to finish the rotation");
}

static int follow_stage(struct following *x, struct mk_bytes update)
{
    struct rotation *r = &x->p.r;
    int rv = rotation_read_json(r->o->loop, &x->progress, &rotation_progress_type,
                                rotation_path(r, FOLLOW_PROGRESS), &r->arena, r->fault);

    x->has_progress = rv == 0;
    if (rv != 0 && rv != MK_ENOTFOUND)
        return rv;
    if (mk_decode(&x->update, &rotation_update_type, update, &r->arena, NULL) != 0)
        return mk_fault(r->fault, MK_EREFUSED, "refused a stage: it is malformed");
    rv = follow_check_operator(x);
    if (rv == 0)
        rv = follow_complete_file(x);
    if (rv == 0)
        rv = follow_write_release(x);
    if (rv != 0)
        return rv;
    if (x->progress.stage.tag != rotation_stage_Complete)
        return follow_retire(x);
    if (x->update.stage.tag != rotation_stage_Complete)
        return mk_fault(r->fault, MK_ETIMEDOUT, "the old deployments have retired");
    return mk_fault(r->fault, 0, "the rotation is complete");
}

int rotation_follow(const struct rotation_follower *f, const struct mk_proposal_header *h,
                    struct mk_bytes terms, struct mk_bytes update, struct mk_fault *reterr)
{
    struct mk_network *network = mk_node_network(f->node);
    struct following x = {f, mk_network_peer(network), h, .hash = mk_hash(update),
                          .p.o = {f->loop, .folder = f->folder, .timeout_ms = 2 * FOLLOW_ASK_MS}};
    struct mk_buf status = {0};
    int rv = rotation_proposed_open(&x.p, h, terms, NULL, reterr);

    if (rv == 0) {
        x.p.o.network = network;
        mk_node_status(f->node, &status);
        x.status = web_parse(mk_buf_bytes(&status), NULL);
        rv = follow_stage(&x, update);
        mk_fault(reterr, rv, "%s", x.p.r.fault->text);
    }
    json_decref(x.status);
    mk_buf_done(&status);
    rotation_proposed_close(&x.p);
    return rv;
}
