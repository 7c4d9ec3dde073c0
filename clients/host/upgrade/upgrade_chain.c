/* upgrade_chain.c - makes a member run the chain that its owner has agreed to (member_parts.h).
 *
 *   agreed -> compiled -> allowed on the disk -> reopened -> approved in the log
 *
 * A module leaves the chain only after a withdrawal has gone through the log. Until then a member
 * that is behind cannot know that the module has not begun. An owner's refusal does not depend on
 * the log. */
#include "host/upgrade/member_parts.h"

#include <internal/hosted.h>
#include <mosaik/text.h>
#include <mosaik/world.h>

#define CHAIN_STAGGER_NS (400 * MK_MS) /* between the members' turns to reopen */
#define CHAIN_PATIENCE_NS (3 * MK_S)   /* for a quorum without this member, or for a withdrawal */
#define CHAIN_RETRY_NS (15 * MK_S)

static bool chain_eq(struct mk_ids a, struct mk_ids b)
{
    return a.n == b.n && upgrade_common(a, b) == a.n;
}

static struct mk_ids chain_append(struct mk_ids chain, const struct mk_id *module,
                                  struct mk_arena *a)
{
    struct mk_id *v = mk_arena_take(a, (chain.n + 1) * sizeof *v);

    for (size_t i = 0; i < chain.n; i++)
        v[i] = chain.v[i];
    v[chain.n] = *module;
    return (struct mk_ids){v, chain.n + 1};
}

static void chain_note(struct upgrade_round *r, struct mk_ids chain, enum mk_proposal_state state,
                       const char *text)
{
    for (const struct upgrade_offer *o = r->member->offers; o != NULL; o = o->next) {
        if (!o->agreed || !o->verified)
            continue;
        if (mk_id_among(&o->terms.module, chain.v, chain.n))
            mk_proposals_report(r->site->proposals, &o->hash, state, text);
        else
            mk_proposals_note(r->site->proposals, &o->hash,
                              "this node waits, since it can take only one module at a time");
    }
}

static void chain_fail(struct upgrade_round *r, const char *what, const struct mk_fault *why)
{
    struct upgrade_member *m = r->member;

    mk_fault_from(&m->error, 0, why, "%s: %s", what, why->text);
    m->retry_ns = mk_now(r->site->loop) + CHAIN_RETRY_NS;
    upgrade_log(m, /* warning= */ true, "%s; this node tries again", m->error.text);
}

/* --- approving -------------------------------------------------------------------------------- */

static void chain_answered_cb(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                              const struct mk_fault *fault)
{
    struct upgrade_member *m = mk_container_of(x, struct upgrade_member, exec);

    (void)outcome;
    m->submitting = false;
    m->withdrawn = status == 0 && m->withdrawing;
    if (status != MK_EREFUSED)
        return;
    mk_fault_from(&m->error, 0, fault, "the committee refuses this member's vote: %s", fault->text);
    m->retry_ns = m->submitted_ns + CHAIN_RETRY_NS;
}

/* NULL withdraws. */
static void chain_submit(struct upgrade_round *r, const struct coa_code_module *module)
{
    struct upgrade_member *m = r->member;
    struct mk_buf command = {0};

    if (m->submitting)
        return;
    organism_code_put_approval(&command, module);
    m->exec.cb = chain_answered_cb;
    m->withdrawing = module == NULL;
    m->withdrawn = false;
    m->submitted_ns = mk_now(r->site->loop);
    m->submitting =
        mk_hosted_submit(r->site->node, &m->exec, &m->deployment, mk_buf_bytes(&command)) == 0;
    r->busy |= m->submitting;
    mk_buf_done(&command);
}

static void chain_vote(struct upgrade_round *r, const struct upgrade_offer *next)
{
    const struct upgrade_member *m = r->member;
    const size_t n = m->history.modules.n;
    const struct coa_code_module *approved = coa_code_map_approval(&r->map, r->site->self);
    const bool runs =
        next != NULL && m->running.n > n && mk_id_eq(&m->running.v[n], &next->terms.module);

    if (!runs && approved != NULL) {
        chain_submit(r, NULL);
    } else if (runs && (approved == NULL || !coa_code_module_eq(approved, &m->chain[n]))) {
        chain_submit(r, &m->chain[n]);
        chain_note(r, m->running, MK_PROPOSAL_READY,
                   UPGRADE_NOTE_READY ", and approves it in the log");
    } else if (runs) {
        r->busy |= next->missing == 0;
        chain_note(r, m->running, MK_PROPOSAL_READY,
                   next->missing > 0 ? UPGRADE_NOTE_APPROVED ", and waits for more owners"
                                     : UPGRADE_NOTE_APPROVED ", and waits for the other nodes");
    }
}

