/* writers.c - refuses a new file that would change an organism's writers or readers unasked.
 *
 * People make that file by repeating their first `compose`, which knows nothing of the keys that
 * were admitted or excluded since, by the log or by a rotation. */
#include "rotation/internal.h"

#include <internal/access.h>
#include <internal/asker.h>
#include <internal/cleanup.h>
#include <mosaik/roster.h>
#include <mosaik/text.h>

#define WRITERS_ASK_MS 3000u

struct writers_change {
    const struct mk_reference *old, *new;
    struct mk_peer_list before, after; /* in the two files */
    struct mk_peer_list present;
    struct mk_network *as_operator; /* NULL: the rotation's own network will do */
    bool keeps_log;                 /* the log's changes also apply to the new file's list */
    bool changes_settings;          /* and keeps the data, so other writers are a side effect */
};

/** NULL: the ACL names no keys. */
static const struct mk_peer_list *writers_list_of(const struct mk_acl_composition *acl)
{
    for (size_t i = 0; acl != NULL && i < acl->clauses.n; i++) {
        if (acl->clauses.v[i].tag == mk_acl_clause_PeerList)
            return &acl->clauses.v[i].u.peer_list.peers;
    }
    return mk_acl_first_writers(acl);
}

static int writers_ask_member(struct rotation *r, struct mk_access_view *ret,
                              const struct writers_change *c, struct mk_str route)
{
    const struct mk_id *of = &c->old->deployment;
    const int rv =
        mk_node_ask_access(r->o->network, ret, route, of, WRITERS_ASK_MS, &r->arena, r->fault);

    return rv == MK_EREFUSED && c->as_operator != NULL
               ? mk_node_ask_access(c->as_operator, ret, route, of, WRITERS_ASK_MS, &r->arena,
                                    r->fault)
               : rv;
}

/* No single member is believed. */
static int writers_read(struct rotation *r, const struct rotation_view *v, void *arg)
{
    struct writers_change *c = arg;
    struct mk_id answers[MK_ROSTER_MAX];
    size_t n = 0;

    for (unsigned i = 0; i < v->health.n; i++) {
        struct mk_access_view view;
        size_t same = 1;

        if (mk_survey_member(v->survey, 0, i)->status != 0 ||
            writers_ask_member(r, &view, c, mk_survey_route(v->survey, 0, i)) != 0)
            continue;
        answers[n] = mk_hash(mk_encode_in(&r->arena, &mk_access_view_type, &view));
        for (size_t k = 0; k < n; k++)
            same += mk_id_eq(&answers[k], &answers[n]);
        n++;
        if (2 * same > v->health.n) {
            c->present = (struct mk_peer_list){view.writers.v, view.writers.n};
            return 0;
        }
    }
    return mk_fault(r->fault, MK_ETIMEDOUT, "too few members of %s report the same writers",
                    v->of->label.p);
}

/* Where readers are gated, the question must be the operator's. The rotation's network has only the
 * first key, and a warrant never expires, so another operator signs for a fresh key. */
static int writers_ask(struct rotation *r, struct writers_change *c)
{
    const struct mk_key *key = rotation_key(r, &c->old->operator_);
    const struct coa_contacts *peers = &r->before.file.peers;
    int rv;

    if (key == NULL || mk_peer_eq(&key->peer, mk_network_peer(r->o->network)))
        return rotation_await(r, c->old, writers_read, c);
    MK_TRY(mk_network_open(r->o->loop, &c->as_operator, &(struct mk_network_options){0}, r->fault));
    mk_network_ask_as(c->as_operator, key);
    for (size_t i = 0; i < peers->n; i++)
        mk_network_hint(c->as_operator, peers->v[i].address, NULL);
    rv = rotation_await(r, c->old, writers_read, c);
    mk_network_close(c->as_operator);
    c->as_operator = NULL;
    return rv;
}

