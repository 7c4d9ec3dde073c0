/* pins.h - the public key that each name had at the first private message from or to it.
 *
 * The hosts keep the names, and could give one to a key of their own. Each pin is a file in the
 * agent directory, so `agent trust` needs no gateway. */
#ifndef DOOR_DIRECTORY_PINS_H
#define DOOR_DIRECTORY_PINS_H

#include "web/json.h"

/** Pins the key unless the name has a pin. MK_ESTALE: that pin differs or cannot be read. Else it
 * fails as mk_files_write(). */
int door_pin_check(struct mk_env *loop, const char *home, struct mk_str name,
                   const struct mk_peer *key, struct mk_fault *reterr);
/** Fails as mk_files_write(). */
int door_pin_replace(struct mk_env *loop, const char *home, struct mk_str name,
                     const struct mk_peer *key, struct mk_fault *reterr);
/** The keys by name; given. */
json_t *door_pins(struct mk_env *loop, const char *home);

#endif
