/* guard_context.c - where a signal has interrupted a thread (internal/guard.h).
 *
 * On other processors, and in a program that holds its own C library, only fewer places are known
 * to be safe. The call is then ended by a restart. */
#include "os/guard_parts.h"

#include <errno.h>
#include <string.h>
#ifdef __APPLE__
#include <mach-o/dyld.h>
#include <mach-o/loader.h>
#include <sys/ucontext.h>
#else
#include <link.h>
#include <ucontext.h>
#endif

#define CONTEXT_PAGE 4096u

static uintptr_t context_code, context_code_bytes; /* of the main executable */

#ifdef __APPLE__
void mk_guard_context_prepare(void)
{
    const struct mach_header_64 *file = (const void *)_dyld_get_image_header(0);
    const struct load_command *command = (const void *)(file + 1);

    for (uint32_t i = 0; file->filetype == MH_EXECUTE && i < file->ncmds; i++) {
        const struct segment_command_64 *segment = (const void *)command;

        if (command->cmd == LC_SEGMENT_64 && strcmp(segment->segname, SEG_TEXT) == 0) {
            context_code = (uintptr_t)file; /* that segment begins with the header */
            context_code_bytes = segment->vmsize;
        }
        command = (const void *)((const char *)command + command->cmdsize);
    }
}
#else
/* The first object is the main executable. Without an interpreter it is linked statically. */
static int context_note_code(struct dl_phdr_info *object, size_t size, void *arg)
{
    bool dynamic = false;

    (void)size;
    (void)arg;
    for (size_t i = 0; i < object->dlpi_phnum; i++) {
        const ElfW(Phdr) *segment = &object->dlpi_phdr[i];

        dynamic |= segment->p_type == PT_INTERP; /* it precedes every PT_LOAD */
        if (dynamic && segment->p_type == PT_LOAD && (segment->p_flags & PF_X) &&
            segment->p_memsz > context_code_bytes) {
            context_code = object->dlpi_addr + segment->p_vaddr;
            context_code_bytes = segment->p_memsz;
        }
    }
    return 1;
}

void mk_guard_context_prepare(void)
{
    dl_iterate_phdr(context_note_code, NULL);
}
#endif

static inline bool context_is_own_code(uintptr_t pc)
{
    return pc - context_code < context_code_bytes;
}

/* Only a system call that waits fails with EINTR, and the allocator makes none under its lock. */
static inline bool context_was_waiting(uintptr_t pc, int64_t result, struct mk_str system_call)
{
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): the kernel passes it as a number */
    const void *before = (const void *)(pc - system_call.n);

    return result == -EINTR && pc % CONTEXT_PAGE >= system_call.n &&
           memcmp(before, system_call.p, system_call.n) == 0;
}

bool mk_guard_context_is_safe(const void *context)
{
    const ucontext_t *u = context;

#if defined __APPLE__ && defined __aarch64__
    return context_is_own_code((uintptr_t)__darwin_arm_thread_state64_get_pc(u->uc_mcontext->__ss));
#elif defined __APPLE__ && defined __x86_64__
    return context_is_own_code(u->uc_mcontext->__ss.__rip);
#elif defined __x86_64__
    const uintptr_t pc = (uintptr_t)u->uc_mcontext.gregs[REG_RIP];

    return context_is_own_code(pc) ||
           context_was_waiting(pc, u->uc_mcontext.gregs[REG_RAX], MK_STR("\x0f\x05"));
#elif defined __aarch64__
    return context_is_own_code(u->uc_mcontext.pc) ||
           context_was_waiting(u->uc_mcontext.pc, (int64_t)u->uc_mcontext.regs[0],
                               MK_STR("\x01\x00\x00\xd4"));
#else
    (void)u;
    return false;
#endif
}