/* `compose` lists these by itself, and they change by proposals of their own. */
static bool writers_is_implied(const struct rotation *r, const struct writers_change *c,
                               const struct mk_peer *key)
{
    return mk_opt_peer_is(&c->old->operator_, key) || mk_opt_peer_is(&c->new->operator_, key) ||
           mk_opt_peer_is(&r->o->former_operator, key) || mk_roster_has(&c->old->roster, key) ||
           mk_roster_has(&c->new->roster, key);
}

static int writers_check_key(struct rotation *r, const struct writers_change *c,
                             const struct mk_peer *key)
{
    const bool writes = mk_peer_among(key, c->present.v, c->present.n);
    const bool is_logged = writes != mk_peer_among(key, c->before.v, c->before.n);

    if (writes == mk_peer_among(key, c->after.v, c->after.n) || rotation_is_placeholder(key) ||
        (is_logged ? c->keeps_log : !c->changes_settings || writers_is_implied(r, c, key)))
        return 0;
    return mk_fault(r->fault, MK_EREFUSED,
                    "%s would %s of %s, so nothing was changed; compose it %s --admit %s, and "
                    "change the writers separately",
                    rotation_file_to_edit(r), writes ? "exclude a writer" : "admit another writer",
                    c->old->label.p, writes ? "with" : "without", MK_HEX(key));
}

/** The options of `compose` that give an ACL's kind of writers. */
static const char *writers_kind_of(struct rotation *r, const struct mk_acl_composition *acl)
{
    const struct mk_str *map = mk_acl_map(acl);

    if (map != NULL)
        return mk_arena_printf(&r->arena, "--admit-map %.*s", (int)map->n, map->p);
    return writers_list_of(acl) != NULL ? "neither --admit all nor --admit-map" : "--admit all";
}

int rotation_check_writers(struct rotation *r, const struct rotation_move *m)
{
    const struct coa_component *old = &m->change.before->component;
    const struct coa_component *new = &m->change.after->component;
    const struct mk_peer_list *before = writers_list_of(old->reference.acl);
    const struct mk_peer_list *after = writers_list_of(new->reference.acl);
    const bool is_listed = mk_acl_first_writers(old->reference.acl) != NULL;
    struct writers_change c = {
        &old->reference, &new->reference,
        .keeps_log = m->carries && is_listed && mk_acl_first_writers(new->reference.acl) != NULL,
        .changes_settings = m->carries && !mk_bytes_eq(old->organism->config.content,
                                                       new->organism->config.content)};
    const struct mk_peer_list *const lists[] = {&c.before, &c.present, &c.after};

    if (c.changes_settings &&
        strcmp(writers_kind_of(r, c.old->acl), writers_kind_of(r, c.new->acl)) != 0)
        return mk_fault(r->fault, MK_EREFUSED,
                        "%s would change who may write to %s, so nothing was changed; compose it "
                        "with %s, and change the writers separately",
                        rotation_file_to_edit(r), c.old->label.p, writers_kind_of(r, c.old->acl));
    if (c.changes_settings && mk_acl_gates_readers(c.old->acl) != mk_acl_gates_readers(c.new->acl))
        return mk_fault(r->fault, MK_EREFUSED,
                        "%s would change who may read %s, so nothing was changed; compose it %s "
                        "--public, and change the readers separately",
                        rotation_file_to_edit(r), c.old->label.p,
                        mk_acl_gates_readers(c.old->acl) ? "without" : "with");
    if (before == NULL || after == NULL || (c.keeps_log && !c.changes_settings))
        return 0;
    c.before = c.present = *before;
    c.after = *after;
    if (is_listed)
        MK_TRY(writers_ask(r, &c));
    for (size_t k = 0; k < MK_COUNT(lists); k++) {
        for (size_t i = 0; i < lists[k]->n; i++)
            MK_TRY(writers_check_key(r, &c, &lists[k]->v[i]));
    }
    return 0;
}
