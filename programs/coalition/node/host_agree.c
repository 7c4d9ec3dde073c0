/* host_agree.c - `coalition host agree NODE [HASH]`: shows proposals, and stores the owner's
 * decision on its node.
 *
 * A decision is for one hash. It is confirmed by the whole hash, by an answer on the terminal, or
 * by --yes if there is only one proposal that a member or an operator stands behind. */
#include "agent.h"
#include "confirm.h"
#include "host.h"
#include "host_additions.h"
#include "change_text.h"
#include "host_code.h"
#include "host_owner.h"
#include "native.h"
#include "prompt.h"
#include "quorum_consent.h"
#include "rotation/proposal.h"
#include "target.h"
#include "upgrade/upgrade.h"

#include <mosaik/display.h>
#include <mosaik/text.h>
#include <mosaik/world.h>

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define AGREE_ARRIVAL_MS 10000u /* for a named proposal; a newcomer repeats its offer sooner */
#define AGREE_GLANCE_MS 3000u   /* for any */
#define AGREE_CROSSING_MS 300u  /* for decisions that other owners make at the same moment */
#define AGREE_OUTCOME_MS 30000u
#define AGREE_DIGITS_MIN 8u

struct agreeing {
    struct words words;
    const char *digits; /* of HASH; NULL: none was given */
    bool is_whole, yes, refuse, list;
    struct mk_id hash; /* if is_whole */
    uint32_t timeout_ms;
    struct host_owner owner;
    struct mk_proposal_view *v; /* those that the command is about */
    size_t n;
    struct upgrade_missed missed, withdrawn;
    struct host_additions additions; /* of the proposal that was described last */
    struct budget_words budgets;
    bool restarts;
    struct mk_arena arena;
};

/* --- in words --------------------------------------------------------------------------------- */

static const char *agree_decision(const struct agreeing *a, const struct mk_proposal_view *v)
{
    const struct mk_proposal_decision *d = mk_proposal_decision_of(&v->record, a->owner.site.self);

    return d == NULL ? NULL : d->agrees ? "agreed" : "refused";
}

/* A complete rotation stays open so that its owner can agree again, to run an added organism.
 * Scripts that wait for its end must not wait for that. */
static bool agree_has_ended(struct agreeing *a, const struct mk_proposal_view *v)
{
    return v->ended || v->state == MK_PROPOSAL_ENDED_ELSEWHERE ||
           (agree_decision(a, v) != NULL && v->state == MK_PROPOSAL_LACKS_ADDITION);
}

static int agree_describe(struct agreeing *a, struct mk_str *ret, const struct mk_proposal_view *v,
                          struct mk_fault *reterr)
{
    const struct mk_proposal_header *h = &v->record.header;
    const struct proposal_text *kind = proposal_text_of(h->kind);
    struct mk_buf content = {0}, text = {0};
    int rv;

    mk_buf_clear(&a->additions.deployments);
    a->additions.adopts_program = false;
    if (kind == NULL)
        return mk_fault(reterr, MK_ENOTSUP, "this program does not know its kind; upgrade it");
    rv = v->ended ? 0
                  : mk_proposals_fetch(&a->owner.client, &content, &v->hash, &h->content, reterr);
    if (rv == 0 && !v->ended)
        rv = kind->describe(&a->owner.site, &text, v, mk_buf_bytes(&content), reterr);
    *ret = mk_display_text(&a->arena, mk_buf_str(&text));
    mk_buf_done(&content);
    mk_buf_done(&text);
    return rv;
}

static const char *agree_names(struct agreeing *a, const struct mk_proposal_view *v, bool agrees)
{
    const struct mk_proposal_record *r = &v->record;
    struct mk_buf names = {0};

    for (size_t i = 0; i < r->decisions.n; i++) {
        if (r->decisions.v[i].agrees == agrees)
            mk_buf_printf(&names, "%s%s", names.n > 0 ? ", " : "",
                          proposal_site_name(&a->owner.site, &r->decisions.v[i].peer, &a->arena));
    }
    return mk_arena_keep(&a->arena, &names).p;
}

