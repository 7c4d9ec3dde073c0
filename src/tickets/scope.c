/* scope.c - what a ticket admits to (mosaik/ticket.h). Each scope has one text. A build that knows
 * no lists of surfaces refuses such a ticket, so it never reads more than was meant. */
#include <mosaik/ticket.h>

#include <mosaik/text.h>
#include <string.h>

#define LISTED "read:"

/* The characters of a scope in RFC 6749, which need no escape in JSON. */
static bool scope_is_name(struct mk_str name)
{
    for (size_t i = 0; i < name.n; i++) {
        if (name.p[i] <= ' ' || name.p[i] > '~' || name.p[i] == '"' || name.p[i] == '\\')
            return false;
    }
    return name.n > 0;
}

static bool scope_list(struct mk_claims *io, struct mk_str word)
{
    const size_t used = strlen(io->surfaces), at = used + (used > 0), skip = strlen(LISTED);
    struct mk_str name;

    if (word.n < skip || memcmp(word.p, LISTED, skip) != 0)
        return false;
    name = (struct mk_str){word.p + skip, word.n - skip};
    if (!scope_is_name(name) || at + name.n > MK_TICKET_SURFACES_MAX)
        return false;
    io->surfaces[used] = ' ';
    memcpy(io->surfaces + at, name.p, name.n);
    io->surfaces[at + name.n] = '\0';
    return true;
}

int mk_scope_parse(struct mk_claims *io, struct mk_str text, struct mk_fault *reterr)
{
    struct mk_claims c = {0};
    bool good = text.n > 0 && text.p[text.n - 1] != ' ';

    while (good && text.n > 0) {
        const struct mk_str word = mk_str_cut(&text, ' ');

        if (mk_str_is(word, "write") && text.n == 0)
            c.write = true;
        else if (mk_str_is(word, "read") && !c.read && c.surfaces[0] == '\0')
            c.read = true;
        else
            good = !c.read && scope_list(&c, word);
    }
    if (!good)
        return mk_fault(reterr, MK_EMALFORMED,
                        "scope is not read, write or read write; read:SURFACE may stand for read, "
                        "with up to %u bytes of names",
                        MK_TICKET_SURFACES_MAX);
    io->read = c.read;
    io->write = c.write;
    memcpy(io->surfaces, c.surfaces, sizeof c.surfaces);
    return 0;
}

void mk_scope_format(const struct mk_claims *c, struct mk_buf *out)
{
    const size_t start = out->n;

    if (c->read)
        mk_buf_put_str(out, "read");
    for (struct mk_str rest = mk_str_of(c->read ? "" : c->surfaces); rest.n > 0;) {
        const struct mk_str name = mk_str_cut(&rest, ' ');

        mk_buf_printf(out, "%s" LISTED "%.*s", out->n > start ? " " : "", (int)name.n, name.p);
    }
    if (c->write)
        mk_buf_put_str(out, out->n > start ? " write" : "write");
}

bool mk_scope_reads(const struct mk_claims *c, const char *surface)
{
    if (c->read || surface == NULL)
        return c->read;
    for (struct mk_str rest = mk_str_of(c->surfaces); rest.n > 0;) {
        if (mk_str_is(mk_str_cut(&rest, ' '), surface) || strcmp(surface, MK_SOME_SURFACE) == 0)
            return true;
    }
    return false;
}
