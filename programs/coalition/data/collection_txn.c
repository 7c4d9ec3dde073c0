/* collection_txn.c - `coalition collection txn`: a transaction as the words of a command line.
 *
 * The options --if, --then and --else each begin a clause, and the words up to the next one are its
 * own. So the shell's quoting is the only one, and no key or value can be taken for a keyword. */
#include "agent.h"
#include "collection.h"

#include <mosaik/transaction.h>

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum clause_kind { CLAUSE_IF, CLAUSE_THEN, CLAUSE_ELSE };
enum { WORD_VERB = 2, WORD_REST }; /* behind SHAPE and NAME */

struct clause {
    enum clause_kind kind;
    const char **words;
    unsigned n;
    struct surface_words surface;
    struct mk_surface_spec spec;
    struct mk_bytes key;
};

struct txn_call {
    struct words words; /* FILE, COMPONENT, then the clauses' */
    struct reach reach;
    struct surface_words surface;  /* of the clause that is being parsed */
    struct surface_words defaults; /* given before the first clause: for all */
    struct clause *clauses;
    unsigned n_clauses;
    struct mk_arena arena;
    struct mk_txn *txn;
};

/* The words and options since its start belong to the last clause. */
static void txn_end_clause(struct txn_call *c)
{
    struct clause *last = &c->clauses[c->n_clauses - 1];

    last->n = (unsigned)(c->words.v + c->words.n - last->words);
    last->surface = c->surface;
    c->surface = c->defaults;
    if (last->n < WORD_REST)
        wrong_usage("--if, --then and --else need SHAPE, NAME, and a comparison or a step");
}

static void txn_begin_clause(const struct cli_option *o, const char *value)
{
    struct txn_call *c = o->to;
    enum clause_kind kind = strcmp(o->name, "if") == 0     ? CLAUSE_IF
                            : strcmp(o->name, "then") == 0 ? CLAUSE_THEN
                                                           : CLAUSE_ELSE;

    (void)value;
    if (c->n_clauses > 0) {
        txn_end_clause(c);
    } else {
        expect_words(&c->words, 2, 2, "FILE COMPONENT before the clauses");
        c->defaults = c->surface;
    }
    c->clauses[c->n_clauses++] = (struct clause){.kind = kind, .words = c->words.v + c->words.n};
}

static void txn_take_word(const struct cli_option *o, const char *value)
{
    struct words *w = o->to;

    w->v[w->n++] = value;
}

static void txn_parse(struct txn_call *c, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"if", 0, NULL, "Start a comparison; all of them must hold", .take = txn_begin_clause,
         .to = c},
        {"then", 0, NULL, "Start a step that runs if they hold", .take = txn_begin_clause, .to = c},
        {"else", 0, NULL, "Start a step that runs otherwise", .take = txn_begin_clause, .to = c},
        {"word", 0, "TEXT", "A key or value, which may begin with a dash", .take = txn_take_word,
         .to = &c->words},
        OPTIONS_TYPES(&c->surface),
        OPTION_LEASE(&c->surface.lease),
        OPTIONS_IDENTITY(&c->reach),
        OPTION_EXPECT(&c->reach),
        OPTION_TIMEOUT(&c->reach, "the committee"),
        {0},
    };
    const struct syntax syntax = {
        .usage = "FILE COMPONENT [--if SHAPE NAME COMPARISON]... [--then SHAPE NAME STEP]... "
                 "[--else SHAPE NAME STEP]...",
        .options = options,
        .json = JSON_ONE,
        .least = 2,
        .most = WORDS_ANY,
    };

    parse_command(&c->words, &syntax, argc, argv);
    if (c->n_clauses == 0)
        wrong_usage("expected --if, --then or --else");
    txn_end_clause(c);
}

/* --- clauses ---------------------------------------------------------------------------------- */

static bool txn_is(const struct clause *k, const char *verb)
{
    return strcmp(k->words[WORD_VERB], verb) == 0;
}

static bool txn_reads(const struct clause *k)
{
    return txn_is(k, "get") || txn_is(k, "version");
}

