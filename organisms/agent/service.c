/* service.c - an agent's component as a service (coalition/service.h). */
#include "agent/agent.h"

#include <mosaik/text.h>

#include <string.h>

#define LIST_MAX 64u

MK_STRUCT_DEFINE(agent_param, "Param", AGENT_PARAM_TABLE)
MK_SEQ_DEFINE(agent_params, agent_param, LIST_MAX, MK_SEQ_KEYED)
MK_SEQ_DEFINE(agent_judges, mk_id, LIST_MAX, MK_SEQ_SORTED)
MK_SEQ_DEFINE(agent_streams, mk_name, AGENT_STREAMS_MAX, MK_SEQ_NONEMPTY)
MK_STRUCT_DEFINE(agent_leader, "Leader", AGENT_LEADER_TABLE)
MK_STRUCT_DEFINE(agent_named, "Named", AGENT_NAMED_TABLE)
MK_ENUM_DEFINE(agent_successor, "Successor", AGENT_SUCCESSOR_TABLE)
MK_SEQ_DEFINE(agent_successors, agent_successor, LIST_MAX, 0)
MK_STRUCT_DEFINE(agent_content, "AgentContent", AGENT_CONTENT_TABLE)
MK_STRUCT_DEFINE(agent_speak, "Speak", AGENT_SPEAK_TABLE)

static int service_shorten(struct coa_tree *table, struct mk_fault *reterr)
{
    (void)reterr;
    coa_tree_entries(table, "params");
    return 0;
}

/* Like those of the other streams, an item has a number and citations. */
static void service_put_layout(struct mk_buf *out, const struct mk_type *value)
{
    const struct mk_field fields[] = {{.name = "seq", .type = &mk_u64_type},
                                      {.name = "cites", .type = &voice_cites_type},
                                      {.name = "value", .type = value}};

    mk_layout(out, &(struct mk_type){MK_KIND_STRUCT, "Statement", .fields = fields,
                                     .n_fields = MK_COUNT(fields)});
}

/* An entry NAME:LAYOUT of `speaks`. */
static int service_own_stream(struct mk_surface_spec *ret, struct mk_str entry, struct mk_arena *a,
                              struct mk_fault *reterr)
{
    const char *text = mk_arena_str(a, entry).p;
    const struct mk_str name = {text, strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789_-")};
    const struct mk_type *key, *value;
    struct mk_buf layout = {0};

    if (name.n == 0 || text[name.n] != ':' || voice_stream_of(name) < VOICE_STREAMS)
        return mk_fault(reterr, MK_EMALFORMED,
                        "no stream of an agent, as acts, forecasts, opinions and questions are; "
                        "for your own, write NAME:LAYOUT with another name in lower case");
    if (mk_type_of_layout(&key, &value, mk_str_of(text + name.n + 1), a, reterr) != 0)
        return MK_EMALFORMED;
    if (key != NULL)
        return mk_fault(reterr, MK_EMALFORMED, "a stream has one type, and no key");
    service_put_layout(&layout, value);
    return coa_surface_spec(
        ret, &(struct coa_surface){MK_STR("stream"), name, mk_arena_keep(a, &layout)}, a, reterr);
}

static int service_stream(struct mk_surface_spec *ret, struct mk_str entry, struct mk_arena *a,
                          struct mk_fault *reterr)
{
    const enum voice_stream stream = voice_stream_of(entry);

    if (stream == VOICE_STREAMS)
        return service_own_stream(ret, entry, a, reterr);
    *ret = voice_surfaces[stream];
    return 0;
}

static int service_check(const void *content, struct mk_fault *reterr)
{
    const struct agent_streams *speaks = &((const struct agent_content *)content)->speaks;
    bool has_acts = false, has_own = false;

    for (size_t i = 0; i < speaks->n; i++) {
        struct mk_surface_spec spec;
        struct mk_arena arena = {0};
        struct mk_fault fault;
        const int rv = service_stream(&spec, speaks->v[i], &arena, &fault);

        mk_arena_done(&arena);
        if (rv != 0)
            return mk_fault_from(reterr, MK_EMALFORMED, &fault, "speaks.%zu: %s", i, fault.text);
        if (i > 0 && mk_str_eq(speaks->v[i], speaks->v[0]))
            return mk_fault(reterr, MK_EMALFORMED, "speaks.%zu: it appears twice", i);
        has_acts = has_acts || voice_stream_of(speaks->v[i]) == VOICE_ACTS;
        has_own = has_own || voice_stream_of(speaks->v[i]) == VOICE_STREAMS;
    }
    if (has_own && !has_acts)
        return mk_fault(reterr, MK_EMALFORMED,
                        "speaks: a stream of your own needs \"acts\" beside it");
    return 0;
}

unsigned agent_content_surfaces(const void *content, struct mk_surface_spec *ret,
                                struct mk_arena *a)
{
    const struct agent_content *c = content;
    unsigned n = 0;

    while (n < c->speaks.n && service_stream(&ret[n], c->speaks.v[n], a, NULL) == 0)
        n++;
    return n;
}

static const struct mk_type *const values[] = {&voice_act_type, &voice_forecast_type, NULL};

const struct coa_service agent_service = {
    .type = "agent",
    .about = "Publishes what an agent says, under its own name and constitution.",
    .content = {.type = &agent_content_type,
                .needs = "speaks",
                .shorten = service_shorten,
                .check = service_check},
    .surfaces = agent_content_surfaces,
    .machine = agent_machine_new,
    .command = &agent_speak_type,
    .values = values,
};
