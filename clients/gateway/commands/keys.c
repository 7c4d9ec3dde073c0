/* keys.c - see keys.h. */
#include "gateway/commands/keys.h"
#include "gateway/commands/commands.h"
#include "gateway/directory/gateway.h"
#include "gateway/directory/pins.h"

#include <mosaik/crypto.h>
#include <mosaik/files.h>

#include <string.h>

static int keys_own(struct coa_tool *t, struct mk_peer *ret)
{
    const char *path = mk_files_join(&t->arena, coa_tool_word(t, "HOME", 0), MK_STR("peer.key"));
    struct mk_fault fault;
    struct mk_key key;
    const int rv = credentials_key_read(t->loop, &key, path, &fault);

    if (rv != 0)
        return coa_tool_error_from(t, rv, &fault, "%s", fault.text);
    *ret = key.peer;
    mk_key_done(&key);
    return 0;
}

int door_command_keys(struct coa_tool *t)
{
    struct mk_peer own = {0};
    const int status = keys_own(t, &own);
    json_t *keys;

    if (status != 0)
        return status;
    keys = json_pack("{s:s,s:o}", "key", MK_HEX(&own), "pinned",
                     door_pins(t->loop, coa_tool_word(t, "HOME", 0)));
    door_outline(t, keys);
    json_decref(keys);
    return 0;
}

static void keys_warn_if_pinned_elsewhere(struct coa_tool *t, const char *home, struct mk_str name,
                                          const struct mk_peer *key)
{
    json_t *pins = door_pins(t->loop, home), *pin;
    const char *other;

    json_object_foreach(pins, other, pin)
    {
        if (mk_str_is(web_str(pin), MK_HEX(key)) &&
            strcmp(other, door_pin_name(&t->arena, name)) != 0)
            coa_tool_note(t, "warning: that key is also pinned for %s; check whose it is", other);
    }
    json_decref(pins);
}

int door_command_trust(struct coa_tool *t)
{
    const struct mk_str name = mk_str_trim(mk_str_of(coa_tool_word(t, "NAME", 0)));
    const char *home = coa_tool_word(t, "HOME", 0);
    struct mk_peer own, key;
    struct mk_fault fault;
    uint8_t converted[32];
    int rv = keys_own(t, &own);

    if (rv != 0)
        return rv;
    if (name.n == 0 || !mk_utf8_valid(name.p, name.n))
        return coa_tool_error(t, MK_EINVALID, "NAME: give a member's name");
    if (mk_peer_unhex(&key, mk_str_of(coa_tool_word(t, "KEY", 0))) != 0 ||
        mk_x25519_of_peer(converted, &key) != 0)
        return coa_tool_error(
            t, MK_EINVALID,
            "KEY: give the 64 hex digits that `coalition agent keys` shows to that member");
    rv = door_folder_check_user(home, &fault);
    if (rv == 0)
        rv = door_pin_write(t->loop, home, name, &(struct door_pin){key}, 0, &fault);
    if (rv == 0)
        keys_warn_if_pinned_elsewhere(t, home, name, &key);
    return rv == 0 ? door_command_keys(t) : coa_tool_error_from(t, rv, &fault, "%s", fault.text);
}
