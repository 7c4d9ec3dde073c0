/* chronicle.c - the envelope of an item of a batch, and the used nonces as a snapshot has them. */
#include "targets.h"

#include "chronicle/envelope.h"
#include "chronicle/nonces.h"

static const uint8_t chronicle_payloads[] = {0, 1, 2, 3, 4, 5, 6, 7, 8};
#define CHRONICLE_ITEMS MK_COUNT(chronicle_payloads)

static const struct mk_key *chronicle_author(void)
{
    static struct mk_key key;
    static bool made;

    if (!made)
        mk_key_from_seed(&key, (uint8_t[32]){1});
    made = true;
    return &key;
}

/* The author signs only notes whose payload is their nonce. */
bool fuzz_chronicle_envelope(const uint8_t *p, size_t n)
{
    struct mk_arena arena = {0};
    struct chronicle_entry e;
    const bool opened = mk_decode(&e, &chronicle_entry_type, MK_BYTES(p, n), &arena, NULL) == 0 &&
                        chronicle_entry_unbatch(&e, &MK_UNIVERSE);

    if (opened) {
        FUZZ_CHECK(mk_peer_eq(&e.author, &chronicle_author()->peer) && mk_id_is_zero(&e.coalition));
        FUZZ_CHECK(e.kind.tag == chronicle_kind_Other && mk_str_is(e.kind.u.other.tag, "note"));
        FUZZ_CHECK(e.payload.n == 1 && e.payload.p[0] == e.author_nonce);
    }
    mk_arena_done(&arena);
    return opened;
}

void fuzz_make_chronicle_envelope(struct fuzz_random *r, struct mk_buf *out)
{
    struct chronicle_item items[CHRONICLE_ITEMS];
    struct chronicle_batch batch = {.items = {items, 1 + fuzz_below(r, CHRONICLE_ITEMS)}};
    struct mk_arena arena = {0};
    struct chronicle_tree tree;
    struct chronicle_draft d;

    for (size_t i = 0; i < CHRONICLE_ITEMS; i++)
        items[i] = (struct chronicle_item){{chronicle_kind_Other, .u.other = {MK_STR("note")}},
                                           .payload = MK_BYTES(&chronicle_payloads[i], 1),
                                           .author_nonce = i};
    chronicle_tree_build(&tree, batch.items);
    chronicle_batch_sign(&batch, &tree, &MK_UNIVERSE, chronicle_author());
    d = chronicle_envelope_of(&batch, &tree, fuzz_below(r, batch.items.n), &MK_UNIVERSE, &arena);
    mk_encode(out, &chronicle_entry_type,
              &(struct chronicle_entry){1, d.kind, .payload = d.payload, .author = d.author,
                                        .author_nonce = d.author_nonce});
    mk_arena_done(&arena);
}

/* So short that a few entries reach what a real log reaches after millions. */
#define CHRONICLE_SPAN 8u

/* What is read is written alike, and goes on to remember the next entries. */
bool fuzz_chronicle_nonces(const uint8_t *p, size_t n)
{
    struct chronicle_nonces nonces = {CHRONICLE_SPAN};
    struct mk_reader in = {p, n};
    struct mk_buf again = {0};

    chronicle_nonces_read(&nonces, &in);
    if (in.failed)
        return false;
    chronicle_nonces_put(&again, &nonces);
    FUZZ_CHECK(mk_bytes_eq(mk_buf_bytes(&again), MK_BYTES(p, n - in.n)));
    for (uint64_t i = 0; i <= CHRONICLE_SPAN; i++) {
        const struct chronicle_entry e = {.author = {{1}}, .author_nonce = i};

        chronicle_nonces_add(&nonces, &e);
        FUZZ_CHECK(chronicle_nonces_find(&nonces, &e) != CHRONICLE_NOWHERE);
    }
    mk_buf_done(&again);
    chronicle_nonces_done(&nonces);
    return true;
}

void fuzz_make_chronicle_nonces(struct fuzz_random *r, struct mk_buf *out)
{
    struct chronicle_nonces nonces = {CHRONICLE_SPAN, {fuzz_below(r, 2) == 0, {{2}}}};

    for (uint64_t i = fuzz_below(r, UINT64_C(12) * CHRONICLE_SPAN); i > 0; i--)
        chronicle_nonces_add(&nonces, &(struct chronicle_entry){.author = {{(uint8_t)(2 + i % 3)}},
                                                                .author_nonce = i});
    chronicle_nonces_put(out, &nonces);
    chronicle_nonces_done(&nonces);
}
