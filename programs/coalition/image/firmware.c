/* firmware.c - finds out where an OVMF adds its word to the kernel's command line.
 *
 * The file states no version that distributions agree on. But its loader holds the word as a
 * string, with the space before or after it. That code lies in a section which is compressed with
 * LZMA. */
#include "commands.h"
#include "debian.h"
#include "image/sections.h"

#include <stdio.h>
#include <string.h>

#define SECTIONS_MAX 16u

struct found {
    bool first, last;
};

static void firmware_search(struct found *io, struct mk_bytes code)
{
    static const char first[] = IMAGE_INITRD_WORD " ", last[] = " " IMAGE_INITRD_WORD;

    io->first |= code.n > 0 && memmem(code.p, code.n, first, sizeof first) != NULL;
    io->last |= code.n > 0 && memmem(code.p, code.n, last, sizeof last) != NULL;
}

static bool firmware_search_packed(struct found *io, struct mk_bytes packed)
{
    char path[32];
    const char *const argv[] = {
        "xz", "--decompress", "--format=lzma", "--single-stream", "--stdout", path, NULL};
    struct mk_buf code = {0};
    FILE *file = tmpfile();
    bool ok;

    if (file == NULL)
        return false;
    snprintf(path, sizeof path, "/dev/fd/%d", fileno(file));
    ok = fwrite(packed.p, 1, packed.n, file) == packed.n && fseek(file, 0, SEEK_SET) == 0 &&
         debian_run(&code, ".", argv, /* with_errors= */ false);
    firmware_search(io, mk_buf_bytes(&code));
    mk_buf_done(&code);
    fclose(file);
    return ok;
}

int image_find_initrd_order(bool *ret_first, struct mk_bytes firmware)
{
    struct found found = {0};
    unsigned sections = 0;

    firmware_search(&found, firmware);
    for (size_t at = 0; at < firmware.n && sections < SECTIONS_MAX; at += 4) {
        const struct mk_bytes packed = image_lzma_section(firmware, at);

        sections += packed.n > 0;
        if (packed.n > 0 && !firmware_search_packed(&found, packed))
            return MK_EIO;
    }
    if (found.first == found.last)
        return MK_ENOTFOUND;
    *ret_first = found.first;
    return 0;
}
