/* header_files.c - see header_files.h. */
#include "sources/header_files.h"
#include "credentials/core_files.h"
#include "web/text.h"

#include <mosaik/crypto.h>
#include <mosaik/files.h>
#include <mosaik/key.h>
#include <mosaik/text.h>

static const char *header_rule(struct mk_str value)
{
    for (size_t i = 0; i < value.n; i++) {
        const unsigned char c = (unsigned char)value.p[i];

        if (c == '\n' || c == '\r')
            return "it has several lines; keep only the header's value";
        if (c < ' ' || c > '~')
            return "it is not printable ASCII; if it is UTF-16, save it as UTF-8";
    }
    return value.n == 0 ? "it is empty" : NULL;
}

static int header_read_file(struct mk_env *loop, struct mk_str *ret, const char *path,
                            struct mk_arena *a, struct mk_fault *reterr)
{
    struct mk_buf file = {0};
    struct mk_fault why = {{0}};
    int rv = mk_files_read(loop, &file, path, MK_FILES_SECRET, MK_TEXT_MAX, &why);
    const struct mk_str value = web_trim(mk_buf_bytes(&file));
    const char *rule = header_rule(value);

    if (rv == 0 && rule != NULL)
        rv = mk_fault(&why, MK_EINVALID, "%s: %s", path, rule);
    if (rv == 0)
        *ret = mk_arena_str(a, value);
    mk_buf_wipe(&file);
    return rv == 0 ? 0 : mk_fault_from(reterr, MK_EINVALID, &why, "headers: %s", why.text);
}

static int header_read_values(struct mk_env *loop, struct sources_entries *io, const char *folder,
                              struct mk_arena *a, struct mk_fault *reterr)
{
    struct sources_entry *v = mk_arena_take(a, (io->n + 1) * sizeof *v);
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < io->n; i++) {
        struct mk_str path = io->v[i].value;

        v[i] = (struct sources_entry){io->v[i].name, mk_arena_str(a, io->v[i].value)};
        /* A URL is a header's own value, as in "Origin: file://". */
        if (mk_str_starts(path, "file://") || !mk_str_skip(&path, "file:"))
            continue;
        broker_forbid_core_files(); /* the reader inherits this */
        rv = header_read_file(loop, &v[i].value, mk_files_join(a, folder, path), a, reterr);
    }
    io->v = v;
    return rv;
}

int sources_headers_read(struct mk_env *loop, struct sources_credentials *io, const char *folder,
                         struct mk_arena *a, struct mk_fault *reterr)
{
    struct sources_credential *v = mk_arena_take(a, (io->n + 1) * sizeof *v);
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < io->n; i++) {
        v[i] = io->v[i];
        rv = header_read_values(loop, &v[i].value, folder, a, reterr);
    }
    if (rv == 0)
        io->v = v;
    else
        sources_headers_wipe((struct sources_credentials){v, io->n});
    return rv;
}

void sources_headers_wipe(struct sources_credentials list)
{
    for (size_t i = 0; i < list.n; i++) {
        for (size_t k = 0; k < list.v[i].value.n; k++) {
            const struct mk_str value = list.v[i].value.v[k].value;

            if (value.n > 0)
                mk_wipe((char *)value.p, value.n);
        }
    }
}
