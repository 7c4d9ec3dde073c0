/* plan.c - what a rotation starts and retires, from its files and keys alone. It does no I/O, and
 * refuses whatever is sure to fail halfway. */
#include "chronicle/audit.h"
#include "rotation/internal.h"
#include "web/json.h"

#include <coalition/report.h>
#include <mosaik/roster.h>
#include <mosaik/text.h>
#include <mosaik/wallet.h>

#define PLAN_SUMMARY_MAX 2048u /* bytes; with the notes it must fit an entry of the Chronicle */
#define PLAN_NOTES_MAX 4096u

const struct mk_key *rotation_key(const struct rotation *r, const struct mk_opt_peer *peer)
{
    for (size_t i = 0; peer->some && i < r->o->keys.n; i++) {
        if (mk_peer_eq(&r->o->keys.v[i].peer, &peer->v))
            return &r->o->keys.v[i];
    }
    return NULL;
}

const struct mk_key *rotation_authority(const struct rotation *r, const struct coa_part *p)
{
    if (p->component.organism != NULL)
        return rotation_key(r, &p->component.organism->notes.operator);
    return p->component.is_module ? rotation_key(r, &p->file->operator) : NULL;
}

bool rotation_operates(const struct rotation *r, const struct coa_part *p)
{
    return rotation_authority(r, p) != NULL && rotation_key(r, &p->ref.operator) != NULL;
}

bool rotation_ships(const struct rotation_side *side, enum coa_module_kind kind)
{
    return side->ids.modules[kind].shipped;
}

bool rotation_gates(const struct rotation_side *side, const struct mk_reference *component)
{
    bool own = false;

    for (unsigned kind = 0; kind < COA_MODULE_KINDS; kind++)
        own |= mk_id_eq(&side->ids.modules[kind].module_root, &component->stable_id);
    return side->issuer.has_version0 &&
           coa_acl_names_issuer(component->acl, &side->ids.tickets_root, own);
}

bool rotation_keeps_old_root(const struct rotation *r, const struct rotation_move *m)
{
    const struct coa_part *p = m->change.after;

    return r->republishes && r->after.issuer.has_version0 && p != NULL && !m->starts &&
           p->component.organism != NULL && rotation_gates(&r->before, &p->component.reference);
}

bool rotation_starts_signers(const struct rotation *r)
{
    return r->republishes && r->after.issuer.has_version0 && !rotation_signs_offline(r, &r->after);
}

/* --- the moves -------------------------------------------------------------------------------- */

static bool plan_is_ours(const struct rotation *r, const struct coa_part *p)
{
    return p != NULL && rotation_authority(r, p) != NULL;
}

/* A member that leaves a coalition goes on for its other users, unless it is named in `retire`. */
static struct rotation_move plan_move(const struct rotation *r, const struct coa_change *c)
{
    const struct coa_part *either = c->after != NULL ? c->after : c->before;
    struct rotation_move m = {*c};

    if (coa_change_stays(c) && !coa_change_moves_content(c))
        return m;
    if (either->component.is_module || r->before.file.alone != NULL) {
        m.starts = c->after != NULL;
        m.ends = c->before != NULL;
    } else {
        m.starts = !r->o->lists_only && plan_is_ours(r, c->after);
        m.ends = m.starts && coa_change_stays(c);
    }
    return m;
}

const struct coa_organism_file *rotation_addition(const struct rotation *r,
                                                  const struct rotation_move *m,
                                                  const struct mk_peer *host)
{
    const struct coa_component *c;

    /* A rotation that starts nothing has no release. */
    if (!r->starts || m->starts || m->change.after == NULL || coa_change_stays(&m->change))
        return NULL;
    c = &m->change.after->component;
    if (c->organism == NULL || !c->reference.has_version0 ||
        !mk_roster_has(&c->reference.roster, host))
        return NULL;
    /* A file with later hosts is of a committee that has run, and must not get a second history. */
    if (c->organism->peers.n > 0)
        return NULL;
    return c->organism->service != NULL && c->organism->service->succeeds_itself ? NULL
                                                                                 : c->organism;
}

