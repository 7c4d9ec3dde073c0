/* cmd_upgrade.c - `coalition upgrade NODE MODULE`: proposes another WebAssembly module (upgrade.h).
 *
 * The proposal goes to one member, which passes it on. An owner puts the module into its node's
 * folder. The operator has no node, so the command serves the module until that member has it. */
#include "code_engine.h"
#include "confirm.h"
#include "native.h"
#include "target.h"
#include "upgrade/upgrade_target.h"

#include <internal/code_transfer.h>
#include <mosaik/display.h>
#include <mosaik/loop.h>
#include <mosaik/text.h>
#include <mosaik/world.h>

#include <stdio.h>
#include <string.h>

#define PROPOSE_TIMEOUT_MS 120000u
#define PROPOSE_STEP_MS 10000u /* for each request before the proposal */

struct proposing {
    struct words words; /* NODE, MODULE */
    struct reach reach;
    const char *component;
    bool cancel, finish, rollback, wait, yes;

    struct upgrade_target target;
    struct upgrade_history history;
    struct wasm_module *older, *newer;
    struct mk_buf interpreter; /* empty: it has none, or the members have it already */
    struct mk_proposal_view view;
    const char *told; /* the last line of progress */
};

static void propose_say(const struct proposing *p, const char *text)
{
    struct mk_arena a = {0};

    if (!p->words.json)
        puts(mk_display_text(&a, mk_str_of(text)).p);
    flush_output();
    mk_arena_done(&a);
}

static uint32_t propose_step_ms(const struct proposing *p)
{
    return (uint32_t)mk_min(p->reach.timeout_ms, PROPOSE_STEP_MS);
}

/* --- checks ----------------------------------------------------------------------------------- */

static int propose_read_module(struct proposing *p)
{
    const char *path = p->words.v[1];
    struct mk_fault why = {{0}};
    struct mk_buf file = {0};
    int status = 0;

    if (code_read_file(program_io(), &file, path, &why) != 0)
        status = complain_from(STATUS_USAGE, &why, "%s", why.text);
    else if (wasm_module_read(&p->newer, mk_buf_bytes(&file), &why) != 0)
        status = complain_from(STATUS_USAGE, &why, "%s: %s; `coalition build` makes such a module",
                               path, why.text);
    mk_buf_done(&file);
    return status;
}

static int propose_find_interpreter(struct proposing *p)
{
    const struct mk_file_id *id = &p->newer->interpreter_id;
    struct mk_fault why = {{0}};

    if (id->size == 0 || mk_id_eq(&id->hash, &p->older->interpreter_id.hash) ||
        code_find(&p->interpreter, &(struct code_places){program_io(), .file = p->words.v[1]},
                  &id->hash, &why) == 0)
        return 0;
    return complain_from(STATUS_CHECK, &why, "%s needs another interpreter: %s", p->words.v[1],
                         why.text);
}

/* The members have the interpreter of each earlier module. */
static int propose_make_rollback(struct proposing *p)
{
    struct upgrade_target *t = &p->target;
    const struct mk_ids past = p->history.modules;
    const int status = upgrade_target_module(t, &p->older, &past.v[past.n - 1], propose_step_ms(p));

    return status != 0 ? status
                       : upgrade_target_rollback(t, &p->newer, past, p->older, p->words.v[1],
                                                 propose_step_ms(p));
}

static const char *propose_rollback_advice(struct proposing *p)
{
    const struct mk_id *hash = &p->newer->id.hash;

    if (!mk_id_among(hash, p->history.modules.v, p->history.modules.n))
        return "";
    return mk_arena_printf(&p->target.arena, ", or return to its rules with `%s --rollback %.16s`",
                           target_fill("coalition upgrade @", p->words.v[0]), MK_HEX(hash));
}

static int propose_check(struct proposing *p)
{
    struct upgrade_target *t = &p->target;
    const struct mk_ids *past = &p->history.modules;
    struct mk_fault why = {{0}};
    int status = upgrade_target_history(t, &p->history, propose_step_ms(p));

    if (status != 0)
        return status;
    if (p->rollback)
        return propose_make_rollback(p);
    if (mk_id_eq(&past->v[past->n - 1], &p->newer->id.hash))
        return complain(STATUS_CHECK, "%s is already in force in %s; there is nothing to upgrade",
                        p->words.v[1], t->name);
    status = upgrade_target_module(t, &p->older, &past->v[past->n - 1], propose_step_ms(p));
    if (status == 0 && upgrade_check_fit(p->older, p->newer, *past, &why) != 0)
        status = complain_from(STATUS_CHECK, &why, "%s cannot upgrade %s: %s%s", p->words.v[1],
                               t->name, why.text, propose_rollback_advice(p));
    return status != 0 ? status : propose_find_interpreter(p);
}

