/* round.c - see round.h. */
#include "zipnet/round.h"

#include <internal/libc.h>

#include <stdlib.h>
#include <string.h>

#define PAD_VERSION 1u
#define PAD_INFO "zipnet/pad/v1"

static size_t round_cell_len(const struct zipnet_content *c)
{
    return c->payload + ZIPNET_TAG_LEN;
}

size_t zipnet_sum_len(const struct zipnet_content *c)
{
    return c->places * round_cell_len(c);
}

struct zipnet_frame zipnet_frame_of(const struct zipnet_content *c, const struct mk_id *deployment,
                                    const struct zipnet_round *r)
{
    const struct mk_id round = mk_hash_value("zipnet.round.v1", deployment, &zipnet_round_type, r);

    return (struct zipnet_frame){c, *deployment, r->slot, .round = round};
}

void zipnet_xor(uint8_t *io, struct mk_bytes x)
{
    /* At -O2 gcc does not vectorise the plain loop. */
    uint8_t __attribute__((vector_size(16))) a, b;
    size_t i = 0;

    for (; i + sizeof a <= x.n; i += sizeof a) {
        memcpy(&a, io + i, sizeof a);
        memcpy(&b, x.p + i, sizeof b);
        a ^= b;
        memcpy(io + i, &a, sizeof a);
    }
    for (; i < x.n; i++)
        io[i] ^= x.p[i];
}

int zipnet_key_order(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct mk_b32));
}

size_t zipnet_key_index(struct zipnet_keys keys, const struct mk_b32 *dh)
{
    const struct mk_b32 *at =
        keys.n > 0 ? bsearch(dh, keys.v, keys.n, sizeof *dh, zipnet_key_order) : NULL;

    return at != NULL ? (size_t)(at - keys.v) : keys.n;
}

int zipnet_present_check(const struct zipnet_content *c, size_t clients, struct mk_bytes present,
                         struct mk_fault *reterr)
{
    size_t n;

    if (!lattice_bitmap_fits(present, clients))
        return mk_fault(reterr, MK_EREFUSED, "present: not of this round");
    n = lattice_bit_count(present);
    if (n < c->min_clients)
        return mk_fault(reterr, MK_EREFUSED, "present: %zu client%s, %u are needed", n,
                        n == 1 ? "" : "s", c->min_clients);
    return 2 * n < clients ? mk_fault(reterr, MK_EREFUSED, "present: fewer than half") : 0;
}

/* --- messages --------------------------------------------------------------------------------- */

/** copy is empty for the tag, and the copy's number for a place. */
static struct mk_id round_hash(const struct zipnet_frame *f, const char *domain,
                               struct mk_bytes copy, const uint8_t *message)
{
    struct mk_hasher h;

    mk_hasher_init(&h);
    mk_hasher_put_str(&h, domain);
    mk_hasher_put(&h, f->deployment.b, sizeof f->deployment.b);
    mk_hasher_put_u64le(&h, f->slot);
    mk_hasher_put(&h, copy.p, copy.n);
    mk_hasher_put(&h, message, f->content->payload);
    return mk_hasher_end(&h);
}

struct mk_b16 zipnet_tag(const struct zipnet_frame *f, const uint8_t *message)
{
    const struct mk_id hash = round_hash(f, "zipnet.tag.v1", MK_BYTES("", 0), message);
    struct mk_b16 tag;

    memcpy(tag.b, hash.b, sizeof tag.b);
    return tag;
}

unsigned zipnet_places(const struct zipnet_frame *f, unsigned ret[ZIPNET_COPIES_MAX],
                       const uint8_t *message)
{
    bool taken[ZIPNET_PLACES_MAX] = {false};
    unsigned n = 0;

    for (uint8_t copy = 0; copy < f->content->copies; copy++) {
        const struct mk_id hash = round_hash(f, "zipnet.place.v1", MK_BYTES(&copy, 1), message);
        const uint64_t place =
            mk_read_u64le(&(struct mk_reader){hash.b, sizeof hash.b}) % f->content->places;

        if (!taken[place])
            ret[n++] = (unsigned)place;
        taken[place] = true;
    }
    return n;
}

