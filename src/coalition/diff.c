/* diff.c - finds the rotations between two files and every id that moves. */
#include "coalition/diff.h"

#include <stdio.h>
#include <string.h>

static void diff_rotation(struct diff *d, const char *kind, const char *what, struct mk_str name)
{
    char component[MK_NAME_MAX + 32];

    snprintf(component, sizeof component, "%s%s%.*s", what,
             what[0] != '\0' && name.n > 0 ? " " : "", (int)name.n, name.n > 0 ? name.p : "");
    json_array_append_new(d->rotations,
                          json_pack("{s:s, s:s}", "kind", kind, "component", component));
}

static void diff_move(struct diff *d, const char *id, const struct mk_id *old,
                      const struct mk_id *new)
{
    if (old != NULL && new != NULL && mk_id_eq(old, new))
        return;
    if (old == NULL && new == NULL)
        return;
    json_array_append_new(d->moves, json_pack("{s:s, s:o, s:o}", "id", id, "old",
                                              old != NULL ? json_id(old) : json_null(), "new",
                                              new != NULL ? json_id(new) : json_null()));
}

/* --- members ------------------------------------------------------------------------- */

static bool diff_same_opt_id(const struct mk_opt_id *a, const struct mk_opt_id *b)
{
    return a->some == b->some && (!a->some || mk_id_eq(&a->v, &b->v));
}

static bool diff_same_peers(const struct coa_contacts *a, const struct coa_contacts *b)
{
    if (a->n != b->n)
        return false;
    for (size_t i = 0; i < a->n; i++) {
        size_t k = 0;

        while (k < b->n && !mk_peer_eq(&a->v[i].peer, &b->v[k].peer))
            k++;
        if (k == b->n)
            return false;
    }
    return true;
}

/* Stating a committee for the first time, or no longer, edits none. */
static bool diff_roster_edited(struct coa_contacts a, struct coa_contacts b)
{
    return a.n > 0 && b.n > 0 && !diff_same_peers(&a, &b);
}

static bool diff_same_operator(const struct mk_opt_peer *a, const struct mk_opt_peer *b)
{
    return a->some == b->some && (!a->some || mk_peer_eq(&a->v, &b->v));
}

/* founded: both name the same committee of the same deployment. Returns whether they differ. */
static bool diff_trust(struct diff *d, struct mk_trust a, struct mk_trust b, bool founded)
{
    if (a.rule == b.rule && a.since == b.since)
        return false;
    if (b.rule < a.rule)
        d->stop = DIFF_STOP_LOWERED;
    else if (founded && (a.rule != MK_TRUST_ALL || b.since == 1))
        d->stop = DIFF_STOP_TRUST;
    return true;
}

const char *coa_diff_kind_of(const struct coa_part *p)
{
    if (p->ref.kind == MK_COMPONENT_MODULE)
        return "";
    return p->ref.kind == MK_COMPONENT_LATTICE ? "lattice" : "organism";
}

static const struct coa_part *diff_named(const struct coa_change *c)
{
    return c->after != NULL ? c->after : c->before;
}

static void diff_part_rotation(struct diff *d, const char *kind, const struct coa_change *c)
{
    diff_rotation(d, kind, coa_diff_kind_of(diff_named(c)), diff_named(c)->ref.role);
}

static void diff_part_move(struct diff *d, const struct coa_change *c, const char *name,
                           struct mk_opt_id old, struct mk_opt_id new)
{
    const struct coa_part *p = diff_named(c);
    char id[3 * MK_NAME_MAX];

    snprintf(id, sizeof id, "%s.%.*s.%s", coa_diff_kind_of(p), (int)p->ref.role.n, p->ref.role.p,
             name);
    diff_move(d, id, old.some ? &old.v : NULL, new.some ? &new.v : NULL);
}

struct member_ids {
    struct mk_opt_id stable_id, fingerprint, organism_id, committee;
};

static struct member_ids diff_member_ids(const struct coa_part *p)
{
    struct member_ids m = {0};
    struct coa_organism_ids ids;

    if (p == NULL)
        return m;
    m.stable_id = (struct mk_opt_id){true, p->ref.stable_id};
    if (p->ref.kind == MK_COMPONENT_ORGANISM && p->file->alone == NULL)
        m.fingerprint =
            (struct mk_opt_id){true, coa_organism_ref_fp(&p->file->config.organisms.v[p->index])};
    if (p->component.organism != NULL) {
        coa_organism_file_ids(p->component.organism, &ids);
        m.organism_id = (struct mk_opt_id){true, ids.organism_id};
        m.committee = (struct mk_opt_id){true, ids.committee};
    }
    return m;
}

static struct mk_opt_id diff_surface_id(const struct coa_part *p, struct mk_str name)
{
    const struct coa_surfaces *all = &p->component.surfaces;

