/* diff.c - finds the rotations between two coalition files and every id that moves.
 *
 * Members are matched by stable id; what is left over is matched by name or role in
 * declared order, which is a retirement with a replacement; what is still left was
 * added or removed. */
#include "coalition/diff.h"

#include <stdio.h>
#include <stdlib.h>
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
                                              old != NULL ? coa_json_id(old) : json_null(), "new",
                                              new != NULL ? coa_json_id(new) : json_null()));
}

/* --- members ------------------------------------------------------------------------- */

/* A lattice or an organism, whatever it is called. */
struct member {
    struct mk_str name;
    struct mk_id stable_id;
    struct mk_opt_id pin;
    struct mk_opt_id content; /* of its own file, when it was loaded */
    const struct coa_notes *notes;
    bool matched;
};
struct members {
    struct member *v;
    size_t n;
    const char *what; /* "lattice", "organism" */
    bool pins_folded;
};

static struct members diff_lattices_of(const struct side *s)
{
    const struct coa_lattice_refs *l = &s->f->config.lattices;
    struct members m = {mk_alloc(l->n * sizeof *m.v), l->n, "lattice", false};

    for (size_t i = 0; i < l->n; i++) {
        m.v[i] = (struct member){.name = l->v[i].name,
                                 .stable_id = l->v[i].stable_id,
                                 .content = l->v[i].content_hash,
                                 .notes = s->f->lattices != NULL ? &s->f->lattices[i] : NULL};
    }
    return m;
}

static struct members diff_organisms_of(const struct side *s)
{
    const struct coa_organism_refs *o = &s->f->config.organisms;
    struct members m = {mk_alloc(o->n * sizeof *m.v), o->n, "organism", true};

    for (size_t i = 0; i < o->n; i++) {
        const struct coa_notes *notes = s->f->organisms != NULL ? &s->f->organisms[i] : NULL;

        m.v[i] = (struct member){.name = o->v[i].role,
                                 .stable_id = o->v[i].stable_id,
                                 .pin = o->v[i].content_hash,
                                 .notes = notes};
        if (notes != NULL && notes->organism != NULL)
            m.v[i].content =
                (struct mk_opt_id){true, coa_organism_content_hash(&notes->organism->config)};
    }
    return m;
}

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
static bool diff_roster_edited(const struct coa_notes *a, const struct coa_notes *b)
{
    return a->committee.n > 0 && b->committee.n > 0 &&
           !diff_same_peers(&a->committee, &b->committee);
}

static bool diff_same_operator(const struct mk_opt_peer *a, const struct mk_opt_peer *b)
{
    return a->some == b->some && (!a->some || mk_peer_eq(&a->v, &b->v));
}

/* An organism's fingerprint moves with its role, stable id and pin. */
static void diff_move_fingerprint(struct diff *d, const struct members *of, const struct member *a,
                                  const struct member *b)
{
    const struct member *const sides[2] = {a, b};
    const struct member *named = b != NULL ? b : a;
    char id[MK_NAME_MAX + 48];
    struct mk_id fp[2];

    if (!of->pins_folded)
        return;
    for (int i = 0; i < 2; i++) {
        struct coa_organism_ref ref;

        if (sides[i] == NULL)
            continue;
        ref = (struct coa_organism_ref){sides[i]->name, sides[i]->stable_id, sides[i]->pin};
        fp[i] = coa_organism_ref_fp(&ref);
    }
    snprintf(id, sizeof id, "%s.%.*s.fingerprint", of->what, (int)named->name.n, named->name.p);
    diff_move(d, id, a != NULL ? &fp[0] : NULL, b != NULL ? &fp[1] : NULL);
}

/* The coalition file's committee of an organism comes before that of the organism's own file. */
static const struct coa_notes *diff_roster_notes(const struct coa_notes *n)
{
    return n->committee.n > 0 ? n : &n->organism->notes;
}

/* Beside a member: not folded, and not in the anchors either. */
static void diff_member_notes(struct diff *d, const char *what, const struct member *a,
                              const struct member *b)
{
    bool edited = false;

    if (a->notes == NULL || b->notes == NULL)
        return;
    if (!diff_same_operator(&a->notes->operator, & b->notes->operator))
        diff_rotation(d, "member-operator-changed", what, b->name);
    if (a->notes->organism != NULL && b->notes->organism != NULL)
        edited = diff_same_opt_id(&a->content, &b->content) &&
                 diff_roster_edited(diff_roster_notes(a->notes), diff_roster_notes(b->notes));
    if (edited || !diff_same_peers(&a->notes->committee, &b->notes->committee))
        diff_rotation(d, "member-committee-changed", what, b->name);
    d->stop |= edited;
}

static void diff_pinned(struct diff *d, const char *what, const struct member *a,
                        const struct member *b)
{
    char id[MK_NAME_MAX + 48];

    if (!diff_same_opt_id(&a->pin, &b->pin)) {
        diff_rotation(d,
                      !a->pin.some   ? "pin-added"
                      : !b->pin.some ? "pin-removed"
                                     : "pinned-content-changed",
                      what, b->name);
        snprintf(id, sizeof id, "%s.%.*s.content_hash", what, (int)b->name.n, b->name.p);
        diff_move(d, id, a->pin.some ? &a->pin.v : NULL, b->pin.some ? &b->pin.v : NULL);
        d->folded = true;
        return;
    }
    if (a->content.some && b->content.some && !mk_id_eq(&a->content.v, &b->content.v)) {
        diff_rotation(d, "member-content-changed", what, b->name);
        snprintf(id, sizeof id, "%s.%.*s.content_hash", what, (int)b->name.n, b->name.p);
        diff_move(d, id, &a->content.v, &b->content.v);
        d->content = true;
    }
}