/* --- proposals that are open ------------------------------------------------------------------ */

static bool propose_is_open(const struct proposing *p, const struct mk_proposal_view *v,
                            struct upgrade_terms *ret)
{
    return !v->ended && upgrade_terms_read(ret, &v->record.header, NULL) == 0 &&
           mk_id_eq(&v->record.header.committees.v[0].deployment, &p->target.deployment);
}

static int propose_hand(struct proposing *p, const struct mk_proposal_record *r)
{
    struct upgrade_target *t = &p->target;
    struct mk_fault why = {{0}};
    const int rv = mk_proposals_hand(&t->client, &p->view, r, (struct mk_bytes){0},
                                     (struct mk_bytes){0}, &t->arena, &why);

    return t->owner != NULL ? host_owner_complain(t->owner, rv, &why) : complain_of(rv, &why);
}

/* Cancels the command's own open proposals: with --cancel those of MODULE, or all without one, and
 * otherwise those of other modules. */
static int propose_cancel_own(struct proposing *p, json_t *cancelled)
{
    struct upgrade_target *t = &p->target;
    int status = 0;

    for (size_t i = 0; status == 0 && i < t->proposals.n; i++) {
        const struct mk_proposal_view *v = &t->proposals.v[i];
        const struct mk_key *key = upgrade_target_key(t, &v->record.header.proposer);
        struct mk_proposal_record r = v->record;
        struct upgrade_terms terms;

        if (key == NULL || !propose_is_open(p, v, &terms) ||
            (p->newer != NULL && mk_id_eq(&terms.module, &p->newer->id.hash) != p->cancel))
            continue;
        mk_proposal_sign_update(&r, (struct mk_proposal_update){1, .cancels = true}, key);
        status = propose_hand(p, &r);
        if (status != 0)
            break;
        json_array_append_new(cancelled, json_id(&v->hash));
        propose_say(p, mk_arena_printf(
                           &t->arena, "Your proposal of the module %.16s is cancelled.%s",
                           MK_HEX(&terms.module),
                           v->missing == 0 ? " A quorum had agreed, so it may still begin." : ""));
    }
    return status;
}

static int propose_cancel(struct proposing *p)
{
    json_t *cancelled = json_array();
    int status = propose_cancel_own(p, cancelled);

    if (status == 0 && json_array_size(cancelled) == 0)
        status = complain(STATUS_CHECK,
                          "you have no such open proposal for %s; to withdraw from another's, run "
                          "`coalition host agree NODE HASH --refuse`",
                          p->target.name);
    if (status == 0 && p->words.json)
        print_report(json_pack("{s:O}", "cancelled", cancelled));
    json_decref(cancelled);
    return status;
}

/* --- proposing -------------------------------------------------------------------------------- */

/* An open proposal of the same module is used, whoever made it, so that owners agree only once. */
static struct mk_proposal_record propose_record(struct proposing *p)
{
    struct upgrade_target *t = &p->target;
    const struct mk_id *module = &p->newer->id.hash;
    const struct upgrade_terms terms = {p->older->id.hash, *module,
                                        mk_id_eq(&p->history.failed, module) ? p->history.failed_ms
                                                                             : 0};
    const struct mk_proposal_committee committee = {t->deployment};
    struct mk_proposal_header h = {
        .kind = mk_str_of(upgrade_kind.name),
        .expires_ms = mk_wall_ms(t->loop) + UPGRADE_DAYS * MK_PROPOSAL_DAY_MS,
        .committees = {mk_arena_copy(&t->arena, &committee, sizeof committee), 1},
        .body = mk_encode_in(&t->arena, &upgrade_terms_type, &terms)};
    struct upgrade_terms other;

