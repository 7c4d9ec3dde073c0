/* pins.c - see pins.h. */
#include "gateway/directory/pins.h"
#include "gateway/data/folder.h"
#include "gateway/directory/state.h"

#include <mosaik/files.h>
#include <mosaik/world.h>

#include <ctype.h>

#define PINS_FOLDER "private/pins"
#define PINS_CHANGES "private/key_changes.json"
#define PINS_EARLIER "Earlier" /* no stored name has a capital letter */
#define PINS_FORMER_MEMBER_MS (UINT64_C(30) * 24 * 3600 * 1000)

const char *door_pin_name(struct mk_arena *a, struct mk_str name)
{
    char *folded = mk_arena_take(a, name.n + 1);

    for (size_t i = 0; i < name.n; i++)
        folded[i] = (char)tolower((uint8_t)name.p[i]);
    folded[name.n] = '\0';
    return folded;
}

int door_pin_read(struct mk_env *loop, struct door_pin *ret, const char *home, struct mk_str name)
{
    struct mk_arena a = {0};
    const char *folded = door_pin_name(&a, name),
               *path = door_state_path(&a, home, PINS_FOLDER, folded);
    const int rv = mk_files_exists(loop, path, 0) ? 0 : MK_ENOTFOUND;
    json_t *file = rv == 0 ? door_state_load(loop, path) : NULL;
    const json_t *earlier = json_object_get(file, PINS_EARLIER);
    struct door_pin pin = {0};

    if (mk_peer_unhex(&pin.key, web_get_str(file, folded)) != 0)
        pin = (struct door_pin){0};
    while (pin.n_earlier < mk_min(json_array_size(earlier), DOOR_PIN_EARLIER_MAX) &&
           mk_peer_unhex(&pin.earlier[pin.n_earlier],
                         web_str(json_array_get(earlier, pin.n_earlier))) == 0)
        pin.n_earlier++;
    if (rv == 0)
        *ret = pin;
    json_decref(file);
    mk_arena_done(&a);
    return rv;
}

int door_pin_write(struct mk_env *loop, const char *home, struct mk_str name,
                   const struct door_pin *pin, unsigned flags, struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    const char *folded = door_pin_name(&a, name);
    json_t *earlier = pin->n_earlier > 0 ? json_array() : NULL;
    struct mk_buf text = {0};
    int rv;

    for (size_t i = 0; i < pin->n_earlier; i++)
        json_array_append_new(earlier, json_string(MK_HEX(&pin->earlier[i])));
    web_put(&text, json_pack("{s:s,s:o*}", folded, MK_HEX(&pin->key), PINS_EARLIER, earlier));
    rv = mk_files_write(loop, door_state_path(&a, home, PINS_FOLDER, folded), flags,
                        mk_buf_bytes(&text), reterr);
    mk_buf_done(&text);
    mk_arena_done(&a);
    return rv;
}

int door_pin_check(struct mk_env *loop, const char *home, struct mk_str name,
                   const struct mk_peer *key, struct mk_fault *reterr)
{
    struct door_pin pin = {*key};

    if (door_pin_read(loop, &pin, home, name) != 0)
        return door_pin_write(loop, home, name, &pin, MK_FILES_NEW, reterr);
    return mk_peer_eq(&pin.key, key) ? 0 : MK_ESTALE;
}

json_t *door_pins(struct mk_env *loop, const char *home)
{
    struct mk_arena a = {0};
    json_t *paths = door_folder_list(mk_files_join(&a, home, MK_STR(PINS_FOLDER)));
    json_t *pins = json_object();

    for (size_t i = 0; i < json_array_size(paths); i++)
        json_object_update_new(pins, door_state_load(loop, web_str(json_array_get(paths, i)).p));
    json_object_del(pins, PINS_EARLIER);
    json_decref(paths);
    mk_arena_done(&a);
    return pins;
}

/* --- changes ---------------------------------------------------------------------------------- */

json_t *door_pin_changes_load(struct mk_env *loop, const char *home)
{
    struct mk_arena a = {0};
    json_t *changes = door_state_load(loop, mk_files_join(&a, home, MK_STR(PINS_CHANGES)));

    mk_arena_done(&a);
    return changes;
}

int door_pin_changes_save(struct mk_env *loop, const char *home, const json_t *changes,
                          struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    const int rv =
        door_state_save(loop, mk_files_join(&a, home, MK_STR(PINS_CHANGES)), changes, reterr);

    mk_arena_done(&a);
    return rv;
}

bool door_pin_change_has_expired(struct mk_env *loop, const json_t *change)
{
    return web_has(json_object_get(change, "row"), "state") &&
           mk_sub_sat(mk_wall_ms(loop), web_get_number(change, "at_ms")) > PINS_FORMER_MEMBER_MS;
}

json_t *door_pin_changes_open(struct mk_env *loop, const char *home, json_t *changes)
{
    json_t *rows = json_array(), *change;
    struct door_pin pin;
    const char *name;

    json_object_foreach(changes, name, change)
    {
        if (!door_pin_change_has_expired(loop, change) &&
            door_pin_read(loop, &pin, home, mk_str_of(name)) == 0 &&
            !web_is(change, "key", MK_HEX(&pin.key)))
            json_array_append_new(rows, json_deep_copy(json_object_get(change, "row")));
    }
    if (json_array_size(rows) > 0)
        return rows;
    json_decref(rows);
    return NULL;
}
