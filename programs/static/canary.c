/* canary.c - a random stack canary for zig's arm64 builds. A library or program that needs anything
 * of zig's runtime gets that runtime's constant canary in place of the C library's. */
#include <stdint.h>
#include <sys/auxv.h>

#define ZIG_CANARY 0xff0a000000000000u

extern uint64_t stack_canary __asm__("__stack_chk_guard");

/* It runs before any function that has saved the old value. */
__attribute__((constructor(101), no_stack_protector)) static void canary_randomize(void)
{
    uint64_t random;

    if (stack_canary != ZIG_CANARY)
        return;
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): the kernel passes an address */
    __builtin_memcpy(&random, (const void *)getauxval(AT_RANDOM), sizeof random);
    stack_canary = random & ~(uint64_t)0xff; /* a zero byte stops string functions */
}
