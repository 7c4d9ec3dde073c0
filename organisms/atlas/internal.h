/* internal.h - what the files of Atlas share and nobody else needs. */
#ifndef ORGANISMS_ATLAS_INTERNAL_H
#define ORGANISMS_ATLAS_INTERNAL_H

#include "atlas/atlas.h"

#include <coalition/bind.h>
#include <coalition/service.h>

#define ATLAS_CARDS 0u /* the surface's number */

extern const struct coa_command atlas_commands[];

int atlas_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr);

/** 0, or MK_ESIGNATURE when it is not by `before`. */
int atlas_set_operator_verify(const struct atlas_set_operator *s, const struct mk_id *module_id,
                              const struct mk_peer *before);

#endif
