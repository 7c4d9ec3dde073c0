/* cmd_call.c - `coalition call`: lists and sends any component's commands and queries. */
#include "agent.h"
#include "csv.h"
#include "gateway/directory/mandate.h"
#include "known_services.h"
#include "proof_file.h"
#include "query_watch.h"
#include "project.h"
#include "starting.h"
#include "target.h"
#include "toml_out.h"

#include <internal/code_key.h>
#include <internal/about.h>
#include <internal/calls.h>
#include <internal/cause.h>
#include <mosaik/query.h>
#include <mosaik/receipt.h>
#include <mosaik/text.h>

#include <signal.h>
#include <stdio.h>
#include <string.h>

#define USAGE "FILE [ROLE] [NAME [JSON]]"
#define MAY_BE_APPLIED "the command may have been applied, so check before you repeat it"

struct calling {
    struct words words;
    struct reach reach;
    const char *rate; /* of --mandate */
    bool allows_commands, only_queries;
    bool certified, one_member, watch;
    const char *proof;
    struct csv_options csv;

    uint32_t waited_ms; /* for `up`, which counts against the timeout */
    struct agent agent;
    const char *role, *name; /* name NULL: all calls are listed */
    struct mk_str arguments;
    struct component component;
    struct coa_calls all;   /* of the component */
    struct coa_calls calls; /* those that are meant */
    struct coa_call one;    /* the one that NAME selects */
};

/* One of the given options that apply to one call; NULL: there is none. */
static const char *call_query_option(const struct calling *c)
{
    return c->proof != NULL ? "--proof"
           : c->certified   ? "--certified"
           : c->one_member  ? "--one-member"
           : c->watch       ? "--watch"
                            : NULL;
}

static void call_parse(struct calling *c, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"mandate", 0, "RATE",
         "Send nothing; print the entries of mandate.toml that allow an agent this call, at a rate "
         "such as 60/h or \"confirm 10/d\". Without NAME they allow all queries, and ask you "
         "before each command",
         .text = &c->rate},
        {"allow-commands", 0, NULL,
         "With --mandate and no NAME: also allow all commands without asking",
         .given = &c->allows_commands, .yields = true},
        {"query", 0, NULL,
         "NAME is a query, even if a command has that name; an agent directory lends its key",
         .given = &c->only_queries},
        {"certified", 0, NULL,
         "Accept a query's answer only if several members vouch for it, under either trust",
         .given = &c->certified},
        {"one-member", 0, NULL, "Send a query to one member only, and trust its answer",
         .given = &c->one_member},
        {"proof", 0, "OUT",
         "Write the proof of the answer or refusal to this file, for `coalition check proof`",
         .text = &c->proof},
        {"watch", 0, NULL, "Ask a query again each second, and print each new answer",
         .given = &c->watch},
        {"csv", 0, "ROWS", "Send the command once for each row of this CSV file, in order",
         .text = &c->csv.path, .yields = true},
        {"progress", 0, "FILE", "With --csv, keep the progress here (default: ROWS.progress)",
         .text = &c->csv.progress, .yields = true},
        {"from-line", 0, "N", "With --csv, leave out the rows before this line",
         .number = &c->csv.from_line, .min = 1, .max = INT64_MAX, .yields = true},
        OPTION_EXPECT(&c->reach),
        OPTIONS_IDENTITY(&c->reach),
        OPTION_TIMEOUT(&c->reach, "the answer"),
        {0}};
    const struct syntax syntax = {USAGE, options, JSON_ONE, .least = 1, .most = 4};

    parse_command(&c->words, &syntax, argc, argv);
    if (c->rate != NULL && !door_mandate_is_rate(mk_str_of(c->rate)))
        wrong_usage("--mandate: expected a rate such as 5/m, 60/h or \"confirm 10/d\"");
    if (c->rate == NULL && c->allows_commands)
        wrong_usage("--allow-commands needs --mandate");
    if (c->rate != NULL && c->words.json)
        wrong_usage("--mandate prints TOML; leave out --json");
    if (c->rate != NULL && call_query_option(c) != NULL)
        wrong_usage("--mandate sends nothing; leave out %s", call_query_option(c));
    if (c->csv.path == NULL && (c->csv.progress != NULL || c->csv.from_line != 0))
        wrong_usage("--progress and --from-line need --csv");
    if (c->csv.path != NULL && (c->rate != NULL || c->only_queries || call_query_option(c) != NULL))
        wrong_usage("--csv does not go with %s", c->rate != NULL   ? "--mandate"
                                                 : c->only_queries ? "--query"
                                                                   : call_query_option(c));
    if (c->csv.path != NULL && strcmp(c->csv.path, "-") == 0)
        wrong_usage("--csv needs a file, so that the import can resume; save the rows first");
    if (c->proof != NULL && strncmp(c->proof, "--", 2) == 0)
        wrong_usage("--proof needs the name of a file, and %s looks like an option", c->proof);
    if (c->watch && c->proof != NULL)
        wrong_usage("--proof saves one answer; leave out --watch");
    if (c->one_member && (c->certified || c->proof != NULL))
        wrong_usage("%s needs several members; leave out --one-member", call_query_option(c));
}