    for (size_t i = 0; i < all->n; i++) {
        if (mk_str_eq(all->v[i].name, name))
            return (struct mk_opt_id){true, coa_surface_id_of(&all->v[i], &p->ref.stable_id)};
    }
    return (struct mk_opt_id){0};
}

/** The surfaces of one side; of the old side, only those that go. */
static void diff_move_surfaces(struct diff *d, const struct coa_change *c,
                               const struct coa_part *of)
{
    char id[sizeof "surfaces." + MK_NAME_MAX];

    for (size_t i = 0; i < of->component.surfaces.n; i++) {
        struct mk_str name = of->component.surfaces.v[i].name;
        struct mk_opt_id new = diff_surface_id(c->after, name);

        snprintf(id, sizeof id, "surfaces.%.*s", (int)name.n, name.p);
        if (of == c->after || !new.some)
            diff_part_move(d, c, id, diff_surface_id(c->before, name), new);
    }
}

static void diff_move_member(struct diff *d, const struct coa_change *c)
{
    struct member_ids old = diff_member_ids(c->before), new = diff_member_ids(c->after);

    diff_part_move(d, c, "stable_id", old.stable_id, new.stable_id);
    diff_part_move(d, c, "fingerprint", old.fingerprint, new.fingerprint);
    if (!old.organism_id.some || !new.organism_id.some)
        return;
    diff_part_move(d, c, "organism_id", old.organism_id, new.organism_id);
    diff_part_move(d, c, "committee", old.committee, new.committee);
    diff_move_surfaces(d, c, c->after);
    diff_move_surfaces(d, c, c->before);
}

/* Beside a member: not folded, and not in the anchors either. */
static void diff_member_notes(struct diff *d, const struct coa_change *c)
{
    const struct coa_notes *a = c->before->notes, *b = c->after->notes;
    bool edited = false;

    if (d->old->f->serialised || d->new->f->serialised)
        return;
    if (!diff_same_operator(&a->operator, &b->operator))
        diff_part_rotation(d, "member-operator-changed", c);
    if (a->organism != NULL && b->organism != NULL && !coa_change_moves_content(c))
        edited = diff_roster_edited(coa_notes_resolve(a, NULL).committee,
                                    coa_notes_resolve(b, NULL).committee);
    if (edited || !diff_same_peers(&a->committee, &b->committee))
        diff_part_rotation(d, "member-committee-changed", c);
    if (diff_trust(d, coa_notes_resolve(a, NULL).trust, coa_notes_resolve(b, NULL).trust,
                   a->organism != NULL && a->organism->notes.committee.n > 0 &&
                       !coa_change_moves_content(c)))
        diff_part_rotation(d, "member-trust-changed", c);
    if (edited)
        d->stop = DIFF_STOP_ROSTER;
    if (coa_change_moves_root(c)) {
        diff_part_rotation(d, "member-ticket-root-changed", c);
        diff_part_move(d, c, "ticket_root", c->before->ticket_root, c->after->ticket_root);
        d->roots = true;
    }
}

static void diff_content(struct diff *d, const struct coa_change *c)
{
    struct mk_opt_id old = c->before->component.reference.content_hash;
    struct mk_opt_id new = c->after->component.reference.content_hash;

    if (!diff_same_opt_id(&old, &new)) {
        diff_part_rotation(d,
                           !old.some   ? "pin-added"
                           : !new.some ? "pin-removed"
                                       : "pinned-content-changed",
                           c);
        diff_part_move(d, c, "content_hash", old, new);
        d->folded = true;
    } else if (coa_change_moves_content(c)) {
        diff_part_rotation(d, "member-content-changed", c);
        diff_part_move(d, c, "content_hash", c->before->content, c->after->content);
        d->content = true;
    }
}

static void diff_member(struct diff *d, const struct coa_change *c)
{
    bool role_folded = diff_named(c)->ref.kind == MK_COMPONENT_ORGANISM;

    diff_move_member(d, c);
    if (!coa_change_stays(c)) {
        diff_part_rotation(d,
                           c->before == NULL  ? "member-added"
                           : c->after == NULL ? "member-removed"
                                              : "member-retired",
                           c);
        d->retired |= c->before != NULL && c->after != NULL;
        d->folded = true;
        return;
    }
    if (!mk_str_eq(c->before->ref.role, c->after->ref.role)) {
        diff_part_rotation(d, role_folded ? "role-changed" : "label-changed", c);
        d->folded |= role_folded;
    }
    diff_content(d, c);
    diff_member_notes(d, c);
}