/* Describing an upgrade waits for its module, so the node may have written that note before. */
static struct mk_str agree_note(const struct mk_proposal_view *v, bool described)
{
    return described && v->state == MK_PROPOSAL_LACKS_MODULE ? MK_STR("") : v->note;
}

static void agree_print_standing(struct agreeing *a, const struct mk_proposal_view *v,
                                 struct mk_str note)
{
    const char *agreed = agree_names(a, v, true), *refused = agree_names(a, v, false);
    char date[MK_DATE_TEXT];

    printf("  proposer: %s\n",
           proposal_site_name(&a->owner.site, &v->record.header.proposer, &a->arena));
    printf("  agreed:   %s", agreed[0] != '\0' ? agreed : "nobody");
    if (v->missing > 0)
        printf("; it needs %u more", v->missing);
    printf("\n");
    if (refused[0] != '\0')
        printf("  refused:  %s\n", refused);
    printf("  expires:  %s\n", mk_date_text(v->record.header.expires_ms / 1000, date));
    if (note.n > 0)
        printf("  now:      %.*s\n", (int)note.n, note.p);
    if (!v->backed)
        printf("  Anybody can send such a proposal. Agree only if its owner has given you this "
               "hash.\n");
}

/* Fails if the owner cannot agree to it. */
static int agree_show(struct agreeing *a, const struct mk_proposal_view *v, struct mk_fault *reterr)
{
    struct mk_str text = {0};
    const int rv = agree_describe(a, &text, v, reterr);

    if (a->words.json)
        return rv;
    printf("Proposal %s\n  %.*s\n", MK_HEX(&v->hash), (int)v->summary.n, v->summary.p);
    while (rv == 0 && text.n > 0) {
        const struct mk_str line = mk_str_cut(&text, '\n');

        printf("  %.*s\n", (int)line.n, line.p);
    }
    if (rv != 0)
        printf("  You cannot agree to it: %s\n", reterr->text);
    if (!v->ended)
        agree_print_standing(a, v, agree_note(v, rv == 0));
    flush_output();
    return rv;
}

static json_t *agree_json_of(struct agreeing *a, const struct mk_proposal_view *v)
{
    const struct mk_proposal_record *r = &v->record;
    json_t *agreed = json_array();
    struct mk_str text = {0};
    const bool described = agree_describe(a, &text, v, NULL) == 0;

    for (size_t i = 0; i < r->decisions.n; i++) {
        if (r->decisions.v[i].agrees)
            json_array_append_new(agreed, json_string(MK_HEX(&r->decisions.v[i].peer)));
    }
    return json_pack(
        "{s:o, s:o, s:o, s:o, s:s?, s:o, s:I, s:b, s:b, s:o, s:I}", "hash", json_id(&v->hash),
        "kind", json_text(r->header.kind), "summary", json_text(v->summary), "description",
        json_text(text), "decision", agree_decision(a, v), "agreed", agreed, "needed",
        (json_int_t)json_array_size(agreed) + (json_int_t)v->missing, "backed", v->backed, "ended",
        agree_has_ended(a, v), "note", json_text(agree_note(v, described)), "expires_ms",
        (json_int_t)r->header.expires_ms);
}

static void agree_print_json(struct agreeing *a)
{
    json_t *all = json_array();

    for (size_t i = 0; i < a->n; i++)
        json_array_append_new(all, agree_json_of(a, &a->v[i]));
    print_report(json_pack("{s:o, s:O*, s:O*}", "proposals", all, "missed",
                           a->missed.n > 0 ? a->missed.json : NULL, "modules",
                           a->withdrawn.n > 0 ? a->withdrawn.json : NULL));
}

static void agree_say(const struct agreeing *a, const char *text)
{
    if (!a->words.json)
        puts(text);
    flush_output();
}

/* --- which proposals -------------------------------------------------------------------------- */