/* Takes {"Name": ARGUMENTS} apart as text, which keeps numbers of more than 64 bits. */
static void call_split(struct calling *c)
{
    struct mk_str rest = mk_str_trim(mk_str_of(c->name));
    bool fits;

    if (!mk_str_skip(&rest, "{"))
        return;
    fits = c->arguments.n == 0 && mk_str_trim(mk_str_cut(&rest, '"')).n == 0;
    c->name = mk_arena_str(&c->agent.arena, mk_str_cut(&rest, '"')).p;
    if (!fits || mk_str_trim(mk_str_cut(&rest, ':')).n > 0 || rest.n == 0 ||
        rest.p[rest.n - 1] != '}')
        wrong_usage("expected NAME and its arguments, as in: add '{\"amount\": 5}'");
    c->arguments = (struct mk_str){rest.p, rest.n - 1};
}

/* ROLE may be left out if the file has one component. */
static int call_take_words(struct calling *c)
{
    struct agent *a = &c->agent;
    const char **next = c->words.v + 1;
    struct mk_fault fault = {{0}};
    struct coa_component only;
    const int rv = coa_file_component(&only, &a->file, NULL, &a->arena, &fault);

    if (rv != 0 && *next == NULL)
        return complain_from(STATUS_USAGE, &fault, "%s", fault.text);
    if (*next == NULL || (rv == 0 && c->words.n < 4 &&
                          coa_file_component(&only, &a->file, *next, &a->arena, NULL) != 0))
        c->role = mk_arena_str(&a->arena, only.reference.label).p;
    else
        c->role = *next++;
    c->name = next[0];
    c->arguments = mk_str_of(next[1] != NULL ? next[1] : "");
    if (c->name != NULL)
        call_split(c);
    if (c->rate != NULL && c->arguments.n > 0)
        wrong_usage("--mandate allows a call with any arguments; leave out JSON");
    if (c->csv.path != NULL && (c->name == NULL || c->arguments.n > 0))
        wrong_usage("--csv needs the NAME of a command, and no JSON");
    if (c->name == NULL && c->only_queries)
        wrong_usage("--query needs NAME");
    if (c->name == NULL && call_query_option(c) != NULL)
        wrong_usage("%s needs the NAME of a %s", call_query_option(c),
                    c->proof != NULL ? "command or query" : "query");
    return 0;
}

/* `up` writes the layouts when it starts, and its members may have been upgraded since. */
static const char *call_advice_if_stale(const struct calling *c)
{
    const enum target_kind kind = target_kind_of(c->words.v[0]);
    const struct coa_organism_file *f = c->component.organism;

    if (f != NULL && coa_code_of(NULL, f->config.content) &&
        (kind == TARGET_FILE || kind == TARGET_HANDSHAKE))
        return "; if an upgrade has added it, ask a host for a newer handshake";
    return f != NULL && f->published != NULL && kind == TARGET_UP
               ? "; if a revision has added it since `up` started, name your program with --program"
               : "";
}

/* The name as authors and the manual write it, unless that would select another call. */
static const char *call_typed_name(struct calling *c, const struct coa_call *k)
{
    const char *name = coa_call_snake_case(k, &c->agent.arena);
    const struct coa_call *found = coa_call_find(c->all, name, k->is_query);

    return found != NULL && strcmp(found->name, k->name) == 0 ? name : k->name;
}

static const char *call_typed_signature(struct calling *c, const struct coa_call *k)
{
    struct coa_call typed = *k;

    typed.name = call_typed_name(c, k);
    return coa_call_signature(&typed, &c->agent.arena);
}

static int call_refuse_query_option(struct calling *c)
{
    return complain(STATUS_USAGE,
                    "%s applies only to queries, and %s is a command, which was not sent; %s",
                    c->certified ? "--certified"
                    : c->watch   ? "--watch"
                                 : "--one-member",
                    call_typed_name(c, &c->one),
                    coa_call_find(c->calls, c->name, /* only_queries= */ true) != NULL
                        ? "add --query for the query of that name"
                        : "leave out that option");
}

