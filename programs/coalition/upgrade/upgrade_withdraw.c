/* upgrade_withdraw.c - see upgrade.h. The decision is a file in the node's directory, so it also
 * works while the node is down or does not answer. */
#include "agent.h"
#include "host/code/hosted_code.h"
#include "host/code/withdrawn.h"
#include "node/host_owner.h"
#include "prompt.h"
#include "target.h"
#include "upgrade/upgrade.h"

#include "wasm/rollback.h"

#include <internal/peer_status.h>
#include <internal/os.h>
#include <mosaik/text.h>

#include <stdio.h>
#include <string.h>
#include <strings.h>

/** A member of the node, with a module that it runs or has stopped at. */
struct withdraw_member {
    const struct present_component *component;
    struct mk_id module;
    bool is_known; /* the node has reported the next two */
    size_t others; /* members that it is linked to */
    size_t quorum;
};

struct withdrawing {
    struct host_owner *owner;
    const struct upgrade_missed_options *o;
    struct withdraw_member *v;
    size_t n;
    struct withdraw_member later; /* has replaced the module that HASH names */
    FILE *out;
    struct mk_arena arena;
};

void upgrade_put_withdrawal(struct mk_buf *out, const char *config, const struct mk_id *module)
{
    if (code_is_withdrawn(program_io(), config, module))
        mk_buf_put_str(
            out,
            "You have withdrawn consent from the old module. If you and a quorum agree, your node\n"
            "runs it again once their nodes are ready, up to the entry at which the new one "
            "begins.\n");
}

/* The withdrawn module may itself be a rollback, so the origins are compared. */
void upgrade_put_withdrawn_rules(struct mk_buf *out, const char *config, struct mk_ids history,
                                 const struct wasm_module *newer)
{
    const struct code_places at = {program_io(), .node_file = config};
    const struct mk_id rules = wasm_origin_of(newer).hash;

    for (size_t i = 0; i < history.n; i++) {
        struct mk_id origin = history.v[i];
        struct wasm_module *m = NULL;
        struct mk_fault unused;

        if (!code_is_withdrawn(at.io, config, &history.v[i]))
            continue;
        if (upgrade_load(&m, &at, &history.v[i], /* linked= */ false, &unused) == 0)
            origin = wasm_origin_of(m).hash;
        wasm_module_release(m);
        if (mk_id_eq(&origin, &rules))
            mk_buf_printf(
                out,
                "WARNING:  you have withdrawn consent from these rules, as the module %.16s.\n"
                "          If you agree, your node runs them again.\n",
                MK_HEX(&history.v[i]));
    }
}

static bool withdraw_is_stored(const struct withdrawing *w, const struct mk_id *module)
{
    return code_is_withdrawn(program_io(), w->owner->site.config, module);
}

/* --- which members ---------------------------------------------------------------------------- */

static bool withdraw_is_meant(const struct withdrawing *w, const struct mk_id *module)
{
    const char *digits = w->o->digits;

    if (digits == NULL)
        return withdraw_is_stored(w, module);
    return strncasecmp(MK_HEX(module), digits, strlen(digits)) == 0 &&
           (w->o->refuse || withdraw_is_stored(w, module));
}

/* Without a history, as after a restore, any allowed module may be the one in force. */
static void withdraw_find(struct withdrawing *w, const struct present_component *c)
{
    const char *config = w->owner->site.config;
    struct hosted_code code;
    struct mk_ids chain;
    size_t begun;

    if (c->replica || c->kind != NULL ||
        !hosted_code_read(program_io(), &code, config, c->file, &w->arena) ||
        hosted_code_chain(&chain, &code, c->release != NULL, &w->arena, NULL) != 0)
        return;
    begun = upgrade_common(
        upgrade_history_read(program_io(), config, &c->deployment, &w->arena).modules, chain);
    for (size_t i = 0; i < chain.n; i++) {
        if (!withdraw_is_meant(w, &chain.v[i]))
            continue;
        if (i + 1 < begun) {
            w->later = (struct withdraw_member){c, chain.v[begun - 1]};
        } else if (i + 1 == begun || begun == 0 || withdraw_is_stored(w, &chain.v[i])) {
            w->v[w->n++] = (struct withdraw_member){c, chain.v[i]};
            return;
        }
    }
}