    for (size_t i = 0; i < t->proposals.n; i++) {
        const struct mk_proposal_view *v = &t->proposals.v[i];

        if (propose_is_open(p, v, &other) && mk_bytes_eq(v->record.header.body, h.body))
            return v->record;
    }
    return mk_proposal_sign(&h, t->key);
}

static int propose_confirm(struct proposing *p)
{
    const struct upgrade_target *t = &p->target;
    struct mk_buf text = {0};

    upgrade_put_difference(&text, p->older, p->newer);
    if (t->owner != NULL) {
        upgrade_put_withdrawn_rules(&text, t->owner->site.config, p->history.modules, p->newer);
        code_engine_put_warning(&text, t->owner->site.config);
        upgrade_put_withdrawal(&text, t->owner->site.config, &p->older->id.hash);
    }
    text.n--; /* the last line feed */
    propose_say(p, mk_buf_text(&text));
    mk_buf_done(&text);
    return confirm(
        p->yes,
        "This proposes to upgrade %s%s. What the new rules do to the data cannot be undone.",
        t->name,
        t->n_owners > 1    ? ", and agrees for all its members"
        : t->n_owners == 1 ? ", and agrees for your node"
                           : "");
}

/* The files come after the proposal, since a node deletes those that no proposal names. */
static int propose_send(struct proposing *p)
{
    struct upgrade_target *t = &p->target;
    struct mk_proposal_record r = propose_record(p);
    json_t *cancelled = json_array();
    struct mk_fault why = {{0}};
    int status = propose_cancel_own(p, cancelled), rv;

    json_decref(cancelled);
    for (size_t i = 0; i < t->n_owners; i++) {
        if (!mk_proposal_agreed_by(&r, &t->owners[i].key.peer))
            mk_proposal_decide(&r, &t->owners[i].key, /* agrees= */ true, mk_wall_ms(t->loop),
                               &t->arena);
    }
    if (status == 0)
        status = propose_hand(p, &r);
    if (status != 0 || t->owner == NULL)
        return status;
    rv = upgrade_keep_proposed(program_io(), t->owner->site.config, mk_buf_bytes(&p->interpreter),
                               &why);
    if (rv == 0)
        rv = upgrade_keep_proposed(program_io(), t->owner->site.config, p->newer->bytes, &why);
    return complain_of(rv, &why);
}

static bool propose_admits_cb(void *arg, const struct mk_id *deployment, const struct mk_peer *peer)
{
    const struct proposing *p = arg;

    return mk_id_eq(deployment, &p->target.deployment) &&
           mk_str_starts(p->target.client.address, MK_HEX(peer));
}

static bool propose_read_cb(void *arg, struct mk_buf *out, const struct mk_id *deployment,
                            const struct mk_id *hash)
{
    const struct proposing *p = arg;

    (void)deployment;
    if (mk_id_eq(hash, &p->newer->id.hash))
        mk_buf_put(out, p->newer->bytes.p, p->newer->bytes.n);
    else if (p->interpreter.n > 0 && mk_id_eq(hash, &p->newer->interpreter_id.hash))
        mk_buf_put(out, p->interpreter.p, p->interpreter.n);
    else
        return false;
    return true;
}

/* --- progress --------------------------------------------------------------------------------- */

static const char *propose_names(struct proposing *p, bool agrees)
{
    const struct mk_proposal_decisions d = p->view.record.decisions;
    struct mk_buf names = {0};

    for (size_t i = 0; i < d.n; i++) {
        if (d.v[i].agrees == agrees)
            mk_buf_printf(&names, "%s%s", names.n > 0 ? ", " : "",
                          upgrade_target_host(&p->target, &d.v[i].peer));
    }
    return mk_arena_keep(&p->target.arena, &names).p;
}

static void propose_tell(struct proposing *p)
{
    const char *agreed = propose_names(p, true), *refused = propose_names(p, false);
    const struct mk_str note = p->view.note;
    struct mk_buf line = {0};

    mk_buf_printf(&line, "agreed: %s", agreed[0] != '\0' ? agreed : "nobody");
    if (refused[0] != '\0')
        mk_buf_printf(&line, "; refused: %s", refused);
    if (note.n > 0 && !p->view.ended)
        mk_buf_printf(&line, "; %.*s", (int)note.n, note.p);
    if (p->told == NULL || strcmp(p->told, mk_buf_text(&line)) != 0) {
        p->told = mk_arena_keep(&p->target.arena, &line).p;
        propose_say(p, p->told);
    }
    mk_buf_done(&line);
}

