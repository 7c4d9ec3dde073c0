/* pins.h - the public key that this agent accepts for each name, and the names that have another.
 *
 * The hosts keep the names, and could give one to a key of their own. Each pin is a file in the
 * agent directory, so `agent trust` needs no gateway. calls/key_changes.h decides what is pinned.
 */
#ifndef DOOR_DIRECTORY_PINS_H
#define DOOR_DIRECTORY_PINS_H

#include "web/json.h"

#define DOOR_PIN_EARLIER_MAX 16u

struct door_pin {
    struct mk_peer key;
    struct mk_peer earlier[DOOR_PIN_EARLIER_MAX]; /* newest first; each signed over to the next */
    size_t n_earlier;
};

/** Names match in any case of letters. This is the form under which they are stored; lent from a.
 */
const char *door_pin_name(struct mk_arena *a, struct mk_str name);
/** MK_ENOTFOUND: the name has no pin. A pin that cannot be read is all zero, and matches no key. */
[[nodiscard]] int door_pin_read(struct mk_env *loop, struct door_pin *ret, const char *home,
                                struct mk_str name);
/** Fails as mk_files_write(), whose flags it takes. */
[[nodiscard]] int door_pin_write(struct mk_env *loop, const char *home, struct mk_str name,
                                 const struct door_pin *pin, unsigned flags,
                                 struct mk_fault *reterr);
/** Pins the key unless the name has a pin. MK_ESTALE: that pin differs or cannot be read. Else it
 * fails as mk_files_write(). */
[[nodiscard]] int door_pin_check(struct mk_env *loop, const char *home, struct mk_str name,
                                 const struct mk_peer *key, struct mk_fault *reterr);
/** The keys by name; given. */
json_t *door_pins(struct mk_env *loop, const char *home);

/* A change is {key, at_ms, row, told}: the key that is not pinned, when the gateway first saw it,
 * what is shown of it, and the workers to which `wait` has delivered that. */

/** The changes by door_pin_name(); given. */
json_t *door_pin_changes_load(struct mk_env *loop, const char *home);
/** Only the gateway calls this. Fails as mk_files_write(). */
[[nodiscard]] int door_pin_changes_save(struct mk_env *loop, const char *home,
                                        const json_t *changes, struct mk_fault *reterr);
/** Is it old, and that key's membership over? Then nobody needs to be told any more. */
bool door_pin_change_has_expired(struct mk_env *loop, const json_t *change);
/** The rows of the changes that the owner has yet to accept; given. NULL: there is none. */
json_t *door_pin_changes_open(struct mk_env *loop, const char *home, json_t *changes);

#endif
