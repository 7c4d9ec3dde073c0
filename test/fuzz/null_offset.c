/* null_offset.c - keeps clang's UBSan from reporting NULL + 0, and nothing else.
 *
 * An empty sequence is {NULL, 0}, and loops end at `v + n`. Both compilers give NULL there, and
 * gcc's UBSan is silent. Switching the check off would also hide a pointer that wraps around, so
 * the linker sends its reports through here (meson.build). */
#include <stdint.h>

void null_offset_report(void *place, uintptr_t base,
                        uintptr_t result) __asm__("__real___ubsan_handle_pointer_overflow");
void null_offset_filter(void *place, uintptr_t base,
                        uintptr_t result) __asm__("__wrap___ubsan_handle_pointer_overflow");

void null_offset_filter(void *place, uintptr_t base, uintptr_t result)
{
    if (base != 0 || result != 0)
        null_offset_report(place, base, result);
}