/* --- what the node says ----------------------------------------------------------------------- */

/* Given; NULL: it does not answer. */
static struct mk_peer_status *withdraw_ask_status(const struct withdrawing *w)
{
    const struct mk_proposals_client *c = &w->owner->client;
    struct mk_peer_status *status;

    (void)mk_peer_status_ask(c->network, &status, c->address, c->timeout_ms, NULL);
    return status;
}

static bool withdraw_runs(const struct mk_peer_status *status, const struct withdraw_member *m)
{
    const struct mk_reported_code *code = mk_peer_code(status, &m->component->deployment);

    return code != NULL && code->problem == NULL;
}

static void withdraw_count(struct withdraw_member *io, const struct mk_peer_status *status,
                           const struct mk_peer *self)
{
    const struct mk_component_status *c = mk_peer_component(status, &io->component->deployment);

    if (c == NULL || !withdraw_runs(status, io))
        return;
    io->is_known = true;
    io->others = 0;
    for (size_t i = 0; i < c->n_links; i++)
        io->others += c->links[i].is_linked && !mk_peer_eq(&c->links[i].peer, self) &&
                      mk_component_lists(c, &c->links[i].peer);
    io->quorum = mk_max(c->trust.quorum, c->roster.n / 2 + 1);
}

/* The open proposal to replace the module that the owner has agreed to; NULL: there is none. */
static const struct mk_proposal_view *withdraw_replacement(struct withdrawing *w)
{
    struct mk_proposal_views all = {0};
    struct upgrade_terms t;
    struct mk_fault unused;

    if (mk_proposals_list(&w->owner->client, &all, &w->arena, &unused) != 0)
        return NULL;
    for (size_t i = 0; i < all.n; i++) {
        const struct mk_proposal_record *r = &all.v[i].record;

        if (!all.v[i].ended && upgrade_terms_read(&t, &r->header, &unused) == 0 &&
            mk_id_eq(&t.replaces, &w->v->module) && mk_proposal_agreed_by(r, w->owner->site.self))
            return &all.v[i];
    }
    return NULL;
}

static int withdraw_await(struct withdrawing *w, uint32_t timeout_ms)
{
    const uint64_t deadline = deadline_in(timeout_ms);
    const struct mk_proposal_view *next = withdraw_replacement(w);

    if (next != NULL)
        (void)fprintf(w->out,
                      "You have agreed to replace this module. With a quorum for that, your node "
                      "runs it until\n"
                      "the new one begins. To prevent that too:\n  %s %s --refuse\n",
                      target_fill("coalition host agree @", w->owner->dir), MK_HEX(&next->hash));
    if (next != NULL && next->missing == 0)
        return 0;
    do {
        struct mk_peer_status *status = withdraw_ask_status(w);
        bool runs = status == NULL;

        for (size_t i = 0; i < w->n; i++)
            runs |= withdraw_runs(status, &w->v[i]);
        mk_peer_status_free(status);
        if (!runs) {
            (void)fputs("Your node has stopped the module. Its other components continue.\n",
                        w->out);
            return 0;
        }
        host_owner_pause(w->owner);
    } while (left_until(deadline) > 1);
    return complain(STATUS_TIMEOUT, "the withdrawal is stored, but your node has not stopped the "
                                    "module yet; restart it with this release");
}

/* --- deciding --------------------------------------------------------------------------------- */

static void withdraw_print_cost(const struct withdrawing *w, const struct withdraw_member *m)
{
    (void)fprintf(w->out, "%s runs the module %s\n", m->component->name, MK_HEX(&m->module));
    if (!m->is_known)
        (void)fputs(
            "  Your member is not running, so it cannot tell whether the others have a quorum.\n",
            w->out);
    else if (m->others >= m->quorum)
        (void)fprintf(
            w->out,
            "  It continues without your node: %zu other members are up, and its quorum is %zu.\n",
            m->others, m->quorum);
    else
        (void)fprintf(w->out,
                      "  WARNING: it LOSES ITS QUORUM without your node, and stops for everybody.\n"
                      "  Members left: %zu; needed: %zu. The owners can still replace the module "
                      "with `coalition upgrade`.\n",
                      m->others, m->quorum);
}