static int call_select(struct calling *c)
{
    const struct component *k = &c->component;
    struct mk_arena *arena = &c->agent.arena;
    const struct coa_call *one;
    struct mk_buf names = {0};

    c->calls = k->is_module ? coa_module_calls(coa_known_services(), k->kind, arena)
                            : coa_organism_calls(k->organism, arena);
    c->all = c->calls;
    if (!k->is_module && target_kind_of(c->words.v[0]) == TARGET_NODE &&
        (c->name == NULL || coa_call_find(c->calls, c->name, c->only_queries) == NULL))
        project_switch_for_layouts();
    if (c->calls.n == 0)
        return complain(STATUS_CHECK,
                        "%s: its config states no commands or queries; if it has any, ask its "
                        "operator for a new handshake",
                        c->role);
    if (c->name == NULL)
        return 0;
    one = coa_call_find(c->calls, c->name, c->only_queries);
    if (one != NULL) {
        c->one = *one;
        if (!one->is_query && (c->certified || c->one_member || c->watch))
            return call_refuse_query_option(c);
        c->calls = (struct coa_calls){&c->one, 1};
        return 0;
    }
    for (size_t i = 0; i < c->calls.n; i++) {
        if (c->calls.v[i].is_query || !c->only_queries)
            mk_buf_printf(&names, "%s%s", names.n > 0 ? ", " : "",
                          call_typed_name(c, &c->calls.v[i]));
    }
    return complain_because(
        STATUS_USAGE, MK_CAUSE_NOT_FOUND, "%s has no %squery named \"%s\"; it has: %s%s", c->role,
        c->only_queries ? "" : "command or ", c->name,
        names.n > 0 ? mk_arena_keep(arena, &names).p : "none", call_advice_if_stale(c));
}

static void call_list(struct calling *c)
{
    struct mk_arena *a = &c->agent.arena;

    if (c->words.json) {
        print_json(json_pack("{s:o}", "calls", coa_calls_json(c->calls)));
        return;
    }
    for (const struct coa_call *k = c->calls.v; k < c->calls.v + c->calls.n; k++) {
        printf("%-8s %s\n", k->is_query ? "query" : "command", call_typed_signature(c, k));
        if (k->about != NULL)
            printf("           %s\n", k->about);
        if (k->defaults != NULL)
            printf("           %s\n",
                   coa_about_line(mk_str_of(mk_arena_printf(a, "defaults: %s", k->defaults)), a));
    }
}

static void call_print_mandate(struct calling *c)
{
    const struct mk_reference *r = &c->component.reference;
    struct mk_buf text = {0};

    for (const struct coa_call *k = c->calls.v; k < c->calls.v + c->calls.n; k++) {
        const struct mk_id pin = coa_call_pin(k, &r->stable_id);
        const bool asks = !k->is_query && c->name == NULL && !c->allows_commands;

        mk_buf_printf(&text, "\n# %s %s\n[[call]]\n", k->is_query ? "query" : "command",
                      coa_call_signature(k, &c->agent.arena));
        coa_toml_text(&text, "role", r->label);
        coa_toml_put(&text, "name = \"%s\"\nrate = \"%s\"\nlayout = \"%s\"\n", k->name,
                     asks ? door_mandate_confirming(c->rate, &c->agent.arena) : c->rate,
                     MK_HEX(&pin));
    }
    printf("%s", mk_arena_keep(&c->agent.arena, &text).p);
}

