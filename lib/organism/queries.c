/* queries.c - see queries.h. */
#include "organism/queries.h"
#include "organism/guard.h"
#include "organism/joining.h"

const struct mk_peer *coa_caller(struct coa_context *c)
{
    static const struct mk_peer nobody;
    const struct organism_run *r = organism_run_of(c);
    const struct mk_peer *caller = r->kind == ORGANISM_QUERY ? r->machine->query_sender : c->sender;

    if (caller != NULL)
        return caller;
    if (r->kind == ORGANISM_QUERY)
        organism_refuse(
            organism_run_of(c), MK_CAUSE_REFUSED,
            "caller: unknown, because a member passed this query on; ask another member");
    else
        coa_fail(c, "only a command or a query has a caller");
    return &nobody;
}

static void queries_set_sender(struct mk_machine *m, const struct mk_peer *sender)
{
    organism_machine_of(m)->query_sender = sender;
}

static uint32_t queries_deadline_ms(const struct mk_machine *m)
{
    (void)m;
    return organism_guard_query_ms();
}

static void queries_set_risky(struct mk_machine *m, bool risky)
{
    organism_machine_of(m)->query_is_risky = risky;
}

const struct mk_query_hooks organism_query_hooks = {
    queries_set_sender,     queries_deadline_ms,
    queries_set_risky,      organism_diagnostics_put_failures,
    organism_may_only_join, organism_is_joining};
