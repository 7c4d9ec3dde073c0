/* error.c - texts of the codes, and the one line of a fault.
 *
 * A fault's text may hold pieces of a stranger's file or message, and ends up
 * on a terminal or in a log: control characters are replaced here, once, so
 * that nobody has to remember it. */
#include <mosaik/error.h>
#include <mosaik/refusal.h>

#include "base/utf8.h"

#include <stdio.h>
#include <string.h>

const char *mk_strerror(int err)
{
    switch (err) {
    case 0:
        return "done";
#define MK_ERR_X(name, code, text) \
    case code:                     \
        return text;
        MK_ERR_MAP(MK_ERR_X)
#undef MK_ERR_X
    default:
        return "unknown error";
    }
}

int mk_fault(struct mk_fault *f, int err, const char *fmt, ...)
{
    va_list ap;

    if (f == NULL)
        return err;
    va_start(ap, fmt);
    vsnprintf(f->text, sizeof f->text, fmt, ap);
    va_end(ap);
    /* The last bytes may hold a cause (cause.c), which must be neither undefined nor left over. */
    memset(f->text + strlen(f->text), 0, sizeof f->text - strlen(f->text));
    /* The line goes into JSON and to Python, so it must be UTF-8, also where it was cut. */
    for (size_t i = 0, n = strlen(f->text); i < n;) {
        const uint8_t *p = (const uint8_t *)f->text + i;
        size_t len = mk_utf8_sequence(p, n - i);

        if (len == 0 || *p < 0x20 || *p == 0x7f)
            f->text[i] = '?';
        i += len > 0 ? len : 1;
    }
    return err;
}

bool mk_fault_is(const struct mk_fault *f, const char *rule)
{
    const size_t n = strlen(rule);

    return f != NULL && strncmp(f->text, rule, n) == 0 && f->text[n] == ':';
}
