/* surfaces.h - verified copies of surfaces, and finding what a ref names. */
#ifndef DOOR_CALLS_SURFACES_H
#define DOOR_CALLS_SURFACES_H

#include "gateway/calls/call.h"
#include "voice/voice.h"

#include <internal/archive.h>

/* The functions named "part" need only a stream's items from an index on, or one of these. */
#define DOOR_WHOLE 1u
#define DOOR_HEAD UINT64_MAX /* of a map too, whose entries are then looked up (lookups.h) */

/** Begins to follow a surface, unless the door does. NULL: its component cannot be bound. */
const struct mk_archive_status *door_follow(struct door *d, struct door_surface *s);
const struct mk_archive_status *door_follow_part(struct door *d, struct door_surface *s,
                                                 uint64_t from);
/** Drops the copy, if there is one. Following it again asks the hosts anew. */
void door_unfollow(struct door_surface *s);
/** Is that part here? It starts nothing. */
bool door_has_part(const struct door_surface *s, uint64_t from);
/** The bytes so far of the large downloads that are making progress; 0: there is none. */
uint64_t door_downloading(const struct door *d);
/** What to ask for after such a refusal; lent from a. */
const char *door_ticket_advice(const struct door *d, const struct door_component *k, bool writes,
                               struct mk_arena *a);
/** A member of another committee is linked; no surface is copied. */
bool door_need_bond(struct door_call *c, struct door_component *k);
/** Its verified copy is here. */
bool door_need(struct door_call *c, struct door_surface *s);
bool door_need_part(struct door_call *c, struct door_surface *s, uint64_t from);
/** And its committee answers, so the copy is current. */
bool door_need_current(struct door_call *c, struct door_surface *s);
bool door_need_current_part(struct door_call *c, struct door_surface *s, uint64_t from);

/** And the time of its committee is sure (mosaik/clock.h). */
bool door_need_time(struct door_call *c, struct door_surface *s);
bool door_need_time_part(struct door_call *c, struct door_surface *s, uint64_t from);
/** That time, of a surface that is followed. */
uint64_t door_time_ms(const struct door_surface *s);

/** A module's surface, once its copy is current. */
struct door_surface *door_need_module(struct door_call *c, enum coa_module_kind kind,
                                      const struct mk_surface_spec *spec);

struct mk_archive_state *door_present(const struct door_surface *s);

/** What a ref names; lent for this step. */
struct door_found {
    struct door_ref ref;
    struct door_surface *surface;
    struct mk_evidence_pointer pointer;
    struct mk_bytes payload;        /* of a stream */
    struct mk_archive_state *state; /* of a collection; it may be partial */
};
/** name is the argument's, for messages. */
bool door_find(struct door_call *c, struct door_found *ret, const char *name, json_t *ref);
/** Decodes a stream's item, if it is held and the stream is declared as spec is. */
[[nodiscard]] bool door_decode(void *ret, const struct door_surface *s,
                               const struct mk_surface_spec *spec, uint64_t index,
                               struct mk_arena *a);
/** The pointers of `first` (may be NULL) and of the refs that the argument `cites` names. */
bool door_cites(struct door_call *c, struct voice_cites *ret, const struct door_found *first,
                const json_t *refs);
/** The ref of a stream's item that is held; given. */
json_t *door_ref_at(const struct door_surface *s, uint64_t index);
json_t *door_ref_unless_erased(const struct door_surface *s, uint64_t index);

#endif