static int call_encode(struct calling *c, struct mk_bytes *ret)
{
    struct mk_bytes text = mk_str_bytes(c->arguments);
    struct mk_arena *arena = &c->agent.arena;
    struct mk_fault fault = {{0}};
    bool is_unknown;
    int rv;

    if (mk_str_is(c->arguments, "-") && load_kept(arena, "-", &text, &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "%s", fault.text);
    c->arguments = mk_bytes_str(text); /* standard input can be read only once */
    rv = coa_call_encode(c->calls.v, ret, c->arguments, arena, &fault);
    if (rv == 0)
        return 0;
    is_unknown = mk_cause_of(rv, &fault) == MK_CAUSE_UNKNOWN_FIELD;
    if (mk_cause_of(rv, &fault) == MK_CAUSE_INVALID)
        mk_fault_set_cause(&fault, MK_CAUSE_BAD_ARGUMENTS);
    return complain_from(STATUS_USAGE, &fault, "%s; the call is: %s%s", fault.text,
                         call_typed_signature(c, c->calls.v),
                         is_unknown ? call_advice_if_stale(c) : "");
}

static void call_print_answer(void *arg, const struct mk_query_result *result, struct mk_arena *a)
{
    const struct calling *c = arg;
    const char *text = coa_call_answer(c->calls.v, result->answer, a).p;

    if (c->words.json)
        printf("{\"answer\":%s,\"certified\":%s,\"vouched\":\"%s\"}\n", text,
               result->vouched == MK_VOUCHED_CERTIFIED ? "true" : "false",
               mk_vouched_name(result->vouched));
    else
        printf("%s\n", result->answer.n == 0 && !c->calls.v->is_query ? "ok" : text);
}

static void call_on_interrupt(int number)
{
    complain_interrupted("interrupted; " MAY_BE_APPLIED);
    (void)raise(number); /* the default action again, so that a shell sees the signal */
}

static int call_execute(struct calling *c, struct mk_bond *bond, struct mk_bytes bytes,
                        uint64_t deadline, struct mk_query_result *ret, struct mk_fault *reterr)
{
    const struct sigaction warn = {.sa_handler = call_on_interrupt, .sa_flags = (int)SA_RESETHAND};
    struct mk_outcome outcome = {0};
    struct mk_buf proof = {0};
    struct sigaction before;
    int rv;

    sigaction(SIGINT, NULL, &before);
    if (before.sa_handler == SIG_DFL)
        sigaction(SIGINT, &warn, NULL);
    complain_at_stage(WRITE_SENT);
    if (c->proof != NULL)
        rv = mk_execute_proven_wait(bond, &outcome, &proof, bytes, left_until(deadline),
                                    &c->agent.arena, reterr);
    else
        rv = mk_execute_wait(bond, &outcome, bytes, MK_STEP_CERTIFIED, left_until(deadline),
                             &c->agent.arena, reterr);
    sigaction(SIGINT, &before, NULL);
    *ret = (struct mk_query_result){
        outcome.answer, mk_bond_tolerates_liars(bond) ? MK_VOUCHED_CERTIFIED : MK_VOUCHED_TRUSTED,
        .proof = mk_arena_keep_bytes(&c->agent.arena, &proof)};
    return rv;
}

static struct mk_query_request call_request(const struct calling *c, struct mk_bytes bytes,
                                            uint32_t timeout_ms)
{
    return (struct mk_query_request){.query = bytes,
                                     .mode = c->certified    ? MK_QUERY_CERTIFIED
                                             : c->one_member ? MK_QUERY_ONE_MEMBER
                                                             : MK_QUERY_BY_TRUST,
                                     .with_proof = c->proof != NULL,
                                     .timeout_ms = timeout_ms};
}

static int call_exchange(struct calling *c, struct mk_bond *bond, struct mk_bytes bytes,
                         uint64_t deadline, struct mk_query_result *ret, struct mk_fault *reterr)
{
    const struct mk_query_request request = call_request(c, bytes, left_until(deadline));

    if (c->one.is_query)
        return mk_query_ask_wait(bond, ret, &request, &c->agent.arena, reterr);
    return call_execute(c, bond, bytes, deadline, ret, reterr);
}

static int call_complain_of_query(const struct calling *c, const struct mk_bond *bond, int rv,
                                  const struct mk_fault *fault)
{
    const enum mk_cause cause = mk_cause_of(rv, fault);
    const bool needs_several = c->certified || (!c->one_member && mk_bond_tolerates_liars(bond));

    if (cause == MK_CAUSE_NOT_CERTIFIED)
        return complain_for(rv, fault, "%s; --one-member accepts one member's claim instead",
                            fault->text);
    if (c->proof != NULL && status_of(rv) == STATUS_TIMEOUT && cause != MK_CAUSE_NO_MAJORITY)
        return complain_for(rv, fault,
                            "%s; a proof needs a quorum that answers alike, and without --proof "
                            "fewer members are enough",
                            fault->text);
    /* Without a majority, no single member answers either. */
    if (needs_several && status_of(rv) == STATUS_TIMEOUT && cause != MK_CAUSE_NO_MAJORITY)
        return complain_for(
            rv, fault, "%s; --one-member needs only one member, but trusts its claim", fault->text);
    return complain_of(rv, fault);
}

/* rv is the call's. A receipt cannot be fetched again, so one that cannot be saved is printed. */
static int call_keep_proof(struct calling *c, struct mk_bytes proof, int rv)
{
    struct mk_arena *arena = &c->agent.arena;
    int status;

    if (proof.n == 0) {
        if (c->proof != NULL && (!c->one.is_query || status_of(rv) == STATUS_CHECK))
            (void)complain(STATUS_DONE, "warning: this outcome has no proof, so %s is not written",
                           c->proof);
        return 0;
    }
    if (!c->one.is_query)
        complain_at_stage(rv == 0 ? WRITE_APPLIED : WRITE_UNSENT);
    status = proof_file_keep(c->proof, proof, &c->component.reference, arena);
    if (status == 0 || c->one.is_query)
        return status;
    (void)complain(STATUS_DONE, "the command was %s; save the next line, which is its proof",
                   rv == 0 ? "applied, so do not repeat it" : "refused");
    fprintf(stderr, "%s\n", mk_arena_hex(arena, proof.p, proof.n));
    return status;
}

/* The query of a map with OwnKey is named so. */
static bool call_asks_for_own_entries(const struct coa_call *call)
{
    return strncmp(call->name, "Own", 3) == 0 && call->name[3] >= 'A' && call->name[3] <= 'Z';
}

static int call_send(struct calling *c)
{
    const bool is_query = c->calls.v->is_query;
    struct agent *a = &c->agent;
    struct mk_fault fault = {{0}};
    struct mk_bytes bytes = {0};
    struct mk_query_result result;
    struct mk_bond *bond = NULL;
    int status;
    int rv = call_encode(c, &bytes);
    uint64_t deadline = deadline_in(c->reach.timeout_ms - c->waited_ms);

    if (rv == 0 && !is_query && c->proof != NULL)
        rv = proof_file_check_for_receipt(c->proof, &a->arena);
    if (rv == 0)
        rv = agent_bond_by(a, c->role, &deadline, &c->component, &bond);
    if (rv != 0)
        return rv;
    rv = call_exchange(c, bond, bytes, deadline, &result, &fault);
    if (coa_call_fall_back(&c->one, rv, &fault) && call_encode(c, &bytes) == 0)
        rv = call_exchange(c, bond, bytes, deadline, &result, &fault);
    status = call_keep_proof(c, result.proof, rv);
    if (status != 0)
        return status;
    if (!is_query && status_of(rv) == STATUS_TIMEOUT && mk_effect_of(rv, &fault) != MK_EFFECT_NONE)
        return complain_for(rv, &fault, "%s; " MAY_BE_APPLIED, fault.text);
    /* The members answer like a program that lacks the revision, so they cannot say this. */
    if (mk_cause_of(rv, &fault) == MK_CAUSE_BAD_ARGUMENTS)
        return complain_for(rv, &fault,
                            "%s; the revision that adds what you used may not be in force yet: see "
                            "`coalition status`",
                            fault.text);
    if (rv != 0)
        return is_query ? call_complain_of_query(c, bond, rv, &fault) : complain_of(rv, &fault);
    if (c->proof == NULL || strcmp(c->proof, "-") != 0)
        call_print_answer(c, &result, &a->arena);
    if (is_query && !a->has_key && call_asks_for_own_entries(&c->one))
        (void)complain(STATUS_DONE,
                       "warning: this asked with a temporary key; give yours with --key");
    if (!c->watch)
        return 0;
    rv = query_watch_run(&(struct query_watch){a->loop, bond,
                                               call_request(c, bytes, c->reach.timeout_ms),
                                               result.answer, call_print_answer, c},
                         &fault);
    return call_complain_of_query(c, bond, rv, &fault);
}

int cmd_call(int argc, char **argv)
{
    struct calling c = {.reach.timeout_ms = TIMEOUT_MS_DEFAULT};
    int status;

    complain_at_stage(WRITE_UNSENT);
    call_parse(&c, argc, argv);
    c.waited_ms = starting_wait(c.words.v[0], c.reach.timeout_ms);
    status = (c.only_queries ? agent_open_to_read : agent_open)(&c.agent, c.words.v[0], &c.reach);
    if (status == 0 && c.agent.pin == COA_PIN_TRUST)
        status = complain(STATUS_USAGE, "--expect: that is the trust fingerprint, which covers no "
                                        "calls; ask the operator for the handshake's pin");
    if (status == 0)
        status = call_take_words(&c);
    if (status == 0)
        status = agent_find(&c.agent, c.role, &c.component);
    if (status == 0)
        status = call_select(&c);
    if (status == 0 && c.rate != NULL)
        call_print_mandate(&c);
    else if (status == 0 && c.name == NULL)
        call_list(&c);
    else if (status == 0 && c.csv.path != NULL)
        status = csv_import(&c.agent, &c.words, &c.reach, c.role, &c.one, &c.csv);
    else if (status == 0)
        status = call_send(&c);
    agent_close(&c.agent);
    return status;
}
