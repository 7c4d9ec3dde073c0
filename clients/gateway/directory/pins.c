/* pins.c - see pins.h. */
#include "gateway/directory/pins.h"
#include "gateway/data/folder.h"
#include "gateway/directory/state.h"

#include <mosaik/files.h>

#include <ctype.h>

#define PINS_FOLDER "private/pins"

/* Names match in any case, so another spelling must not get a pin of its own. */
static const char *pins_fold(struct mk_arena *a, struct mk_str name)
{
    char *folded = mk_arena_take(a, name.n + 1);

    for (size_t i = 0; i < name.n; i++)
        folded[i] = (char)tolower((uint8_t)name.p[i]);
    folded[name.n] = '\0';
    return folded;
}

int door_pin_replace(struct mk_env *loop, const char *home, struct mk_str name,
                     const struct mk_peer *key, struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    const char *folded = pins_fold(&a, name);
    json_t *pin = json_pack("{s:s}", folded, MK_HEX(key));
    const int rv =
        door_state_save(loop, door_state_path(&a, home, PINS_FOLDER, folded), pin, reterr);

    json_decref(pin);
    mk_arena_done(&a);
    return rv;
}

int door_pin_check(struct mk_env *loop, const char *home, struct mk_str name,
                   const struct mk_peer *key, struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    const char *folded = pins_fold(&a, name),
               *path = door_state_path(&a, home, PINS_FOLDER, folded);
    json_t *pin = door_state_load(loop, path);
    int rv = 0;

    if (!mk_files_exists(loop, path, 0))
        rv = door_pin_replace(loop, home, name, key, reterr);
    else if (!web_is(pin, folded, MK_HEX(key)))
        rv = MK_ESTALE;
    json_decref(pin);
    mk_arena_done(&a);
    return rv;
}

json_t *door_pins(struct mk_env *loop, const char *home)
{
    struct mk_arena a = {0};
    json_t *paths = door_folder_list(mk_files_join(&a, home, MK_STR(PINS_FOLDER)));
    json_t *pins = json_object();

    for (size_t i = 0; i < json_array_size(paths); i++)
        json_object_update_new(pins, door_state_load(loop, web_str(json_array_get(paths, i)).p));
    json_decref(paths);
    mk_arena_done(&a);
    return pins;
}
