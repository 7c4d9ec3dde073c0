/* client_cert.c - see client_cert.h. */
#include "sources/client_cert.h"

#include <mosaik/crypto.h>
#include <mosaik/files.h>
#include <mosaik/key.h>
#include <mosaik/text.h>

#include <string.h>

static int client_cert_read_file(struct mk_env *loop, struct mk_str *ret, const char *path,
                                 unsigned flags, struct mk_arena *a, struct mk_fault *reterr)
{
    struct mk_buf file = {0};
    struct mk_fault why = {{0}};
    int rv = mk_files_read(loop, &file, path, flags, MK_TEXT_MAX, &why);
    const struct mk_str text = mk_bytes_str(mk_without_bom(mk_buf_bytes(&file)));

    if (rv == 0 &&
        (text.n == 0 || !mk_utf8_valid(text.p, text.n) || memchr(text.p, 0, text.n) != NULL))
        rv = mk_fault(&why, MK_EINVALID,
                      "%s: not in PEM; `openssl x509` and `openssl pkey` convert DER", path);
    if (rv == 0)
        *ret = mk_arena_str(a, text);
    mk_buf_wipe(&file);
    return rv == 0 ? 0 : mk_fault_from(reterr, MK_EINVALID, &why, "client_cert: %s", why.text);
}

int sources_client_certs_read(struct mk_env *loop, struct sources_client_certs *io,
                              const char *folder, struct mk_arena *a, struct mk_fault *reterr)
{
    struct sources_client_cert *v = mk_arena_take(a, (io->n + 1) * sizeof *v);
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < io->n; i++) {
        const struct sources_pem_pair *paths = &io->v[i].value;

        v[i].name = io->v[i].name;
        rv = client_cert_read_file(loop, &v[i].value.cert, mk_files_join(a, folder, paths->cert), 0,
                                   a, reterr);
        if (rv == 0)
            rv = client_cert_read_file(loop, &v[i].value.key, mk_files_join(a, folder, paths->key),
                                       MK_FILES_SECRET, a, reterr);
    }
    if (rv == 0)
        io->v = v;
    else
        sources_client_certs_wipe((struct sources_client_certs){v, io->n});
    return rv;
}

void sources_client_certs_wipe(struct sources_client_certs list)
{
    for (size_t i = 0; i < list.n; i++) {
        if (list.v[i].value.key.n > 0)
            mk_wipe((char *)list.v[i].value.key.p, list.v[i].value.key.n);
    }
}
