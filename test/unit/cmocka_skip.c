/* cmocka_skip.c - cmocka 1.1.5 reports a skipped case as `not ok`, which Meson shows as a failure.
 * It prints through this function, so a test program can replace it. Where the library binds its
 * own symbols, tools/testing/results.py still corrects the counts. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

__attribute__((visibility("default"))) void print_message(const char *const format, ...)
{
    const size_t start = strcmp(format, "not ok %u # SKIP %s\n") == 0 ? strlen("not ") : 0;
    va_list arguments;

    va_start(arguments, format);
    vprint_message(format + start, arguments);
    va_end(arguments);
}
