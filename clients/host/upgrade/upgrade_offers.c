/* upgrade_offers.c - a member's open proposals, and fetching their modules (member_parts.h).
 *
 * A module is fetched before consent, since its owner must be shown the real file, and the proposer
 * may be gone by then. It is only stored and parsed. Of each proposer, only the oldest proposal is
 * fetched unasked, which bounds what one of them can put on the disk. */
#include "host/upgrade/member_parts.h"

#include <mosaik/text.h>

#define OFFERS_STALL_MS 3000u /* after which another module gets its turn */

static bool offers_is_in_force(const struct upgrade_member *m, const struct mk_id *module)
{
    return mk_id_among(module, m->history.modules.v, m->history.modules.n);
}

/* --- fetching --------------------------------------------------------------------------------- */

static bool offers_is_fetching(const struct upgrade_member *m, const struct mk_id *module)
{
    return m->fetch.impl != NULL && (module == NULL || mk_id_eq(&m->fetch.hash, module));
}

static bool offers_find_cb(struct code_fetch *x, struct mk_buf *out, const struct mk_id *hash)
{
    const struct upgrade_member *m = mk_container_of(x, struct upgrade_member, fetch);

    return code_find(out, &m->places, hash, NULL) == 0;
}

static bool offers_needs(const struct upgrade_member *m, const struct mk_id *module)
{
    for (const struct upgrade_offer *o = m->offers; o != NULL; o = o->next) {
        if (mk_id_eq(&o->terms.module, module))
            return true;
    }
    return offers_is_in_force(m, module);
}

static void offers_fetched_cb(struct code_fetch *x, int status, const struct mk_fault *fault)
{
    struct upgrade_member *m = mk_container_of(x, struct upgrade_member, fetch);
    struct mk_fault why = {{0}};

    for (struct upgrade_offer *o = m->offers; o != NULL; o = o->next) {
        if (status != 0 && status != MK_ETIMEDOUT && mk_id_eq(&o->terms.module, &x->hash))
            o->invalid = *fault;
    }
    if (status == 0 && offers_needs(m, &x->hash) &&
        (upgrade_keep_proposed(m->places.io, m->places.node_file, mk_buf_bytes(&x->interpreter),
                               &why) != 0 ||
         upgrade_keep_proposed(m->places.io, m->places.node_file, mk_buf_bytes(&x->module), &why) !=
             0))
        upgrade_log(m, /* warning= */ true, "the module %.16s is not stored: %s", MK_HEX(&x->hash),
                    why.text);
    if (status == 0 && mk_id_eq(&m->incomplete, &x->hash))
        m->incomplete = MK_ZERO_ID;
    code_fetch_done(x);
}

static void offers_put_peer(struct mk_buf *peers, const struct mk_peer *peer, struct mk_arena *a)
{
    const struct mk_str text = mk_arena_str(a, mk_str_of(MK_HEX(peer)));

    mk_buf_put(peers, &text, sizeof text);
}

static void offers_start_fetch(struct upgrade_round *r, const struct mk_id *module)
{
    struct upgrade_member *m = r->member;
    struct mk_member_view view;
    struct mk_buf peers = {0};

    if (!mk_node_member_view(r->site->node, &view, &m->deployment))
        return;
    for (const struct upgrade_offer *o = m->offers; o != NULL; o = o->next) {
        if (mk_id_eq(&o->terms.module, module))
            offers_put_peer(&peers, &o->proposer, &r->arena);
    }
    for (size_t i = 0; i < view.roster->peers.n; i++)
        offers_put_peer(&peers, &view.roster->peers.v[i], &r->arena);
    mk_buf_put(&peers, m->addresses, m->n_addresses * sizeof *m->addresses);
    m->fetch = (struct code_fetch){{mk_node_network(r->site->node), NULL, m->deployment,
                                    (const void *)peers.p, peers.n / sizeof(struct mk_str)},
                                   *module,
                                   proposal_site_present(r->site)->hosts,
                                   offers_find_cb,
                                   offers_fetched_cb};
    code_fetch_start(&m->fetch, OFFERS_STALL_MS);
    mk_buf_done(&peers);
}

static bool offers_is_first_of_proposer(const struct upgrade_member *m,
                                        const struct upgrade_offer *o)
{
    for (const struct upgrade_offer *x = m->offers; x != o; x = x->next) {
        if (mk_peer_eq(&x->proposer, &o->proposer) && !offers_is_in_force(m, &x->terms.module))
            return false;
    }
    return true;
}

static bool offers_is_stored(struct upgrade_round *r, const struct mk_id *module)
{
    return io_has(r->node->io, code_path(&r->arena, r->node->config, module));
}

/* lacking has the modules of proposals. */
static void offers_fetch_one(struct upgrade_round *r, struct mk_buf *lacking)
{
    struct upgrade_member *m = r->member;
    const struct mk_ids history = m->history.modules;
    const struct mk_id *v;

    for (size_t i = upgrade_common(history, m->running); i < history.n; i++) {
        if (mk_id_eq(&history.v[i], &m->incomplete) || !offers_is_stored(r, &history.v[i]))
            mk_buf_put(lacking, &history.v[i], sizeof *history.v);
    }
    v = (const void *)lacking->p;
    r->busy |= lacking->n > 0 && r->stopped;
    if (lacking->n > 0 && !offers_is_fetching(m, NULL))
        offers_start_fetch(r, &v[m->fetches++ % (lacking->n / sizeof *v)]);
}