static int plan_retire(struct rotation *r, const char *name)
{
    unsigned found = 0;

    for (struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        const struct coa_part *p = m->change.before;

        if (p == NULL || coa_change_stays(&m->change))
            continue;
        if (mk_str_is(p->ref.role, name) || strcmp(MK_HEX(&p->ref.stable_id), name) == 0) {
            m->ends = true;
            found++;
        }
    }
    if (found == 1)
        return 0;
    return mk_fault(
        r->fault, MK_EINVALID,
        "--retire %s: %u departing members have this name; give the role or stable id of one "
        "that the new file no longer lists",
        name, found);
}

static int plan_check_part(struct rotation *r, const struct rotation_side *side,
                           const struct coa_part *p)
{
    const struct coa_organism_file *own = p->component.organism;
    const char *lack = NULL;

    if (!p->component.reference.has_version0 || (own != NULL && own->notes.committee.n == 0))
        lack = "its own file must be at hand (`config`) and state its `committee`";
    else if (!rotation_operates(r, p) && !(side == &r->before && r->o->any_old_operator))
        lack = r->o->network != NULL ? "no --key is that of its `operator`"
                                     : "its proposer is not its `operator`";
    else if (side == &r->after && own != NULL && own->service != NULL &&
             own->service->succeeds_itself)
        lack = "its service makes its own successors; see `coalition services`";
    if (lack == NULL)
        return 0;
    return mk_fault(r->fault, MK_EINVALID, "%s: %s: %s",
                    side == &r->after ? rotation_file_to_edit(r) : side->path, p->ref.role.p, lack);
}

static int plan_check_move(struct rotation *r, const struct rotation_move *m)
{
    const struct coa_change *c = &m->change;
    int rv = m->ends ? plan_check_part(r, &r->before, c->before) : 0;

    r->starts |= m->starts;
    r->ends |= m->ends;
    r->newsworthy |= !coa_change_stays(c) || coa_change_moves_content(c) ||
                     coa_change_moves_root(c) || coa_change_staging(c) != COA_IMAGES_SAME;
    return rv == 0 && m->starts ? plan_check_part(r, &r->after, c->after) : rv;
}

static bool plan_needs_ticket(const struct rotation_side *side, const struct coa_part *p,
                              const struct mk_peer *peer)
{
    return p != NULL && rotation_gates(side, &p->component.reference) &&
           mk_roster_has(&p->component.reference.roster, peer);
}

/** During the window a member shows the tickets of both generations. */
static int plan_check_wallets(struct rotation *r, const struct mk_peers *peers)
{
    for (size_t i = 0; i < peers->n; i++) {
        unsigned n = 0;

        for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
            n += plan_needs_ticket(r->old_home, m->change.before, &peers->v[i]);
            n += !coa_change_stays(&m->change) &&
                 plan_needs_ticket(r->new_home, m->change.after, &peers->v[i]);
        }
        if (n > MK_WALLET_MAX)
            return mk_fault(
                r->fault, MK_ELIMIT,
                "member %.16s would need %u tickets for the old and the new deployments, and a "
                "node holds at most %u; give some of the new committees other nodes",
                MK_HEX(&peers->v[i]), n, MK_WALLET_MAX);
    }
    return 0;
}

static int plan_moves(struct rotation *r)
{
    const struct coa_coalition_file *after = r->after.path != NULL ? &r->after.file : NULL;
    struct coa_changes changes = coa_file_changes(&r->before.file, after, &r->arena);
    int rv = 0;

    r->moves = r->moves_end = mk_arena_take(&r->arena, (changes.n + 1) * sizeof *r->moves);
    for (size_t i = 0; i < changes.n; i++)
        *r->moves_end++ = plan_move(r, &changes.v[i]);
    for (const char *const *name = r->o->retire; rv == 0 && name != NULL && *name != NULL; name++)
        rv = plan_retire(r, *name);
    for (struct rotation_move *m = r->moves; rv == 0 && m < r->moves_end; m++) {
        rv = plan_check_move(r, m);
        if (rv == 0)
            rv = rotation_plan_carry(r, m);
        if (rv == 0 && m->starts)
            rv = plan_check_wallets(r, &m->change.after->component.reference.roster.peers);
    }
    return rv;
}

/* --- the whole -------------------------------------------------------------------------------- */

