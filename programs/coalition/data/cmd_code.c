/* cmd_code.c - `coalition code`: the WebAssembly modules that have been in force in an organism,
 * and which of them wrote an item of a stream (docs/spec/code.md). */
#include "code_origin.h"
#include "collection.h"
#include "entry.h"
#include "proof_file.h"

#include <internal/following.h>
#include <mosaik/text.h>

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define CODE_SUCCESSOR_MS 2000u /* short, since a native file has an answer without its members */

struct code_call {
    struct words words; /* FILE */
    struct reach reach;
    const char *component, *stream, *proof;
    uint64_t item, deadline;
    struct agent agent;
    struct component bound;
    struct mk_bond *bond;
};

/* --- printing --------------------------------------------------------------------------------- */

static json_t *code_module_json(const struct coa_code_module *m)
{
    return json_pack("{s:o, s:I, s:i, s:o?, s:I}", "module", json_id(&m->file.hash), "size",
                     (json_int_t)m->file.size, "revision", m->revision, "interpreter",
                     m->interpreter.some ? json_id(&m->interpreter.v.hash) : NULL, "state_limit",
                     (json_int_t)mk_min(m->state_limit, INT64_MAX));
}

static json_t *code_period_json(const struct coa_code_period *p)
{
    json_t *o = code_module_json(&p->module), *began = json_object();

    for (size_t i = 0; i < p->began.positions.n; i++) {
        const struct coa_code_position *x = &p->began.positions.v[i];

        json_object_setn_new(began, x->surface.p, x->surface.n,
                             json_integer((json_int_t)x->commits));
    }
    json_object_set_new(o, "began_ms", json_integer((json_int_t)p->began.time_ms));
    json_object_set_new(o, "began_after", began);
    json_object_set_new(o, "ended_ms",
                        p->ended.some ? json_integer((json_int_t)p->ended.v.time_ms) : json_null());
    return o;
}

static void code_print_json(const struct code_map *map)
{
    json_t *modules = json_array(), *approvals = json_array(), *failure = NULL;

    for (size_t i = 0; i < map->n_periods; i++)
        json_array_append_new(modules, code_period_json(&map->periods[i]));
    for (size_t i = 0; i < map->approvals.n; i++) {
        const struct coa_code_approval *x = &map->approvals.v[i];
        json_t *o = code_module_json(&x->module);

        json_object_set_new(o, "member", json_hex(x->member.b, sizeof x->member.b));
        json_array_append_new(approvals, o);
    }
    if (map->failure.some) {
        failure = code_module_json(&map->failure.v.module);
        json_object_set_new(failure, "time_ms", json_integer((json_int_t)map->failure.v.time_ms));
    }
    print_json(json_pack("{s:b, s:o, s:o, s:o?}", "native", false, "modules", modules, "approvals",
                         approvals, "failure", failure));
}

static void code_print_module(const struct coa_code_module *m, const char *state, uint64_t time_ms)
{
    char date[MK_DATE_TEXT];

    printf("revision %u  %s  %s %s\n", m->revision, MK_HEX(&m->file.hash), state,
           mk_date_text(time_ms / 1000, date));
    if (m->interpreter.some)
        printf("  interpreter %s\n", MK_HEX(&m->interpreter.v.hash));
}

static void code_print_text(const struct code_map *map)
{
    if (map->n_periods == 0)
        puts("no module is in force yet: the organism is still starting");
    for (const struct coa_code_period *p = map->periods; p < map->periods + map->n_periods; p++)
        code_print_module(&p->module, p->ended.some ? "replaced; began" : "in force since",
                          p->began.time_ms);
    if (map->failure.some)
        code_print_module(&map->failure.v.module, "its upgrade failed", map->failure.v.time_ms);
    for (size_t i = 0; i < map->approvals.n; i++) {
        const struct coa_code_approval *x = &map->approvals.v[i];

        printf("revision %u  %s  approved by %.16s\n", x->module.revision,
               MK_HEX(&x->module.file.hash), MK_HEX(&x->member));
    }
}

void origin_put_json(json_t *io, const struct code_origin *o)
{
    const struct coa_code_module *m = &o->period.module;

    json_object_set_new(io, "module", json_id(&m->file.hash));
    json_object_set_new(io, "interpreter",
                        m->interpreter.some ? json_id(&m->interpreter.v.hash) : json_null());
    json_object_set_new(io, "revision", json_integer(m->revision));
    json_object_set_new(io, "exact", json_boolean(o->exact));
    json_object_set_new(io, "written",
                        o->written != 0 ? json_integer((json_int_t)o->written) : json_null());
}

void origin_print(const struct code_origin *o)
{
    printf("written by module %s (revision %u)%s\n", MK_HEX(&o->period.module.file.hash),
           o->period.module.revision,
           o->exact ? ""
           : o->period.number == 0
               ? " or the native program before it; the members no longer retain that write"
               : " or an earlier one; the members no longer retain that write");
}

int origin_require_current(struct agent *a, const struct component *c, uint32_t timeout_ms)
{
    struct mk_reference successor = c->reference;
    struct mk_survey *s;
    bool retired;

    if (c->organism == NULL || organism_is_coded(c->organism))
        return 0;
    s = mk_survey_new(a->net);
    mk_survey_follow(s, MK_FOLLOW_ALWAYS);
    mk_survey_add(s, &c->reference);
    mk_survey_ask(s, mk_min(timeout_ms, CODE_SUCCESSOR_MS));
    retired = mk_survey_moved(s, 0, &successor) || mk_survey_ended(s, 0) != NULL;
    mk_survey_free(s);
    if (!retired)
        return 0;
    return complain(STATUS_CHECK,
                    "%.*s: the native deployment in this file has retired; give its successor's "
                    "file, or " MK_ADVICE_FOLLOW,
                    (int)c->reference.label.n, c->reference.label.p);
}

