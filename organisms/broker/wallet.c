/* wallet.c - see wallet.h. A coupon belongs to the process that succeeds in unlinking its file. */
#include "broker/wallet.h"
#include "threshold/threshold.h"

#include <mosaik/files.h>
#include <mosaik/gitignore.h>

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define NAME_FORMAT "%.16s-%.16s.coupon"
#define NAME_SIZE 48u

/* The name is random, because one that followed from the coupon would show whose prompt has it. */
int broker_wallet_put(const struct broker_wallet *w, const struct broker_coupon *coupon,
                      struct mk_fault *reterr)
{
    char name[NAME_SIZE];
    struct mk_arena arena = {0};
    struct mk_id label;
    int rv;

    mk_entropy(w->loop, &label, sizeof label);
    snprintf(name, sizeof name, NAME_FORMAT, MK_HEX(w->mint), MK_HEX(&label));
    mk_gitignore_matching(w->folder, "*.coupon");
    rv = mk_files_write(w->loop, mk_files_join(&arena, w->folder, mk_str_of(name)), MK_FILES_SECRET,
                        MK_BYTES(coupon, sizeof *coupon), reterr);
    mk_arena_done(&arena);
    return rv;
}

static int wallet_claim(const struct broker_wallet *w, struct broker_coupon *ret, const char *name,
                        struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    const char *path = mk_files_join(&arena, w->folder, mk_str_of(name));
    struct mk_buf file = {0};
    int rv = mk_files_read(w->loop, &file, path, MK_FILES_SECRET, sizeof *ret, reterr);

    if (rv == MK_ELIMIT || (rv == 0 && file.n != sizeof *ret))
        rv = mk_fault(
            reterr, MK_EMALFORMED,
            "%s: a coupon has exactly %zu bytes; copy it again as a binary file, or move it away",
            path, sizeof *ret);
    if (rv == 0 && unlink(path) != 0)
        rv = mk_fault(reterr, errno == ENOENT ? MK_ENOTFOUND : MK_EIO, "%s: %s", path,
                      strerror(errno));
    if (rv == 0)
        memcpy(ret, file.p, sizeof *ret);
    mk_buf_wipe(&file);
    mk_arena_done(&arena);
    return rv;
}

int broker_wallet_take(const struct broker_wallet *w, struct broker_coupon *ret,
                       struct mk_fault *reterr)
{
    DIR *folder = opendir(w->folder);
    const struct dirent *entry;
    char pattern[NAME_SIZE];
    int rv = MK_ENOTFOUND;

    if (folder == NULL && errno != ENOENT)
        return mk_fault(reterr, MK_EIO, "%s: %s", w->folder, strerror(errno));
    mk_gitignore_matching(w->folder, "*.coupon");
    snprintf(pattern, sizeof pattern, NAME_FORMAT, MK_HEX(w->mint), "*");
    while (folder != NULL && rv == MK_ENOTFOUND && (entry = readdir(folder)) != NULL)
        if (fnmatch(pattern, entry->d_name, 0) == 0)
            rv = wallet_claim(w, ret, entry->d_name, reterr);
    if (folder != NULL)
        closedir(folder);
    if (rv == MK_ENOTFOUND)
        mk_fault(reterr, rv, "%s has no coupon of this broker; `coalition broker buy` gets some",
                 w->folder);
    return rv;
}