/** The names that `diff` gives the changes, unless it says stop. */
static int plan_summarise(struct rotation *r)
{
    struct mk_buf text = {0};
    const char *stop;
    json_t *diff, *change;
    size_t i;
    int rv;

    coa_file_diff(&text, &r->before.file, &r->after.file);
    diff = json_loadb((const char *)text.p, text.n, 0, NULL);
    mk_buf_clear(&text);
    json_array_foreach(json_object_get(diff, "rotations"), i, change)
    {
        if (text.n > PLAN_SUMMARY_MAX) {
            mk_buf_put_str(&text, ", and more");
            break;
        }
        mk_buf_printf(&text, "%s%s (%s)", i > 0 ? ", " : "", web_get_text(change, "kind"),
                      web_get_text(change, "component"));
    }
    r->summary = mk_arena_keep(&r->arena, &text).p;
    stop = json_string_value(json_object_get(diff, "stop"));
    rv = stop != NULL ? mk_fault(r->fault, MK_EREFUSED, "%s: %s", rotation_file_to_edit(r), stop)
                      : 0;
    json_decref(diff);
    return rv;
}

static int plan_check_options(struct rotation *r)
{
    const struct coa_coalition_file *old = &r->before.file;
    struct mk_str notes = mk_str_of(r->o->notes != NULL ? r->o->notes : "");
    struct coa_component listed;
    char hex[MK_ID_HEX];

    if (r->after.path != NULL && (old->alone == NULL) != (r->after.file.alone == NULL))
        return mk_fault(r->fault, MK_EINVALID, "give two coalition files or two organism files");
    if (notes.n > PLAN_NOTES_MAX || !mk_utf8_valid(notes.p, notes.n))
        return mk_fault(r->fault, MK_EINVALID, "--notes: at most %u bytes of UTF-8",
                        PLAN_NOTES_MAX);
    if (r->o->propose && r->o->keys.n > 1)
        return mk_fault(r->fault, MK_EINVALID,
                        "a proposal has one --key; rotate each operator's components separately");
    if (r->o->propose && r->o->window_ms != NULL && *r->o->window_ms > ROTATION_WINDOW_MAX_MS)
        return mk_fault(r->fault, MK_EINVALID, "--window: a proposal allows at most 90d");
    if (r->o->issuer_keys.n > 0 && !rotation_signs_offline(r, r->new_home) &&
        !rotation_signs_offline(r, r->old_home))
        return mk_fault(r->fault, MK_EINVALID,
                        "--issuer-key: give the keys of a majority of the issuer's `committee`");
    if (r->coalition.path == NULL)
        return 0;
    if (old->alone == NULL)
        return mk_fault(r->fault, MK_EINVALID, "--coalition goes with organism files only");
    mk_id_hex(&old->config.organisms.v[0].stable_id, hex);
    if (coa_file_component(&listed, &r->coalition.file, hex, &r->arena, NULL) != 0)
        return mk_fault(r->fault, MK_EINVALID, "%s does not list %s", r->coalition.path,
                        r->before.path);
    return 0;
}

static void plan_put_part(struct mk_buf *out, const struct coa_part *p)
{
    if (p == NULL)
        return;
    for (size_t i = 0; i < p->component.reference.n_addresses; i++)
        mk_buf_put_str(out, p->component.reference.addresses[i].p);
    if (p->component.is_module)
        return; /* its ids change with the seal */
    mk_encode(out, &mk_component_ref_type, &p->ref);
    mk_encode(out, &mk_opt_id_type, &p->ticket_root);
    for (size_t i = 0; i < p->images.n; i++)
        mk_encode(out, &mk_measurements_type, &p->images.v[i]);
}

/** Tells this rotation from any other, and stays the same when the seal completes the new file. */
static struct mk_id plan_id(const struct rotation *r)
{
    struct mk_buf all = {0};
    struct mk_id id;

    mk_encode(&all, &mk_id_type, &r->before.ids.coalition_id);
    mk_encode(&all, &mk_id_type, &r->successor);
    mk_encode(&all, &mk_id_type, &r->coalition.ids.coalition_id);
    mk_buf_put_u8(&all, rotation_starts_signers(r));
    for (size_t i = 0; i < r->after.issuer.n_addresses; i++)
        mk_buf_put_str(&all, r->after.issuer.addresses[i].p);
    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        mk_buf_put_u8(&all, m->starts);
        mk_buf_put_u8(&all, m->carries ? 2 : m->ends);
        plan_put_part(&all, m->change.before);
        plan_put_part(&all, m->change.after);
    }
    id = mk_hash(mk_buf_bytes(&all));
    mk_buf_done(&all);
    return id;
}

