/* guard.c - see guard.h. */
#include "organism/guard.h"

void organism_guard_run(struct organism_run *r, const char *name, coa_rule *rule, const void *input)
{
    (void)name;
    if (rule(&r->context, input) != 0)
        coa_fail(&r->context, "it returned an error without coa_refuse()");
}