/* --- compiling and reopening ------------------------------------------------------------------ */

static void chain_stop_preparing(struct upgrade_member *m)
{
    wasm_prepare_end(m->preparation);
    wasm_module_release(m->preparing);
    m->preparation = NULL;
    m->preparing = NULL;
}

static void chain_release(struct upgrade_member *m)
{
    struct wasm_module *const *held = (const void *)m->prepared.p;

    chain_stop_preparing(m);
    for (size_t i = 0; i < m->prepared.n / sizeof(struct wasm_module *); i++)
        wasm_module_release(held[i]);
    mk_buf_done(&m->prepared);
    m->turn_ns = 0;
}

void upgrade_chain_reset(struct upgrade_member *m)
{
    chain_release(m);
    m->submitting = m->withdrawn = false;
}

static bool chain_is_prepared(const struct upgrade_member *m, const struct mk_id *module)
{
    struct wasm_module *const *held = (const void *)m->prepared.p;

    for (size_t i = 0; i < m->prepared.n / sizeof(struct wasm_module *); i++) {
        if (mk_id_eq(&held[i]->id.hash, module))
            return true;
    }
    return mk_id_among(module, m->running.v, m->running.n);
}

/* 0, WASM_PREPARING or an error. */
static int chain_prepare_one(struct upgrade_member *m, const struct mk_id *module,
                             struct mk_fault *reterr)
{
    int rv = 0;

    if (m->preparing != NULL && !mk_id_eq(&m->preparing->id.hash, module))
        chain_stop_preparing(m);
    if (m->preparing == NULL)
        rv = upgrade_load(&m->preparing, &m->places, module, /* linked= */ true, reterr);
    if (rv == 0 && m->preparation == NULL)
        m->preparation = wasm_prepare_begin(m->preparing);
    if (rv == 0)
        rv = wasm_prepare_poll(m->preparation, reterr);
    if (rv == 0) {
        struct wasm_module *held = wasm_module_hold(m->preparing);

        mk_buf_put(&m->prepared, &held, sizeof(struct wasm_module *));
    }
    if (rv != WASM_PREPARING)
        chain_stop_preparing(m);
    return rv;
}

static bool chain_prepare(struct upgrade_round *r, struct mk_ids chain)
{
    struct upgrade_member *m = r->member;
    struct mk_fault why = {{0}};
    const struct mk_id *module = chain.v;
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < chain.n; i++) {
        module = &chain.v[i];
        rv = chain_is_prepared(m, module) ? 0 : chain_prepare_one(m, module, &why);
    }
    if (rv == WASM_PREPARING)
        chain_note(r, chain, MK_PROPOSAL_OPEN, "this node compiles the module");
    else if (rv == MK_ENOTFOUND)
        m->incomplete = *module;
    else if (rv != 0)
        chain_fail(r, "the module cannot be compiled", &why);
    for (struct upgrade_offer *o = m->offers; o != NULL; o = o->next) {
        if (mk_id_eq(&o->terms.module, module) && rv == MK_EMALFORMED)
            o->invalid = m->error;
        if (mk_id_eq(&o->terms.module, module) && rv == MK_ENOTFOUND)
            o->verified = false;
    }
    return rv == 0;
}

/* Owners may all agree at once, so each member waits for a time of its own. */
static bool chain_has_turn(struct upgrade_round *r)
{
    struct upgrade_member *m = r->member;
    const uint64_t now = mk_now(r->site->loop);
    struct mk_member_view view;

    if (r->stopped || !mk_node_member_view(r->site->node, &view, &m->deployment))
        return true;
    if (m->turn_ns == 0) {
        m->turn_ns = now;
        for (size_t i = 0; i < view.roster->peers.n; i++) {
            if (mk_peer_eq(&view.roster->peers.v[i], r->site->self))
                m->turn_ns += i * CHAIN_STAGGER_NS;
        }
    }
    return now >= m->turn_ns && (now >= m->turn_ns + CHAIN_PATIENCE_NS ||
                                 mk_node_can_spare(r->site->node, &m->deployment));
}

/* A chain that does not open is taken back, or the node could not start either. */
static void chain_reopen(struct upgrade_round *r, struct mk_ids chain)
{
    const struct upgrade_node *node = r->node;
    struct upgrade_member *m = r->member;
    const struct mk_ids before = {
        mk_arena_copy(&r->arena, m->running.v, m->running.n * sizeof *m->running.v), m->running.n};
    struct mk_fault why = {{0}};

    if (code_allow_chain(r->node->io, node->config, &m->subject, chain, &why) != 0) {
        chain_fail(r, "the consent cannot be stored", &why);
        return;
    }
    upgrade_log(m, /* warning= */ false, "its %s opens again, with modules up to %.16s",
                m->is_replica ? "replica" : "member", MK_HEX(&chain.v[chain.n - 1]));
    if (node->reopen(node->arg, &m->deployment, &why) != 0) {
        chain_fail(r, "the member does not open with the module", &why);
        if (code_allow_chain(r->node->io, node->config, &m->subject, before, &why) != 0 ||
            node->reopen(node->arg, &m->deployment, &why) != 0)
            node->failed(node->arg, why.text);
    }
    upgrade_chain_reset(m);
}

