/* internal.h - what the files of Atlas share and nobody else needs. */
#ifndef ORGANISMS_ATLAS_INTERNAL_H
#define ORGANISMS_ATLAS_INTERNAL_H

#include "atlas/atlas.h"

#include <coalition/bind.h>
#include <coalition/service.h>

#define ATLAS_CARDS 0u /* the surfaces' numbers */
#define ATLAS_OBSERVED 1u
#define ATLAS_EARLIER 2u
#define ATLAS_REVISION_EARLIER 2u
#define ATLAS_REVISION_FRESH 3u /* from which old votes cannot be used again */

/** atlas_surfaces keeps the length that it was released with. */
extern const struct mk_surface_spec atlas_revised_surfaces[3];

#define ATLAS_REPORT_TAG "atlas.report.v1"
#define ATLAS_CARRY_TAG "atlas.carry.v1"

bool atlas_is_machine(const struct mk_machine *m);
/** Is the card about a member of that Atlas, and does it name that member's present operator? */
bool atlas_is_by_operator(const struct mk_machine *m, const struct atlas_card *card);

/** Puts a member's vote in place of its last one, and drops those of former members; lent from ap.
 * Returns how many now have this digest. */
size_t atlas_count_vote(struct mk_apply *ap, struct atlas_votes *io, struct atlas_vote vote);
bool atlas_has_vote(const struct atlas_votes *votes, struct atlas_vote vote);
/** Applies the command Carry, of a card that passes atlas_is_by_operator(). */
int atlas_apply_carry(struct mk_apply *ap, const struct atlas_carried_card *by);

/** Applies the command Report, about a member of the catalogue. */
int atlas_apply_report(struct mk_apply *ap, uint16_t revision,
                       const struct atlas_signed_report *by);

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
