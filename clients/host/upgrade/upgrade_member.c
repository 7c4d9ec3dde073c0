/* upgrade_member.c - the node's members that run a module, and their histories (member_parts.h). */
#include "host/upgrade/member_parts.h"

#include <internal/hosted.h>
#include <mosaik/text.h>
#include <mosaik/world.h>

#include <stdarg.h>
#include <stdio.h>

#define MEMBER_PROOF_MS 3000u           /* for each step of reading the committee's code map */
#define MEMBER_PROVE_SOON_NS (2 * MK_S) /* while the map does not explain why it has stopped */
#define MEMBER_PROVE_LATER_NS (20 * MK_S)
#define MEMBER_RETRY_NS (60 * MK_S)

struct upgrade_members {
    struct upgrade_node node;
    struct upgrade_member *all;
    bool swept; /* since a proposal last ended, or a chain changed */
};

void upgrade_log(const struct upgrade_member *m, bool warning, const char *fmt, ...)
{
    char text[512];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    io_log(m->places.io, &(struct mk_log_line){"upgrade", mk_str_of(m->label), warning, text});
}

/* --- the list --------------------------------------------------------------------------------- */

struct upgrade_members *upgrade_members_new(const struct upgrade_node *node)
{
    struct upgrade_members *u = mk_alloc(sizeof *u);

    u->node = *node;
    return u;
}

static bool member_drop_unseen(struct upgrade_member *m)
{
    bool dropped = false;

    for (struct upgrade_offer **at = &m->offers; *at != NULL;) {
        struct upgrade_offer *o = *at;

        if (o->seen) {
            o->seen = false;
            at = &o->next;
        } else {
            *at = o->next;
            mk_free(o);
            dropped = true;
        }
    }
    return dropped;
}

void upgrade_members_free(struct upgrade_members *u)
{
    while (u != NULL && u->all != NULL) {
        struct upgrade_member *m = u->all;

        u->all = m->next;
        while (m->offers != NULL)
            member_drop_unseen(m);
        upgrade_chain_reset(m);
        code_fetch_done(&m->fetch);
        mk_arena_done(&m->history_arena);
        mk_arena_done(&m->arena);
        mk_free(m);
    }
    mk_free(u);
}

static struct upgrade_member *member_find(const struct upgrade_members *u,
                                          const struct mk_id *deployment)
{
    struct upgrade_member *m = u->all;

    while (m != NULL && !mk_id_eq(&m->deployment, deployment))
        m = m->next;
    return m;
}

static struct upgrade_member *member_add(struct upgrade_members *u,
                                         const struct mk_component_options *o,
                                         const struct mk_id *first)
{
    struct upgrade_member *m = mk_alloc(sizeof *m);

    *m = (struct upgrade_member){u->all, o->deployment, {o->stable_id, *first, o->deployment}};
    m->places.io = u->node.io;
    m->history =
        upgrade_history_read(u->node.io, u->node.config, &o->deployment, &m->history_arena);
    u->all = m;
    return m;
}

void upgrade_members_note(struct upgrade_members *u, const struct mk_component_options *o,
                          struct mk_opt_id from)
{
    const struct coa_code_module *chain;
    const size_t n = organism_code_chain(o->machine, &chain);
    struct upgrade_member *m = n > 0 ? member_find(u, &o->deployment) : NULL;
    struct mk_str *addresses;
    struct mk_id *hashes;

    if (n == 0)
        return;
    if (m == NULL)
        m = member_add(u, o, &chain[0].file.hash);
    mk_arena_done(&m->arena);
    m->label = mk_arena_str(&m->arena, o->label).p;
    m->from = from;
    m->is_replica = o->replica;
    m->chain = mk_arena_copy(&m->arena, chain, n * sizeof *chain);
    hashes = mk_arena_take(&m->arena, n * sizeof *hashes);
    for (size_t i = 0; i < n; i++)
        hashes[i] = chain[i].file.hash;
    m->running = (struct mk_ids){hashes, n};
    m->addresses = addresses = mk_arena_take(&m->arena, (o->n_addresses + 1) * sizeof *addresses);
    for (m->n_addresses = 0; m->n_addresses < o->n_addresses; m->n_addresses++)
        addresses[m->n_addresses] = mk_arena_str(&m->arena, o->addresses[m->n_addresses]);
    m->prove_ns = 0;
    m->suspended = false;
    u->swept = false;
}

void upgrade_members_added(struct upgrade_members *u, struct mk_node *n,
                           const struct mk_id *deployment)
{
    struct upgrade_member *m = member_find(u, deployment);
    const struct mk_id *module =
        m != NULL ? upgrade_apply_withdrawals(n, &u->node, u->all, m) : NULL;

    if (m != NULL)
        mk_node_recall_roster(n, deployment);
    if (module != NULL)
        upgrade_suspend(n, m, module);
}

