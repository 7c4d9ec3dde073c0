/* standing.c - the quotes that takers can still fill, and the room that they leave for new ones.
 *
 * A quote outlives its renewal. Both have one nonce, which the contract fills only once. After a
 * fill the next quote needs another nonce, so it offers only what the rest of the old one lacks.
 * All of this is read from the stream `quotes` and the contract, so it holds across restarts. */
#include "searcher/bot.h"

struct searcher_nonce {
    uint64_t nonce;
    mk_u128_d most, given; /* most: of its largest quote that stands; 0: none does */
    uint64_t question;     /* the last view in whose answer it was used */
};

static struct searcher_nonce *standing_ensure(struct searcher_standing *s, uint64_t nonce)
{
    for (size_t i = 0; i < s->n; i++) {
        if (s->v[i].nonce == nonce)
            return &s->v[i];
    }
    s->v = mk_realloc(s->v, (s->n + 1) * sizeof *s->v);
    s->v[s->n] = (struct searcher_nonce){nonce};
    return &s->v[s->n++];
}

static void standing_read_quotes(struct searcher_standing *s, const struct mk_surfaces *surfaces,
                                 uint64_t time)
{
    uint64_t index = mk_surface_index(surfaces, SEARCHER_QUOTES);
    struct searcher_quote q;
    struct mk_bytes item;

    while (mk_stream_get(surfaces, SEARCHER_QUOTES, index--, &item) == 0 &&
           mk_decode(&q, &searcher_quote_type, item, NULL, NULL) == 0 && q.until >= time) {
        if (q.nonce >= s->least && q.most > standing_ensure(s, q.nonce)->most)
            standing_ensure(s, q.nonce)->most = q.most;
    }
}

static struct searcher_standing *standing_refresh(struct searcher_bot *b)
{
    struct searcher_standing *s = &b->standing;

    for (size_t i = 0; i < s->n; i++)
        s->v[i].most = 0;
    for (const struct searcher_bot *by = b; by != NULL; by = by->predecessor) {
        if (evm_address_eq(&by->terms.contract, &b->terms.contract))
            standing_read_quotes(s, mk_host_surfaces(by->base.host),
                                 searcher_block_time(b, b->round.slot));
    }
    return s;
}

void searcher_standing_ask(struct searcher_bot *b, json_t *batch)
{
    struct searcher_standing *s = standing_refresh(b);
    size_t kept = 0;

    evm_batch_add(batch, "eth_call", evm_json_call(&b->terms.contract, "least()", NULL, 0));
    for (size_t i = 0; i < s->n; i++) {
        const struct evm_abi nonce = evm_abi_uint(s->v[i].nonce);

        if (s->v[i].most == 0)
            continue;
        s->v[kept++] = s->v[i];
        evm_batch_add(batch, "eth_call",
                      evm_json_call(&b->terms.contract, "given(uint64)", &nonce, 1));
    }
    s->n = kept;
}

void searcher_standing_hear(struct searcher_standing *s, const json_t *results, size_t first)
{
    mk_u128_d least = 0;

    searcher_get_number(&least, json_array_get(results, first), 0);
    s->least = mk_max(s->least, (uint64_t)least);
    for (size_t i = 0; i < s->n; i++)
        searcher_get_number(&s->v[i].given, json_array_get(results, first + 1 + i), 0);
}

bool searcher_standing_revoke(struct searcher_bot *b)
{
    struct searcher_standing *s = standing_refresh(b);
    bool any = false;

    for (size_t i = 0; i < s->n; i++) {
        s->revoked = mk_max(s->revoked, s->v[i].nonce + 1);
        any |= s->v[i].most > 0;
    }
    return any;
}

bool searcher_standing_fit(struct searcher_bot *b, struct searcher_quote *io, mk_u128_d room)
{
    struct searcher_standing *s = standing_refresh(b);
    mk_u128_d renewed = 0;

    for (size_t i = 0; i < s->n; i++) {
        const struct searcher_nonce *old = &s->v[i];
        const mk_u128_d rest = old->most > old->given ? old->most - old->given : 0;

        if (rest == 0 || old->nonce % SEARCHER_SIDES != io->nonce % SEARCHER_SIDES)
            continue;
        room -= rest < room ? rest : room;
        if (renewed == 0 && old->given == 0 && old->nonce >= s->revoked &&
            old->question != b->question) {
            io->nonce = old->nonce;
            renewed = rest;
        }
    }
    if (io->most > renewed + room) {
        io->price = searcher_quote_cost(io, renewed + room);
        io->most = renewed + room;
    }
    standing_ensure(s, io->nonce)->question = b->question;
    return io->most > 0;
}
