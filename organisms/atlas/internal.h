/* internal.h - what the files of Atlas share and nobody else needs. */
#ifndef ORGANISMS_ATLAS_INTERNAL_H
#define ORGANISMS_ATLAS_INTERNAL_H

#include "atlas/atlas.h"
#include "table.h"

#include <coalition/bind.h>
#include <coalition/service.h>

#define ATLAS_CARDS 0u /* the surfaces' numbers */
#define ATLAS_OBSERVED 1u
#define ATLAS_EARLIER 2u
#define ATLAS_REVISION_EARLIER 2u
#define ATLAS_REVISION_FRESH 3u /* from which old votes cannot be used again */
#define ATLAS_REVISION_APPOINT 4u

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

/* appointed.c */
#define ATLAS_APPOINTED_TABLE(F, S) \
    F(S, mk_id, member)             \
    F(S, mk_peer, key)              \
    F(S, mk_u64, number)
MK_STRUCT_DECLARE(atlas_appointed, ATLAS_APPOINTED_TABLE)
#define ATLAS_BALLOT_TABLE(F, S) \
    F(S, mk_id, member)          \
    F(S, mk_peer, peer)          \
    F(S, mk_peer, next)
MK_STRUCT_DECLARE(atlas_ballot, ATLAS_BALLOT_TABLE)
/** Each member's last appointment, and the votes for its next. In snapshots from revision 4. */
struct atlas_appointments {
    struct coa_table appointed, ballots;
};
struct coa_sighting;
void atlas_appointments_init(struct atlas_appointments *ret);
/** Lent from the machine. */
const struct atlas_appointments *atlas_appointments_of(const struct mk_machine *m);
/** Applies the command Appoint to the state m of its member. */
int atlas_apply_appoint(struct mk_apply *ap, struct atlas_appointments *x,
                        struct atlas_member_state *m, const struct atlas_signed_appoint *by);
/** Does the state lack this peer's vote for what it has seen? */
bool atlas_must_appoint(const struct atlas_appointments *x, struct atlas_appoint *ret,
                        const struct coa_sighting *s, const struct mk_peer *self);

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
[[nodiscard]] int atlas_set_operator_verify(const struct atlas_set_operator *s,
                                            const struct mk_id *module_id,
                                            const struct mk_peer *before);

#endif
