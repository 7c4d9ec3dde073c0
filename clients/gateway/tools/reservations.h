/* reservations.h - which of the agent's workers has which file reservation.
 *
 * The workspace knows only the agent's key. The journal has the rest: the record of a `hold` is
 * durable before its command is sent, has its names and their end, and outlives them. */
#ifndef DOOR_TOOLS_RESERVATIONS_H
#define DOOR_TOOLS_RESERVATIONS_H

#include "gateway/tools/workspace.h"

/** Call it when the record {worker, names, until_ms, for_task?, renews?, before_ms?} of a `hold` is
 * new or changed. `before_ms` is the end that its last renewal replaces. */
void door_reservations_note(struct door *d, json_t *record);
/** That record of a reservation; lent until the next note. NULL: it is another key's, or has no
 * record and so belongs to all workers. */
json_t *door_reservation_record(struct door *d, struct mk_str name,
                                const struct workspace_hold *hold);
/** Is it that of the call's worker? */
bool door_reservation_is_own(const struct door_call *c, struct mk_str name,
                             const struct workspace_hold *hold);
/** May the call's worker have a reservation that it made during a task? */
bool door_reservations_any_for_task(const struct door_call *c);

/** Renews reservations of the call's worker that go with its claims and end before `least_ms`, up
 * to `until_ms`. One call renews those of one record. True: the command was sent. */
bool door_reservations_renew(struct door_call *c, uint64_t least_ms, uint64_t until_ms);

/** Follows the map `repository_holds`, whose copy door_holds_next() uses. NULL: that is not here.
 * *io_coming is then set, unless it is known that it will not come. */
struct door_surface *door_repository_holds(struct door_call *c, bool *io_coming);
/** The call's repository; lent from a. */
struct workspace_repository door_reservations_repository(const struct door_call *c,
                                                         struct mk_arena *a);
/** The command that gives back these reservations of the agent, and no other; lent from a. */
struct workspace_command door_reservations_release(const struct door_held *v, size_t n,
                                                   struct mk_arena *a);
/** A name or path in Unicode's composed form, which macOS may have decomposed; lent from a or name.
 */
struct mk_str door_name_composed(struct mk_arena *a, struct mk_str name);

/** Has the copy of `repository_holds` all that this gateway has written, if there is one? */
bool door_reservations_are_current(struct door_call *c);
/** Must the call wait before it relies on the copy of `holds`, since that lacks a command which is
 * under way for another worker, or for the end of a task? */
bool door_reservations_are_changing(const struct door_call *c, const struct door_surface *holds);

#endif
