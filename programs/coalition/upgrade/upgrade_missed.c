/* upgrade_missed.c - see upgrade.h. It needs only the node's directory: the node has verified the
 * history and fetched the modules, and it notices the longer chain by itself. */
#include "host/code/withdrawn.h"
#include "node/host_owner.h"
#include "prompt.h"
#include "target.h"
#include "upgrade/upgrade.h"

#include "wasm/rollback.h"

#include <internal/os.h>
#include <mosaik/display.h>
#include <mosaik/text.h>

#include <stdio.h>
#include <string.h>
#include <strings.h>

/** An organism of the node with modules in force that its owner has not allowed. */
struct missed {
    const struct present_component *component;
    struct code_subject subject;
    struct mk_ids history;
    size_t allowed; /* of them */
    struct mk_str text;
    int status; /* of reading the modules */
    struct mk_fault why;

    /* From the node's proposals, if it answers. */
    bool refused;                          /* the owner has refused one of those modules */
    const struct mk_proposal_view *remedy; /* replaces such a module, or is a rollback; or NULL */
    bool remedy_agreed;
};

static const struct mk_id *missed_newest(const struct missed *m)
{
    return &m->history.v[m->history.n - 1];
}

static bool missed_find(struct missed *ret, const char *config, const struct present_component *c,
                        struct mk_arena *a)
{
    const struct mk_ids history =
        upgrade_history_read(program_io(), config, &c->deployment, a).modules;
    struct mk_ids allowed = {0};

    if (history.n < 2)
        return false;
    *ret = (struct missed){c, {c->stable_id, history.v[0], c->deployment}, history};
    code_allowed(program_io(), &allowed, config, &ret->subject, a,
                 NULL); /* a damaged record is replaced */
    ret->allowed = mk_max(upgrade_common(history, allowed), 1);
    return ret->allowed < history.n;
}

static bool missed_is_rollback(const char *config, const struct mk_id *module)
{
    const struct code_places at = {program_io(), .node_file = config};
    struct wasm_module *m = NULL;
    struct mk_fault unused;
    const bool is =
        upgrade_load(&m, &at, module, /* linked= */ false, &unused) == 0 && wasm_is_rollback(m);

    wasm_module_release(m);
    return is;
}

static bool missed_is_subject_of(const struct missed *m, struct upgrade_terms *ret,
                                 const struct mk_proposal_view *v)
{
    return upgrade_terms_read(ret, &v->record.header, NULL) == 0 &&
           mk_id_eq(&v->record.header.committees.v[0].deployment, &m->component->deployment);
}

static bool missed_refuses(const struct host_owner *owner, const struct mk_proposal_view *v)
{
    const struct mk_proposal_decision *d = mk_proposal_decision_of(&v->record, owner->site.self);

    return d != NULL && !d->agrees;
}

static void missed_read_proposals(struct missed *io, struct host_owner *owner, struct mk_arena *a)
{
    struct mk_proposal_views all = {0};
    struct upgrade_terms t;
    struct mk_fault unused;

    if (mk_proposals_list(&owner->client, &all, a, &unused) != 0)
        return;
    for (size_t i = 0; i < all.n; i++)
        io->refused |=
            missed_is_subject_of(io, &t, &all.v[i]) && missed_refuses(owner, &all.v[i]) &&
            mk_id_among(&t.module, io->history.v + io->allowed, io->history.n - io->allowed);
    for (size_t i = 0; i < all.n && !io->remedy_agreed; i++) {
        const struct mk_proposal_view *v = &all.v[i];

        if (v->ended || missed_refuses(owner, v) || !missed_is_subject_of(io, &t, v) ||
            !mk_id_eq(&t.replaces, missed_newest(io)) ||
            !(io->refused || missed_is_rollback(owner->site.config, &t.module)))
            continue;
        io->remedy = v;
        io->remedy_agreed = mk_proposal_agreed_by(&v->record, owner->site.self);
    }
}

