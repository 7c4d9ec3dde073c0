/* host_names.c - see host_names.h. */
#include "host_names.h"

#include <internal/output.h>
#include <mosaik/text.h>

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define HOST_SHORT_ID 16u /* digits */

static struct coa_contacts host_known;
static struct mk_arena host_arena;

void host_names_learn(struct coa_contacts contacts)
{
    struct mk_arena arena = {0};
    const struct coa_contacts all = coa_contacts_merge(host_known, contacts, &arena);

    host_names_forget();
    host_known = all;
    host_arena = arena;
}

void host_names_forget(void)
{
    mk_arena_done(&host_arena);
    host_known = (struct coa_contacts){0};
}

static const char *host_name_by_digits(const char *digits, size_t n)
{
    for (size_t i = 0; i < host_known.n; i++) {
        const struct coa_contact *c = &host_known.v[i];

        if (c->name.n > 0 && strncmp(MK_HEX(&c->peer), digits, n) == 0)
            return c->name.p;
    }
    return NULL;
}

const char *host_name_of(const char *text)
{
    return host_name_by_digits(text, MK_ID_HEX - 1);
}

const struct coa_contact *host_named(const char *name)
{
    return coa_contacts_named(host_known, mk_str_of(name));
}

static bool host_is_named_before(const char *text, const char *at, const char *name)
{
    const size_t n = strlen(name);

    return (size_t)(at - text) >= n + 2 && memcmp(at - 2, " (", 2) == 0 &&
           memcmp(at - 2 - n, name, n) == 0;
}

/* It is part of a path, or an argument of a command that the text advises. */
static bool host_is_to_be_typed(const char *text, const char *at)
{
    static const char option[] = "--remove ";
    const size_t before = (size_t)(at - text), n = sizeof option - 1;

    return (before > 0 && at[-1] == '/') || (before >= n && memcmp(at - n, option, n) == 0);
}

void host_names_put(struct mk_buf *out, const char *text)
{
    for (const char *at = text; *at != '\0';) {
        const char *name = NULL;
        size_t n = 0;

        while (isalnum((unsigned char)at[n]))
            n++;
        if (n == HOST_SHORT_ID && !host_is_to_be_typed(text, at))
            name = host_name_by_digits(at, n);
        n += n == 0;
        if (name != NULL && !host_is_named_before(text, at, name))
            mk_buf_printf(out, "%s (%.*s)", name, (int)n, at);
        else
            mk_buf_put(out, at, n);
        at += n;
    }
}

void print_named(const char *fmt, ...)
{
    struct mk_buf named = {0};
    va_list ap, again;
    size_t size;
    char *plain;

    va_start(ap, fmt);
    va_copy(again, ap);
    size = (size_t)vsnprintf(NULL, 0, fmt, ap) + 1;
    plain = mk_alloc(size + 1);
    vsnprintf(plain, size, fmt, again);
    va_end(again);
    va_end(ap);
    host_names_put(&named, plain);
    printf("%s", mk_buf_text(&named));
    mk_free(plain);
    mk_buf_done(&named);
}
