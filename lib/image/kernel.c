/* kernel.c - the kernel as the firmware measures it.
 *
 * A bzImage is a PE file with Linux's setup header inside. QEMU, as the boot loader, writes to that
 * header before the firmware hashes the file; since 10.2 it leaves a confidential guest's alone. An
 * image's kernel has QEMU's values already, so every version measures the same bytes. */
#include "image/fields.h"
#include "image/formats.h"

#include <internal/libc.h>
#include <mosaik/sha384.h>

#include <stdlib.h>
#include <string.h>

/* Offsets in the setup header: Documentation/arch/x86/boot.rst of Linux. */
#define SETUP_MAGIC 0x202u
#define SETUP_VERSION 0x206u
#define SETUP_TYPE_OF_LOADER 0x210u
#define SETUP_LOADFLAGS 0x211u
#define SETUP_RAMDISK_IMAGE 0x218u
#define SETUP_RAMDISK_SIZE 0x21cu
#define SETUP_HEAP_END_PTR 0x224u
#define SETUP_CMD_LINE_PTR 0x228u
#define SETUP_XLOADFLAGS 0x236u
#define SETUP_END 0x238u
#define LOADED_HIGH 0x01u
#define CAN_USE_HEAP 0x80u
#define CAN_BE_LOADED_ABOVE_4G 0x02u

/* QEMU's choices. From Q35_SPLIT bytes of memory on, only Q35_LOW of them lie below 4 GiB. */
#define QEMU_LOADER 0xb0u
#define QEMU_HEAP_END 0xfe00u
#define QEMU_CMDLINE 0x20000u
#define QEMU_ACPI_LEN 0x28000u
#define Q35_SPLIT 0xb0000000u
#define Q35_LOW 0x80000000u

/* Offsets in a PE32+ file's optional header, which follows the signature and the COFF header. */
#define PE_OPTIONAL 24u
#define PE_SIZE_OF_HEADERS 60u
#define PE_CHECKSUM 64u
#define PE_N_DIRECTORIES 108u
#define PE_CERTIFICATES 144u /* the fifth directory: an offset and a length */
#define PE_SECTION_LEN 40u
#define PE_SECTIONS_MAX 96u

struct extent {
    uint64_t at, len;
};

int image_kernel_patch(struct mk_buf *io, size_t initrd_len, uint32_t memory_mib,
                       struct mk_fault *reterr)
{
    const struct mk_bytes k = mk_buf_bytes(io);
    const uint64_t memory = (uint64_t)memory_mib << 20;
    const uint64_t low = memory >= Q35_SPLIT ? Q35_LOW : memory;

    if (k.n < SETUP_END || memcmp(k.p + SETUP_MAGIC, "HdrS", 4) != 0)
        return mk_fault(reterr, MK_EMALFORMED, "it is not a Linux kernel for x86 (a bzImage)");
    if (fields_get(k, SETUP_VERSION, 2) < 0x20c || (k.p[SETUP_LOADFLAGS] & LOADED_HIGH) == 0 ||
        (k.p[SETUP_XLOADFLAGS] & CAN_BE_LOADED_ABOVE_4G) == 0)
        return mk_fault(reterr, MK_EMALFORMED, "it is not a relocatable 64-bit kernel");
    /* The firmware, the kernel and the unpacked files each hold a copy for a while. */
    if (low <= QEMU_ACPI_LEN || initrd_len > low / 4)
        return mk_fault(reterr, MK_ELIMIT,
                        "the initrd has %zu MiB, more than a quarter of the guest's memory below "
                        "4 GiB; raise memory_mib, or move files to a workload",
                        initrd_len >> 20);
    io->p[SETUP_TYPE_OF_LOADER] = QEMU_LOADER;
    io->p[SETUP_LOADFLAGS] |= CAN_USE_HEAP;
    fields_set(io->p + SETUP_RAMDISK_IMAGE, 4, (low - QEMU_ACPI_LEN - 1 - initrd_len) & ~0xfffull);
    fields_set(io->p + SETUP_RAMDISK_SIZE, 4, initrd_len);
    fields_set(io->p + SETUP_HEAP_END_PTR, 2, QEMU_HEAP_END);
    fields_set(io->p + SETUP_CMD_LINE_PTR, 4, QEMU_CMDLINE);
    return 0;
}

