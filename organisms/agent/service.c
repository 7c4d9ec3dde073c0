/* service.c - an agent's component as a service (coalition/service.h). */
#include "agent/agent.h"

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

static int service_check(const void *content, struct mk_fault *reterr)
{
    const struct agent_streams *speaks = &((const struct agent_content *)content)->speaks;

    for (size_t i = 0; i < speaks->n; i++) {
        if (voice_stream_of(speaks->v[i]) == VOICE_STREAMS)
            return mk_fault(reterr, MK_EMALFORMED,
                            "speaks.%zu: no stream of an agent, as acts, forecasts, opinions and "
                            "questions are",
                            i);
        if (i > 0 && mk_str_eq(speaks->v[i], speaks->v[0]))
            return mk_fault(reterr, MK_EMALFORMED, "speaks.%zu: it appears twice", i);
    }
    return 0;
}

unsigned agent_content_surfaces(const void *content, struct mk_surface_spec *ret,
                                struct mk_arena *a)
{
    const struct agent_content *c = content;

    (void)a;
    for (size_t i = 0; i < c->speaks.n; i++)
        ret[i] = voice_surfaces[voice_stream_of(c->speaks.v[i])];
    return (unsigned)c->speaks.n;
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