static int diff_member_cmp(const void *a, const void *b)
{
    const struct member *const *x = a, *const *y = b;

    return mk_id_cmp(&(*x)->stable_id, &(*y)->stable_id);
}

/* Pairs those with equal stable ids: O(n log n). */
static void diff_match_by_id(struct diff *d, struct members *old, struct members *new)
{
    struct member **index = mk_alloc(old->n * sizeof(struct member *));
    size_t last = 0;
    bool reordered = false;

    for (size_t i = 0; i < old->n; i++)
        index[i] = &old->v[i];
    qsort(index, old->n, sizeof(struct member *), diff_member_cmp);
    for (size_t i = 0; i < new->n; i++) {
        struct member *b = &new->v[i];
        struct member **found =
            bsearch(&b, index, old->n, sizeof(struct member *), diff_member_cmp);
        struct member *a;

        if (found == NULL)
            continue;
        a = *found;
        a->matched = b->matched = true;
        reordered |= (size_t)(a - old->v) < last;
        last = (size_t)(a - old->v);
        if (!mk_str_eq(a->name, b->name)) {
            diff_rotation(d, new->pins_folded ? "role-changed" : "label-changed", new->what,
                          b->name);
            d->folded |= new->pins_folded;
        }
        diff_pinned(d, new->what, a, b);
        diff_move_fingerprint(d, new, a, b);
        diff_member_notes(d, new->what, a, b);
    }
    if (reordered) {
        diff_rotation(d, "reordered", new->what, (struct mk_str){0});
        d->folded = true;
    }
    mk_free(index);
}

/* What is left: the same name is a retirement with a replacement. */
static void diff_match_rest(struct diff *d, struct members *old, struct members *new)
{
    char id[MK_NAME_MAX + 48];

    for (size_t i = 0; i < old->n; i++) {
        struct member *a = &old->v[i], *b = NULL;

        if (a->matched)
            continue;
        d->folded = true;
        for (size_t k = 0; k < new->n &&b == NULL; k++) {
            if (!new->v[k].matched && mk_str_eq(new->v[k].name, a->name))
                b = &new->v[k];
        }
        snprintf(id, sizeof id, "%s.%.*s.stable_id", old->what, (int)a->name.n, a->name.p);
        diff_move(d, id, &a->stable_id, b != NULL ? &b->stable_id : NULL);
        diff_move_fingerprint(d, old, a, b);
        diff_rotation(d, b != NULL ? "member-retired" : "member-removed", old->what, a->name);
        d->retired |= b != NULL;
        if (b != NULL)
            b->matched = true;
    }
    for (size_t i = 0; i < new->n; i++) {
        if (new->v[i].matched)
            continue;
        d->folded = true;
        snprintf(id, sizeof id, "%s.%.*s.stable_id", new->what, (int)new->v[i].name.n,
                 new->v[i].name.p);
        diff_move(d, id, NULL, &new->v[i].stable_id);
        diff_move_fingerprint(d, new, NULL, &new->v[i]);
        diff_rotation(d, "member-added", new->what, new->v[i].name);
    }
}

static void diff_members(struct diff *d, struct members old, struct members new)
{
    diff_match_by_id(d, &old, &new);
    diff_match_rest(d, &old, &new);
    mk_free(old.v);
    mk_free(new.v);
}

/* --- modules and issuer --------------------------------------------------------------------- */

static void diff_anchors(struct diff *d, const char *what, const struct coa_notes *a,
                         const struct coa_notes *b)
{
    if (d->old->f->serialised || d->new->f->serialised)
        return;
    if (!diff_same_operator(&a->operator, & b->operator))
        diff_rotation(d, "operator-changed", what, (struct mk_str){0});
    if (!diff_same_peers(&a->committee, &b->committee)) {
        diff_rotation(d, "first-roster-changed", what, (struct mk_str){0});
        d->anchors = true;
        d->stop |= diff_roster_edited(a, b) &&
                   mk_id_eq(&d->old->ids.coalition_id, &d->new->ids.coalition_id);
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

    for (size_t i = 0; i < sizeof ids / sizeof ids[0]; i++) {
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
    if (!diff_same_operator(&a->operator, & b->operator)) {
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
    return d->anchors ? "optional" : "no";
}

static void diff_find(struct diff *d)
{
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
    diff_members(d, diff_lattices_of(d->old), diff_lattices_of(d->new));
    diff_members(d, diff_organisms_of(d->old), diff_organisms_of(d->new));
    for (unsigned i = 0; i < COA_MODULE_KINDS; i++)
        diff_module(d, (enum coa_module_kind)i);
    diff_issuer(d);
    diff_rest(d);
}

enum coa_diff coa_file_diff(struct mk_buf *json, const struct coa_coalition_file *before,
                            const struct coa_coalition_file *after)
{
    struct side old = {before}, new = {after};
    struct diff d = {.old = &old,
                     .new = &new,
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
                    "advise", d.advise, "steps", d.steps, "stop", d.stop ? DIFF_STOP : NULL);
    coa_json_dump(json, all, JSON_COMPACT);
    json_decref(all);
    return d.stop ? COA_DIFF_STOP : d.folded ? COA_DIFF_ROTATION : COA_DIFF_STANDS;
}