static void diff_order(struct diff *d, enum mk_component_kind kind)
{
    size_t last = 0;

    for (const struct coa_change *c = d->changes.v; c < d->changes.v + d->changes.n; c++) {
        if (!coa_change_stays(c) || c->before->ref.kind != kind)
            continue;
        if (c->before->index < last) {
            diff_rotation(d, "reordered", coa_diff_kind_of(c->before), (struct mk_str){0});
            d->folded = true;
            return;
        }
        last = c->before->index;
    }
}

static void diff_parts(struct diff *d)
{
    static const char *const stagings[] = {[COA_IMAGES_ADDED] = "measurements-added",
                                           [COA_IMAGES_REMOVED] = "measurements-removed",
                                           [COA_IMAGES_REPLACED] = "measurements-replaced"};

    for (const struct coa_change *c = d->changes.v; c < d->changes.v + d->changes.n; c++) {
        enum coa_staging staging = coa_change_staging(c);

        if (!diff_named(c)->component.is_module)
            diff_member(d, c);
        if (staging != COA_IMAGES_SAME)
            diff_part_rotation(d, stagings[staging], c);
        d->images |= staging != COA_IMAGES_SAME;
    }
    diff_order(d, MK_COMPONENT_LATTICE);
    diff_order(d, MK_COMPONENT_ORGANISM);
}

/* --- modules and issuer --------------------------------------------------------------------- */

static void diff_anchors(struct diff *d, const char *what, const struct coa_notes *a,
                         const struct coa_notes *b)
{
    if (d->old->f->serialised || d->new->f->serialised)
        return;
    if (!diff_same_operator(&a->operator, &b->operator))
        diff_rotation(d, "operator-changed", what, (struct mk_str){0});
    if (diff_trust(d, a->trust, b->trust,
                   a->committee.n > 0 && a != &d->old->f->issuer &&
                       mk_id_eq(&d->old->ids.coalition_id, &d->new->ids.coalition_id))) {
        diff_rotation(d, "trust-changed", what, (struct mk_str){0});
        d->anchors = true;
    }
    if (!diff_same_peers(&a->committee, &b->committee)) {
        diff_rotation(d, "first-roster-changed", what, (struct mk_str){0});
        d->anchors = true;
        if (diff_roster_edited(a->committee, b->committee) &&
            mk_id_eq(&d->old->ids.coalition_id, &d->new->ids.coalition_id))
            d->stop = a == &d->old->f->issuer ? DIFF_STOP_SIGNERS : DIFF_STOP_ROSTER;
    }
}

static void diff_move_module(struct diff *d, enum coa_module_kind kind)
{
    const struct coa_module_ids *a = &d->old->ids.modules[kind], *b = &d->new->ids.modules[kind];
    const struct {
        const char *name;
        const struct mk_id *old, *new;
    } ids[] = {{"module_fp", &a->module_fp, &b->module_fp},
               {"module_root", &a->module_root, &b->module_root},
               {"module_id", &a->module_id, &b->module_id},
               {"content_hash", &a->content_hash, &b->content_hash},
               {"committee", &a->committee, &b->committee}};
    struct coa_surfaces surfaces = coa_module_surfaces(kind);
    char id[128];

    for (size_t i = 0; i < MK_COUNT(ids); i++) {
        snprintf(id, sizeof id, "%s.%s", coa_module_name(kind), ids[i].name);
        diff_move(d, id, a->shipped ? ids[i].old : NULL, b->shipped ? ids[i].new : NULL);
    }
    for (size_t i = 0; i < surfaces.n; i++) {
        struct mk_id old = coa_surface_id_of(&surfaces.v[i], &a->module_root);
        struct mk_id new = coa_surface_id_of(&surfaces.v[i], &b->module_root);

        snprintf(id, sizeof id, "%s.surfaces.%.*s", coa_module_name(kind),
                 (int)surfaces.v[i].name.n, surfaces.v[i].name.p);
        diff_move(d, id, a->shipped ? &old : NULL, b->shipped ? &new : NULL);
    }
}

static void diff_module(struct diff *d, enum coa_module_kind kind)
{
    const struct coa_module_ids *a = &d->old->ids.modules[kind], *b = &d->new->ids.modules[kind];
    const char *name = coa_module_name(kind);

    if (a->shipped != b->shipped) {
        diff_rotation(d, b->shipped ? "module-added" : "module-removed", name, (struct mk_str){0});
        d->folded = true;
    } else if (a->shipped && !mk_id_eq(&a->module_fp, &b->module_fp)) {
        diff_rotation(d, "module-changed", name, (struct mk_str){0});
        d->folded = true;
    }
    if (a->shipped && b->shipped)
        diff_anchors(d, name, &d->old->f->modules[kind], &d->new->f->modules[kind]);
    diff_move_module(d, kind);
}