const char *upgrade_members_label(const struct upgrade_members *u, const struct mk_id *deployment)
{
    const struct upgrade_member *m = member_find(u, deployment);

    return m != NULL && !m->is_replica ? m->label : NULL;
}

void upgrade_members_offer(struct upgrade_members *u, const struct mk_proposal_view *v,
                           const struct mk_peer *self)
{
    const struct mk_proposal_header *h = &v->record.header;
    const struct mk_proposal_decision *d = mk_proposal_decision_of(&v->record, self);
    struct upgrade_member *m = member_find(u, &h->committees.v[0].deployment);
    struct upgrade_offer **at;
    struct upgrade_terms terms;

    if (m == NULL || m->is_replica || upgrade_terms_read(&terms, h, NULL) != 0)
        return;
    for (at = &m->offers; *at != NULL && !mk_id_eq(&(*at)->hash, &v->hash);)
        at = &(*at)->next;
    if (*at == NULL) {
        *at = mk_alloc(sizeof **at);
        **at = (struct upgrade_offer){NULL, v->hash, terms, h->proposer, h->expires_ms};
    }
    (*at)->decided = d != NULL ? mk_max(d->number, 1) : 0;
    (*at)->agreed = d != NULL && d->agrees;
    (*at)->missing = v->missing;
    (*at)->seen = true;
}

/* --- deleting modules that never came into force ---------------------------------------------- */

static void member_put_ids(struct mk_buf *out, struct mk_ids ids)
{
    mk_buf_put(out, ids.v, ids.n * sizeof *ids.v);
}

static struct mk_ids member_ids_in(const struct mk_buf *b)
{
    return (struct mk_ids){(const void *)b->p, b->n / sizeof(struct mk_id)};
}

static void member_sweep(const struct upgrade_members *u)
{
    bool knows_all = u->node.has_all_members(u->node.arg);
    struct mk_buf in_force = {0}, wanted = {0};
    struct mk_arena a = {0};

    for (const struct upgrade_member *m = u->all; m != NULL; m = m->next) {
        struct mk_ids allowed = {0};

        knows_all &= code_allowed(u->node.io, &allowed, u->node.config, &m->subject, &a, NULL) == 0;
        member_put_ids(&in_force, m->history.modules);
        member_put_ids(&wanted, allowed);
        member_put_ids(&wanted, m->running);
        for (const struct upgrade_offer *o = m->offers; o != NULL; o = o->next)
            member_put_ids(&wanted, (struct mk_ids){&o->terms.module, 1});
    }
    upgrade_sweep(
        u->node.io, u->node.config,
        &(struct upgrade_needs){member_ids_in(&in_force), member_ids_in(&wanted), knows_all});
    mk_buf_done(&in_force);
    mk_buf_done(&wanted);
    mk_arena_done(&a);
}

/* --- the history ------------------------------------------------------------------------------ */

static void member_take_history(struct upgrade_round *r, const struct code_map *map)
{
    struct upgrade_member *m = r->member;
    struct mk_arena arena = {0};
    const struct upgrade_history h = upgrade_history_of(map, &arena);
    struct mk_fault why = {{0}};

    if (upgrade_history_eq(&h, &m->history)) {
        mk_arena_done(&arena);
        return;
    }
    if (upgrade_history_write(r->node->io, r->node->config, &m->deployment, &h, &why) != 0)
        upgrade_log(m, /* warning= */ true, "%s; fix that, and restart the node", why.text);
    mk_arena_done(&m->history_arena);
    m->history_arena = arena;
    m->history = h;
}

static int member_fetch_map(struct upgrade_round *r, struct code_map *ret,
                            struct mk_reference reference)
{
    struct mk_bond *bond = NULL;
    int rv;

    reference.addresses = r->member->addresses;
    reference.n_addresses = r->member->n_addresses;
    rv = mk_bond_open(mk_node_network(r->site->node), &bond, &reference, NULL);
    if (rv == 0)
        rv = mk_bond_wait(bond, MEMBER_PROOF_MS, NULL);
    if (rv == 0)
        rv = organism_code_fetch(bond, ret, 0, MEMBER_PROOF_MS, &r->arena, NULL);
    mk_bond_close(bond);
    return rv;
}

/* A stopped member learns nothing more from its log, and several upgrades may have passed. */
static void member_prove(struct upgrade_round *r, const struct mk_reference *reference)
{
    struct upgrade_member *m = r->member;
    const struct mk_ids *known = &m->history.modules;
    struct code_map map;
    bool explained;

    if (mk_now(r->site->loop) < m->prove_ns)
        return;
    if (member_fetch_map(r, &map, *reference) == 0 && map.n_periods >= mk_max(known->n, 1))
        member_take_history(r, &map);
    explained = m->suspended || mk_id_among(&r->lacked, known->v, known->n);
    m->prove_ns =
        mk_now(r->site->loop) + (explained ? MEMBER_PROVE_LATER_NS : MEMBER_PROVE_SOON_NS);
}