static int kernel_compare_extents(const void *a, const void *b)
{
    const struct extent *x = a, *y = b;

    return (x->at > y->at) - (x->at < y->at);
}

/* Appends the sections in the order of the file. They may not overlap each other or the headers. */
static bool kernel_put_sections(struct mk_buf *out, struct mk_bytes pe, uint64_t table, size_t n,
                                uint64_t headers_len)
{
    struct extent sections[PE_SECTIONS_MAX];
    uint64_t end = headers_len;

    if (n > PE_SECTIONS_MAX || table + n * PE_SECTION_LEN > headers_len)
        return false;
    for (size_t i = 0; i < n; i++) {
        sections[i].len = fields_get(pe, table + i * PE_SECTION_LEN + 16, 4);
        sections[i].at = fields_get(pe, table + i * PE_SECTION_LEN + 20, 4);
    }
    mk_sort(sections, n, sizeof *sections, kernel_compare_extents);
    for (const struct extent *s = sections; s < sections + n; s++) {
        if (s->len == 0)
            continue;
        if (s->at < end || !fields_fit(pe, s->at, s->len))
            return false;
        mk_buf_put(out, pe.p + s->at, s->len);
        end = s->at + s->len;
    }
    return true;
}

/* Appends all that Authenticode covers: the file without its checksum and its signatures. */
static bool kernel_put_covered(struct mk_buf *out, struct mk_bytes pe, uint64_t coff)
{
    const uint64_t optional = coff + PE_OPTIONAL, table = optional + fields_get(pe, coff + 20, 2);
    const uint64_t headers_len = fields_get(pe, optional + PE_SIZE_OF_HEADERS, 4);
    const uint64_t checksum = optional + PE_CHECKSUM;
    uint64_t at = checksum + 4, signatures_len = 0, covered;

    if (headers_len > pe.n || table > headers_len || table < optional + PE_N_DIRECTORIES + 4)
        return false;
    mk_buf_put(out, pe.p, checksum);
    if (fields_get(pe, optional + PE_N_DIRECTORIES, 4) > 4) {
        const uint64_t directory = optional + PE_CERTIFICATES;

        if (table < directory + 8)
            return false;
        mk_buf_put(out, pe.p + at, directory - at);
        signatures_len = fields_get(pe, directory + 4, 4);
        at = directory + 8;
    }
    mk_buf_put(out, pe.p + at, headers_len - at);
    at = out->n;
    if (!kernel_put_sections(out, pe, table, fields_get(pe, coff + 6, 2), headers_len))
        return false;
    covered = headers_len + (out->n - at);
    if (!fields_fit(pe, covered, signatures_len))
        return false;
    mk_buf_put(out, pe.p + covered, pe.n - covered - signatures_len);
    return true;
}

int image_kernel_digest(struct mk_b48 *ret, struct mk_bytes pe, struct mk_fault *reterr)
{
    const uint64_t coff = fields_get(pe, 0x3c, 4);
    struct mk_buf covered = {0};
    int rv = 0;

    if (!fields_fit(pe, coff, PE_OPTIONAL + 2) || memcmp(pe.p, "MZ", 2) != 0 ||
        memcmp(pe.p + coff, "PE\0\0", 4) != 0 || fields_get(pe, coff + PE_OPTIONAL, 2) != 0x20b)
        return mk_fault(reterr, MK_EMALFORMED, "it is not a PE32+ file; a kernel needs EFI_STUB");
    if (kernel_put_covered(&covered, pe, coff))
        mk_sha384(ret->b, mk_buf_bytes(&covered));
    else
        rv = mk_fault(reterr, MK_EMALFORMED, "its PE headers do not fit the file; was it cut?");
    mk_buf_done(&covered);
    return rv;
}
