/* move.c - see move.h. */
#include "agent/move.h"
#include "compute/access.h"
#include "kit/numbers.h"

#define MOVE_BOOT_MS (10 * COA_MINUTE_MS)
#define MOVE_PATHS_MAX 64u
#define MOVE_LEAD_PARTS 4u /* of a grant, the last one is for moving on */

MK_CHOICE_DEFINE(agent_move_when, AGENT_MOVE_WHEN_TABLE)
MK_SEQ_DEFINE(agent_move_paths, mk_text, MOVE_PATHS_MAX, 0)
MK_STRUCT_DEFINE(agent_move, "AgentMove", AGENT_MOVE_TABLE)

static const char *move_broken_rule(const struct agent_move *m, const struct agent_life *life)
{
    if (life->workload.n == 0)
        return "[life] of agent.toml must name the `workload` whose image the successor runs in";
    if (m->run.n == 0)
        return "run must be the command that starts the successor in the image";
    if (m->store.n > 0 && (!compute_is_url(m->store) || m->store.n > COMPUTE_TEXT_MAX))
        return "store must be a short http(s) URL";
    if (m->issuers.n > 0 && !m->keep_name)
        return "issuers needs keep_name = true, since another agent gets no tickets";
    if (m->boot == 0 || m->boot >= life->grant)
        return "boot must be above 0, and shorter than `grant` of [life]";
    if (m->lead >= life->grant - m->boot)
        return "boot and lead together must be shorter than `grant` of [life], or a successor "
               "would move on as soon as it arrives";
    if (m->lead <= life->window + life->linger)
        return "lead must be longer than `window` and `linger` of [life] together; raise it or "
               "`grant`";
    return NULL;
}

int agent_move_read(struct agent_move *ret, const struct agent_life *life, const char *file,
                    struct mk_bytes text, struct mk_arena *a, struct mk_fault *reterr)
{
    const uint64_t part = life->grant / MOVE_LEAD_PARTS;
    const struct agent_move defaults = {.boot = mk_min(MOVE_BOOT_MS, part), .lead = part};
    const struct coa_form form = {&agent_move_type, &defaults};
    struct agent_move move;
    const char *rule;
    int rv = coa_read(&move, &form, file, mk_bytes_str(text), a, reterr);

    if (rv != 0)
        return rv;
    rule = move_broken_rule(&move, life);
    if (rule != NULL)
        return mk_fault(reterr, MK_EMALFORMED, "%s: %s", file, rule);
    *ret = move;
    return 0;
}
