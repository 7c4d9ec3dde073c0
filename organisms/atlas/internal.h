/* internal.h - what the files of Atlas share and nobody else needs. */
#ifndef ORGANISMS_ATLAS_INTERNAL_H
#define ORGANISMS_ATLAS_INTERNAL_H

#include "atlas/atlas.h"

#include <coalition/bind.h>
#include <coalition/service.h>

#define ATLAS_CARDS 0u /* the surfaces' numbers */
#define ATLAS_OBSERVED 1u

/** atlas_surfaces keeps the length that it was released with. */
extern const struct mk_surface_spec atlas_revised_surfaces[2];

#define ATLAS_REPORT_TAG "atlas.report.v1"

/** Applies the command Report, about a member of the catalogue. */
int atlas_apply_report(struct mk_apply *ap, const struct atlas_signed_report *by);

/** The part of a member's driver that reports. Set the first two fields; free `referents`. */
struct atlas_observer {
    struct coa_referents *referents; /* NULL: it reports nothing */
    const struct mk_machine *machine;
    struct mk_host *host;
    struct mk_exec exec;
    bool busy;
};
void atlas_observer_start(struct atlas_observer *o, struct mk_host *h);

extern const struct coa_command atlas_commands[];

int atlas_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr);

/** 0, or MK_ESIGNATURE when it is not by `before`. */
int atlas_set_operator_verify(const struct atlas_set_operator *s, const struct mk_id *module_id,
                              const struct mk_peer *before);

#endif
