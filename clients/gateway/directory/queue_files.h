/* queue_files.h - the changes that wait for the hosts, one file each in HOME/queue.
 *
 *     waiting -> (arrived, and deleted) | undelivered | noting -> (arrived) | noted | undelivered
 *
 * `noting`: the change conflicts, and its text is being added to the task as a note. `noted` stays
 * until its worker has been told, and `undelivered` until the owner drops or retries it.
 *
 * An entry has the members of a stored call (calls/stored.h), and:
 *
 *   change, file    its id, "q-" and eight hex digits; and its file's name, which gives the order
 *   state, queued_ms
 *   coalition, member_since   where and under which membership it was queued
 *   nonce           of every command that is sent for it, in decimal
 *   task, id        the short and the whole id of its task, where they are known
 *   from            its task's newest trace in the gateway's copy when it was queued, or 0
 *   base            of an edit: the version that its worker could see
 *   lacks_text      it checks items of an earlier entry's text, which was not applied
 *   act             its record for acts.jsonl
 *   record          what the tool noted before it sent something; absent until then
 *   erased          a secret was removed after something was sent, so it cannot be retried
 *   error, told     why it was not applied, and whether its worker knows
 *
 * A message may turn out to be private only when it is sent, so the arguments of each are encrypted
 * on disk with a key derived from the agent's. */
#ifndef DOOR_DIRECTORY_QUEUE_FILES_H
#define DOOR_DIRECTORY_QUEUE_FILES_H

#include "gateway/data/text.h"

#include <mosaik/crypto.h>
#include <mosaik/files.h>

#define DOOR_QUEUE_FOLDER "queue"

/** The entries, oldest first; given. A file that cannot be read gives an undelivered entry with
 * `damaged`. If key is NULL, messages lack their arguments. */
json_t *door_queue_load(struct mk_env *loop, const char *home, const struct mk_key *key);
/** The same for a command, with the key in that directory. Fails if the key cannot be read. */
[[nodiscard]] int door_queue_load_with_key(struct mk_env *loop, json_t **ret, const char *home,
                                           struct mk_fault *reterr);
/** One such entry; given. name is its file's, as door_queue_name() makes it. */
[[nodiscard]] json_t *door_queue_parse(const char *name, struct mk_bytes text,
                                       const struct mk_key *key);
/** Deletes what a crash has left of unfinished writes. Only the gateway may call it. */
void door_queue_remove_leftovers(struct mk_env *loop, const char *home);
/** Gives a new entry its `change` and `file`, behind those of `entries`. */
void door_queue_name(struct mk_env *loop, json_t *io_entry, const json_t *entries);
/** Fails as mk_files_write(). */
[[nodiscard]] int door_queue_save(struct mk_env *loop, const char *home, const struct mk_key *key,
                                  json_t *entry, struct mk_fault *reterr);
/** For any file that comes from a backup. If it is a waiting message, makes that undelivered and
 * returns true. */
bool door_queue_hold_restored(struct mk_buf *io_text, const char *path);
/** Deletes the file durably. False: it is still there. */
bool door_queue_remove(struct mk_env *loop, const char *home, const json_t *entry);

/** Is something still to be sent for it? */
bool door_queue_is_open(const json_t *entry);
/** {change, state, tool, task?, worker_label?, queued_at, why?, may_have_arrived?, untrusted?} for
 * a reader; given. `untrusted` has the arguments, escaped and cut at `most` characters. */
json_t *door_queue_row(const json_t *entry, size_t most);

struct door_queue_counts {
    size_t open, undelivered;
    uint64_t oldest_ms; /* when the first open one was queued */
};
struct door_queue_counts door_queue_count(const json_t *entries);

#endif
