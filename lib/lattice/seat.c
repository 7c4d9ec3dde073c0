/* seat.c - the file that holds a seat's secret (lattice.h). No message quotes its content. */
#include "lattice/lattice.h"
#include "web/text.h"
#include "threshold/threshold.h"

#include <mosaik/files.h>

#include <ctype.h>

#define MAGIC "lattice-seat-v1"
#define FILE_MAX 1024u

void lattice_seat_format(struct mk_buf *out, const struct lattice_seat *s, const char *organism)
{
    mk_buf_reserve(out, FILE_MAX); /* a buffer that grows leaves copies behind */
    mk_buf_printf(out, MAGIC " %s %u ", organism, s->number);
    mk_buf_put_hex(out, s->secret, sizeof s->secret);
    mk_buf_put_u8(out, '\n');
}

static struct mk_str seat_word(struct mk_reader *in)
{
    size_t n = 0;

    while (in->n > 0 && isspace(in->p[0]))
        mk_read_u8(in);
    while (n < in->n && !isspace(in->p[n]))
        n++;
    return (struct mk_str){(const char *)mk_read_bytes(in, n).p, n};
}

int lattice_seat_parse(struct lattice_seat *ret, struct mk_bytes file, const char *organism,
                       struct mk_fault *reterr)
{
    const struct mk_str line = web_trim(file);
    struct mk_reader in = {(const uint8_t *)line.p, line.n};
    struct mk_str digits;
    uint64_t number = 0;

    if (!mk_str_is(seat_word(&in), MAGIC))
        return mk_fault(reterr, MK_EMALFORMED, "a seat is UTF-8 text that begins with " MAGIC);
    if (!mk_str_is(seat_word(&in), organism))
        return mk_fault(reterr, MK_EMALFORMED, "this is a seat of another organism than %s",
                        organism);
    (void)mk_str_u64(&number, seat_word(&in), UINT64_MAX); /* 0 is refused below */
    digits = seat_word(&in);
    if (number == 0 || number > MK_ROSTER_MAX || in.n > 0 ||
        mk_unhex(ret->secret, sizeof ret->secret, digits.p, digits.n) != 0)
        return mk_fault(reterr, MK_EMALFORMED,
                        "a seat ends with its number, 1 to %u, and 64 hex digits", MK_ROSTER_MAX);
    ret->number = (unsigned)number;
    return 0;
}

int lattice_seat_read(struct mk_env *e, struct lattice_seat *ret, const char *path,
                      const char *organism, struct mk_fault *reterr)
{
    struct mk_buf file = {0};
    struct mk_fault why;
    int rv = mk_files_read(e, &file, path, MK_FILES_SECRET, FILE_MAX, reterr);

    if (rv == 0 && lattice_seat_parse(ret, mk_buf_bytes(&file), organism, &why) != 0)
        rv = mk_fault_from(reterr, MK_EMALFORMED, &why, "%s: %s", path, why.text);
    mk_buf_wipe(&file);
    return rv;
}

const char *lattice_name_of(struct mk_str organism, struct mk_arena *a)
{
    size_t n = organism.n;

    while (n > 0 && organism.p[n - 1] != '.')
        n--;
    return mk_arena_str(a, (struct mk_str){organism.p, n > 0 ? n - 1 : organism.n}).p;
}