static void withdraw_print_state(const struct withdrawing *w, const struct withdraw_member *m)
{
    (void)fprintf(w->out,
                  "You have withdrawn consent from the module of %s. To run it again:\n  %s %s\n",
                  m->component->name, target_fill("coalition host agree @", w->owner->dir),
                  MK_HEX(&m->module));
}

static int withdraw_store(const struct withdrawing *w)
{
    const struct upgrade_missed_options *o = w->o;
    struct mk_fault why = {{0}};

    for (size_t i = 1; i < w->n; i++) {
        if (!mk_id_eq(&w->v[i].module, &w->v->module))
            return complain(STATUS_USAGE, "several modules begin with %s; give the whole hash",
                            o->digits);
    }
    flush_output();
    if (!o->is_whole && !o->yes && (o->json || !mk_os_is_interactive()))
        return complain(STATUS_USAGE, "nothing was stored: give the whole hash, or add --yes");
    if (!o->is_whole && !o->yes &&
        !coa_prompt_ask(stdin, o->refuse ? "Stop it on your node?" : "Run it again?"))
        return complain(STATUS_CHECK, "nothing was stored");
    return complain_of(
        code_set_withdrawn(program_io(), w->owner->site.config, &w->v->module, o->refuse, &why),
        &why);
}

static int withdraw_refuse(struct withdrawing *w, uint32_t timeout_ms)
{
    struct mk_peer_status *node = withdraw_ask_status(w);
    const bool answers = node != NULL;
    int status;

    for (size_t i = 0; i < w->n; i++) {
        withdraw_count(&w->v[i], node, w->owner->site.self);
        withdraw_print_cost(w, &w->v[i]);
    }
    mk_peer_status_free(node);
    status = withdraw_store(w);
    if (status != 0)
        return status;
    withdraw_print_state(w, w->v);
    if (answers)
        return withdraw_await(w, timeout_ms);
    (void)fputs("Your node does not answer. It will not run the module when it starts.\n", w->out);
    return 0;
}

static int withdraw_agree_again(const struct withdrawing *w)
{
    const int status = withdraw_store(w);

    for (size_t i = 0; status == 0 && i < w->n; i++)
        (void)fprintf(w->out, "You agree again, and %s catches up.\n", w->v[i].component->name);
    return status;
}

static json_t *withdraw_json(const struct withdrawing *w, const struct withdraw_member *m)
{
    return json_pack("{s:o, s:s, s:b, s:o?}", "hash", json_id(&m->module), "component",
                     m->component->name, "withdrawn", withdraw_is_stored(w, &m->module),
                     "loses_quorum", m->is_known ? json_boolean(m->others < m->quorum) : NULL);
}

int upgrade_withdraw(struct upgrade_missed *ret, struct host_owner *owner,
                     const struct upgrade_missed_options *o, uint32_t timeout_ms)
{
    const struct present *p = proposal_site_present(&owner->site);
    const bool decides = o->digits != NULL && !o->list;
    struct withdrawing w = {owner, o, .out = o->json ? stderr : stdout};
    int status = 0;

    w.v = mk_arena_take(&w.arena, (p->n + 1) * sizeof *w.v);
    for (size_t i = 0; i < p->n; i++)
        withdraw_find(&w, &p->v[i]);
    *ret = (struct upgrade_missed){w.n, w.n > 0 && o->digits != NULL, json_array()};
    if (decides && w.n > 0)
        status = o->refuse ? withdraw_refuse(&w, timeout_ms) : withdraw_agree_again(&w);
    else if (decides && w.later.component != NULL)
        status = complain(STATUS_CHECK, "that module is no longer in force; %s now runs %s",
                          w.later.component->name, MK_HEX(&w.later.module));
    for (size_t i = 0; i < w.n; i++) {
        if (!decides && !o->json)
            withdraw_print_state(&w, &w.v[i]);
        json_array_append_new(ret->json, withdraw_json(&w, &w.v[i]));
    }
    mk_arena_done(&w.arena);
    return status;
}
