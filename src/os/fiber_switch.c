/* fiber_switch.c - see fiber_switch.h.
 *
 * swapcontext() would do, but musl lacks it, and elsewhere each switch costs a system call. A
 * switch is a function call, so it saves only the registers that the ABI makes a callee keep. */
#include "os/fiber_switch.h"

#include <internal/assert.h>

#include <stdint.h>
#include <string.h>

/* clang-format off */
#ifdef __APPLE__
#define SWITCH_FUNCTION(name, code) \
    __asm__(".text\n.p2align 4\n.globl _" name "\n.private_extern _" name "\n_" name ":\n" code)
#else
#define SWITCH_FUNCTION(name, code) \
    __asm__(".pushsection .text\n.p2align 4\n.globl " name "\n.hidden " name "\n" \
            ".type " name ", %function\n" name ":\n" code ".popsection\n")
#endif

#if defined __x86_64__
SWITCH_FUNCTION("mk_fiber_switch",
    "pushq %rbp\n pushq %rbx\n pushq %r12\n pushq %r13\n pushq %r14\n pushq %r15\n"
    "movq %rsp, (%rdi)\n movq %rsi, %rsp\n"
    "popq %r15\n popq %r14\n popq %r13\n popq %r12\n popq %rbx\n popq %rbp\n"
    "ret\n");

/* Six registers, the address to continue at, and a null return address that ends a backtrace. */
void *mk_fiber_frame(void *top, void (*entry)(void))
{
    const uintptr_t frame[8] = {[6] = (uintptr_t)entry};

    return memcpy((char *)top - sizeof frame, frame, sizeof frame);
}
#elif defined __aarch64__
SWITCH_FUNCTION("mk_fiber_switch",
    "sub sp, sp, #160\n"
    "stp x19, x20, [sp]\n stp x21, x22, [sp, #16]\n stp x23, x24, [sp, #32]\n"
    "stp x25, x26, [sp, #48]\n stp x27, x28, [sp, #64]\n stp x29, x30, [sp, #80]\n"
    "stp d8, d9, [sp, #96]\n stp d10, d11, [sp, #112]\n"
    "stp d12, d13, [sp, #128]\n stp d14, d15, [sp, #144]\n"
    "mov x9, sp\n str x9, [x0]\n mov sp, x1\n"
    "ldp x19, x20, [sp]\n ldp x21, x22, [sp, #16]\n ldp x23, x24, [sp, #32]\n"
    "ldp x25, x26, [sp, #48]\n ldp x27, x28, [sp, #64]\n ldp x29, x30, [sp, #80]\n"
    "ldp d8, d9, [sp, #96]\n ldp d10, d11, [sp, #112]\n"
    "ldp d12, d13, [sp, #128]\n ldp d14, d15, [sp, #144]\n"
    "add sp, sp, #160\n"
    "ret\n");

/* Calls x19 with a null return address, which ends a backtrace. */
void mk_fiber_trampoline(void);
SWITCH_FUNCTION("mk_fiber_trampoline", "mov x30, xzr\n mov x16, x19\n br x16\n");

void *mk_fiber_frame(void *top, void (*entry)(void))
{
    const uintptr_t frame[20] = {[0] = (uintptr_t)entry, [11] = (uintptr_t)mk_fiber_trampoline};

    return memcpy((char *)top - sizeof frame, frame, sizeof frame);
}
/* clang-format on */
#else
void *mk_fiber_frame(void *top, void (*entry)(void))
{
    (void)top;
    (void)entry;
    return NULL;
}

void mk_fiber_switch(void **ret_saved, void *to)
{
    (void)ret_saved;
    (void)to;
    MK_ASSERT(0);
}
#endif