static int agree_fetch_once(struct agreeing *a, struct mk_fault *reterr)
{
    const struct mk_proposals_client *c = &a->owner.client;
    struct mk_proposal_views all = {0};
    struct mk_proposal_view one;
    const int rv = a->is_whole ? mk_proposals_show(c, &one, &a->hash, &a->arena, reterr)
                               : mk_proposals_list(c, &all, &a->arena, reterr);

    if (rv != 0)
        return rv == MK_ENOTFOUND ? 0 : rv;
    if (a->is_whole)
        all = (struct mk_proposal_views){&one, 1};
    a->v = mk_arena_take(&a->arena, (all.n + 1) * sizeof *a->v);
    for (size_t i = 0; i < all.n; i++) {
        if (a->digits != NULL
                ? strncasecmp(MK_HEX(&all.v[i].hash), a->digits, strlen(a->digits)) == 0
                : !agree_has_ended(a, &all.v[i]))
            a->v[a->n++] = all.v[i];
    }
    return 0;
}

/** The open proposal of the module that HASH names; NULL: there is none. */
static const struct mk_proposal_view *agree_find_by_module(struct agreeing *a)
{
    struct mk_proposal_views all = {0};
    struct upgrade_terms t;
    struct mk_fault unused;

    if (a->digits == NULL || mk_proposals_list(&a->owner.client, &all, &a->arena, &unused) != 0)
        return NULL;
    for (size_t i = 0; i < all.n; i++) {
        if (!all.v[i].ended && upgrade_terms_read(&t, &all.v[i].record.header, &unused) == 0 &&
            strncasecmp(MK_HEX(&t.module), a->digits, strlen(a->digits)) == 0)
            return &all.v[i];
    }
    return NULL;
}

/* The proposer may have started only a moment ago. */
static int agree_fetch(struct agreeing *a)
{
    const uint64_t deadline = deadline_in(
        (uint32_t)mk_min(a->timeout_ms, a->digits != NULL ? AGREE_ARRIVAL_MS : AGREE_GLANCE_MS));
    const struct mk_proposal_view *meant = NULL;
    struct mk_fault why = {{0}};
    int rv;

    while ((rv = agree_fetch_once(a, &why)) == 0 && a->n == 0 &&
           (meant = agree_find_by_module(a)) == NULL && !a->list && left_until(deadline) > 1)
        host_owner_pause(&a->owner);
    if (rv != 0)
        return host_owner_complain(&a->owner, rv, &why);
    if (meant != NULL)
        return complain(STATUS_CHECK,
                        "that is the hash of a proposed module; repeat the command with the hash "
                        "of its proposal, %s",
                        MK_HEX(&meant->hash));
    if (a->digits != NULL && a->n == 0)
        return complain(
            STATUS_CHECK,
            "your node has no proposal %s; check the hash, and that the proposer's node "
            "runs and reaches yours (its log says why a proposal is refused)",
            a->digits);
    if (a->digits != NULL && a->n > 1)
        return complain(STATUS_USAGE, "%zu proposals begin with %s; give the whole hash", a->n,
                        a->digits);
    return 0;
}

/* --- deciding --------------------------------------------------------------------------------- */

static int agree_report_end(struct agreeing *a, const struct mk_proposal_view *v)
{
    const char *outcome = mk_arena_str(&a->arena, v->note).p;
    const bool done = !mk_proposal_has_failed(v->state);
    struct upgrade_terms t;
    struct mk_fault unused;

    if (done && a->refuse && !a->list && upgrade_terms_read(&t, &v->record.header, &unused) == 0)
        complain(STATUS_DONE,
                 "warning: nothing was stopped, because the proposal has ended; to stop its module "
                 "on your node, run `coalition host agree %s %s --refuse`",
                 target_fill("@", a->owner.dir), MK_HEX(&t.module));
    if (!done && !a->refuse && !a->list)
        return complain(STATUS_CHECK, "the proposal has ended, %s", outcome);
    agree_say(a, mk_arena_printf(&a->arena, "The proposal has ended: %s.", outcome));
    return 0;
}