static bool propose_is_delivered(const struct proposing *p)
{
    return p->target.owner != NULL ||
           (p->view.note.n > 0 && p->view.state != MK_PROPOSAL_LACKS_MODULE);
}

static bool propose_goes_on(const struct proposing *p)
{
    return !p->view.ended && (p->wait || p->view.missing == 0 || !propose_is_delivered(p));
}

/* The member may restart meanwhile, so only the deadline ends the wait. */
static void propose_follow(struct proposing *p)
{
    struct upgrade_target *t = &p->target;
    const uint64_t deadline = deadline_in(p->reach.timeout_ms);
    const struct mk_id hash = p->view.hash;

    propose_say(p, mk_arena_printf(&t->arena, "Proposal %s", MK_HEX(&hash)));
    if (p->view.missing > 0)
        propose_say(p, mk_arena_printf(&t->arena,
                                       "Within %u days, %u more of the owners must run:\n"
                                       "  coalition host agree NODE %s",
                                       UPGRADE_DAYS, p->view.missing, MK_HEX(&hash)));
    for (propose_tell(p); propose_goes_on(p) && left_until(deadline) > 1; propose_tell(p)) {
        struct mk_fault unused;

        upgrade_target_pause(t);
        mk_proposals_show(&t->client, &p->view, &hash, &t->arena, &unused);
    }
}

static void propose_print_json(struct proposing *p, bool in_force)
{
    const struct mk_proposal_decisions d = p->view.record.decisions;
    json_t *agreed = json_array();

    for (size_t i = 0; i < d.n; i++) {
        if (d.v[i].agrees)
            json_array_append_new(agreed, json_string(MK_HEX(&d.v[i].peer)));
    }
    print_report(
        json_pack("{s:o, s:s, s:o, s:i, s:o, s:I, s:b, s:b}", "hash", json_id(&p->view.hash),
                  "component", p->target.name, "module", json_id(&p->newer->id.hash), "revision",
                  (int)p->newer->manifest.definition.revision, "agreed", agreed, "needed",
                  (json_int_t)json_array_size(agreed) + (json_int_t)p->view.missing, "in_force",
                  in_force, "adds_layouts", upgrade_adds_layouts(p->older, p->newer)));
}

static void propose_advise(struct proposing *p, bool in_force)
{
    const char *path = p->words.v[0], *program = target_fill("--program @", p->words.v[1]);
    const bool lacks_file = p->target.owner != NULL && target_file(path) == path;

    if (!upgrade_adds_layouts(p->older, p->newer))
        return;
    propose_say(p, mk_arena_printf(&p->target.arena,
                                   "Clients see what it adds only with a new handshake. %s:\n"
                                   "  %s %s -o DIR",
                                   in_force ? "Publish one" : "Once it is in force, publish one",
                                   target_fill("coalition handshake @", lacks_file ? "FILE" : path),
                                   program));
}

static int propose_report(struct proposing *p)
{
    struct mk_arena *a = &p->target.arena;
    const char *note = mk_arena_str(a, p->view.note).p;

    if (mk_proposal_has_failed(p->view.state))
        return complain(STATUS_CHECK, "the proposal has ended, %s", note);
    if (!p->view.ended && !propose_is_delivered(p))
        return complain(STATUS_TIMEOUT, "no member has the module yet; repeat the command");
    if (propose_goes_on(p))
        return complain(STATUS_TIMEOUT,
                        "the module is not in force yet; the nodes continue by themselves, and "
                        "repeating the command shows how far they are");
    if (p->words.json)
        propose_print_json(p, p->view.ended);
    if (p->view.ended)
        propose_say(p, mk_arena_printf(a, "%s: %s.", p->target.name, note));
    if (!p->rollback)
        propose_advise(p, p->view.ended);
    return 0;
}

static int propose_run(struct proposing *p)
{
    const struct mk_code_server_options o = {NULL, propose_admits_cb, propose_read_cb, p};
    struct mk_code_server *server = NULL;
    int status = propose_check(p);

    if (status == 0)
        status = propose_confirm(p);
    if (status == 0 && p->target.owner == NULL) {
        server = mk_code_server_open(p->target.client.network, &o);
        mk_network_hint(p->target.client.network, p->target.client.address, NULL);
    }
    if (status == 0)
        status = propose_send(p);
    if (status == 0) {
        propose_follow(p);
        status = propose_report(p);
    }
    mk_code_server_close(server);
    return status;
}

