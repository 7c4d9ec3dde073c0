/* reports.h - the commands that an author's driver sends, and so a host's key may (struct
 * coa_report).
 *
 * They decide what a command does, so they are rules: each has a revision, and members store them
 * with the layouts (describe.c). */
#ifndef ORGANISM_REPORTS_H
#define ORGANISM_REPORTS_H

#include <coalition/organism.h>

#define ORGANISM_NO_REPORT UINT32_MAX

/** The revision from which that command is a report, or ORGANISM_NO_REPORT. */
uint32_t organism_report_since(const struct coa_organism *o, const struct coa_handler *command);
/** MK_EINVALID with the mistake in o->reports. The commands must be valid. */
[[nodiscard]] int organism_check_reports(const struct coa_organism *o, struct mk_fault *reterr);
/** For a new committee of these hosts. MK_EINVALID, with what to write, if s has a driver whose
 * every command that ACL would refuse. s may be NULL, or any service. */
[[nodiscard]] int organism_check_driver_admitted(const struct coa_service *s,
                                                 const struct mk_acl_composition *acl,
                                                 struct mk_peers hosts, struct mk_fault *reterr);

#endif
