/* queue_files.c - see queue_files.h. */
#include "gateway/directory/queue_files.h"
#include "gateway/data/folder.h"
#include "gateway/directory/home.h"

#include <coalition/service.h>
#include <mosaik/text.h>
#include <mosaik/world.h>

#include <inttypes.h>
#include <string.h>

#define QUEUE_FILE_MAX (4u << 20)
#define QUEUE_NAME_EXAMPLE "000000000001-0123abcd.json"

static const char *queue_files_path(struct mk_arena *a, const char *home, const json_t *entry)
{
    return mk_arena_printf(a, "%s/" DOOR_QUEUE_FOLDER "/%s", home, web_get_text(entry, "file"));
}

static json_t *queue_files_list(const char *home)
{
    struct mk_arena a = {0};
    json_t *paths = door_folder_list(mk_files_join(&a, home, MK_STR(DOOR_QUEUE_FOLDER)));

    mk_arena_done(&a);
    return paths;
}

/* --- encryption ------------------------------------------------------------------------------- */

static struct mk_id queue_files_key(const struct mk_key *key, const struct mk_id *salt)
{
    const struct mk_bytes parts[] = {{key->secret, sizeof key->secret}, MK_ID_BYTES(salt)};

    return mk_tagged("gateway-queued-message", parts, MK_COUNT(parts));
}

static void queue_files_encrypt(struct mk_env *loop, json_t *io, const struct mk_key *key)
{
    struct mk_buf plain = {0}, encrypted = {0};
    struct mk_id salt;

    mk_entropy(loop, &salt, sizeof salt);
    web_dump(&plain, json_object_get(io, "arguments"), 0);
    mk_seal(&encrypted, queue_files_key(key, &salt).b, (struct mk_bytes){0}, mk_buf_bytes(&plain));
    json_object_del(io, "arguments");
    json_object_set_new(io, "salt", web_json_hex(MK_ID_BYTES(&salt)));
    json_object_set_new(io, "encrypted", web_json_hex(mk_buf_bytes(&encrypted)));
    mk_buf_done(&plain);
    mk_buf_done(&encrypted);
}

static void queue_files_decrypt(json_t *io, const struct mk_key *key)
{
    const struct mk_id salt = web_get_id(io, "salt");
    struct mk_buf plain = {0};
    struct mk_arena a = {0};
    struct mk_bytes encrypted;

    if (web_unhex(&encrypted, web_get_str(io, "encrypted"), &a) == 0 &&
        mk_unseal(&plain, queue_files_key(key, &salt).b, (struct mk_bytes){0}, encrypted) == 0)
        json_object_set_new(io, "arguments", door_parse(mk_buf_bytes(&plain)));
    json_object_del(io, "salt");
    json_object_del(io, "encrypted");
    mk_buf_done(&plain);
    mk_arena_done(&a);
}

/* --- reading ---------------------------------------------------------------------------------- */

static bool queue_files_is_name(const char *name)
{
    const size_t digits = strcspn(QUEUE_NAME_EXAMPLE, "-");

    return strlen(name) == strlen(QUEUE_NAME_EXAMPLE) && strspn(name, "0123456789") == digits &&
           name[digits] == '-' &&
           strcmp(name + digits + 1 + strspn(name + digits + 1, "0123456789abcdef"), ".json") == 0;
}

static bool queue_files_is_whole(const json_t *entry, bool has_key)
{
    if (!door_queue_is_open(entry))
        return web_is(entry, "state", "noted") || web_is(entry, "state", "undelivered");
    return json_is_object(json_object_get(entry, "act")) &&
           (!has_key || json_is_object(json_object_get(entry, "arguments")));
}

