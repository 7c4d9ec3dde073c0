/* reports.c - see reports.h. */
#include "organism/reports.h"

#include "organism/definition.h"

#include <internal/access.h>

#include <string.h>

uint32_t organism_report_since(const struct coa_organism *o, const struct coa_handler *command)
{
    for (const struct coa_report *r = o->reports; r != NULL && r->command != NULL; r++) {
        if (strcmp(r->command, command->name) == 0)
            return mk_max(r->since, command->since);
    }
    return ORGANISM_NO_REPORT;
}

int organism_check_reports(const struct coa_organism *o, struct mk_fault *reterr)
{
    if (o->reports != NULL && o->driver == NULL)
        return mk_fault(reterr, MK_EINVALID, "only an organism with a driver has reports");
    for (const struct coa_report *r = o->reports; r != NULL && r->command != NULL; r++) {
        bool exists = false;

        for (unsigned i = 0; i < o->n_commands; i++)
            exists |= strcmp(r->command, o->commands[i].name) == 0;
        if (!exists)
            return mk_fault(reterr, MK_EINVALID, "the report %s is not a command", r->command);
        if (r->since > o->revision)
            return mk_fault(reterr, MK_EINVALID,
                            "the report %s has since = %u; raise the revision to that", r->command,
                            r->since);
        for (const struct coa_report *earlier = o->reports; earlier < r; earlier++) {
            if (strcmp(earlier->command, r->command) == 0)
                return mk_fault(reterr, MK_EINVALID, "the report %s is given twice", r->command);
        }
    }
    return 0;
}

int organism_check_driver_admitted(const struct coa_service *s,
                                   const struct mk_acl_composition *acl, struct mk_peers hosts,
                                   struct mk_fault *reterr)
{
    const struct organism *o = organism_of(s);
    const struct mk_peer_list *listed = mk_acl_first_writers(acl);

    if (o == NULL || o->author->driver == NULL || o->author->reports != NULL || listed == NULL)
        return 0;
    for (size_t i = 0; i < hosts.n; i++) {
        if (mk_peer_among(&hosts.v[i], listed->v, listed->n))
            return 0;
    }
    return mk_fault(reterr, MK_EINVALID,
                    "its hosts are not writers, so name the commands that its driver sends: "
                    "@Driver.reports('NAME') on drive() in Python, or .reports in C and Rust");
}
