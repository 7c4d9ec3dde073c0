/* elf.c - which libraries a program needs. It reads the file, whereas ldd runs it, and answers by
 * the caller's environment. */
#include "image/fields.h"
#include "image/formats.h"

#include <string.h>

/* The layouts of 64-bit ELF, since macOS has no <elf.h>. */
struct elf_header {
    uint8_t e_ident[16];
    uint16_t e_type, e_machine;
    uint32_t e_version;
    uint64_t e_entry, e_phoff, e_shoff;
    uint32_t e_flags;
    uint16_t e_ehsize, e_phentsize, e_phnum, e_shentsize, e_shnum, e_shstrndx;
};

struct elf_program_header {
    uint32_t p_type, p_flags;
    uint64_t p_offset, p_vaddr, p_paddr, p_filesz, p_memsz, p_align;
};

struct elf_dynamic {
    uint64_t d_tag, d_un;
};

#define ELFMAG "\177ELF"
enum { SELFMAG = 4, EI_CLASS = 4, ELFCLASS64 = 2, EM_X86_64 = 62 };
enum { PT_LOAD = 1, PT_DYNAMIC = 2, PT_INTERP = 3 };
enum { DT_NULL = 0, DT_NEEDED = 1, DT_STRTAB = 5, DT_RPATH = 15, DT_RUNPATH = 29 };

#define GET(file, at, type, field) \
    fields_get(file, (at) + offsetof(type, field), sizeof(((type *)0)->field))

struct segment {
    uint64_t type, at, address, len;
};

static struct segment elf_segment(struct mk_bytes f, uint64_t i)
{
    const uint64_t at =
        GET(f, 0, struct elf_header, e_phoff) + i * sizeof(struct elf_program_header);

    return (struct segment){GET(f, at, struct elf_program_header, p_type),
                            GET(f, at, struct elf_program_header, p_offset),
                            GET(f, at, struct elf_program_header, p_vaddr),
                            GET(f, at, struct elf_program_header, p_filesz)};
}

/* NULL unless a terminated text begins there. */
static const char *elf_text(struct mk_bytes f, uint64_t at)
{
    return at < f.n && memchr(f.p + at, 0, f.n - at) != NULL ? (const char *)f.p + at : NULL;
}

/* Where the dynamic segment's strings lie in the file; f.n if nowhere. */
static uint64_t elf_find_strings(struct mk_bytes f, struct mk_bytes dynamic)
{
    uint64_t at = 0, tag, address;

    while ((tag = GET(dynamic, at, struct elf_dynamic, d_tag)) != DT_NULL && tag != DT_STRTAB)
        at += sizeof(struct elf_dynamic);
    address = GET(dynamic, at, struct elf_dynamic, d_un);
    for (uint64_t i = 0; tag == DT_STRTAB && i < GET(f, 0, struct elf_header, e_phnum); i++) {
        const struct segment s = elf_segment(f, i);

        if (s.type == PT_LOAD && address >= s.address && address - s.address < s.len)
            return mk_add_sat(s.at, address - s.address);
    }
    return f.n;
}

static bool elf_read_dynamic(struct image_elf *io, struct mk_bytes f, struct mk_bytes dynamic)
{
    const uint64_t strings = elf_find_strings(f, dynamic);
    uint64_t tag;

    for (uint64_t at = 0; (tag = GET(dynamic, at, struct elf_dynamic, d_tag)) != DT_NULL;
         at += sizeof(struct elf_dynamic)) {
        const char *text;

        if (tag != DT_NEEDED && tag != DT_RUNPATH && tag != DT_RPATH)
            continue;
        text = elf_text(f, mk_add_sat(strings, GET(dynamic, at, struct elf_dynamic, d_un)));
        if (text == NULL || (tag == DT_NEEDED && io->n_needed == IMAGE_NEEDED_MAX))
            return false;
        if (tag == DT_NEEDED)
            io->needed[io->n_needed++] = text;
        else if (tag == DT_RUNPATH || io->runpath == NULL)
            io->runpath = text;
    }
    return true;
}

int image_elf_parse(struct image_elf *ret, struct mk_bytes file, struct mk_fault *reterr)
{
    const uint64_t n = GET(file, 0, struct elf_header, e_phnum);
    struct image_elf elf = {0};
    struct segment dynamic = {0};
    bool ok;

    if (file.n < sizeof(struct elf_header) || memcmp(file.p, ELFMAG, SELFMAG) != 0)
        return mk_fault(reterr, MK_EMALFORMED, "it is not an ELF file");
    if (file.p[EI_CLASS] != ELFCLASS64 || GET(file, 0, struct elf_header, e_machine) != EM_X86_64)
        return mk_fault(reterr, MK_EMALFORMED, "it is not built for x86-64, as a TDX guest is");
    ok = GET(file, 0, struct elf_header, e_phentsize) == sizeof(struct elf_program_header) &&
         fields_fit(file, GET(file, 0, struct elf_header, e_phoff),
                    n * sizeof(struct elf_program_header));
    for (uint64_t i = 0; ok && i < n; i++) {
        const struct segment s = elf_segment(file, i);

        ok = s.len == 0 || fields_fit(file, s.at, s.len);
        if (s.type == PT_DYNAMIC)
            dynamic = s;
        if (ok && s.type == PT_INTERP) {
            elf.interpreter = elf_text(file, s.at);
            ok = elf.interpreter != NULL;
        }
    }
    if (ok && dynamic.len > 0)
        ok = elf_read_dynamic(&elf, file, MK_BYTES(file.p + dynamic.at, dynamic.len));
    if (!ok)
        return mk_fault(reterr, MK_EMALFORMED, "its ELF headers do not fit the file; was it cut?");
    *ret = elf;
    return 0;
}
