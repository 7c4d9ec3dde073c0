/* backup_manifest.c - see the header. */
#include "backup_manifest.h"

#include <string.h>

/** No part of it is empty, "." or "..". */
static bool manifest_is_plain(const char *name)
{
    for (struct mk_str rest = mk_str_of(name); rest.p != NULL;) {
        struct mk_str part = mk_str_cut(&rest, '/');

        if (part.n == 0 || mk_str_is(part, ".") || mk_str_is(part, ".."))
            return false;
    }
    return true;
}

static bool manifest_lists_are_plain(const json_t *manifest)
{
    static const char *const lists[] = {"stores", "folders", "executables", "keys_left_out"};

    for (size_t i = 0; i < MK_COUNT(lists); i++) {
        const json_t *list = json_object_get(manifest, lists[i]);

        for (size_t k = 0; k < json_array_size(list); k++) {
            const char *name = json_string_value(json_array_get(list, k));

            if (name == NULL || !manifest_is_plain(name))
                return false;
        }
    }
    return true;
}

bool backup_is_of_directory(const json_t *manifest)
{
    return mk_str_is(mk_str_of(json_string_value(json_object_get(manifest, "format"))),
                     BACKUP_FORMAT_DIRECTORY);
}

static int manifest_check(json_t *manifest, const char *path, struct mk_fault *reterr)
{
    const char *format = json_string_value(json_object_get(manifest, "format"));
    const char *node = json_string_value(json_object_get(manifest, "node")), *name;
    json_t *files = json_object_get(manifest, "files"), *hash, *log;
    const bool of_node = mk_str_is(mk_str_of(format), BACKUP_FORMAT) && node != NULL;
    size_t i;
    bool plain;

    if ((!of_node && !backup_is_of_directory(manifest)) || json_object_size(files) == 0)
        return mk_fault(reterr, MK_EMALFORMED, "%s: it is no manifest of the format " BACKUP_FORMAT,
                        path);
    json_array_foreach(json_object_get(manifest, "logs"), i, log)
    {
        if (json_unpack_ex(log, NULL, JSON_VALIDATE_ONLY, "{s:I, s:I}", "entries", "members") != 0)
            return mk_fault(reterr, MK_EMALFORMED,
                            "%s: a log's entries and members must be integers", path);
    }
    plain = (node == NULL || manifest_is_plain(node)) && manifest_lists_are_plain(manifest);
    json_object_foreach(files, name, hash)
    {
        plain &= manifest_is_plain(name);
    }
    return plain ? 0 : mk_fault(reterr, MK_EMALFORMED, "%s names a path outside the backup", path);
}

int backup_manifest_parse(json_t **ret, const char *path, struct mk_bytes text,
                          struct mk_fault *reterr)
{
    json_error_t error;
    json_t *manifest;
    int rv;

    text = text.n > 0 ? text : MK_BYTES("", 0);
    manifest = json_loadb((const char *)text.p, text.n, JSON_REJECT_DUPLICATES, &error);
    if (manifest == NULL)
        return mk_fault(
            reterr, MK_EMALFORMED,
            "%s:%d:%d: %s; it was damaged, or saved in another encoding than plain UTF-8", path,
            error.line, error.column, error.text);
    rv = manifest_check(manifest, path, reterr);
    if (rv == 0)
        *ret = manifest;
    else
        json_decref(manifest);
    return rv;
}
