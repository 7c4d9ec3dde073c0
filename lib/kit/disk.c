/* disk.c - see disk.h. */
#include "disk.h"

#include <mosaik/key.h>

#define KEY_FILE_MAX 256u

int coa_disk_read(struct mk_env *e, struct mk_bytes *ret, const char *path, size_t max,
                  struct mk_arena *a, struct mk_fault *reterr)
{
    struct mk_buf file = {0};
    int rv = mk_files_read(e, &file, path, 0, max, reterr);

    if (rv == 0)
        *ret = mk_arena_bytes(a, mk_buf_bytes(&file));
    mk_buf_done(&file);
    return rv;
}

int coa_disk_read_form(struct mk_env *e, void *ret, const struct coa_form *form, const char *path,
                       struct mk_arena *a, struct mk_fault *reterr)
{
    struct mk_bytes text;
    int rv = coa_disk_read(e, &text, path, COA_FILE_MAX, a, reterr);

    return rv != 0 ? rv : coa_read(ret, form, path, mk_bytes_str(text), a, reterr);
}

void coa_disk_expect_new(struct coa_disk_writer *w, const char *name)
{
    struct mk_arena arena = {0};
    const char *path = mk_files_join(&arena, w->folder, mk_str_of(name));

    if (w->error == 0 && mk_files_exists(w->loop, path, 0))
        w->error = mk_fault(w->fault, MK_EEXISTS, "%s exists; choose another directory", path);
    mk_arena_done(&arena);
}

void coa_disk_save(struct coa_disk_writer *w, unsigned flags, const char *name)
{
    const bool secret = (flags & MK_FILES_SECRET) != 0;
    struct mk_arena arena = {0};
    const char *path = mk_files_join(&arena, w->folder, mk_str_of(name));

    if (secret)
        coa_disk_expect_new(w, name);
    if (w->error == 0 && !w->dry_run)
        w->error =
            mk_files_write(w->loop, path, flags | (secret ? MK_FILES_NEW : MK_FILES_SPARE_SECRETS),
                           mk_buf_bytes(&w->text), w->fault);
    mk_buf_wipe(&w->text);
    mk_arena_done(&arena);
}

void coa_disk_save_key(struct coa_disk_writer *w, const struct mk_key *key, const char *name)
{
    mk_buf_reserve(&w->text, KEY_FILE_MAX); /* growing would leave a copy behind */
    mk_key_format(key, &w->text);
    coa_disk_save(w, MK_FILES_SECRET, name);
}
