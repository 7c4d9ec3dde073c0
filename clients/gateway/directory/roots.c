/* roots.c - see roots.h. */
#include "gateway/directory/roots.h"
#include "gateway/data/folder.h"

#include <internal/reach.h>
#include <internal/roots.h>
#include <mosaik/files.h>

#include <stdlib.h>
#include <string.h>

#define ROOTS_FILE_MAX 65536u
#define HASH_DIGITS 8u

static void roots_put_variable(json_t *paths, const char *name, char separator, struct mk_arena *a)
{
    const char *value = getenv(name); /* tidy: ok, OpenSSL reads it too */

    for (struct mk_str rest = mk_str_of(value != NULL ? value : ""); rest.n > 0;) {
        const struct mk_str path = mk_arena_str(a, mk_str_cut(&rest, separator));

        if (path.n > 0 && door_path_exists(path.p))
            json_array_append_new(paths, mk_json_string(door_path_absolute(a, path.p)));
    }
}

int door_roots_remember(struct mk_env *loop, const char *dir, struct coa_contacts contacts,
                        struct mk_fault *reterr)
{
    json_t *paths = json_array();
    struct mk_buf text = {0};
    struct mk_arena a = {0};
    bool needed = false;
    int rv = 0;

    for (size_t i = 0; i < contacts.n; i++)
        needed |= mk_address_is_url(mk_str_of(contacts.v[i].address.p + MK_ID_HEX));
    roots_put_variable(paths, "SSL_CERT_FILE", '\0', &a);
    roots_put_variable(paths, "SSL_CERT_DIR", ':', &a);
    if (needed && json_array_size(paths) > 0) {
        web_put(&text, json_pack("{s:O}", "roots", paths));
        mk_buf_put_u8(&text, '\n');
        rv = mk_files_write(loop, mk_files_join(&a, dir, MK_STR(DOOR_ROOTS_FILE)), 0,
                            mk_buf_bytes(&text), reterr);
    }
    json_decref(paths);
    mk_buf_done(&text);
    mk_arena_done(&a);
    return rv;
}

int door_roots_read(struct mk_env *loop, json_t **ret, const char *dir, struct mk_fault *reterr)
{
    struct mk_buf text = {0};
    struct mk_arena a = {0};
    const char *path = mk_files_join(&a, dir, MK_STR(DOOR_ROOTS_FILE));
    const bool stored = door_path_exists(path);
    int rv = stored ? mk_files_read(loop, &text, path, 0, ROOTS_FILE_MAX, reterr) : 0;
    json_t *all = stored && rv == 0 ? web_parse(mk_without_bom(mk_buf_bytes(&text)), NULL) : NULL;
    json_t *paths = json_object_get(all, "roots");
    bool valid = !stored || json_is_array(paths);

    for (size_t i = 0; i < json_array_size(paths); i++)
        valid &= mk_str_starts(web_str(json_array_get(paths, i)), "/");
    if (rv == 0 && !valid)
        rv = mk_fault(reterr, MK_EINVALID,
                      "%s: expected {\"roots\": [\"/FULL/PATH\"]}; correct the file, or delete it",
                      path);
    if (rv == 0)
        *ret = json_incref(paths);
    json_decref(all);
    mk_buf_done(&text);
    mk_arena_done(&a);
    return rv;
}

/* In a directory, OpenSSL trusts only the names that `openssl rehash` makes. */
static void roots_add(const char *path)
{
    json_t *inside = door_folder_list(path);

    if (json_array_size(inside) == 0)
        mk_https_add_roots(path);
    for (size_t i = 0; i < json_array_size(inside); i++) {
        const char *file = web_str(json_array_get(inside, i)).p, *name = file + strlen(path) + 1;

        if (strspn(name, "0123456789abcdef") == HASH_DIGITS && name[HASH_DIGITS] == '.' &&
            strspn(name + HASH_DIGITS, ".0123456789") == strlen(name + HASH_DIGITS))
            mk_https_add_roots(file);
    }
    json_decref(inside);
}

int door_roots_recall(struct mk_env *loop, const char *dir, struct mk_fault *reterr)
{
    json_t *paths = NULL;
    const int rv = door_roots_read(loop, &paths, dir, reterr);

    for (size_t i = 0; i < json_array_size(paths); i++)
        roots_add(web_str(json_array_get(paths, i)).p);
    json_decref(paths);
    return rv;
}