int origin_require_module(const struct component *c)
{
    const struct mk_str label = c->reference.label;

    if (c->organism == NULL && !c->is_module)
        return complain(STATUS_USAGE, "%.*s: its file is missing; give that file or its handshake",
                        (int)label.n, label.p);
    if (!organism_is_coded(c->organism))
        return complain(STATUS_CHECK, "%.*s: " CODE_NATIVE_TEXT, (int)label.n, label.p);
    return 0;
}

/* --- the command ------------------------------------------------------------------------------ */

static int code_bind(struct code_call *c)
{
    struct component *all = &c->bound;
    char stable_id[MK_ID_HEX];
    int status = 0;

    if (c->component != NULL)
        status = agent_find(&c->agent, c->component, &c->bound);
    else if (agent_components(&c->agent, &all) != 1)
        status = complain(STATUS_USAGE, "%s has several components; choose one with --component",
                          c->words.v[0]);
    if (status != 0)
        return status;
    mk_id_hex(&all->reference.stable_id, stable_id);
    status = agent_find(&c->agent, stable_id, &c->bound);
    if (status == 0)
        status = origin_require_current(&c->agent, &c->bound, c->reach.timeout_ms);
    if (status == 0)
        status = origin_require_module(&c->bound);
    if (status == STATUS_CHECK && c->words.json)
        print_report(json_pack("{s:b}", "native", true));
    return status != 0 ? status
                       : agent_bond_by(&c->agent, stable_id, &c->deadline, &c->bound, &c->bond);
}

/* A certificate may be some seconds old, so a recent one is asked for first. */
static int code_history(struct code_call *c)
{
    const uint32_t short_ms = mk_min(left_until(c->deadline) / 2 + 1, ENTRY_RENEW_MS);
    struct mk_fault fault = {{0}};
    struct code_map map;
    int rv = MK_ESTALE;

    if (c->reach.max_age_ms == 0)
        rv = organism_code_fetch(c->bond, &map, ENTRY_RECENT_MS, short_ms, &c->agent.arena, &fault);
    if (rv != 0)
        rv = organism_code_fetch(c->bond, &map, c->reach.max_age_ms, left_until(c->deadline),
                                 &c->agent.arena, &fault);
    if (rv != 0)
        return complain_of(rv, &fault);
    if (c->words.json)
        code_print_json(&map);
    else
        code_print_text(&map);
    return 0;
}

static void code_print_item(struct code_call *c, const struct code_origin *o)
{
    json_t *item;

    if (!c->words.json) {
        entry_print(datum_word(o->surface.value, o->value, &c->agent.arena), '\n');
        origin_print(o);
        return;
    }
    item = json_pack("{s:I, s:o}", "index", (json_int_t)o->version, "value",
                     datum_json(o->surface.value, o->value));
    origin_put_json(item, o);
    print_json(item);
}

static int code_item(struct code_call *c)
{
    struct code_result subject = {.item = c->item};
    struct mk_fault fault = {{0}};
    struct mk_buf proof = {0};
    struct code_origin origin;
    int status = agent_surface(&c->bound, c->stream, MK_SURFACE_STREAM, &subject.surface);

    if (status == 0)
        status = complain_of(organism_code_prove(c->agent.loop, c->bond, &proof, &origin, &subject,
                                                 left_until(c->deadline), &c->agent.arena, &fault),
                             &fault);
    if (status == 0 && c->proof != NULL)
        status = proof_file_write(c->proof, mk_buf_bytes(&proof), &c->agent.arena);
    if (status == 0 && (c->proof == NULL || strcmp(c->proof, "-") != 0))
        code_print_item(c, &origin);
    mk_buf_done(&proof);
    return status;
}

int cmd_code(int argc, char **argv)
{
    struct code_call c = {.reach.timeout_ms = TIMEOUT_MS_DEFAULT};
    const struct cli_option options[] = {
        {"component", 'c', "NAME", "The organism, if the file has several", .text = &c.component},
        {"stream", 0, "NAME", "With --item, the stream", .text = &c.stream},
        {"item", 0, "N", "Show which module wrote this item, counting from 1", .number = &c.item,
         .min = 1, .max = INT64_MAX},
        {"proof", 0, "OUT", "Write the item's proof to this file, for `coalition check proof`",
         .text = &c.proof},
        OPTION_AGE(&c.reach),
        OPTION_THROUGH(&c.reach),
        OPTIONS_IDENTITY(&c.reach),
        OPTION_EXPECT(&c.reach),
        OPTION_TIMEOUT(&c.reach, "the committee"),
        {0},
    };
    const struct syntax syntax = {
        .usage = "FILE", .options = options, .json = JSON_ONE, .least = 1, .most = 1};
    int status;

    parse_command(&c.words, &syntax, argc, argv);
    if ((c.stream != NULL) != (c.item != 0))
        return complain(STATUS_USAGE, "give --stream and --item together");
    if (c.proof != NULL && c.stream == NULL)
        return complain(STATUS_USAGE, "--proof needs --stream and --item; for the value of a map, "
                                      "use `coalition get --code --proof`");
    c.deadline = deadline_in(c.reach.timeout_ms);
    status = agent_open_to_read(&c.agent, c.words.v[0], &c.reach);
    if (status == 0)
        status = code_bind(&c);
    if (status == 0)
        status = c.stream != NULL ? code_item(&c) : code_history(&c);
    agent_close(&c.agent);
    return status;
}
