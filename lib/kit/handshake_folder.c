/* handshake_folder.c - see handshake_folder.h. */
#include "handshake_folder.h"

#include <mosaik/files.h>
#include <mosaik/text.h>

bool coa_handshake_may_replace(struct mk_env *e, const char *entry, const struct coa_handshake *h)
{
    struct mk_buf old = {0};
    const int rv = mk_files_read(e, &old, entry, 0, COA_SERIALISED_MAX, NULL);
    const bool may =
        rv == MK_ENOTFOUND || (rv == 0 && coa_handshake_supersedes(h, mk_buf_bytes(&old)));

    mk_buf_done(&old);
    return may;
}

int coa_handshake_save(struct mk_env *e, const char *folder, const struct coa_handshake *h,
                       bool as_entry, struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    const char *entry = mk_files_join(&a, folder, MK_STR(COA_HANDSHAKE_ENTRY));
    int rv = mk_files_write(e, mk_arena_printf(&a, "%s/%s.html", folder, h->name.p),
                            MK_FILES_SPARE_SECRETS, mk_str_bytes(h->page), reterr);

    if (rv == 0)
        rv = mk_files_write(e, mk_arena_printf(&a, "%s/%s.json", folder, h->name.p),
                            MK_FILES_SPARE_SECRETS, mk_str_bytes(h->json), reterr);
    if (rv == 0 && as_entry && coa_handshake_may_replace(e, entry, h))
        rv = mk_files_write(e, entry, MK_FILES_SPARE_SECRETS, mk_str_bytes(h->json), reterr);
    mk_arena_done(&a);
    return rv;
}