static int agree_await(struct agreeing *a, struct mk_proposal_view *io)
{
    const uint64_t deadline = deadline_in(a->timeout_ms);
    const struct mk_id hash = io->hash;
    struct mk_fault why = {{0}};
    int rv = 0;

    agree_say(a, "You agree, and so does a quorum. Waiting for the change.");
    while (rv == 0 && !io->ended && io->state != MK_PROPOSAL_STALLED && left_until(deadline) > 1) {
        host_owner_pause(&a->owner);
        rv = mk_proposals_show(&a->owner.client, io, &hash, &a->arena, &why);
    }
    if (rv != 0)
        return host_owner_complain(&a->owner, rv, &why);
    if (io->ended)
        return agree_report_end(a, io);
    if (io->state == MK_PROPOSAL_STALLED)
        return complain(STATUS_CHECK, "%.*s", (int)io->note.n, io->note.p);
    if (io->state == MK_PROPOSAL_UNCERTIFIED)
        return complain(STATUS_TIMEOUT, "%.*s%s", (int)io->note.n, io->note.p,
                        target_fill("; `coalition status @` says why", a->owner.dir));
    agree_say(a, mk_arena_printf(&a->arena, "It is not done yet (%.*s).\n%s", (int)io->note.n,
                                 io->note.p,
                                 target_fill("Your node continues by itself; `coalition host agree "
                                             "@ --list` shows how far it is.",
                                             a->owner.dir)));
    return 0;
}

static struct upgrade_missed_options agree_options(const struct agreeing *a)
{
    return (struct upgrade_missed_options){a->digits, a->is_whole, a->yes,
                                           a->refuse, a->list,     a->words.json};
}

/* Or owners who agree at once would each be told to wait for the others, and nobody would wait for
 * the change. The decision is stored, so a failure here changes nothing. */
static void agree_await_crossing(struct agreeing *a, struct mk_proposal_view *io)
{
    const uint64_t deadline = deadline_in(AGREE_CROSSING_MS);
    const struct mk_id hash = io->hash;
    struct mk_proposal_view later;

    while (io->missing > 0 && left_until(deadline) > 1) {
        host_owner_pause(&a->owner);
        if (mk_proposals_show(&a->owner.client, &later, &hash, &a->arena, NULL) != 0)
            return;
        *io = later;
    }
}

static int agree_store(struct agreeing *a, struct mk_proposal_view *io)
{
    const struct proposal_text *kind = proposal_text_of(io->record.header.kind);
    const bool too_late =
        mk_proposal_agreed_by(&io->record, a->owner.site.self) && io->missing == 0;
    struct mk_proposal_record r = io->record;
    const struct upgrade_missed_options o = agree_options(a);
    struct mk_fault why = {{0}};
    bool lacks_code = false;
    int rv, status;

    mk_proposal_decide(&r, &a->owner.key, !a->refuse, mk_wall_ms(a->owner.site.loop), &a->arena);
    rv = mk_proposals_hand(&a->owner.client, io, &r, (struct mk_bytes){0}, (struct mk_bytes){0},
                           &a->arena, &why);
    if (rv != 0)
        return host_owner_complain(&a->owner, rv, &why);
    status = a->refuse ? 0 : upgrade_missed_follow_up(&a->owner, &lacks_code, io, &o);
    if (status != 0 || lacks_code)
        return status;
    if (!a->refuse)
        agree_await_crossing(a, io);
    if (a->refuse && kind == &program_proposal_text)
        agree_say(a, "You refuse, and the revision cannot begin without your host. If your node "
                     "runs the program, it returns to its previous one, unless all hosts run it.");
    else if (a->refuse)
        agree_say(a, too_late ? "You withdraw, and your node signs nothing more for it. A quorum "
                                "had agreed, so what it has signed may still take effect."
                     : io->missing == 0
                         ? "You refuse, but a quorum of the other owners has already agreed."
                         : "You refuse. A quorum of the other owners can still carry it.");
    else if (io->missing > 0)
        agree_say(
            a, mk_arena_printf(&a->arena,
                               "You agree. Once %u more of the owners %s too, your node "
                               "continues by itself. They run:\n  coalition host agree NODE %s",
                               io->missing, io->missing == 1 ? "does" : "do", MK_HEX(&io->hash)));
    else if (kind != NULL && kind->afterwards != NULL)
        agree_say(
            a, mk_arena_printf(&a->arena, "You agree, and so does a quorum. %s", kind->afterwards));
    else
        return agree_await(a, io);
    return 0;
}