int rotation_plan(struct rotation *r)
{
    const struct coa_coalition_config *old = &r->before.file.config, *new = &r->after.file.config;
    bool whole = r->before.file.alone == NULL;
    struct chronicle_trust next;
    int rv;

    r->old_home = whole ? &r->before : &r->coalition;
    r->new_home = whole ? &r->after : &r->coalition;
    r->republishes = whole && !mk_id_eq(&r->before.ids.coalition_id, &r->after.ids.coalition_id);
    r->renames = whole && !mk_str_eq(old->instance_name, new->instance_name);
    r->starts = rotation_starts_signers(r);
    r->successor = r->after.ids.coalition_id;
    if (chronicle_trust_open(&next, &r->after.file, MK_BYTES(NULL, 0), &r->arena, NULL) == 0)
        r->successor = chronicle_successor_id(&next);
    r->summary = mk_arena_printf(&r->arena, "%s ends without a successor", old->instance_name.p);
    rv = plan_check_options(r);
    if (rv == 0 && r->after.path != NULL)
        rv = plan_summarise(r);
    if (rv == 0)
        rv = plan_moves(r);
    if (rv == 0)
        r->plan = plan_id(r);
    return rv;
}

/* --- the steps in words ----------------------------------------------------------------------- */

/** text, followed by the names of what starts or of what ends; NULL if nothing does. */
static const char *plan_naming(struct rotation *r, const char *text, bool starting)
{
    struct mk_buf names = {0};

    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        const struct coa_part *p = starting ? m->change.after : m->change.before;

        if (starting ? m->starts : m->ends)
            mk_buf_printf(&names, "%s %s%s", names.n > 0 ? "," : text, p->ref.role.p,
                          !m->carries ? ""
                          : starting  ? " (it waits for the old state)"
                                      : " (its state is kept)");
    }
    return names.n > 0 ? mk_arena_keep(&r->arena, &names).p : NULL;
}

static const char *plan_if(bool needed, const char *text)
{
    return needed ? text : NULL;
}

static bool plan_has_audience(const struct rotation *r, const struct rotation_side *home)
{
    return r->newsworthy &&
           (rotation_ships(home, COA_CHRONICLE) || rotation_ships(home, COA_ATLAS));
}

static bool plan_issues(const struct rotation *r)
{
    bool issues = r->republishes && r->after.issuer.has_version0;

    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++)
        issues |= m->starts && rotation_gates(r->new_home, &m->change.after->component.reference);
    return issues;
}

const char *rotation_describe(struct rotation *r, enum rotation_step step)
{
    struct mk_arena *a = &r->arena;
    bool goes_on = r->after.path != NULL;

    switch (step) {
    case ROTATION_CHECK:
        if (r->o->propose && r->ends)
            return "see that the old committees work, and ask their owners to agree";
        return "see that the old committees work and the new members answer";
    case ROTATION_ANNOUNCE:
        return plan_if(plan_has_audience(r, r->old_home), r->summary);
    case ROTATION_SEAL:
        return plan_if(goes_on && r->republishes && rotation_ships(&r->before, COA_CHRONICLE),
                       "seal the old Chronicle, and put its checkpoint into the new file");
    case ROTATION_PREPARE:
        return plan_if(goes_on, "complete the new file, and sign the Deployments");
    case ROTATION_TICKETS:
        return plan_if(plan_issues(r), "issue tickets for the new deployments");
    case ROTATION_DEPLOY:
        return plan_naming(r, "start beside the old ones:", /* starting= */ true);
    case ROTATION_PUBLISH:
        return plan_if(goes_on, r->republishes ? "write the cards, the entries and the handshake"
                                               : "write the handshake");
    case ROTATION_DRAIN:
        return plan_if(r->ends, mk_arena_printf(a, "give integrators %s to move",
                                                rotation_duration(a, r->journal.window_ms)));
    case ROTATION_RETIRE:
        return plan_naming(r, "end the old deployments for good:", /* starting= */ false);
    case ROTATION_RECORD:
        return plan_if(plan_has_audience(r, r->old_home) || plan_has_audience(r, r->new_home),
                       "note the cutover in the Chronicle and on the cards");
    case ROTATION_STEPS:
        break;
    }
    return NULL;
}