static int txn_misfit(const struct clause *k)
{
    return complain(
        STATUS_USAGE, "%s %s %s: no such %s; `coalition collection txn --help` lists them",
        k->words[0], k->words[1], k->words[WORD_VERB],
        k->kind == CLAUSE_IF ? "comparison with these arguments" : "step with these arguments");
}

/* The key, if the shape has keys; `behind` words must follow it. */
static int txn_key(struct txn_call *c, struct clause *k, unsigned behind)
{
    const bool keyed = !collection_is_single(k->spec.kind);

    if (k->n != WORD_REST + behind + keyed)
        return txn_misfit(k);
    if (!keyed)
        return 0;
    return datum_parse(&k->key, k->spec.key != NULL ? k->spec.key : k->spec.value,
                       k->words[WORD_REST], "KEY", &c->arena);
}

static bool txn_relation(const char *word, enum mk_txn_relation *ret)
{
    static const char *const names[] = {"=",  "!=", "<",  "<=", ">",  ">=", "eq",
                                        "ne", "lt", "le", "gt", "ge", "=="};

    for (unsigned i = 0; i < MK_COUNT(names); i++) {
        if (strcmp(names[i], word) == 0) {
            *ret = i % (MK_TXN_GREATER_EQUAL + 1);
            return true;
        }
    }
    return false;
}

static int txn_compare_value(struct txn_call *c, struct clause *k, enum mk_txn_relation relation)
{
    struct mk_bytes value;
    int status = relation > MK_TXN_NOT_EQUAL ? txn_misfit(k) : txn_key(c, k, 2);

    if (status == 0)
        status = datum_parse(&value, k->spec.value, k->words[k->n - 1], "VALUE", &c->arena);
    if (status == 0)
        mk_txn_if_value(c->txn, &k->spec, k->key, relation == MK_TXN_EQUAL, value);
    return status;
}

static int txn_compare(struct txn_call *c, struct clause *k)
{
    enum mk_txn_relation relation = txn_is(k, "absent") ? MK_TXN_EQUAL : MK_TXN_NOT_EQUAL;
    enum mk_txn_target target = txn_is(k, "lease") ? MK_TXN_KEY_LEASE : MK_TXN_KEY_VERSION;
    uint64_t number = 0;
    int status = 0;

    if (txn_is(k, "absent") || txn_is(k, "present"))
        status = txn_key(c, k, 0);
    else if (k->n < WORD_REST + 2 || !txn_relation(k->words[k->n - 2], &relation))
        return txn_misfit(k);
    else if (txn_is(k, "value"))
        return txn_compare_value(c, k, relation);
    else if (parse_u64(&number, k->words[k->n - 1], UINT64_MAX) != 0)
        return complain(STATUS_USAGE, "\"%.80s\" is not a number", k->words[k->n - 1]);
    else if (k->n == WORD_REST + 2 && (txn_is(k, "version") || txn_is(k, "count")))
        target = txn_is(k, "count") ? MK_TXN_SURFACE_COUNT : MK_TXN_SURFACE_VERSION;
    else
        status = txn_is(k, "version") || txn_is(k, "lease") ? txn_key(c, k, 2) : txn_misfit(k);
    if (status == 0)
        mk_txn_if(c->txn, &k->spec, k->key, target, relation, number);
    return status;
}

static int txn_step(struct txn_call *c, struct clause *k)
{
    enum mk_txn_branch branch = k->kind == CLAUSE_THEN ? MK_TXN_THEN : MK_TXN_ELSE;
    struct mk_op op;
    int status = txn_reads(k)
                     ? txn_key(c, k, 0)
                     : op_parse(&op, &k->spec, k->words + WORD_VERB, k->n - WORD_VERB, &c->arena);

    if (status == 0 && txn_reads(k))
        mk_txn_get(c->txn, branch, &k->spec, k->key, txn_is(k, "get"));
    else if (status == 0)
        mk_txn_write(c->txn, branch, &k->spec, &op, k->surface.lease);
    return status;
}

/* --- the result ------------------------------------------------------------------------------- */