enum place_state { PLACE_CHANGED, PLACE_UNREADABLE, PLACE_FINAL };

/** Adds a message and its tag to each of its places that is not final. */
static void round_add_message(const struct zipnet_frame *f, uint8_t *sum, const uint8_t *message,
                              const uint8_t *tag, enum place_state *states)
{
    unsigned places[ZIPNET_COPIES_MAX];

    for (unsigned i = zipnet_places(f, places, message); i-- > 0;) {
        uint8_t *cell = sum + places[i] * round_cell_len(f->content);

        if (states[places[i]] == PLACE_FINAL)
            continue;
        zipnet_xor(cell, MK_BYTES(message, f->content->payload));
        zipnet_xor(cell + f->content->payload, MK_BYTES(tag, ZIPNET_TAG_LEN));
        states[places[i]] = PLACE_CHANGED;
    }
}

static bool round_is_blank(const uint8_t *cell, size_t n)
{
    return cell[0] == 0 && memcmp(cell, cell + 1, n - 1) == 0;
}

static bool round_tag_holds(const struct zipnet_frame *f, const uint8_t *cell)
{
    struct mk_b16 tag;

    if (round_is_blank(cell, round_cell_len(f->content)))
        return false;
    tag = zipnet_tag(f, cell);
    return memcmp(tag.b, cell + f->content->payload, sizeof tag.b) == 0;
}

bool zipnet_broadcast_has(const struct zipnet_broadcast *b, struct mk_bytes message)
{
    for (size_t i = 0; i < b->items.n; i++) {
        if (mk_bytes_eq(b->items.v[i], message))
            return true;
    }
    return false;
}

static int round_item_order(const void *a, const void *b)
{
    return mk_bytes_cmp(*(const struct mk_bytes *)a, *(const struct mk_bytes *)b);
}

void zipnet_read(const struct zipnet_frame *f, struct zipnet_broadcast *io, uint8_t *sum,
                 struct mk_arena *a)
{
    const struct zipnet_content *c = f->content;
    struct mk_bytes *items = mk_arena_take(a, c->places * sizeof *items);
    enum place_state states[ZIPNET_PLACES_MAX] = {PLACE_CHANGED};
    size_t known;

    io->items = (struct lattice_blobs){items, 0};
    do {
        known = io->items.n;
        for (unsigned i = 0; i < c->places; i++) {
            const struct mk_bytes message = {sum + i * round_cell_len(c), c->payload};

            if (states[i] != PLACE_CHANGED)
                continue;
            states[i] = round_tag_holds(f, message.p) ? PLACE_FINAL : PLACE_UNREADABLE;
            if (states[i] == PLACE_FINAL && !zipnet_broadcast_has(io, message))
                items[io->items.n++] = message;
        }
        for (size_t i = known; i < io->items.n; i++)
            round_add_message(f, sum, items[i].p, items[i].p + c->payload, states);
    } while (io->items.n > known);
    mk_sort(items, io->items.n, sizeof *items, round_item_order);
    io->lost = 0;
    for (unsigned i = 0; i < c->places; i++) {
        if (states[i] != PLACE_FINAL &&
            !round_is_blank(sum + i * round_cell_len(c), round_cell_len(c)))
            io->lost++;
    }
}

/* --- pads ------------------------------------------------------------------------------------- */

void zipnet_salt_put(struct mk_buf *out, const struct zipnet_frame *f)
{
    mk_buf_put_u32le(out, PAD_VERSION);
    mk_buf_put_u32le(out, f->content->places);
    mk_buf_put_u32le(out, (uint32_t)round_cell_len(f->content));
    mk_buf_put_u32le(out, ZIPNET_TAG_LEN);
    mk_buf_put_u64le(out, f->slot);
    mk_buf_put(out, f->round.b, sizeof f->round.b);
}

