/* firmware.c - finds out where an OVMF adds its word to the kernel's command line.
 *
 * The file states no version that distributions agree on. But its loader holds the word as a
 * string, with the space before or after it. That code lies in a section which is compressed with
 * LZMA. */
#include "commands.h"
#include "debian.h"
#include "image/fields.h"

#include <stdio.h>
#include <string.h>

/* A GUID-defined section (UEFI PI, volume 3) has a size of 3 bytes, a type, the GUID, the offset
 * of its data, and attributes. */
#define SECTION_TYPE 3u
#define SECTION_OFFSET 20u
#define SECTION_LEN 24u
#define LZMA_SIZE 5u /* where its header has the unpacked size */
#define LZMA_HEADER_LEN 13u
#define UNPACKED_MAX (256u << 20) /* OVMF has about 16 MiB */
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

/* The LZMA data of a section that begins there; empty if none does. */
static struct mk_bytes firmware_packed_at(struct mk_bytes f, size_t at)
{
    /* Type 2, and ee4e5898-3914-4259-9d6e-dc7bd79403cf */
    static const char lzma[] =
        "\x02\x98\x58\x4e\xee\x14\x39\x59\x42\x9d\x6e\xdc\x7b\xd7\x94\x03\xcf";
    uint64_t size, offset;

    if (memcmp(f.p + at + SECTION_TYPE, lzma, sizeof lzma - 1) != 0)
        return (struct mk_bytes){0};
    size = fields_get(f, at, 3);
    offset = fields_get(f, at + SECTION_OFFSET, 2);
    if (!fields_fit(f, at, size) || offset + LZMA_HEADER_LEN > size ||
        fields_get(f, at + offset + LZMA_SIZE, 8) > UNPACKED_MAX)
        return (struct mk_bytes){0};
    return MK_BYTES(f.p + at + offset, size - offset);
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
    for (size_t at = 0; fields_fit(firmware, at, SECTION_LEN) && sections < SECTIONS_MAX; at += 4) {
        const struct mk_bytes packed = firmware_packed_at(firmware, at);

        sections += packed.n > 0;
        if (packed.n > 0 && !firmware_search_packed(&found, packed))
            return MK_EIO;
    }
    if (found.first == found.last)
        return MK_ENOTFOUND;
    *ret_first = found.first;
    return 0;
}