json_t *door_queue_parse(const char *name, struct mk_bytes text, const struct mk_key *key)
{
    json_t *entry = text.n > 0 ? door_parse(text) : NULL;

    if (key != NULL && web_has(entry, "encrypted"))
        queue_files_decrypt(entry, key);
    if (!queue_files_is_whole(entry, key != NULL)) {
        json_decref(entry);
        entry = json_pack("{s:s,s:b,s:{s:s,s:o}}", "state", "undelivered", "damaged", true, "error",
                          "code", "refused", "what",
                          json_sprintf(DOOR_QUEUE_FOLDER "/%s is damaged or unreadable", name));
    }
    json_object_set_new(entry, "file", json_string(name));
    json_object_set_new(entry, "change", json_sprintf("q%.9s", strchr(name, '-')));
    return entry;
}

/* NULL: a running gateway has deleted it meanwhile. */
static json_t *queue_files_read(struct mk_env *loop, const char *path, const struct mk_key *key)
{
    struct mk_buf text = {0};
    const int rv = mk_files_read(loop, &text, path, 0, QUEUE_FILE_MAX, NULL);
    const struct mk_bytes read = rv == 0 ? mk_buf_bytes(&text) : (struct mk_bytes){0};
    json_t *entry = rv != MK_ENOTFOUND ? door_queue_parse(strrchr(path, '/') + 1, read, key) : NULL;

    mk_buf_done(&text);
    return entry;
}

json_t *door_queue_load(struct mk_env *loop, const char *home, const struct mk_key *key)
{
    json_t *paths = queue_files_list(home), *entries = json_array();

    for (size_t i = 0; i < json_array_size(paths); i++) {
        const char *path = json_string_value(json_array_get(paths, i));

        if (queue_files_is_name(strrchr(path, '/') + 1))
            json_array_append_new(entries, queue_files_read(loop, path, key));
    }
    json_decref(paths);
    return entries;
}

int door_queue_load_with_key(struct mk_env *loop, json_t **ret, const char *home,
                             struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    struct mk_key key;
    const int rv =
        credentials_key_read(loop, &key, mk_files_join(&a, home, MK_STR("peer.key")), reterr);

    mk_arena_done(&a);
    if (rv != 0)
        return rv;
    *ret = door_queue_load(loop, home, &key);
    mk_key_done(&key);
    return 0;
}

/* --- writing ---------------------------------------------------------------------------------- */

void door_queue_remove_leftovers(struct mk_env *loop, const char *home)
{
    json_t *paths = queue_files_list(home);

    for (size_t i = 0; i < json_array_size(paths); i++) {
        const char *path = json_string_value(json_array_get(paths, i)), *end = strrchr(path, '.');

        if (end != NULL && strcmp(end, ".new") == 0)
            mk_files_remove(loop, path, 0);
    }
    json_decref(paths);
}

void door_queue_name(struct mk_env *loop, json_t *io_entry, const json_t *entries)
{
    struct mk_str last = web_get_str(json_array_get(entries, json_array_size(entries) - 1), "file");
    uint64_t number = 0;
    uint32_t id;

    /* A name without a number counts as 0. */
    if (last.n > 0)
        (void)mk_str_u64(&number, mk_str_cut(&last, '-'), INT64_MAX);
    mk_entropy(loop, &id, sizeof id);
    json_object_set_new(io_entry, "change", json_sprintf("q-%08x", id));
    json_object_set_new(io_entry, "file", json_sprintf("%012" PRIu64 "-%08x.json", number + 1, id));
}

int door_queue_save(struct mk_env *loop, const char *home, const struct mk_key *key, json_t *entry,
                    struct mk_fault *reterr)
{
    json_t *stored = json_copy(entry);
    struct mk_buf text = {0};
    struct mk_arena a = {0};
    int rv;

    if (web_is(stored, "tool", "say") && web_has(stored, "arguments"))
        queue_files_encrypt(loop, stored, key);
    web_dump(&text, stored, 0);
    rv = mk_files_write(loop, queue_files_path(&a, home, entry), MK_FILES_SECRET,
                        mk_buf_bytes(&text), reterr);
    mk_arena_done(&a);
    mk_buf_done(&text);
    json_decref(stored);
    return rv;
}