void zipnet_add_pad(const struct zipnet_frame *f, uint8_t *sum, const struct mk_b32 *shared)
{
    struct mk_b16 key, counter = {{0}};
    struct mk_buf salt = {0};

    zipnet_salt_put(&salt, f);
    mk_hkdf_sha256(key.b, sizeof key.b, MK_ID_BYTES(shared), mk_buf_bytes(&salt),
                   MK_BYTES(PAD_INFO, strlen(PAD_INFO)));
    for (size_t i = 0; i < sizeof f->slot; i++)
        counter.b[i] = (uint8_t)(f->slot >> 8 * i);
    mk_aes128_ctr(sum, zipnet_sum_len(f->content), key.b, counter.b);
    mk_wipe(&key, sizeof key);
    mk_buf_done(&salt);
}

static void round_forget(struct zipnet_keyring *k)
{
    if (k->n > 0)
        mk_wipe(k->shared, k->n * sizeof *k->shared);
    mk_free(k->theirs);
    mk_free(k->shared);
}

void zipnet_keyring_done(struct zipnet_keyring *k)
{
    round_forget(k);
    mk_wipe(k, sizeof *k);
}

/** Makes k->shared[i] the secret with theirs.v[i]. */
static int round_agree(struct zipnet_keyring *k, struct zipnet_keys theirs)
{
    struct mk_b32 *shared = mk_alloc(theirs.n * sizeof *shared);

    for (size_t i = 0; i < theirs.n; i++) {
        size_t had = zipnet_key_index((struct zipnet_keys){k->theirs, k->n}, &theirs.v[i]);

        if (had < k->n) {
            shared[i] = k->shared[had];
        } else if (mk_x25519(shared[i].b, k->secret, theirs.v[i].b) != 0) {
            round_forget(&(struct zipnet_keyring){.shared = shared, .n = i});
            return MK_EREFUSED;
        }
    }
    round_forget(k);
    k->theirs = mk_memdup(theirs.v, theirs.n * sizeof *theirs.v);
    k->shared = shared;
    k->n = theirs.n;
    return 0;
}

int zipnet_partial_put(struct mk_buf *out, const struct zipnet_frame *f,
                       struct zipnet_keyring *server, struct zipnet_keys clients,
                       struct mk_bytes present)
{
    const size_t len = zipnet_sum_len(f->content);
    int rv = round_agree(server, clients);
    uint8_t *sum;

    if (rv != 0)
        return rv;
    sum = memset(mk_buf_grow(out, len), 0, len);
    for (size_t i = 0; i < clients.n; i++) {
        if (lattice_bit(present, i))
            zipnet_add_pad(f, sum, &server->shared[i]);
    }
    return 0;
}

int zipnet_envelope_put(struct mk_buf *out, const struct zipnet_frame *f,
                        struct zipnet_keyring *client, const uint8_t *message)
{
    static const uint16_t everybody = UINT16_MAX;
    const struct zipnet_servers *servers = &f->content->servers;
    enum place_state states[ZIPNET_PLACES_MAX] = {PLACE_CHANGED};
    struct mk_b32 keys[MK_ROSTER_MAX];
    const size_t start = out->n;
    int rv;

    for (size_t i = 0; i < servers->n; i++)
        keys[i] = servers->v[i].dh;
    mk_sort(keys, servers->n, sizeof *keys, zipnet_key_order);
    /* Pads are symmetric: a client adds them as a server does, with every server present. */
    rv = zipnet_partial_put(out, f, client, (struct zipnet_keys){keys, servers->n},
                            MK_BYTES(&everybody, sizeof everybody));
    if (rv == 0 && message != NULL) {
        const struct mk_b16 tag = zipnet_tag(f, message);

        round_add_message(f, out->p + start, message, tag.b, states);
    }
    return rv;
}
