/* backup.c - no manifest makes `restore` write outside its folders. */
#include "targets.h"

#include "../../programs/coalition/operate/backup_manifest.h"

#include <mosaik/text.h>

#include <string.h>

static const char *const lists[] = {"stores", "folders", "executables"};

static void backup_check_path(const char *name)
{
    struct mk_arena arena = {0};
    const char *framed = mk_arena_printf(&arena, "/%s/", name);

    FUZZ_CHECK(strstr(framed, "//") == NULL && strstr(framed, "/../") == NULL);
    mk_arena_done(&arena);
}

bool fuzz_backup(const uint8_t *p, size_t n)
{
    struct mk_fault fault;
    json_t *manifest, *hash;
    const char *name;

    if (backup_manifest_parse(&manifest, "manifest.json", MK_BYTES(p, n), &fault) != 0)
        return false;
    if (!backup_is_of_directory(manifest))
        backup_check_path(json_string_value(json_object_get(manifest, "node")));
    for (size_t i = 0; i < MK_COUNT(lists); i++) {
        const json_t *list = json_object_get(manifest, lists[i]);

        for (size_t k = 0; k < json_array_size(list); k++)
            backup_check_path(json_string_value(json_array_get(list, k)));
    }
    json_object_foreach(json_object_get(manifest, "files"), name, hash)
    {
        backup_check_path(name);
    }
    json_decref(manifest);
    return true;
}

/* Each path is one mutation away from a bad one. */
void fuzz_make_backup(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const parts[] = {"a", "...", "..a", "a.", "\\u002e.b"};
    const char *format = fuzz_below(r, 2) == 0 ? BACKUP_FORMAT : BACKUP_FORMAT_DIRECTORY;

    mk_buf_printf(out, "{\"format\":\"%s\",\"%s\":[\"..a/...\"],\"node\":\"n\",\"files\":{\"data",
                  format, lists[fuzz_below(r, MK_COUNT(lists))]);
    for (uint64_t left = 1 + fuzz_below(r, 12); left > 0; left--)
        mk_buf_printf(out, "/%s", parts[fuzz_below(r, sizeof parts / sizeof *parts)]);
    mk_buf_put_str(out, "\":\"\"}}");
}
