/* blocks.c - see mosaik/blocks.h. */
#include <mosaik/blocks.h>

struct mk_block *mk_block_new(void)
{
    struct mk_block *b = mk_alloc(sizeof *b);

    b->references = 1;
    return b;
}

void mk_block_release(struct mk_block *b)
{
    if (b == NULL || --b->references > 0)
        return;
    mk_buf_done(&b->bytes);
    mk_free(b);
}

void mk_blocks_add(struct mk_blocks *io, struct mk_block *b)
{
    if ((io->n & (io->n - 1)) == 0) /* the array doubles at each power of two */
        io->v = mk_realloc(io->v, mk_max(2 * io->n, 1) * sizeof(struct mk_block *));
    io->v[io->n++] = b;
    io->bytes += b->bytes.n;
    b->references++;
}

void mk_blocks_take(struct mk_blocks *io, struct mk_buf *bytes)
{
    struct mk_block *b = mk_alloc(sizeof *b);

    b->bytes = *bytes;
    *bytes = (struct mk_buf){0};
    mk_blocks_add(io, b);
}

void mk_blocks_put(struct mk_buf *out, const struct mk_blocks *blocks)
{
    for (size_t i = 0; i < blocks->n; i++)
        mk_buf_put(out, blocks->v[i]->bytes.p, blocks->v[i]->bytes.n);
}

void mk_blocks_done(struct mk_blocks *io)
{
    for (size_t i = 0; i < io->n; i++)
        mk_block_release(io->v[i]);
    mk_free(io->v);
    *io = (struct mk_blocks){0};
}

struct mk_source mk_source_of(struct mk_bytes bytes)
{
    return (struct mk_source){.left = bytes.n, .window = bytes};
}

void mk_source_done(struct mk_source *s)
{
    mk_buf_done(&s->buffer);
    s->window = (struct mk_bytes){0};
}

/* The window is the end of the buffer. */
static int blocks_widen(struct mk_source *s, struct mk_fault *reterr)
{
    uint64_t want = mk_min(2 * s->window.n + 1, s->left);
    int rv = 0;

    mk_buf_drop_front(&s->buffer, s->buffer.n - s->window.n);
    while (rv == 0 && s->buffer.n < want)
        rv = s->read(s, &s->buffer, reterr);
    s->window = mk_buf_bytes(&s->buffer);
    return rv;
}

int mk_source_parse(struct mk_source *s, mk_source_parser parse, void *arg, struct mk_fault *reterr)
{
    for (;;) {
        size_t n = mk_min(s->window.n, s->left);
        struct mk_reader in = {n > 0 ? s->window.p : (const uint8_t *)"", n, false};
        int rv = parse(arg, &in, reterr);

        if (rv == 0 && in.n < n) {
            s->window = MK_BYTES(s->window.p + (n - in.n), s->window.n - (n - in.n));
            s->left -= n - in.n;
        }
        if (rv != MK_EMALFORMED || n == s->left)
            return rv;
        rv = blocks_widen(s, reterr);
        if (rv != 0)
            return rv;
    }
}
