/* site.h - where a call is made: by which worker, and in which repository.
 *
 * What git says about that is added to the call's arguments before its first step, as
 * DOOR_CHECKOUT. So it stays with an action that is approved or sent later. It is no part of the
 * digest of `once`, and a resumed action gets that of its first call. */
#ifndef DOOR_CALLS_SITE_H
#define DOOR_CALLS_SITE_H

#include "gateway/calls/call.h"

#define DOOR_WORKTREE "worktree" /* an argument of every tool */
/** door_repository_of(), and for a result `line`. It is missing if nothing is known. */
#define DOOR_CHECKOUT "checkout"

/** For a new call, whose arguments are checked or NULL: sets its worker, and the scope of its
 * `once` as soon as that is certain. `given` is what the caller passed. It may fail the call. */
void door_site_begin(struct door_call *c, const json_t *given);
/** Before each step. True: the call must wait for its client or for git. It may fail the call. */
bool door_site_waits(struct door_call *c);

/** NULL: the caller is remote or gone, or is the gateway itself. */
const struct door_connection *door_site_connection(const struct door_call *c);
/** The folder where the caller works; "" if that is unknown. It is lent for the call. */
const char *door_site_folder(struct door_call *c);
/** Has the call named its worktree? */
bool door_site_is_pinned(struct door_call *c);
/** The `repo:` tag of the call's repository. It is empty unless that is opted in. */
struct mk_str door_site_tag(const struct door_call *c);

/** Adds the site to a new record, and takes it from the record of a resumed action. */
void door_site_record(struct door_call *c);
void door_site_resume(struct door_call *c);

#endif