/* A change of the board is recognised by its nonce, but a message gets its identity when it is
 * first sent. */
bool door_queue_hold_restored(struct mk_buf *io_text, const char *path)
{
    const char *folder = strstr(path, "/" DOOR_QUEUE_FOLDER "/");
    const char *name = folder != NULL ? strrchr(folder, '/') + 1 : "";
    json_t *entry =
        queue_files_is_name(name) ? door_queue_parse(name, mk_buf_bytes(io_text), NULL) : NULL;
    const bool holds = door_queue_is_open(entry) && web_is(entry, "tool", "say");

    if (holds) {
        json_object_update_new(
            entry, json_pack("{s:s,s:b,s:{s:s,s:s}}", "state", "undelivered", "may_have_arrived",
                             true, "error", "code", "unknown", "what",
                             "it comes from a backup, and may have been sent since"));
        io_text->n = 0;
        web_dump(io_text, entry, 0);
    }
    json_decref(entry);
    return holds;
}

bool door_queue_remove(struct mk_env *loop, const char *home, const json_t *entry)
{
    struct mk_arena a = {0};
    const char *path = queue_files_path(&a, home, entry);
    bool removed;

    mk_files_remove(loop, path, 0);
    /* The entry is gone for this process even if the folder cannot be synced. */
    (void)mk_files_sync_name(path);
    removed = !mk_files_exists(loop, path, 0);
    mk_arena_done(&a);
    return removed;
}

/* --- showing ---------------------------------------------------------------------------------- */

bool door_queue_is_open(const json_t *entry)
{
    return web_is(entry, "state", "waiting") || web_is(entry, "state", "noting");
}

static json_t *queue_files_show_arguments(const json_t *entry, size_t most)
{
    json_t *arguments = json_object_get(entry, "arguments"), *shown = json_object(), *value;
    const char *name;

    json_object_foreach(arguments, name, value)
    {
        if (strcmp(name, "once") != 0 && strcmp(name, "caller") != 0 &&
            strcmp(name, "checkout") != 0 && !(strcmp(name, "task") == 0 && web_has(entry, "task")))
            json_object_set_new(shown, name,
                                door_shown(value, most, web_get_text(entry, "change")));
    }
    json_object_set(shown, "reason", json_object_get(json_object_get(entry, "error"), "untrusted"));
    if (json_object_size(shown) > 0)
        return shown;
    json_decref(shown);
    return NULL;
}

json_t *door_queue_row(const json_t *entry, size_t most)
{
    const uint64_t at_ms = web_get_number(entry, "queued_ms");
    char date[MK_DATE_TEXT];

    return json_pack(
        "{s:s,s:s,s:O*,s:O*,s:O*,s:s*,s:O*,s:O*,s:o*}", "change", web_get_text(entry, "change"),
        "state", door_queue_is_open(entry) ? "queued" : web_get_text(entry, "state"), "tool",
        json_object_get(entry, "tool"), "task", json_object_get(entry, "task"), "worker_label",
        web_get_str(entry, "worker").n > 0 ? json_object_get(entry, "worker") : NULL, "queued_at",
        at_ms > 0 ? mk_date_text(at_ms / 1000, date) : NULL, "why",
        json_object_get(json_object_get(entry, "error"), "what"), "may_have_arrived",
        json_object_get(entry, "may_have_arrived"), "untrusted",
        queue_files_show_arguments(entry, most));
}

struct door_queue_counts door_queue_count(const json_t *entries)
{
    struct door_queue_counts counts = {0};

    for (size_t i = 0; i < json_array_size(entries); i++) {
        const json_t *entry = json_array_get(entries, i);

        if (door_queue_is_open(entry) && counts.open++ == 0)
            counts.oldest_ms = web_get_number(entry, "queued_ms");
        counts.undelivered += web_is(entry, "state", "undelivered");
    }
    return counts;
}
