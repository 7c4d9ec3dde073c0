/* text.c - the line formats that carry no signature of their own: checkpoints and proofs. */
#include "tlog/tlog.h"

#include <mosaik/text.h>
#include <inttypes.h>
#include <mosaik/base64.h>
#include <string.h>

#define TEXT_PROOF_HEADER "c2sp.org/tlog-proof@v1"

struct mk_str tlog_cut(struct mk_str *io, char separator)
{
    const struct mk_str part = mk_str_cut(io, separator);

    if (io->p == NULL)
        *io = MK_STR("");
    return part;
}

int tlog_number_parse(uint64_t *ret, struct mk_str text)
{
    return text.n > 1 && text.p[0] == '0' ? MK_EMALFORMED : mk_str_u64(ret, text, UINT64_MAX);
}

int tlog_hash_parse(struct mk_b32 *ret, struct mk_str text)
{
    struct mk_buf bytes = {0};
    bool fits = mk_base64_get(&bytes, text) == 0 && bytes.n == sizeof ret->b;

    if (fits)
        memcpy(ret->b, bytes.p, bytes.n);
    mk_buf_done(&bytes);
    return fits ? 0 : MK_EMALFORMED;
}

int tlog_bytes_parse(struct mk_bytes *ret, struct mk_str text, struct mk_arena *a)
{
    struct mk_buf bytes = {0};
    bool fits = mk_base64_get(&bytes, text) == 0 && bytes.n > 0;

    if (fits)
        *ret = MK_BYTES(mk_arena_copy(a, bytes.p, bytes.n), bytes.n);
    mk_buf_done(&bytes);
    return fits ? 0 : MK_EMALFORMED;
}

struct mk_str tlog_text_clean(struct mk_bytes file, struct mk_arena *a)
{
    char *text = mk_arena_take(a, file.n + 1);
    size_t n = 0;

    file = mk_without_bom(file);
    for (size_t i = 0; i < file.n; i++) {
        if (file.p[i] != '\r')
            text[n++] = (char)file.p[i];
        else if (i + 1 == file.n || file.p[i + 1] != '\n')
            text[n++] = '\n';
    }
    while (n > 0 && (text[n - 1] == '\n' || text[n - 1] == ' ' || text[n - 1] == '\t'))
        n--;
    text[n] = '\n';
    return (struct mk_str){text, n + 1};
}

static void text_put_line(struct mk_buf *out, struct mk_bytes bytes)
{
    mk_base64_put(out, bytes);
    mk_buf_put_u8(out, '\n');
}

int tlog_checkpoint_parse(struct tlog_checkpoint *ret, struct mk_str text, struct mk_fault *reterr)
{
    struct tlog_checkpoint c = {.origin = tlog_cut(&text, '\n')};

    if (c.origin.n == 0 || tlog_number_parse(&c.size, tlog_cut(&text, '\n')) != 0 ||
        tlog_hash_parse(&c.root, tlog_cut(&text, '\n')) != 0)
        return mk_fault(reterr, MK_EMALFORMED,
                        "a checkpoint begins with three lines: origin, size, root in base64");
    *ret = c;
    return 0;
}

void tlog_checkpoint_put(struct mk_buf *out, const struct tlog_checkpoint *c)
{
    mk_buf_printf(out, "%.*s\n%" PRIu64 "\n", (int)c->origin.n, c->origin.p, c->size);
    text_put_line(out, MK_ID_BYTES(&c->root));
}

int tlog_proof_parse(struct tlog_proof *ret, struct mk_str text, struct mk_arena *a,
                     struct mk_fault *reterr)
{
    struct tlog_proof p = {0};
    struct mk_str word, line;

    if (!mk_str_is(tlog_cut(&text, '\n'), TEXT_PROOF_HEADER))
        return mk_fault(reterr, MK_EMALFORMED,
                        "a proof is UTF-8 text whose first line is exactly " TEXT_PROOF_HEADER);
    word = tlog_cut(&text, ' ');
    if (mk_str_is(word, "extra")) {
        if (tlog_bytes_parse(&p.extra, tlog_cut(&text, '\n'), a) != 0)
            return mk_fault(reterr, MK_EMALFORMED, "the proof's `extra` is not base64");
        word = tlog_cut(&text, ' ');
    }
    if (!mk_str_is(word, "index") || tlog_number_parse(&p.index, tlog_cut(&text, '\n')) != 0)
        return mk_fault(reterr, MK_EMALFORMED, "the proof has no line `index N`");
    while ((line = tlog_cut(&text, '\n')).n > 0) {
        if (p.path.n == TLOG_PATH_MAX || tlog_hash_parse(&p.path.v[p.path.n++], line) != 0)
            return mk_fault(reterr, MK_EMALFORMED,
                            "a proof has up to %u hashes in base64, then an empty line",
                            TLOG_PATH_MAX);
    }
    p.checkpoint = text;
    *ret = p;
    return 0;
}

void tlog_proof_put(struct mk_buf *out, const struct tlog_proof *p)
{
    mk_buf_put_str(out, TEXT_PROOF_HEADER "\n");
    if (p->extra.n > 0) {
        mk_buf_put_str(out, "extra ");
        text_put_line(out, p->extra);
    }
    mk_buf_printf(out, "index %" PRIu64 "\n", p->index);
    for (size_t i = 0; i < p->path.n; i++)
        text_put_line(out, MK_ID_BYTES(&p->path.v[i]));
    mk_buf_put_u8(out, '\n');
    mk_buf_put(out, p->checkpoint.p, p->checkpoint.n);
}
