/* canary.c - prints the stack canary of a program that needs zig's runtime. */
#include <stdio.h>

extern unsigned long stack_canary __asm__("__stack_chk_guard");

int main(void)
{
    volatile long double in_software = 2;

    in_software *= in_software;
    return printf("%lx\n", stack_canary) < 0;
}