static json_t *txn_step_json(const struct clause *k, const struct mk_txn_step_result *r)
{
    json_t *o = json_pack("{s:s, s:I}", "surface", k->spec.name, "version", (json_int_t)r->version);

    if (!txn_reads(k))
        json_object_set_new(o, "changed", json_boolean(r->changed));
    else
        json_object_set_new(o, "lease", json_integer((json_int_t)r->lease));
    if (r->value.some)
        json_object_set_new(o, "value", datum_json(k->spec.value, r->value.v));
    return o;
}

static void txn_step_print(const struct clause *k, const struct mk_txn_step_result *r)
{
    printf("%s: version %" PRIu64, k->spec.name, r->version);
    if (txn_reads(k) ? r->version == 0 : !r->changed)
        printf(txn_reads(k) ? ", absent" : ", unchanged");
    if (r->lease != 0)
        printf(", lease %" PRIu64, r->lease);
    if (r->value.some) {
        json_t *value = datum_json(k->spec.value, r->value.v);

        printf(", value ");
        print_value(value);
        json_decref(value);
    }
    printf("\n");
}

static int txn_commit(struct txn_call *c, struct mk_bond *bond, uint32_t timeout_ms)
{
    const struct mk_txn_step_result *step;
    struct mk_fault fault = {{0}};
    struct mk_txn_result r;
    json_t *steps;
    int rv;

    complain_at_stage(WRITE_SENT);
    rv = mk_txn_commit_wait(bond, c->txn, MK_STEP_CERTIFIED, timeout_ms, &r, &c->arena, &fault);
    if (rv != 0)
        return complain_of(rv, &fault);
    complain_at_stage(WRITE_APPLIED); /* the status is 1 if its `else` steps ran */
    step = r.steps.v;
    steps = c->words.json ? json_array() : NULL;
    if (steps == NULL)
        printf("%s\n", r.succeeded ? "then" : "else");
    for (const struct clause *k = c->clauses; k < c->clauses + c->n_clauses; k++) {
        if (k->kind != (r.succeeded ? CLAUSE_THEN : CLAUSE_ELSE))
            continue;
        if (steps != NULL)
            json_array_append_new(steps, txn_step_json(k, step++));
        else
            txn_step_print(k, step++);
    }
    if (steps != NULL)
        print_report(json_pack("{s:b, s:o}", "succeeded", r.succeeded, "steps", steps));
    if (r.succeeded)
        return STATUS_DONE;
    mk_fault(&fault, 0, "a condition did not hold, so the `else` steps ran");
    complain_in_output(MK_EPROTOCOL, &fault);
    return STATUS_CHECK;
}

int cmd_collection_txn(int argc, char **argv)
{
    struct txn_call c = {.reach.timeout_ms = TIMEOUT_MS_DEFAULT, .txn = mk_txn_new()};
    struct component component;
    struct mk_bond *bond;
    uint64_t deadline;
    struct agent a;
    int status;

    c.clauses = mk_arena_take(&c.arena, (size_t)argc * sizeof *c.clauses);
    txn_parse(&c, argc, argv);
    complain_at_stage(WRITE_UNSENT);
    deadline = deadline_in(c.reach.timeout_ms);
    status = agent_open(&a, c.words.v[0], &c.reach);
    if (status == 0)
        status = agent_find(&a, c.words.v[1], &component);
    if (status == 0)
        status = surface_check_writable(&component);
    for (struct clause *k = c.clauses; k < c.clauses + c.n_clauses && status == 0; k++) {
        status = surface_declare(&k->spec, &component, k->words, &k->surface);
        if (status == 0)
            status = k->kind == CLAUSE_IF ? txn_compare(&c, k) : txn_step(&c, k);
    }
    if (status == 0)
        status = agent_bond_by(&a, c.words.v[1], &deadline, &component, &bond);
    if (status == 0)
        status = txn_commit(&c, bond, left_until(deadline));
    agent_close(&a);
    mk_txn_free(c.txn);
    mk_arena_done(&c.arena);
    return status;
}
