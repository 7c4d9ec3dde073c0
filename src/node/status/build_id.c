/* build_id.c - the hash that the linker stores in the program or library that holds this code. It
 * differs whenever the code does, and needs neither a checkout nor a date at build time. */
#include <mosaik/node.h>

#include <link.h>
#include <stdio.h>
#include <string.h>

extern const unsigned char __ehdr_start[] __attribute__((visibility("hidden")));

static void build_id_in_notes(char out[MK_BUILD_ID_TEXT], const unsigned char *p, size_t n)
{
    ElfW(Nhdr) note;

    for (size_t at = 0; at + sizeof note <= n;) {
        size_t value;

        memcpy(&note, p + at, sizeof note);
        value = at + sizeof note + ((note.n_namesz + 3) & ~3u);
        at = value + ((note.n_descsz + 3) & ~3u);
        if (at <= n && note.n_type == NT_GNU_BUILD_ID && note.n_descsz >= MK_BUILD_ID_TEXT / 2)
            mk_hex(out, p + value, MK_BUILD_ID_TEXT / 2);
    }
}

const char *mk_build_id(char out[MK_BUILD_ID_TEXT])
{
    ElfW(Ehdr) file;
    ElfW(Phdr) segment;
    ElfW(Addr) base = 0;

    snprintf(out, MK_BUILD_ID_TEXT, "unknown");
    memcpy(&file, __ehdr_start, sizeof file);
    for (unsigned i = 0; i < file.e_phnum; i++) {
        memcpy(&segment, __ehdr_start + file.e_phoff + i * sizeof segment, sizeof segment);
        if (segment.p_type == PT_PHDR || (segment.p_type == PT_LOAD && segment.p_offset == 0))
            base = segment.p_vaddr - segment.p_offset;
        else if (segment.p_type == PT_NOTE)
            build_id_in_notes(out, __ehdr_start + (segment.p_vaddr - base), segment.p_filesz);
    }
    return out;
}