/* --- which chain ------------------------------------------------------------------------------ */

static unsigned chain_rank(const struct upgrade_round *r, const struct upgrade_offer *o)
{
    return r->stopped && mk_id_eq(&o->terms.module, &r->lacked) ? 2 : o->missing == 0;
}

/* Of two that the owner has agreed to: one that has a quorum, or else the owner's latest. If both
 * have one, all nodes must choose the same, or their approvals may stay split. */
static bool chain_prefers(const struct upgrade_round *r, const struct upgrade_offer *a,
                          const struct upgrade_offer *b)
{
    if (chain_rank(r, a) != chain_rank(r, b))
        return chain_rank(r, a) > chain_rank(r, b);
    if (a->missing > 0)
        return a->decided > b->decided;
    return a->expires_ms != b->expires_ms ? a->expires_ms > b->expires_ms
                                          : mk_id_cmp(&a->hash, &b->hash) > 0;
}

static const struct upgrade_offer *chain_successor(const struct upgrade_round *r,
                                                   const struct mk_id *replaces,
                                                   const struct mk_id *module)
{
    const struct upgrade_offer *best = NULL;

    for (const struct upgrade_offer *o = r->member->offers; o != NULL; o = o->next) {
        if (!o->agreed || !o->verified || !mk_id_eq(&o->terms.replaces, replaces) ||
            (module != NULL && !mk_id_eq(&o->terms.module, module)))
            continue;
        if (best == NULL || chain_prefers(r, o, best))
            best = o;
    }
    return best;
}

static bool chain_is_agreed(const struct upgrade_member *m, const struct mk_id *module)
{
    for (const struct upgrade_offer *o = m->offers; o != NULL; o = o->next) {
        if (o->agreed && mk_id_eq(&o->terms.module, module))
            return true;
    }
    return false;
}

/* Modules have come into force that the chain lacks. */
static struct mk_ids chain_catch_up(struct upgrade_round *r, struct mk_ids allowed)
{
    struct upgrade_member *m = r->member;
    const struct mk_ids history = m->history.modules;
    const size_t had = upgrade_common(history, allowed);
    size_t n = had;

    while (n > 0 && n < history.n && chain_successor(r, &history.v[n - 1], &history.v[n]) != NULL)
        n++;
    r->busy = true;
    if (n > had)
        return (struct mk_ids){history.v, n};
    if (chain_eq(allowed, m->running) && !chain_is_agreed(m, &history.v[had]) &&
        !mk_id_eq(&m->told, &history.v[history.n - 1])) {
        m->told = history.v[history.n - 1];
        upgrade_log(m, /* warning= */ true,
                    "its %s, because the committee now runs a WebAssembly module "
                    "that you have not agreed to; review it with `%s`, and its hash is %s",
                    m->is_replica ? "replica serves no added map or stream" : "member has stopped",
                    r->node->agree_command, MK_HEX(&m->told));
    }
    return allowed;
}

static bool chain_is_refused(const struct upgrade_member *m, const struct mk_id *module)
{
    for (const struct upgrade_offer *o = m->offers; o != NULL; o = o->next) {
        if (o->decided != 0 && !o->agreed && mk_id_eq(&o->terms.module, module))
            return true;
    }
    return false;
}

bool upgrade_chain_must_drop(const struct upgrade_member *m)
{
    const size_t n = m->history.modules.n;

    return m->suspended && n > 0 && n < m->running.n && chain_is_refused(m, &m->running.v[n]) &&
           !chain_is_agreed(m, &m->running.v[n]);
}

/* May a module that is allowed, but neither in force nor next, leave the chain now? */
static bool chain_may_drop(struct upgrade_round *r, const struct mk_id *module,
                           const struct upgrade_offer *next)
{
    const struct upgrade_member *m = r->member;
    const bool refused = chain_is_refused(m, module);

    if (mk_id_among(module, m->running.v, r->n_shared)) {
        if (next != NULL)
            chain_note(r, (struct mk_ids){&next->terms.module, 1}, MK_PROPOSAL_OPEN,
                       "this node waits until the earlier deployment is retired, which runs "
                       "other modules");
        return false;
    }
    if (r->stopped)
        return upgrade_chain_must_drop(m) ||
               (next != NULL && mk_id_eq(&next->terms.module, &r->lacked));
    if (r->shares_chain && next == NULL && !refused && !mk_id_eq(module, &m->history.failed))
        return false; /* the other deployment may have run it */
    if (!m->withdrawn)
        chain_submit(r, NULL);
    r->busy |= m->submitting && refused;
    return m->withdrawn || (refused && m->submitting &&
                            mk_now(r->site->loop) >= m->submitted_ns + CHAIN_PATIENCE_NS);
}