static void missed_put_standing(struct mk_buf *out, const struct missed *m, const char *dir)
{
    if (m->refused)
        mk_buf_put_str(out, "You refused this code, so --yes does not accept it.\n");
    if (m->remedy_agreed)
        mk_buf_put_str(
            out,
            "You have agreed to replace it, but only this code can apply the log up to there.\n"
            "If you accept it, it runs only while a quorum of nodes is ready to replace it.\n");
    else if (m->remedy != NULL)
        mk_buf_printf(
            out,
            "WARNING:  a proposal to replace it is open, so other owners may have stopped it.\n"
            "          Accepting it now can let it serve commands again. First decide on that:\n"
            "  %s %s\n",
            target_fill("coalition host agree @", dir), MK_HEX(&m->remedy->hash));
}

/* Each is shown, since the member runs them all while it catches up. */
static void missed_describe(struct missed *io, struct host_owner *owner, struct mk_arena *a)
{
    const char *config = owner->site.config;
    const struct code_places at = {program_io(), .node_file = config};
    struct wasm_module *older = NULL;
    struct mk_buf text = {0};

    for (size_t i = io->allowed - 1; io->status == 0 && i < io->history.n; i++) {
        struct wasm_module *newer = NULL;

        io->status = upgrade_load(&newer, &at, &io->history.v[i], /* linked= */ true, &io->why);
        if (io->status == 0 && older != NULL) {
            upgrade_put_difference(&text, older, newer);
            upgrade_put_withdrawn_rules(&text, config, io->history, newer);
        } else if (io->status == MK_ENOTFOUND) {
            mk_fault(&io->why, 0,
                     "your node is still fetching the module %.16s; check that it runs, and try "
                     "again",
                     MK_HEX(&io->history.v[i]));
        }
        wasm_module_release(older);
        older = newer;
    }
    wasm_module_release(older);
    upgrade_put_caution(&text, config);
    upgrade_put_withdrawal(&text, config, &io->history.v[io->allowed - 1]);
    missed_read_proposals(io, owner, a);
    missed_put_standing(&text, io, owner->dir);
    io->text = io->status == 0 ? mk_display_text(a, mk_buf_str(&text)) : MK_STR("");
    mk_buf_done(&text);
}

static void missed_print(const struct missed *m, const char *dir)
{
    printf("Missed upgrade %s\n  %s %s on your node, because its committee runs code that "
           "you have not agreed to.\n  The committee's certified code map names it.\n",
           MK_HEX(missed_newest(m)), m->component->name,
           m->component->replica ? "serves no added map or stream" : "has stopped");
    for (struct mk_str rest = m->text; rest.n > 0;) {
        const struct mk_str line = mk_str_cut(&rest, '\n');

        printf("  %.*s\n", (int)line.n, line.p);
    }
    if (m->status != 0)
        printf("  You cannot agree to it: %s\n", m->why.text);
    else
        printf("  To run it and catch up:\n    %s %s\n", target_fill("coalition host agree @", dir),
               MK_HEX(missed_newest(m)));
    flush_output();
}

static json_t *missed_json(const struct missed *m, bool agreed)
{
    json_t *modules = json_array();

    for (size_t i = m->allowed; i < m->history.n; i++)
        json_array_append_new(modules, json_id(&m->history.v[i]));
    return json_pack("{s:o, s:s, s:o, s:o, s:b, s:b}", "hash", json_id(missed_newest(m)),
                     "component", m->component->name, "modules", modules, "description",
                     json_text(m->text), "ready", m->status == 0, "agreed", agreed);
}

