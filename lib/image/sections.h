/* sections.h - the compressed sections of a UEFI firmware. */
#ifndef ORGANISMS_IMAGE_SECTIONS_H
#define ORGANISMS_IMAGE_SECTIONS_H

#include <mosaik/bytes.h>

/* Type 2, and the GUID ee4e5898-3914-4259-9d6e-dc7bd79403cf */
#define IMAGE_LZMA_SECTION "\x02\x98\x58\x4e\xee\x14\x39\x59\x42\x9d\x6e\xdc\x7b\xd7\x94\x03\xcf"

/** The LZMA data of the section at that offset, lent from the file. Empty if none begins there, or
 * if it would unpack to over 256 MiB. */
struct mk_bytes image_lzma_section(struct mk_bytes f, size_t at);

#endif
