/* handshake_openapi.c - see handshake_openapi.h. */
#include "handshake_openapi.h"

#include "known_services.h"
#include "target.h"

#include <coalition/bind.h>
#include <internal/interfaces.h>
#include <mosaik/files.h>
#include <mosaik/text.h>

static bool handshake_openapi_is_ours(const char *path)
{
    json_t *old = json_load_file(path, 0, NULL);
    const bool is = json_object_get(old, COA_OPENAPI_MARK) != NULL;

    json_decref(old);
    return is;
}

/* It reads the saved handshake as a gateway would, so that both give the same document. */
static int handshake_openapi_save(struct mk_env *e, const char *path, const char *handshake,
                                  struct mk_fault *reterr)
{
    struct coa_coalition_file file = {0};
    struct mk_buf text = {0};
    struct mk_fault why;
    int rv = 0;

    if (path_exists(path) && !handshake_openapi_is_ours(path)) {
        complain(STATUS_DONE, "warning: %s is another document, and stays; choose a folder with -o",
                 path);
    } else if (coa_file_open(&file, handshake, disk_loader(), &why) != 0) {
        complain(STATUS_DONE, "warning: %s was not written: %s", path, why.text);
    } else {
        coa_openapi_put(&text, &file, coa_known_services());
        rv = mk_files_write(e, path, MK_FILES_SPARE_SECRETS, mk_buf_bytes(&text), reterr);
    }
    coa_coalition_file_done(&file);
    mk_buf_done(&text);
    return rv;
}

int handshake_write_openapi(struct mk_env *e, const char *dir, const struct coa_handshake *h,
                            struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    int rv = 0;

    if (coa_handshake_may_replace(e, mk_files_join(&a, dir, MK_STR(COA_HANDSHAKE_ENTRY)), h))
        rv = handshake_openapi_save(e, mk_files_join(&a, dir, MK_STR(COA_OPENAPI_FILE)),
                                    mk_arena_printf(&a, "%s/%s.json", dir, h->name.p), reterr);
    mk_arena_done(&a);
    return rv;
}