static int missed_store(const struct missed *m, const char *config, bool json)
{
    struct mk_fault why = {{0}};
    int rv = 0;

    if (m->status != 0)
        return complain_from(STATUS_CHECK, &m->why, "you cannot agree to it: %s", m->why.text);
    if (m->remedy_agreed) /* first, or this member could give the module its quorum back */
        rv = code_set_withdrawn(program_io(), config, missed_newest(m), true, &why);
    if (rv == 0)
        rv = code_allow_chain(program_io(), config, &m->subject, m->history, &why);
    if (rv == 0 && !json)
        printf("You agree. Your node compiles the code, and %s then catches up%s.\n",
               m->component->name, m->remedy_agreed ? " once the replacement can begin" : "");
    return complain_of(rv, &why);
}

static bool missed_is_confirmed(const struct missed *m, const struct upgrade_missed_options *o,
                                size_t n)
{
    if (o->list || o->refuse)
        return false;
    if (o->is_whole || (o->yes && n == 1 && !m->refused))
        return true;
    return !o->yes && !o->json && m->status == 0 && mk_os_is_interactive() &&
           coa_prompt_ask(stdin, "Agree?");
}

int upgrade_missed_agree(struct upgrade_missed *ret, struct host_owner *owner,
                         const struct upgrade_missed_options *o)
{
    const struct proposal_site *s = &owner->site;
    const struct present *p = proposal_site_present(s);
    struct mk_arena a = {0};
    struct missed *v = mk_arena_take(&a, (p->n + 1) * sizeof *v);
    int status = 0;

    *ret = (struct upgrade_missed){.json = json_array()};
    for (size_t i = 0; i < p->n; i++)
        ret->n += missed_find(&v[ret->n], s->config, &p->v[i], &a) &&
                  (o->digits == NULL || strncasecmp(MK_HEX(missed_newest(&v[ret->n])), o->digits,
                                                    strlen(o->digits)) == 0);
    for (size_t i = 0; status == 0 && i < ret->n; i++) {
        bool agrees, defers;

        missed_describe(&v[i], owner, &a);
        if (!o->json)
            missed_print(&v[i], owner->dir);
        defers = o->digits == NULL && v[i].remedy != NULL && !v[i].remedy_agreed;
        ret->deferred |= defers;
        agrees = !defers && missed_is_confirmed(&v[i], o, ret->n);
        if (agrees)
            status = missed_store(&v[i], s->config, o->json);
        ret->decided |= agrees;
        json_array_append_new(ret->json, missed_json(&v[i], agrees && status == 0));
    }
    mk_arena_done(&a);
    return status;
}

int upgrade_missed_follow_up(struct host_owner *owner, bool *ret_lacks,
                             const struct mk_proposal_view *v,
                             const struct upgrade_missed_options *o)
{
    const struct present_component *c = present_find(proposal_site_present(&owner->site),
                                                     &v->record.header.committees.v[0].deployment);
    struct upgrade_terms t;
    struct missed m;

    *ret_lacks = c != NULL && missed_find(&m, owner->site.config, c, &owner->arena) &&
                 missed_is_subject_of(&m, &t, v) &&
                 !mk_id_among(&t.replaces, m.history.v, m.allowed);
    if (!*ret_lacks)
        return 0;
    missed_describe(&m, owner, &owner->arena);
    if (!o->json && o->digits != NULL) /* otherwise the command began with it */
        missed_print(&m, owner->dir);
    if (!o->is_whole && !o->yes && !o->json && m.status == 0 && mk_os_is_interactive() &&
        coa_prompt_ask(stdin,
                       "Your node needs the missed upgrade to get there. Accept that too?")) {
        *ret_lacks = false;
        return missed_store(&m, owner->site.config, o->json);
    }
    (void)fprintf(
        o->json ? stderr : stdout,
        "You agree, but your node CANNOT CONTINUE until you also accept the missed upgrade,\n"
        "which it needs to catch up%s:\n  %s %s\n",
        m.remedy_agreed ? ". It runs that only once the replacement can begin" : "",
        target_fill("coalition host agree @", owner->dir), MK_HEX(missed_newest(&m)));
    return 0;
}
