/* samples.c - see samples.h. */
#include "samples.h"

#include "image/fields.h"

#include <elf.h>
#include <string.h>

struct field {
    size_t at;
    unsigned width;
    uint64_t value;
};

static void samples_fill(struct mk_buf *out, size_t len, const struct field *fields, size_t n)
{
    memset(mk_buf_grow(out, len), 0, len);
    for (size_t i = 0; i < n; i++)
        fields_set(out->p + fields[i].at, fields[i].width, fields[i].value);
}

void sample_firmware(struct mk_buf *out, unsigned pages)
{
    const size_t code = (size_t)pages * SAMPLE_PAGE, len = SAMPLE_PAGE + code;
    const size_t tdvf = len - 256, table = len - 72;
    /* clang-format off */
    const struct field fields[] = {
        {tdvf, 4, 0x46564454}, {tdvf + 4, 4, 80}, {tdvf + 8, 4, 1}, {tdvf + 12, 4, 2},
        {tdvf + 16, 4, SAMPLE_PAGE}, {tdvf + 20, 4, code}, {tdvf + 24, 8, (1ull << 32) - code},
        {tdvf + 32, 8, code}, {tdvf + 44, 4, 1},
        {tdvf + 52, 4, SAMPLE_PAGE}, {tdvf + 56, 8, (1ull << 32) - len}, {tdvf + 64, 8, SAMPLE_PAGE},
        {table, 4, 256}, {table + 4, 2, 22},
        {table + 6, 8, 0x4798984ae47a6535}, {table + 14, 8, 0xc28ebfa785465e86},
        {table + 22, 2, 40}, {table + 24, 8, 0x45f71fb296b582de}, {table + 32, 8, 0x2d085ac566a3eaba},
    };
    /* clang-format on */

    samples_fill(out, len, fields, MK_COUNT(fields));
}

void sample_kernel(struct mk_buf *out, unsigned extra)
{
    /* clang-format off */
    const struct field fields[] = {
        {0, 2, 0x5a4d}, {0x3c, 4, 0x40}, {0x40, 4, 0x4550}, {0x46, 2, 2}, {0x54, 2, 160},
        {0x58, 2, 0x20b}, {0x94, 4, 0x280}, {0xc4, 4, 6},
        {SAMPLE_CERTIFICATES, 4, 0x300 + extra}, {SAMPLE_CERTIFICATES + 4, 4, SAMPLE_SIGNATURE_LEN},
        {0x108, 4, 0x40}, {0x10c, 4, 0x2c0}, {0x130, 4, 0x40}, {0x134, 4, 0x280},
        {0x202, 4, 0x53726448}, {0x206, 2, 0x20f}, {0x211, 1, 1}, {0x236, 2, 0x7f},
    };
    /* clang-format on */

    samples_fill(out, 0x300 + extra + SAMPLE_SIGNATURE_LEN, fields, MK_COUNT(fields));
}

void sample_program(struct mk_buf *out, unsigned n_needed)
{
    static const char texts[] = "/lib64/ld.so\0libc.so.6\0$ORIGIN";
    const size_t base = 0x400000, dynamic = sizeof(Elf64_Ehdr) + 3 * sizeof(Elf64_Phdr);
    const size_t strings = dynamic + (n_needed + 3) * sizeof(Elf64_Dyn);
    const Elf64_Ehdr header = {
        .e_ident = {ELFMAG0, ELFMAG1, ELFMAG2, ELFMAG3, ELFCLASS64, ELFDATA2LSB},
        .e_machine = EM_X86_64,
        .e_phoff = sizeof header,
        .e_phentsize = sizeof(Elf64_Phdr),
        .e_phnum = 3,
    };
    const Elf64_Phdr segments[] = {
        {.p_type = PT_INTERP, .p_offset = strings, .p_filesz = 13},
        {.p_type = PT_LOAD, .p_vaddr = base, .p_filesz = strings + sizeof texts},
        {.p_type = PT_DYNAMIC, .p_offset = dynamic, .p_filesz = strings - dynamic},
    };
    const Elf64_Dyn needed = {DT_NEEDED, {13}};
    const Elf64_Dyn rest[] = {{DT_RUNPATH, {23}}, {DT_STRTAB, {base + strings}}, {DT_NULL, {0}}};

    mk_buf_put(out, &header, sizeof header);
    mk_buf_put(out, segments, sizeof segments);
    for (unsigned i = 0; i < n_needed; i++)
        mk_buf_put(out, &needed, sizeof needed);
    mk_buf_put(out, rest, sizeof rest);
    mk_buf_put(out, texts, sizeof texts);
}
