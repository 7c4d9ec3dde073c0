/* node_guard.c - see node_guard.h. */
#include "code.h"
#include "node_guard.h"
#include "known_services.h"
#include "node_log.h"
#include "project.h"
#include "self.h"

#include "organism/offline.h"

#include <stdlib.h>

static void node_guard_read_variable(uint32_t *io, const char *name)
{
    const char *text = getenv(name);
    uint64_t value = 0;

    if (text == NULL || text[0] == '\0')
        return;
    if (mk_str_u64(&value, mk_str_of(text), COA_RULE_LIMIT_MAX) != 0 || value < COA_RULE_LIMIT_MIN)
        complain_exit(complain(STATUS_USAGE, "%s must be a whole number from %u to %u", name,
                               COA_RULE_LIMIT_MIN, COA_RULE_LIMIT_MAX));
    *io = (uint32_t)value;
}

void node_guard_override(struct coa_rule_limits *io)
{
    node_guard_read_variable(&io->time_ms, "COALITION_RULES_TIME_MS");
    node_guard_read_variable(&io->query_ms, "COALITION_RULES_QUERY_MS");
    node_guard_read_variable(&io->memory_mib, "COALITION_RULES_MEMORY_MIB");
}

static bool node_guard_is_needed(void)
{
    for (const struct coa_service *const *s = coa_added_services(); *s != NULL; s++)
        if (organism_of(*s) != NULL)
            return true;
    return program_io()->code.is_in_use;
}

int node_guard_open(const struct coa_rule_limits *limits, const char *dir, struct mk_fault *reterr)
{
    struct mk_fault previous = {{0}};
    struct mk_arena arena = {0};
    int rv;

    if (!node_guard_is_needed() || mk_guard_is_ready())
        return 0;
    rv = organism_guard_open(&previous, limits, dir,
                             words_join(&arena, self_command(), project_arguments()), reterr);
    if (previous.text[0] != '\0')
        node_log_line(NULL, &(struct mk_log_line){"rule", .warning = true, .text = previous.text});
    mk_arena_done(&arena);
    return rv;
}

void node_guard_close(void)
{
    organism_guard_close();
}

void node_guard_begin_replay(const struct coa_rule_limits *limits, bool probe_all)
{
    struct coa_rule_limits effective = *limits;

    if (!node_guard_is_needed())
        return;
    node_guard_override(&effective);
    organism_offline_begin(&effective, probe_all);
}

bool node_guard_end_replay(struct mk_str label)
{
    struct mk_fault why;

    if (!organism_offline_end(&why))
        return false;
    complain_from(STATUS_DONE, &why, "warning: %.*s: %s", (int)label.n, label.p, why.text);
    return true;
}