/* Shows it, and stores the decision if that is confirmed, or else the owner says so. */
static int agree_decide(struct agreeing *a, struct mk_proposal_view *io, bool confirmed)
{
    struct mk_fault why = {{0}};
    const int rv = agree_show(a, io, &why);
    int status = 0;

    if (io->ended)
        return agree_report_end(a, io);
    if (rv != 0 && !a->refuse)
        return confirmed ? complain_from(STATUS_CHECK, &why, "you cannot agree to it: %s", why.text)
                         : 0;
    if (!confirmed && !coa_prompt_ask(stdin, a->refuse ? "Refuse it?" : "Agree?")) {
        agree_say(a, "Nothing was stored.");
        return 0;
    }
    if (!a->refuse)
        status = native_accept(&a->owner, io);
    if (status == 0 && !a->refuse)
        status = native_withdraw_others(&a->owner, io, a->words.json);
    if (status == 0 &&
        !a->refuse) /* first, so that the raise tends to come before the change that needs it */
        status = quorum_consent_for_change(&a->owner, &io->record.header, a->words.json);
    if (status == 0 && !a->refuse) {
        status = host_additions_accept(&a->owner.site, &io->hash);
        a->restarts |= status == 0 && a->additions.adopts_program;
    }
    return status != 0 ? status : agree_store(a, io);
}

static bool agree_is_pending(const struct agreeing *a, const struct mk_proposal_view *v)
{
    const struct mk_proposal_decision *d = mk_proposal_decision_of(&v->record, a->owner.site.self);

    return a->digits != NULL || d == NULL || (a->refuse && d->agrees);
}

static int agree_list(struct agreeing *a)
{
    struct mk_fault why = {{0}};

    for (size_t i = 0; i < a->n; i++) {
        agree_show(a, &a->v[i], &why);
        if (a->v[i].ended)
            agree_report_end(a, &a->v[i]);
    }
    if (a->n == 0 && a->missed.n == 0)
        agree_say(a, "No proposal is open.");
    return 0;
}

static int agree_ask_each(struct agreeing *a)
{
    struct mk_fault why = {{0}};
    int status = 0;

    for (size_t i = 0; i < a->n && status == 0; i++) {
        if (agree_is_pending(a, &a->v[i]))
            status = agree_decide(a, &a->v[i], /* confirmed= */ false);
        else
            agree_show(a, &a->v[i], &why);
    }
    return status;
}

static const char *agree_hash_advice(struct agreeing *a)
{
    return mk_arena_printf(&a->arena, "give the whole hash, as in `coalition host agree %s HASH%s`",
                           target_fill("@", a->owner.dir), a->refuse ? " --refuse" : "");
}

static int agree_run(struct agreeing *a)
{
    struct mk_proposal_view *backed = NULL;
    size_t n_pending = 0, n_backed = 0;

    if (a->is_whole && !a->list)
        return agree_decide(a, a->v, /* confirmed= */ true);
    for (size_t i = 0; i < a->n; i++) {
        if (!agree_is_pending(a, &a->v[i]))
            continue;
        n_pending++;
        n_backed += a->v[i].backed;
        backed = a->v[i].backed ? &a->v[i] : backed;
    }
    if (a->list || n_pending == 0)
        return agree_list(a);
    if (a->yes && n_backed == 1)
        return agree_decide(a, backed, /* confirmed= */ true);
    if (!a->yes && !a->words.json && mk_os_is_interactive())
        return agree_ask_each(a);
    agree_list(a);
    return complain(STATUS_USAGE, "nothing was stored: %s; %s",
                    !a->yes         ? "there is no terminal to ask on"
                    : n_backed == 0 ? "--yes never decides on a stranger's proposal"
                                    : "--yes does not choose among several proposals",
                    agree_hash_advice(a));
}

/* A release that was copied by hand has no proposal, so its module is named by its own hash. */
static int agree_to_waiting_code(struct agreeing *a, bool *ret_done)
{
    const struct present *p = proposal_site_present(&a->owner.site);
    const char *config = a->owner.site.config;
    const struct host_consent c = {config,
                                   mk_files_beside(&a->arena, config, p->generations.node.key),
                                   .json = a->words.json, .timeout_ms = a->timeout_ms};

    if (a->digits != NULL && !a->is_whole)
        return 0;
    return host_consent_to_waiting(&c, ret_done, a->is_whole ? &a->hash : NULL,
                                   !a->list && !a->refuse && (a->is_whole || !a->yes));
}

