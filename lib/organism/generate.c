/* generate.c - random values of any type. Most come from small pools, so that commands meet the
 * keys of earlier ones; the rest are extremes. They depend only on the layout. */
#include "organism/script.h"

#include <internal/growth.h>

#define ITEMS_MAX 256u /* in all lists of one value */

struct generator {
    uint64_t *state;
    struct mk_buf out;
    uint64_t items_left;
    unsigned revision;
};

uint64_t organism_random(uint64_t *state, uint64_t below)
{
    struct mk_hasher h;
    struct mk_id hash;

    mk_hasher_init(&h);
    mk_hasher_put_u64le(&h, *state);
    hash = mk_hasher_end(&h);
    *state = mk_read_u64le(&(struct mk_reader){hash.b, sizeof hash.b});
    return *state % below;
}

const char *organism_random_sender(uint64_t *state)
{
    static const char *const names[] = {"alice", "bob", "carol", "dave", "member", "operator"};

    return names[organism_random(state, MK_COUNT(names))];
}

/* As on the wire, where odd numbers stand for the negative ones of a signed type. */
static void generate_integer(struct generator *g, size_t bytes)
{
    const mk_u128_d max = ~(mk_u128_d)0 >> (128 - 8 * bytes);
    const uint64_t choice = organism_random(g->state, 20);
    mk_u128_d v = organism_random(g->state, choice < 12 ? 6 : choice < 16 ? 101 : 10001);

    if (choice == 18)
        v = COA_TEST_START_MS + organism_random(g->state, 30 * COA_DAY_MS);
    if (choice == 19)
        v = max - (v & 1);
    for (v &= max; bytes > 1 && v > 0x7f; v >>= 7)
        mk_buf_put_u8(&g->out, (uint8_t)(v | 0x80));
    mk_buf_put_u8(&g->out, (uint8_t)v);
}

static void generate_text(struct generator *g)
{
    static const char *const texts[] = {
        "a", "b", "c", "alice", "bob", "", "0", "one two three four", "x,y,z", "\xc3\xa9t\xc3\xa9"};
    const struct mk_str text = mk_str_of(texts[organism_random(g->state, MK_COUNT(texts))]);

    mk_encode(&g->out, &mk_text_type, &text);
}

/* Ids and keys are those of the senders. */
static void generate_array(struct generator *g, size_t n)
{
    const struct mk_peer peer = coa_test_peer(organism_random_sender(g->state));

    for (size_t i = 0; i < n; i++)
        mk_buf_put_u8(&g->out, peer.b[i % sizeof peer.b]);
}

/* 0, 1, -2 or 0.5, by the top 16 bits of each width. */
static void generate_real(struct generator *g, size_t bytes)
{
    static const uint16_t tops[][2] = {
        {0, 0}, {0x3f80, 0x3ff0}, {0xc000, 0xc000}, {0x3f00, 0x3fe0}};
    const uint16_t *top = tops[organism_random(g->state, MK_COUNT(tops))];

    if (bytes == 4)
        mk_buf_put_u32le(&g->out, (uint32_t)top[0] << 16);
    else
        mk_buf_put_u64le(&g->out, (uint64_t)top[1] << 48);
}

size_t organism_fields_at(const struct mk_type *t, unsigned revision)
{
    size_t n = t->n_fields;

    while (n > 0 && t->fields[n - 1].since > revision)
        n--;
    return n;
}

/* In the flat encoding, where a field of a later revision is an absent option. */
static void generate_value(struct generator *g, const struct mk_type *t)
{
    const struct mk_field *variant;
    uint64_t n;

    switch ((int)t->kind) {
    case MK_KIND_BOOL:
        mk_put_varint(&g->out, organism_random(g->state, 2));
        break;
    case MK_KIND_F32:
    case MK_KIND_F64:
        generate_real(g, t->size);
        break;
    case MK_KIND_STR:
    case MK_KIND_BYTES:
        generate_text(g);
        break;
    case MK_KIND_ID:
    case MK_KIND_PEER:
    case MK_KIND_ARRAY:
        generate_array(g, t->size);
        break;
    case MK_KIND_OPTION:
    case MK_KIND_SEQ:
        n = mk_min(organism_random(g->state, t->kind == MK_KIND_SEQ ? 6 : 2), g->items_left);
        g->items_left -= n;
        for (mk_put_varint(&g->out, n); n > 0; n--)
            generate_value(g, t->inner);
        break;
    case MK_KIND_STRUCT:
        for (size_t i = 0; i < t->n_fields; i++)
            if (t->fields[i].since <= g->revision)
                generate_value(g, t->fields[i].type);
            else
                mk_put_varint(&g->out, 0);
        break;
    case MK_KIND_ENUM:
        variant =
            &t->fields[organism_random(g->state, mk_max(organism_fields_at(t, g->revision), 1))];
        mk_put_varint(&g->out, variant->tag);
        if (variant->type != &mk_unit_type)
            generate_value(g, variant->type);
        break;
    default:
        generate_integer(g, t->size);
        break;
    }
}

struct mk_bytes organism_generate(uint64_t *state, const struct mk_type *t, unsigned revision,
                                  struct mk_arena *a)
{
    struct generator g = {.state = state, .items_left = ITEMS_MAX, .revision = revision};
    struct mk_bytes flat;
    void *value;

    if (t != NULL)
        generate_value(&g, t);
    flat = mk_arena_keep_bytes(a, &g.out);
    if (t == NULL || mk_type_newest(t) == NULL)
        return flat;
    value = mk_arena_take(a, t->size);
    return mk_decode_flat(value, t, flat, a, NULL) == 0 ? mk_encode_in(a, t, value) : flat;
}
