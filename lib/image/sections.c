/* sections.c - see sections.h. */
#include "image/sections.h"
#include "image/fields.h"

#include <string.h>

/* A GUID-defined section (UEFI PI, volume 3) has a size of 3 bytes, a type, the GUID, the offset
 * of its data, and attributes. */
#define SECTION_TYPE 3u
#define SECTION_OFFSET 20u
#define SECTIONS_SECTION_LEN 24u
#define LZMA_SIZE 5u /* where its header has the unpacked size */
#define LZMA_HEADER_LEN 13u
#define UNPACKED_MAX (256u << 20) /* OVMF has about 16 MiB */

struct mk_bytes image_lzma_section(struct mk_bytes f, size_t at)
{
    uint64_t size, offset;

    if (!fields_fit(f, at, SECTIONS_SECTION_LEN) ||
        memcmp(f.p + at + SECTION_TYPE, IMAGE_LZMA_SECTION, sizeof IMAGE_LZMA_SECTION - 1) != 0)
        return (struct mk_bytes){0};
    size = fields_get(f, at, 3);
    offset = fields_get(f, at + SECTION_OFFSET, 2);
    if (!fields_fit(f, at, size) || offset + LZMA_HEADER_LEN > size ||
        fields_get(f, at + offset + LZMA_SIZE, 8) > UNPACKED_MAX)
        return (struct mk_bytes){0};
    return MK_BYTES(f.p + at + offset, size - offset);
}
