/* initrd.c - the initrd, a cpio archive in the "newc" format that Linux unpacks.
 *
 * It is not compressed: otherwise rtmr2 would also depend on the version of a compressor. */
#include "image/formats.h"

#include <internal/libc.h>

#include <stdlib.h>
#include <string.h>

#define PATH_LEN_MAX 1024u

bool image_path_is_plain(struct mk_str path)
{
    if (path.n > PATH_LEN_MAX || !mk_str_skip(&path, "/") || memchr(path.p, 0, path.n) != NULL)
        return false;
    while (path.p != NULL) {
        const struct mk_str part = mk_str_cut(&path, '/');

        if (part.n == 0 || mk_str_is(part, ".") || mk_str_is(part, ".."))
            return false;
    }
    return true;
}

static int initrd_compare(const void *a, const void *b)
{
    return strcmp(((const struct image_entry *)a)->path, ((const struct image_entry *)b)->path);
}

static void initrd_put_padded(struct mk_buf *out, const void *p, size_t n)
{
    mk_buf_put(out, p, n);
    while (out->n % 4 != 0)
        mk_buf_put_u8(out, 0);
}

static void initrd_put(struct mk_buf *out, size_t inode, const char *name, uint32_t mode,
                       struct mk_bytes content)
{
    const size_t name_len = strlen(name) + 1;
    /* inode, mode, owner, group, links, time, length, four device numbers, name, checksum */
    const size_t fields[] = {inode, mode, 0, 0, 1, 0, content.n, 0, 0, 0, 0, name_len, 0};

    mk_buf_put_str(out, "070701");
    for (size_t i = 0; i < MK_COUNT(fields); i++)
        mk_buf_printf(out, "%08zX", fields[i]);
    initrd_put_padded(out, name, name_len);
    initrd_put_padded(out, content.p, content.n);
}

void image_initrd_pack(struct mk_buf *out, struct image_entry *entries, size_t n)
{
    mk_sort(entries, n, sizeof *entries, initrd_compare);
    for (size_t i = 0; i < n; i++)
        initrd_put(out, i + 1, entries[i].path + 1, entries[i].mode, entries[i].content);
    initrd_put(out, 0, "TRAILER!!!", 0, MK_BYTES(NULL, 0));
}