static struct mk_ids chain_wanted(struct upgrade_round *r, struct mk_ids allowed,
                                  const struct upgrade_offer *next)
{
    struct upgrade_member *m = r->member;
    const struct mk_ids history = m->history.modules;
    const struct mk_id *extra = allowed.n > history.n ? &allowed.v[history.n] : NULL;

    if (upgrade_common(history, allowed) < history.n)
        return chain_catch_up(r, allowed);
    if (extra == NULL || (next != NULL && mk_id_eq(extra, &next->terms.module)))
        m->withdrawn = false;
    else if (chain_may_drop(r, extra, next))
        extra = NULL;
    if (extra != NULL)
        return allowed;
    return next != NULL ? chain_append(history, &next->terms.module, &r->arena) : history;
}

/* The chain stays as it is for now. Says why `next` is not approved, unless others do. */
static void chain_note_wait(struct upgrade_round *r, const struct upgrade_offer *next)
{
    const struct upgrade_member *m = r->member;
    const struct mk_ids history = m->history.modules;
    const char *note = UPGRADE_NOTE_READY ", and waits for its committee";
    enum mk_proposal_state state = MK_PROPOSAL_READY;

    if (next == NULL)
        return;
    if (upgrade_common(history, m->running) < history.n) {
        state = MK_PROPOSAL_OPEN;
        note = mk_arena_printf(&r->arena,
                               "this node cannot continue until its owner also accepts the module "
                               "in force, with `coalition host agree NODE %s`",
                               MK_HEX(&next->terms.replaces));
    } else if (mk_id_among(&next->terms.module, m->running.v, m->running.n)
                   ? r->current
                   : r->n_shared > history.n) {
        return; /* see chain_vote() and chain_may_drop() */
    } else {
        r->ready = next;
        if (m->suspended && next->missing > 0)
            note = UPGRADE_NOTE_READY ", and waits for more owners";
        else if (m->suspended && next->awaited.text[0] != '\0')
            note = mk_arena_printf(
                &r->arena, UPGRADE_NOTE_READY ", and keeps the old module stopped; not ready: %s",
                next->awaited.text);
    }
    chain_note(r, (struct mk_ids){&next->terms.module, 1}, state, note);
}

void upgrade_chain_await_log(struct upgrade_round *r)
{
    const struct mk_ids history = r->member->history.modules;

    chain_note_wait(r, chain_successor(r, &history.v[history.n - 1], NULL));
}

void upgrade_chain_work(struct upgrade_round *r)
{
    struct upgrade_member *m = r->member;
    const struct mk_ids history = m->history.modules;
    const struct upgrade_offer *next = chain_successor(r, &history.v[history.n - 1], NULL);
    struct mk_ids allowed = m->running, wanted;
    struct mk_fault why = {{0}};

    if (mk_now(r->site->loop) < m->retry_ns) {
        chain_note(r, next != NULL ? (struct mk_ids){&next->terms.module, 1} : history,
                   MK_PROPOSAL_OPEN, m->error.text);
        return;
    }
    /* Only then does somebody else change the record: the owner, with `host agree`. */
    if (r->stopped &&
        code_allowed(r->node->io, &allowed, r->node->config, &m->subject, &r->arena, &why) != 0) {
        chain_fail(r, "the allowed modules cannot be read", &why);
        return;
    }
    if (allowed.n == 0)
        allowed = m->running;
    wanted = chain_wanted(r, allowed, next);
    if (r->current)
        chain_vote(r, next);
    if (chain_eq(wanted, m->running)) {
        chain_release(m);
        chain_note_wait(r, next);
        return;
    }
    r->busy = true;
    if (chain_prepare(r, wanted) && chain_has_turn(r))
        chain_reopen(r, wanted);
}

void upgrade_chain_follow_record(struct upgrade_round *r)
{
    struct upgrade_member *m = r->member;
    struct mk_ids allowed = {0};

    if (mk_now(r->site->loop) < m->retry_ns ||
        code_allowed(r->node->io, &allowed, r->node->config, &m->subject, &r->arena, NULL) != 0 ||
        allowed.n == 0 || chain_eq(allowed, m->running))
        return;
    r->busy = true;
    if (chain_prepare(r, allowed))
        chain_reopen(r, allowed);
}
