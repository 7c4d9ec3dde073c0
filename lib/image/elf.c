/* elf.c - which libraries a program needs. It reads the file, whereas ldd runs it, and answers by
 * the caller's environment. */
#include "image/fields.h"
#include "image/formats.h"

#include <elf.h>
#include <string.h>

#define GET(file, at, type, field) \
    fields_get(file, (at) + offsetof(type, field), sizeof(((type *)0)->field))

struct segment {
    uint64_t type, at, address, len;
};

static struct segment elf_segment(struct mk_bytes f, uint64_t i)
{
    const uint64_t at = GET(f, 0, Elf64_Ehdr, e_phoff) + i * sizeof(Elf64_Phdr);

    return (struct segment){GET(f, at, Elf64_Phdr, p_type), GET(f, at, Elf64_Phdr, p_offset),
                            GET(f, at, Elf64_Phdr, p_vaddr), GET(f, at, Elf64_Phdr, p_filesz)};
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

    while ((tag = GET(dynamic, at, Elf64_Dyn, d_tag)) != DT_NULL && tag != DT_STRTAB)
        at += sizeof(Elf64_Dyn);
    address = GET(dynamic, at, Elf64_Dyn, d_un);
    for (uint64_t i = 0; tag == DT_STRTAB && i < GET(f, 0, Elf64_Ehdr, e_phnum); i++) {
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

    for (uint64_t at = 0; (tag = GET(dynamic, at, Elf64_Dyn, d_tag)) != DT_NULL;
         at += sizeof(Elf64_Dyn)) {
        const char *text;

        if (tag != DT_NEEDED && tag != DT_RUNPATH && tag != DT_RPATH)
            continue;
        text = elf_text(f, mk_add_sat(strings, GET(dynamic, at, Elf64_Dyn, d_un)));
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
    const uint64_t n = GET(file, 0, Elf64_Ehdr, e_phnum);
    struct image_elf elf = {0};
    struct segment dynamic = {0};
    bool ok;

    if (file.n < sizeof(Elf64_Ehdr) || memcmp(file.p, ELFMAG, SELFMAG) != 0)
        return mk_fault(reterr, MK_EMALFORMED, "it is not an ELF file");
    if (file.p[EI_CLASS] != ELFCLASS64 || GET(file, 0, Elf64_Ehdr, e_machine) != EM_X86_64)
        return mk_fault(reterr, MK_EMALFORMED, "it is not built for x86-64, as a TDX guest is");
    ok = GET(file, 0, Elf64_Ehdr, e_phentsize) == sizeof(Elf64_Phdr) &&
         fields_fit(file, GET(file, 0, Elf64_Ehdr, e_phoff), n * sizeof(Elf64_Phdr));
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