/* --- verifying and ending --------------------------------------------------------------------- */

static void offers_verify(struct upgrade_round *r, struct upgrade_offer *o)
{
    const struct code_places *at = &r->member->places;
    struct wasm_module *older = NULL, *newer = NULL;
    struct mk_fault why = {{0}};
    int rv;

    if (!offers_is_stored(r, &o->terms.module) ||
        !offers_is_in_force(r->member, &o->terms.replaces))
        return;
    rv = upgrade_load(&newer, at, &o->terms.module, /* linked= */ true, &why);
    if (rv == 0)
        rv = upgrade_load(&older, at, &o->terms.replaces, /* linked= */ false, &why);
    if (rv == 0)
        rv = upgrade_check_fit(older, newer, r->member->history.modules, &why);
    if (rv == 0 &&
        code_offer(r->node->io, at->node_file, &at->deployment, &o->terms.module, &why) != 0)
        upgrade_log(r->member, /* warning= */ true, "the module is not passed on: %s", why.text);
    o->verified = rv == 0;
    if (rv != 0 && rv != MK_ENOTFOUND && rv != MK_EIO)
        o->invalid = why;
    wasm_module_release(older);
    wasm_module_release(newer);
}

/* NULL while it is open. */
static const char *offers_outcome(struct upgrade_round *r, bool *ret_is_done,
                                  const struct upgrade_offer *o, bool retired)
{
    const struct upgrade_member *m = r->member;
    const struct upgrade_history *h = &m->history;

    for (size_t i = upgrade_common(h->modules, m->running); i-- > 0;) {
        *ret_is_done = mk_id_eq(&m->running.v[i], &o->terms.module);
        if (*ret_is_done)
            return mk_arena_printf(&r->arena, "revision %u is in force", m->chain[i].revision);
    }
    if (offers_is_in_force(m, &o->terms.module))
        return NULL;
    if (retired)
        return "the deployment is retired";
    if (offers_is_in_force(m, &o->terms.replaces) &&
        !mk_id_eq(&o->terms.replaces, &h->modules.v[h->modules.n - 1]))
        return "another module has come into force meanwhile";
    if (mk_id_eq(&h->failed, &o->terms.module) && h->failed_ms > 0 &&
        h->failed_ms != o->terms.retries_ms)
        return "its `upgrade` rule failed, so the old module stays in force; "
               "`coalition check upgrade` shows why. A corrected module may "
               "have the same revision";
    if (o->invalid.text[0] != '\0')
        return o->invalid.text;
    return NULL;
}

static const char *offers_why_lacking(struct upgrade_round *r, const struct upgrade_offer *o)
{
    const struct upgrade_member *m = r->member;

    if (!o->agreed && !offers_is_first_of_proposer(m, o))
        return "its proposer must first cancel an earlier proposal";
    if (offers_is_fetching(m, &o->terms.module))
        return mk_arena_printf(&r->arena, "this node %s", code_fetch_progress(&m->fetch).text);
    return NULL;
}

static void offers_examine(struct upgrade_round *r, struct upgrade_offer *o, struct mk_buf *lacking)
{
    const struct upgrade_member *m = r->member;
    const char *note = NULL;

    if (o->verified && !o->agreed) {
        note = offers_is_in_force(m, &o->terms.module)
                   ? "it is in force, and this node's member waits for its owner to agree"
                   : "this node has the module, and runs it only if its owner agrees";
    } else if (!o->verified && !offers_is_in_force(m, &o->terms.replaces)) {
        note = UPGRADE_NOTE_LACKS "it replaces a module that this node has not seen in force";
    } else if (!o->verified) {
        note = offers_why_lacking(r, o);
        note = note != NULL ? mk_arena_printf(&r->arena, UPGRADE_NOTE_LACKS "%s", note) : NULL;
        if (o->agreed || offers_is_first_of_proposer(m, o))
            mk_buf_put(lacking, &o->terms.module, sizeof o->terms.module);
    }
    if (note != NULL)
        mk_proposals_report(r->site->proposals, &o->hash,
                            o->verified ? MK_PROPOSAL_OPEN : MK_PROPOSAL_LACKS_MODULE, note);
}

void upgrade_offers_work(struct upgrade_round *r, bool retired)
{
    struct mk_buf lacking = {0};

    for (struct upgrade_offer *o = r->member->offers; o != NULL; o = o->next) {
        bool is_done = false;
        const char *outcome;

        if (!o->verified)
            offers_verify(r, o);
        outcome = offers_outcome(r, &is_done, o, retired);
        if (outcome == NULL) {
            offers_examine(r, o, &lacking);
            continue;
        }
        if (is_done)
            mk_proposals_end(r->site->proposals, &o->hash, outcome);
        else
            mk_proposals_fail(r->site->proposals, &o->hash, outcome);
        o->agreed = false;
    }
    offers_fetch_one(r, &lacking);
    mk_buf_done(&lacking);
}