/* --- a round ---------------------------------------------------------------------------------- */

static void member_find_sharers(const struct upgrade_members *u, struct upgrade_round *r)
{
    const struct upgrade_member *m = r->member;

    for (const struct upgrade_member *x = u->all; x != NULL; x = x->next) {
        if (x == m || x->is_apart || !mk_id_eq(&x->subject.stable_id, &m->subject.stable_id) ||
            !mk_id_eq(&x->subject.first, &m->subject.first))
            continue;
        r->shares_chain = true;
        r->n_shared = mk_max(r->n_shared, upgrade_common(x->history.modules, m->running));
    }
}

/* Its log needs these modules for good, whichever a successor takes. */
static void member_set_apart(const struct upgrade_members *u, struct upgrade_member *m,
                             uint64_t now)
{
    struct mk_fault why = {{0}};

    if (m->is_apart || now < m->retry_ns)
        return;
    m->is_apart = code_allow_apart(u->node.io, u->node.config, &m->subject, m->running, &why) == 0;
    if (m->is_apart)
        return;
    m->retry_ns = now + MEMBER_RETRY_NS;
    upgrade_log(m, /* warning= */ true, "its modules cannot be recorded: %s", why.text);
}

/* A replica takes no part in proposals, so it misses every upgrade. It needs consent like a member,
 * because the node would run the allowed chain if it became one. */
static bool member_work_as_replica(struct upgrade_round *r, const struct mk_member_view *view)
{
    const struct upgrade_member *m = r->member;
    const struct mk_ids *known = &m->history.modules;
    size_t had;

    if (organism_code_read(&r->map, view->machine, view->copy, &r->arena) &&
        r->map.n_periods >= mk_max(known->n, 1))
        member_take_history(r, &r->map);
    had = upgrade_common(*known, m->running);
    r->stopped = had < known->n;
    if (r->stopped) {
        r->lacked = known->v[had];
        upgrade_offers_work(r, /* retired= */ false);
        upgrade_chain_work(r);
    }
    mk_arena_done(&r->arena);
    return r->busy;
}

static bool member_work(struct upgrade_members *u, struct upgrade_member *m,
                        const struct proposal_site *s)
{
    struct upgrade_round r = {&u->node, s, m};
    struct mk_member_view view;
    struct mk_hosted hosted;

    if (!mk_node_member_view(s->node, &view, &m->deployment))
        return false;
    m->places = (struct code_places){u->node.io, u->node.config, NULL, s->loop, m->deployment};
    if (view.copy != NULL)
        return member_work_as_replica(&r, &view);
    if (view.retired && !view.withholds && m->running.n > 1)
        member_set_apart(u, m, mk_now(s->loop));
    member_find_sharers(u, &r);
    r.lacked = view.lacked;
    r.stopped = !mk_id_is_zero(&r.lacked);
    r.current = !view.withholds && mk_hosted_state(s->node, &hosted, &m->deployment) &&
                !hosted.replaying &&
                organism_code_read(&r.map, hosted.machine, hosted.surfaces, &r.arena) &&
                r.map.n_periods > 0;
    if (r.current)
        member_take_history(&r, &r.map);
    else if (r.stopped && !upgrade_chain_must_drop(m))
        member_prove(&r, &view.reference);
    upgrade_offers_work(&r, view.retired);
    if (!view.retired && (r.current || r.stopped) && m->history.modules.n > 0)
        upgrade_chain_work(&r);
    else if (!view.retired && m->history.modules.n > 0)
        upgrade_chain_await_log(&r);
    else if (m->history.modules.n == 0 && !mk_hosted_state(s->node, &hosted, &m->deployment))
        upgrade_chain_follow_record(&r);
    upgrade_suspend_work(&r, u->all);
    mk_arena_done(&r.arena);
    return r.busy;
}

bool upgrade_members_work(struct upgrade_members *u, const struct proposal_site *s)
{
    bool busy = false;

    for (struct upgrade_member *m = u->all; m != NULL; m = m->next)
        u->swept &= !member_drop_unseen(m);
    /* Before the loop runs: a proposal that arrives then would not protect its module yet. */
    if (!u->swept && u->all != NULL)
        member_sweep(u);
    u->swept = true;
    for (struct upgrade_member *m = u->all; m != NULL; m = m->next)
        busy |= member_work(u, m, s);
    return busy;
}