static int agree_on_running_code(struct agreeing *a, bool *ret_done)
{
    const struct upgrade_missed_options o = agree_options(a);
    const int status = upgrade_withdraw(&a->withdrawn, &a->owner, &o, a->timeout_ms);

    *ret_done = a->withdrawn.decided;
    return status;
}

/* They come first, since the member has stopped. *ret_done: the command was about them. */
static int agree_to_missed(struct agreeing *a, bool *ret_done)
{
    const struct upgrade_missed_options o = agree_options(a);
    const int status = upgrade_missed_agree(&a->missed, &a->owner, &o);

    *ret_done = a->missed.decided || (a->missed.n > 0 && a->digits != NULL);
    if (status != 0 || a->missed.n == 0 || a->missed.decided || a->missed.deferred || a->list ||
        a->refuse || (!a->yes && !a->words.json && mk_os_is_interactive()))
        return status;
    return complain(STATUS_USAGE, "nothing was stored: %s", agree_hash_advice(a));
}

static void agree_parse(struct agreeing *a, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"yes", 0, NULL,
         "Do not ask, if exactly one undecided proposal is by a member or operator, or has another "
         "owner's consent",
         .given = &a->yes},
        BUDGET_OPTION(&a->budgets, "First limit"),
        {"refuse", 0, NULL,
         "Refuse it, or withdraw your consent; with the hash of a running module, stop that",
         .given = &a->refuse},
        {"list", 'l', NULL, "Only show the proposals", .given = &a->list},
        {"timeout", 't', "S", "How long to wait for the result (default: 30s)",
         .ms = &a->timeout_ms},
        {0},
    };
    const struct syntax syntax = {
        .usage = "NODE [HASH]", .options = options, .json = JSON_ONE, .least = 1, .most = 2};
    size_t n;

    parse_command(&a->words, &syntax, argc, argv);
    if (a->list && (a->yes || a->refuse))
        wrong_usage("--list decides nothing, so it takes neither --yes nor --refuse");
    if (a->list && a->budgets.n > 0)
        wrong_usage("--list changes nothing, so it takes no --budget");
    a->digits = a->words.v[1];
    if (a->digits == NULL)
        return;
    n = strspn(a->digits, "0123456789abcdefABCDEF");
    if (a->digits[n] != '\0' || n < AGREE_DIGITS_MIN || n >= MK_ID_HEX)
        wrong_usage("\"%s\" is not a proposal's hash: expected %u to 64 hex digits", a->digits,
                    AGREE_DIGITS_MIN);
    a->is_whole = mk_id_unhex(&a->hash, mk_str_of(a->digits)) == 0;
}

int cmd_host_agree(int argc, char **argv)
{
    struct agreeing a = {.timeout_ms = AGREE_OUTCOME_MS};
    bool done = false;
    int status;

    agree_parse(&a, argc, argv);
    status = host_owner_open(&a.owner, a.words.v[0]);
    a.owner.site.additions = &a.additions;
    if (status == 0 && target_has(target_directory(a.owner.site.config), PROGRAM_SWITCH))
        (void)native_list(&a.owner, &(struct mk_proposal_views){0}, NULL);
    if (status == 0 && a.budgets.n > 0) /* before the code can run */
        status = budgets_change(a.owner.site.config, &a.budgets);
    if (status == 0)
        status = agree_on_running_code(&a, &done);
    if (status == 0 && !done)
        status = agree_to_waiting_code(&a, &done);
    if (status == 0 && !done)
        status = agree_to_missed(&a, &done);
    if (status == 0 && !done)
        status = agree_fetch(&a);
    if (status == 0 && !done && a.n > 0)
        status = host_owner_read_status(&a.owner);
    if (status == 0 && !done)
        status = agree_run(&a);
    if (status == 0 && a.words.json)
        agree_print_json(&a);
    if (status == 0 && a.restarts)
        status = host_restart(target_directory(a.owner.site.config));
    mk_buf_done(&a.additions.deployments);
    json_decref(a.missed.json);
    json_decref(a.withdrawn.json);
    host_owner_close(&a.owner);
    mk_arena_done(&a.arena);
    return status;
}
