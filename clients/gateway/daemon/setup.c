/* setup.c - a door's options as a message (share.h). */
#include "gateway/daemon/share.h"

#include <stdlib.h>
#include <string.h>

json_t *door_setup_pack(const char *text)
{
    return text != NULL ? web_json_hex(MK_BYTES(text, strlen(text))) : NULL;
}

const char *door_setup_unpack(const json_t *hex, struct mk_arena *a)
{
    struct mk_bytes text;

    if (!json_is_string(hex) || web_unhex(&text, web_str(hex), a) != 0)
        return NULL;
    return mk_arena_str(a, mk_bytes_str(text)).p;
}

static const char *setup_path(struct mk_arena *a, const char *path)
{
    return path != NULL ? door_path_absolute(a, path) : NULL;
}

static const char *setup_with(struct mk_arena *a, const char *with)
{
    const char *path = door_catalog_path(with);

    return mk_arena_printf(a, "%.*s%s", (int)(path - with), with, door_path_absolute(a, path));
}

static json_t *setup_pack_all(const char *const *texts, struct mk_arena *a,
                              const char *(*resolve)(struct mk_arena *a, const char *text))
{
    json_t *all = json_array();

    for (; texts != NULL && *texts != NULL; texts++)
        json_array_append_new(all, door_setup_pack(resolve != NULL ? resolve(a, *texts) : *texts));
    return all;
}

json_t *door_setup_of(const struct door_options *o)
{
    const char *worker = getenv(DOOR_WORKER_VARIABLE); /* tidy: ok, a git hook takes no options */
    struct mk_arena a = {0};
    json_t *setup = json_pack(
        "{s:o,s:o*,s:o*,s:o*,s:o*,s:o,s:o,s:o,s:I}", "folder", door_setup_pack(setup_path(&a, ".")),
        "home", door_setup_pack(setup_path(&a, o->home)), "file",
        door_setup_pack(setup_path(&a, o->file)), "expect", door_setup_pack(o->expect), "attest",
        door_setup_pack(setup_path(&a, o->attest)), "with", setup_pack_all(o->with, &a, setup_with),
        "tickets", setup_pack_all(o->tickets, &a, setup_path), "through",
        setup_pack_all(o->through, &a, NULL), "timeout_ms", (json_int_t)o->timeout_ms);

    json_object_set_new(setup, "worker", door_setup_pack(o->worker != NULL ? o->worker : worker));
    json_object_set_new(setup, "directory", door_setup_pack(setup_path(&a, o->directory)));
    mk_arena_done(&a);
    return setup;
}

static const char **setup_unpack_all(const json_t *list, struct mk_arena *a)
{
    const char **texts = mk_arena_take(a, (json_array_size(list) + 1) * sizeof *texts);

    for (size_t i = 0; i < json_array_size(list); i++)
        texts[i] = door_setup_unpack(json_array_get(list, i), a);
    return texts;
}

struct door_options door_setup_options(const json_t *setup, struct mk_arena *a)
{
    return (struct door_options){.home = door_setup_unpack(json_object_get(setup, "home"), a),
                                 .file = door_setup_unpack(json_object_get(setup, "file"), a),
                                 .expect = door_setup_unpack(json_object_get(setup, "expect"), a),
                                 .attest = door_setup_unpack(json_object_get(setup, "attest"), a),
                                 .folder = door_setup_unpack(json_object_get(setup, "folder"), a),
                                 .with = setup_unpack_all(json_object_get(setup, "with"), a),
                                 .tickets = setup_unpack_all(json_object_get(setup, "tickets"), a),
                                 .through = setup_unpack_all(json_object_get(setup, "through"), a),
                                 .timeout_ms = (uint32_t)web_get_number(setup, "timeout_ms")};
}