static void propose_parse(struct proposing *p, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"component", 'c', "C", "The organism, if there are several", .text = &p->component},
        {"key", 'k', "FILE", "Propose as the operator, with this key", .text = &p->reach.key},
        OPTIONS_CREDENTIALS(&p->reach),
        {"wait", 'w', NULL, "Also wait for the other owners to agree", .given = &p->wait},
        {"rollback", 0, NULL, "Return to the rules of the previous module, or of the one with HASH",
         .given = &p->rollback},
        {"finish", 0, NULL, "Begin the rules that your node runs, without the hosts that lack them",
         .given = &p->finish},
        {"cancel", 0, NULL, "Cancel your open proposal", .given = &p->cancel},
        OPTION_YES(&p->yes),
        {"timeout", 't', "S", "How long to wait for the result (default: 2m)",
         .ms = &p->reach.timeout_ms},
        {0},
    };
    const struct syntax syntax = {.usage =
                                      "NODE MODULE\nNODE PROGRAM\nFILE MODULE --key "
                                      "FILE\nNODE --rollback [HASH]\nNODE --finish\nNODE --cancel",
                                  .options = options,
                                  .json = JSON_ONE,
                                  .least = 1,
                                  .most = 2};

    parse_command(&p->words, &syntax, argc, argv);
    if (p->cancel && p->rollback)
        wrong_usage("give either --rollback or --cancel");
    if (p->finish &&
        (p->words.n > 1 || p->cancel || p->rollback || p->wait || p->reach.key != NULL))
        wrong_usage("--finish takes only your NODE and --component; `coalition host agree` waits "
                    "for the proposal, or withdraws from it");
    if (p->words.n < 2 && !p->cancel && !p->rollback && !p->finish)
        wrong_usage("MODULE is missing: the file that `coalition build` has made");
}

/* *ret_done: the command was about a native program. */
static int propose_native(const struct proposing *p, bool *ret_done)
{
    const char *dir = p->words.v[0], *file = p->words.n > 1 && !p->rollback ? p->words.v[1] : NULL;
    const struct native_request r = {dir,     file,          p->component,       p->yes,
                                     p->wait, p->words.json, p->reach.timeout_ms};
    const bool is_owner = p->reach.key == NULL && target_kind_of(dir) == TARGET_NODE;
    const bool is_native = file != NULL && native_is_program(file);
    int status;

    *ret_done = is_native;
    if (is_native && !is_owner)
        return complain(STATUS_USAGE,
                        "%s is a native program, which an owner proposes with the directory of a "
                        "node and without --key; the members of `up` are restarted instead "
                        "(docs/reference/revisions.md), and `coalition build` makes a module",
                        file);
    if (!p->cancel)
        return is_native ? native_propose(&r) : 0;
    if (!is_owner || (file != NULL && !is_native))
        return 0;
    status = native_cancel(&r, ret_done);
    if (status == 0 && is_native && !*ret_done)
        status = complain(STATUS_CHECK, "you have no open proposal of a program; to withdraw from "
                                        "another's, run `coalition host agree NODE HASH --refuse`");
    return status;
}

int cmd_upgrade(int argc, char **argv)
{
    struct proposing p = {.reach.timeout_ms = PROPOSE_TIMEOUT_MS};
    bool done = false;
    int status;

    propose_parse(&p, argc, argv);
    if (p.finish)
        return upgrade_finish(p.words.v[0], p.component, p.yes, p.words.json);
    status = propose_native(&p, &done);
    if (status != 0 || done)
        return status;
    status = p.words.n > 1 && !p.rollback ? propose_read_module(&p) : 0;
    if (status == 0)
        status = upgrade_target_open(&p.target, p.words.v[0], &p.reach, p.component,
                                     p.newer != NULL ? p.newer->manifest.definition.type.p : NULL);
    if (status == 0)
        status = p.cancel ? propose_cancel(&p) : propose_run(&p);
    upgrade_target_close(&p.target);
    wasm_module_release(p.older);
    wasm_module_release(p.newer);
    mk_buf_done(&p.interpreter);
    return status;
}
