/* build_id.c - see build_id.h. */
#include "os/build_id.h"

#include <string.h>

#ifdef __APPLE__
#include <dlfcn.h>
#include <mach-o/loader.h>

struct mk_bytes mk_os_build_id(void)
{
    static const char here = 0;
    const struct mach_header_64 *file;
    const struct load_command *command;
    Dl_info image;

    if (dladdr(&here, &image) == 0)
        return (struct mk_bytes){0};
    file = image.dli_fbase;
    command = (const void *)(file + 1);
    for (uint32_t i = 0; i < file->ncmds; i++) {
        const struct uuid_command *id = (const void *)command;

        if (command->cmd == LC_UUID)
            return MK_BYTES(id->uuid, sizeof id->uuid);
        command = (const void *)((const char *)command + command->cmdsize);
    }
    return (struct mk_bytes){0};
}
#else
#include <link.h>

extern const unsigned char build_id_image[] __asm__("__ehdr_start")
    __attribute__((visibility("hidden")));

static struct mk_bytes build_id_in_notes(const unsigned char *p, size_t n)
{
    ElfW(Nhdr) note;

    for (size_t at = 0; at + sizeof note <= n;) {
        size_t value;

        memcpy(&note, p + at, sizeof note);
        value = at + sizeof note + ((note.n_namesz + 3) & ~3u);
        at = value + ((note.n_descsz + 3) & ~3u);
        if (at <= n && note.n_type == NT_GNU_BUILD_ID)
            return MK_BYTES(p + value, note.n_descsz);
    }
    return (struct mk_bytes){0};
}

struct mk_bytes mk_os_build_id(void)
{
    struct mk_bytes id = {0};
    ElfW(Ehdr) file;
    ElfW(Phdr) segment;
    ElfW(Addr) base = 0;

    memcpy(&file, build_id_image, sizeof file);
    for (unsigned i = 0; i < file.e_phnum && id.n == 0; i++) {
        memcpy(&segment, build_id_image + file.e_phoff + i * sizeof segment, sizeof segment);
        if (segment.p_type == PT_PHDR || (segment.p_type == PT_LOAD && segment.p_offset == 0))
            base = segment.p_vaddr - segment.p_offset;
        else if (segment.p_type == PT_NOTE)
            id = build_id_in_notes(build_id_image + (segment.p_vaddr - base), segment.p_filesz);
    }
    return id;
}
#endif
