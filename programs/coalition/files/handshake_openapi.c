/* handshake_openapi.c - see handshake_openapi.h. */
#include "handshake_openapi.h"

#include "known_services.h"
#include "target.h"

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

int handshake_openapi_save(struct mk_env *e, const char *path,
                           const struct coa_coalition_file *file,
                           const struct coa_openapi_options *o, struct mk_fault *reterr)
{
    struct mk_buf text = {0};
    int rv;

    if (path_exists(path) && !handshake_openapi_is_ours(path)) {
        complain(STATUS_DONE, "warning: %s is another document, and stays; choose a folder with -o",
                 path);
        return 0;
    }
    coa_openapi_put(&text, file, coa_known_services(), o);
    rv = mk_files_write(e, path, MK_FILES_SPARE_SECRETS, mk_buf_bytes(&text), reterr);
    mk_buf_done(&text);
    return rv;
}