static void diff_issuer(struct diff *d)
{
    const struct coa_coalition_ids *a = &d->old->ids, *b = &d->new->ids;
    bool had = d->old->f->config.ticket_issuer != NULL;
    bool has = d->new->f->config.ticket_issuer != NULL;

    if (had != has) {
        diff_rotation(d, has ? "ticket-issuer-added" : "ticket-issuer-removed", "ticket_issuer",
                      (struct mk_str){0});
        d->folded = true;
    } else if (had && !mk_id_eq(&a->ticket_issuer_fp, &b->ticket_issuer_fp)) {
        diff_rotation(d, "ticket-issuer-rotated", "ticket_issuer", (struct mk_str){0});
        d->folded = true;
    }
    if (had && has)
        diff_anchors(d, "ticket_issuer", &d->old->f->issuer, &d->new->f->issuer);
    diff_move(d, "tickets_root", &a->tickets_root, &b->tickets_root);
    diff_move(d, "ticket_issuer_fp", had ? &a->ticket_issuer_fp : NULL,
              has ? &b->ticket_issuer_fp : NULL);
    diff_move(d, "ticket_issuer.deployment", had ? &a->issuer_deployment : NULL,
              has ? &b->issuer_deployment : NULL);
}

static void diff_rest(struct diff *d)
{
    const struct coa_coalition_file *a = d->old->f, *b = d->new->f;

    if (a->config.retirement_policy != b->config.retirement_policy)
        diff_rotation(d, "policy-changed", "coalition", (struct mk_str){0});
    if (a->serialised || b->serialised)
        return;
    if (!diff_same_operator(&a->operator, &b->operator)) {
        diff_rotation(d, "operator-changed", "coalition", (struct mk_str){0});
        d->anchors = true;
    }
    if (!mk_str_eq(a->publish.change_channel, b->publish.change_channel) ||
        !mk_str_eq(a->publish.contact, b->publish.contact) ||
        !mk_str_eq(a->publish.notes, b->publish.notes) || !diff_same_peers(&a->peers, &b->peers))
        diff_rotation(d, "links-changed", "coalition", (struct mk_str){0});
}

/* A conservative coalition republishes for any member's content change. */
static const char *diff_republish(const struct diff *d)
{
    if (d->folded)
        return "required";
    if (d->content)
        return d->new->f->config.retirement_policy == COA_LENIENT ? "optional" : "required";
    return d->anchors || d->roots || d->images ? "optional" : "no";
}

static void diff_find(struct diff *d)
{
    if (d->old->f->alone != NULL) { /* an organism's own fingerprint folds its content */
        diff_parts(d);
        d->folded |= d->content;
        return;
    }
    if (coa_name_is_spent(d->old->f, d->new->f->config.instance_name))
        d->stop = DIFF_STOP_SPENT;
    if (!mk_str_eq(d->old->f->config.instance_name, d->new->f->config.instance_name)) {
        diff_rotation(d, "coalition-renamed", "coalition", d->new->f->config.instance_name);
        d->folded = d->renamed = true;
    }
    diff_move(d, "coalition_id", &d->old->ids.coalition_id, &d->new->ids.coalition_id);
    if (!d->old->f->serialised && !d->new->f->serialised) {
        struct mk_id old = coa_file_anchors_digest(d->old->f, &d->old->ids, NULL);
        struct mk_id new = coa_file_anchors_digest(d->new->f, &d->new->ids, NULL);

        diff_move(d, "anchors_digest", &old, &new);
    }
    diff_parts(d);
    for (unsigned i = 0; i < COA_MODULE_KINDS; i++)
        diff_module(d, (enum coa_module_kind)i);
    diff_issuer(d);
    diff_rest(d);
}

enum coa_diff coa_file_diff(struct mk_buf *json, const struct coa_coalition_file *before,
                            const struct coa_coalition_file *after)
{
    struct side old = {before}, new = {after};
    struct mk_arena arena = {0};
    struct diff d = {.old = &old,
                     .new = &new,
                     .changes = coa_file_changes(before, after, &arena),
                     .rotations = json_array(),
                     .moves = json_array(),
                     .advise = json_array(),
                     .steps = json_array()};
    json_t *all;

    coa_coalition_derive(&before->config, &old.ids, NULL);
    coa_coalition_derive(&after->config, &new.ids, NULL);
    diff_find(&d);
    coa_diff_advise(&d);
    all = json_pack("{s:b, s:s, s:o, s:o, s:o, s:o, s:s?}", "fingerprint_changes", d.folded,
                    "republish", diff_republish(&d), "rotations", d.rotations, "moves", d.moves,
                    "advise", d.advise, "steps", d.steps, "stop", d.stop);
    mk_json_dump(json, all, JSON_COMPACT);
    json_decref(all);
    mk_arena_done(&arena);
    return d.stop != NULL ? COA_DIFF_STOP : d.folded ? COA_DIFF_ROTATION : COA_DIFF_STANDS;
}
