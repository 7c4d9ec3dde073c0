/* vectors.c - the sections of lattice.json on ids, zipnet, sealing and the auction. */
#include "judge.h"

#include "lattice/ceremony.h"
#include "lattice/plan.h"
#include "lattice/seal.h"
#include "offer/bid.h"
#include "zipnet/round.h"

#include <stdlib.h>
#include <string.h>

#define KEY_LEN 32u

static size_t vectors_count(struct judge *j, json_t *c, const char *list, size_t most)
{
    const size_t n = json_array_size(judge_list(j, c, list));

    if (n > most)
        judge_stop(j, c, list, "it has more than %zu items", most);
    return n;
}

static void vectors_same_item(struct judge *j, json_t *c, const char *list, size_t i,
                              struct mk_bytes got)
{
    judge_same_bytes(j, judge_item(j, c, list, i), NULL, got);
}

static void vectors_same_digest(struct judge *j, json_t *digest, struct mk_bytes got)
{
    struct mk_id hash;

    mk_sha256(hash.b, got);
    judge_same_integer(j, digest, "bytes", got.n);
    judge_same_bytes(j, digest, "first", MK_BYTES(got.p, KEY_LEN));
    judge_same_id(j, digest, "sha256", hash);
}

static const struct mk_key *vectors_key(struct judge *j, json_t *v, const char *name)
{
    struct mk_key *key = mk_arena_take(judge_arena(j), sizeof *key);

    mk_key_from_seed(key, judge_fixed(j, v, name, KEY_LEN));
    return key;
}

static const struct mk_scalar *vectors_scalar(struct judge *j, json_t *v, const char *name)
{
    return (const void *)judge_fixed(j, v, name, KEY_LEN);
}

static uint64_t vectors_slot(struct judge *j, json_t *c)
{
    return judge_unsigned(j, c, "slot", UINT64_MAX);
}

/* --- ids and records -------------------------------------------------------------------------- */

static void vectors_surface(struct judge *j, json_t *s, json_t *organisms)
{
    static const struct mk_surface_spec *const specs[] = {zipnet_surfaces,     zipnet_surfaces + 1,
                                                          zipnet_surfaces + 2, &zipnet_envelopes,
                                                          &zipnet_folds,       unseal_surfaces,
                                                          offer_surfaces,      offer_surfaces + 1,
                                                          atelier_surfaces,    atelier_surfaces + 1,
                                                          relay_surfaces,      tally_surfaces,
                                                          tally_surfaces + 1,  NULL};
    const struct mk_surface_spec *const *spec = specs;
    json_t *organism = judge_at(j, organisms, judge_text(j, s, "organism").p);

    while (*spec != NULL && !mk_str_is(judge_text(j, s, "name"), (*spec)->name))
        spec++;
    if (*spec == NULL)
        judge_stop(j, s, "name", "no organism has this surface");
    judge_same_text(j, s, "kind", mk_str_of(mk_surface_kind_name((*spec)->kind)));
    judge_same_id(j, s, "schema_digest", mk_id_of_text(judge_text(j, s, "layout")));
    judge_same_id(j, s, "schema_digest", mk_surface_schema(*spec));
    judge_same_id(j, s, "surface_id", mk_surface_id(*spec, judge_id(j, organism, "stable_id")));
}

/* The hashes of the ids themselves are judged in test/vectors. */
static void vectors_ids(struct judge *j, json_t *c)
{
    json_t *organisms = judge_object(j, c, "organisms");

    for (unsigned o = 0; o < COA_LATTICE_ORGANISMS; o++) {
        json_t *v = judge_object(j, organisms, COA_LATTICE_ORGANISM_NAMES[o]);
        struct mk_type first = *lattice_content_types[o];

        first.n_fields -= lattice_content_form(o).n_added;
        judge_same_encoding(j, v, "content", &first, judge_decoded(j, v, "content", &first));
    }
    for (size_t i = 0; i < vectors_count(j, c, "surfaces", SIZE_MAX); i++)
        vectors_surface(j, judge_item(j, c, "surfaces", i), organisms);
}
JUDGE_SECTION("ids", "lattice", vectors_ids)

static void vectors_turn(struct judge *j, json_t *c)
{
    struct lattice_turn t = {vectors_slot(j, c), (uint8_t)judge_unsigned(j, c, "stage", UINT8_MAX)};
    const struct mk_id *deployment = judge_id(j, c, "deployment");
    struct mk_buf *message = judge_buf(j);

    lattice_record_sign((struct lattice_signer){vectors_key(j, c, "secret")}, "zipnet", deployment,
                        &lattice_turn_type, &t);
    lattice_record_message(message, "zipnet", deployment, &lattice_turn_type, &t);
    judge_same_bytes(j, c, "peer", MK_ID_BYTES(&t.peer));
    judge_same_bytes(j, c, "signed_over", mk_buf_bytes(message));
    judge_same_bytes(j, c, "signature", MK_ID_BYTES(&t.signature));
    judge_same_id(j, c, "id", lattice_record_id("zipnet", deployment, &lattice_turn_type, &t));
}
JUDGE_SECTION("turn", "stage", vectors_turn)

/* --- zipnet ----------------------------------------------------------------------------------- */

static struct zipnet_content *vectors_content(struct judge *j, json_t *c)
{
    struct zipnet_content *z = mk_arena_take(judge_arena(j), sizeof *z);

    z->places = (uint16_t)judge_unsigned(j, c, "places", ZIPNET_PLACES_MAX);
    z->payload = (uint16_t)judge_unsigned(j, c, "payload", ZIPNET_PAYLOAD_MAX);
    if (judge_optional(j, c, "copies") != NULL)
        z->copies = (uint8_t)judge_unsigned(j, c, "copies", ZIPNET_COPIES_MAX);
    if (z->places == 0 || z->payload < KEY_LEN)
        judge_stop(j, c, "places", "a sum is too short");
    return z;
}

static void vectors_pad(struct judge *j, json_t *c)
{
    const struct zipnet_frame f = {vectors_content(j, c), .slot = vectors_slot(j, c),
                                   .round = *judge_id(j, c, "round")};
    uint8_t *sum = mk_arena_take(judge_arena(j), zipnet_sum_len(f.content));
    struct mk_buf *salt = judge_buf(j);

    zipnet_salt_put(salt, &f);
    judge_same_bytes(j, c, "salt", mk_buf_bytes(salt));
    zipnet_add_pad(&f, sum, (const void *)judge_fixed(j, c, "shared", KEY_LEN));
    vectors_same_digest(j, judge_object(j, c, "pad"), MK_BYTES(sum, zipnet_sum_len(f.content)));
}
JUDGE_SECTION("pad", "salt", vectors_pad)

static void vectors_same_places(struct judge *j, json_t *list, const struct zipnet_frame *f,
                                const uint8_t *message)
{
    unsigned places[ZIPNET_COPIES_MAX], n = zipnet_places(f, places, message);
    json_t *got = json_array();

    for (unsigned i = 0; i < n; i++)
        json_array_append_new(got, json_integer(places[i]));
    judge_same_json(j, list, NULL, got);
}

static void vectors_same_reading(struct judge *j, json_t *c, const struct zipnet_frame *f,
                                 struct zipnet_broadcast *io, const uint8_t *sum)
{
    zipnet_read(f, io, mk_arena_copy(judge_arena(j), sum, zipnet_sum_len(f->content)),
                judge_arena(j));
    vectors_count(j, c, "items", io->items.n);
    for (size_t i = 0; i < io->items.n; i++)
        vectors_same_item(j, c, "items", i, io->items.v[i]);
    judge_same_integer(j, c, "lost", io->lost);
}

static void vectors_peel(struct judge *j, json_t *c)
{
    const struct zipnet_frame f = {vectors_content(j, c), *judge_id(j, c, "deployment"),
                                   vectors_slot(j, c)};

    for (size_t i = 0; i < vectors_count(j, c, "cases", SIZE_MAX); i++) {
        json_t *one = judge_item(j, c, "cases", i);

        judge_text(j, one, "what");
        for (size_t k = 0; k < vectors_count(j, one, "messages", SIZE_MAX); k++)
            vectors_same_places(
                j, judge_item(j, one, "places", k), &f,
                judge_fixed(j, judge_item(j, one, "messages", k), NULL, f.content->payload));
        vectors_same_reading(j, one, &f, &(struct zipnet_broadcast){0},
                             judge_fixed(j, one, "broadcast", zipnet_sum_len(f.content)));
    }
}
JUDGE_SECTION("peel", NULL, vectors_peel)

static struct zipnet_keyring vectors_keyring(struct judge *j, json_t *c, const char *list, size_t i)
{
    struct zipnet_keyring k = {0};

    memcpy(k.secret, judge_fixed(j, judge_item(j, c, list, i), NULL, KEY_LEN), KEY_LEN);
    return k;
}

static struct mk_bytes vectors_envelope(struct judge *j, json_t *c, const struct zipnet_frame *f,
                                        size_t i)
{
    json_t *text = judge_item(j, c, "messages", i), *placed = judge_item(j, c, "placed", i);
    const uint8_t *message =
        json_is_null(text) ? NULL : judge_fixed(j, text, NULL, f->content->payload);
    struct zipnet_keyring k = vectors_keyring(j, c, "client_secrets", i);
    struct mk_buf *sum = judge_buf(j);

    zipnet_envelope_put(sum, f, &k, message);
    zipnet_keyring_done(&k);
    vectors_same_digest(j, judge_item(j, c, "envelopes", i), mk_buf_bytes(sum));
    if (message != NULL) {
        const struct mk_b16 tag = zipnet_tag(f, message);

        judge_same_bytes(j, placed, "tag", MK_ID_BYTES(&tag));
        vectors_same_places(j, judge_list(j, placed, "places"), f, message);
    }
    return mk_buf_bytes(sum);
}

/** Adds the envelopes to sum, and returns the bitmap. */
static struct mk_bytes vectors_aggregate(struct judge *j, json_t *c, const struct zipnet_frame *f,
                                         size_t clients, uint8_t *sum)
{
    uint8_t *bits = mk_arena_take(judge_arena(j), LATTICE_BITMAP_LEN(ZIPNET_CLIENTS_MAX));
    struct zipnet_aggregate g = {
        f->slot, f->round, {bits, LATTICE_BITMAP_LEN(clients)}, {sum, zipnet_sum_len(f->content)}};
    json_t *by = judge_object(j, c, "aggregator");

    for (size_t i = 0; i < vectors_count(j, c, "present", clients); i++)
        lattice_bit_set(bits, judge_unsigned(j, judge_item(j, c, "present", i), NULL, clients - 1));
    for (size_t i = 0; i < clients; i++) {
        const struct mk_bytes envelope = vectors_envelope(j, c, f, i);

        if (lattice_bit(g.present, i))
            zipnet_xor(sum, envelope);
    }
    lattice_record_sign((struct lattice_signer){vectors_key(j, by, "secret")}, "zipnet",
                        &f->deployment, &zipnet_aggregate_type, &g);
    vectors_same_digest(j, judge_object(j, c, "sum"), g.sum);
    judge_same_bytes(j, by, "peer", MK_ID_BYTES(&g.peer));
    judge_same_bytes(j, c, "bitmap", g.present);
    judge_same_bytes(j, c, "aggregate_signature", MK_ID_BYTES(&g.signature));
    judge_same_id(j, c, "aggregate_id",
                  lattice_record_id("zipnet", &f->deployment, &zipnet_aggregate_type, &g));
    return g.present;
}

static void vectors_round(struct judge *j, json_t *c)
{
    struct zipnet_content *z = vectors_content(j, c);
    const struct zipnet_round *round = judge_datum(j, c, "round", &zipnet_round_type);
    const struct zipnet_frame f = zipnet_frame_of(z, judge_id(j, c, "deployment"), round);
    struct zipnet_broadcast b = {vectors_slot(j, c), .round = f.round};
    uint8_t *sum = mk_arena_take(judge_arena(j), zipnet_sum_len(z));
    struct zipnet_server *servers = mk_arena_take(judge_arena(j), MK_ROSTER_MAX * sizeof *servers);

    judge_same_encoding(j, c, "round_pc", &zipnet_round_type, round);
    judge_same_id(j, c, "round_id", f.round);
    z->servers =
        (struct zipnet_servers){servers, vectors_count(j, c, "server_secrets", MK_ROSTER_MAX)};
    for (size_t i = 0; i < z->servers.n; i++)
        mk_x25519(servers[i].dh.b, vectors_keyring(j, c, "server_secrets", i).secret, NULL);
    b.present = vectors_aggregate(j, c, &f, round->clients.n, sum);
    for (size_t i = 0; i < z->servers.n; i++) {
        struct zipnet_keyring k = vectors_keyring(j, c, "server_secrets", i);
        struct mk_buf *partial = judge_buf(j);

        if (zipnet_partial_put(partial, &f, &k, round->clients, b.present) != 0)
            judge_stop(j, c, "round", "a key is of small order");
        zipnet_keyring_done(&k);
        vectors_same_digest(j, judge_item(j, c, "partials", i), mk_buf_bytes(partial));
        zipnet_xor(sum, mk_buf_bytes(partial));
    }
    vectors_same_digest(j, judge_object(j, c, "broadcast"), MK_BYTES(sum, zipnet_sum_len(z)));
    vectors_same_reading(j, c, &f, &b, sum);
    judge_same_encoding(j, c, "broadcast_pc", &zipnet_broadcast_type, &b);
}
JUDGE_SECTION("round", "envelopes", vectors_round)

/* --- sealing ---------------------------------------------------------------------------------- */

static void vectors_ceremony(struct judge *j, json_t *c)
{
    json_t *stated = judge_object(j, c, "key");
    const struct lattice_ceremony ceremony = {
        "unseal", *judge_id(j, c, "stable_id"),
        *(struct mk_peers *)judge_datum(j, c, "peers", &mk_peers_type),
        (unsigned)judge_unsigned(j, stated, "threshold", MK_ROSTER_MAX), 1};
    const size_t n = vectors_count(j, c, "deals", MK_ROSTER_MAX);
    const struct mk_key *members[MK_ROSTER_MAX];
    struct lattice_deal deals[MK_ROSTER_MAX];
    struct lattice_seat seat;
    struct lattice_key key;
    struct mk_fault fault;
    struct mk_b32 kex;

    for (size_t i = 0; i < n; i++) {
        json_t *d = judge_item(j, c, "deals", i);

        members[i] = vectors_key(j, judge_item(j, c, "peer_secrets", i), NULL);
        if (lattice_deal_make(&ceremony, &deals[i], members[i], judge_fixed(j, d, "seed", KEY_LEN),
                              judge_arena(j), &fault) != 0)
            judge_stop(j, d, NULL, "%s", fault.text);
        mk_x25519_of_peer(kex.b, &members[i]->peer);
        vectors_same_item(j, c, "kex", i, MK_ID_BYTES(&kex));
        judge_same_id(j, c, "context", deals[i].ceremony);
        judge_same_bytes(j, d, "commitments", deals[i].commitments);
        judge_same_bytes(j, d, "proof", deals[i].proof);
        judge_same_bytes(j, d, "shares", deals[i].shares);
    }
    for (size_t i = 0; i < n; i++) {
        if (lattice_deals_join(&ceremony, &key, &seat, members[i], deals, n, judge_arena(j),
                               &fault) != 0)
            judge_stop(j, c, "deals", "%s", fault.text);
        judge_same_bytes(j, stated, "public", MK_ID_BYTES(&key.public));
        vectors_same_item(j, stated, "shares", i, MK_ID_BYTES(&key.shares.v[i]));
        vectors_same_item(j, c, "secrets", i, MK_BYTES(seat.secret, KEY_LEN));
    }
}
JUDGE_SECTION("ceremony", "peer_secrets", vectors_ceremony)

/** Pads a value and seals it, so that the ciphertext is as long as (v, name), which it must equal.
 */
static void vectors_same_sealed(struct judge *j, json_t *v, const char *name,
                                const struct mk_b32 *to, const struct lattice_label *l,
                                const struct mk_type *t, const void *value,
                                const struct mk_scalar *r, const struct mk_scalar *s)
{
    const struct mk_bytes stated = judge_bytes(j, v, name);
    struct mk_buf *plain = judge_buf(j), *sealed = judge_buf(j);

    if (!lattice_sealed_check(l, stated))
        judge_stop(j, v, name, "it does not check");
    lattice_pad(plain, stated.n - LATTICE_SEAL_MORE, t, value);
    lattice_seal_with(sealed, to, l, mk_buf_bytes(plain), r, s);
    judge_same_bytes(j, v, name, mk_buf_bytes(sealed));
}

static void vectors_order(struct judge *j, json_t *v, const struct mk_b32 *to,
                          const struct lattice_label *l)
{
    const struct unseal_order order = {
        judge_bytes(j, v, "tx"),
        *(struct lattice_opt_address *)judge_datum(j, v, "refund", &lattice_opt_address_type)};
    struct evm_address sender = {{0}};
    struct mk_id hash;

    judge_same_encoding(j, v, "pc", &unseal_order_type, &order);
    vectors_same_sealed(j, v, "ciphertext", to, l, &unseal_order_type, &order,
                        vectors_scalar(j, v, "r"), vectors_scalar(j, v, "s"));
    mk_keccak256(hash.b, order.tx);
    /* A failure shows in the values that are judged. */
    (void)evm_tx_decode(&(struct evm_tx){0}, &sender, order.tx, NULL);
    judge_same_id(j, v, "hash", hash);
    judge_same_bytes(j, v, "sender", MK_ID_BYTES(&sender));
}

/** Makes a seat's shares, and puts its public point into `points`. */
static struct lattice_shares vectors_shares(struct judge *j, json_t *v,
                                            const struct lattice_label *l,
                                            struct lattice_points heads,
                                            struct mk_b32 points[THRESHOLD_SLOTS])
{
    struct lattice_seat seat = {(unsigned)judge_unsigned(j, v, "seat", MK_ROSTER_MAX)};
    const struct lattice_key key = {.shares = {points + 1, MK_ROSTER_MAX}};
    struct mk_buf *context = judge_buf(j);
    struct lattice_shares s;
    struct mk_point y;

    memcpy(seat.secret, vectors_scalar(j, v, "secret"), KEY_LEN);
    mk_point_mul(&mk_ristretto255, &y, vectors_scalar(j, v, "secret"), NULL);
    mk_point_encode(&mk_ristretto255, points[seat.number].b, &y);
    if (lattice_shares_make(&s, &seat, l, heads, vectors_scalar(j, v, "nonce"), judge_arena(j)) !=
            0 ||
        !lattice_shares_verify(&s, &key, l, heads))
        judge_stop(j, v, NULL, "its shares do not verify");
    lattice_context_put(context, l, seat.number);
    judge_same_bytes(j, v, "context", mk_buf_bytes(context));
    judge_same_bytes(j, v, "e", MK_ID_BYTES(&s.e));
    judge_same_bytes(j, v, "z", MK_ID_BYTES(&s.z));
    for (size_t i = 0; i < heads.n; i++)
        vectors_same_item(j, v, "points", i, MK_ID_BYTES(&s.points.v[i]));
    return s;
}

static void vectors_unseal(struct judge *j, json_t *c)
{
    const struct lattice_label l = {*judge_id(j, c, "deployment"), LATTICE_ORDER,
                                    vectors_slot(j, c)};
    const size_t seats = vectors_count(j, c, "seats", MK_ROSTER_MAX);
    struct lattice_shares shares[MK_ROSTER_MAX], of_base[MK_ROSTER_MAX];
    struct mk_b32 points[THRESHOLD_SLOTS], point = lattice_second_generator();
    struct mk_buf *label = judge_buf(j), *joined = judge_buf(j);
    struct lattice_points heads;
    const struct mk_bytes *items = judge_parts(j, c, "items", &heads.n);

    lattice_label_put(label, &l);
    judge_same_bytes(j, c, "label", mk_buf_bytes(label));
    judge_same_bytes(j, c, "gbar", MK_ID_BYTES(&point));
    for (size_t i = 0; i < heads.n; i++) {
        if (!lattice_sealed_check(&l, items[i]))
            judge_stop(j, c, "items", "one does not check");
        mk_buf_put(joined, items[i].p, KEY_LEN);
    }
    heads.v = (const void *)joined->p;
    judge_same_id(j, c, "of", lattice_heads_id(heads));
    for (size_t i = 0; i < seats; i++) {
        of_base[i] = shares[i] = vectors_shares(j, judge_item(j, c, "seats", i), &l, heads, points);
        of_base[i].points = (struct lattice_points){&points[shares[i].seat], 1};
    }
    for (size_t i = 0; i < heads.n; i++) {
        struct mk_buf *plain = judge_buf(j);
        struct unseal_order order = {0};

        point = lattice_shares_combine(shares, seats, i);
        vectors_same_item(j, c, "combined", i, MK_ID_BYTES(&point));
        lattice_open(plain, &l, items[i], &point);
        lattice_unpad(&order, &unseal_order_type, mk_buf_bytes(plain), NULL);
        judge_same_encoding(j, judge_item(j, c, "opened", i), NULL, &unseal_order_type, &order);
    }
    point = lattice_shares_combine(of_base, seats, 0); /* the public key */
    for (size_t i = 0; i < vectors_count(j, c, "orders", SIZE_MAX); i++)
        vectors_order(j, judge_item(j, c, "orders", i), &point, &l);
}
JUDGE_SECTION("unseal", "gbar", vectors_unseal)

/* --- offer ------------------------------------------------------------------------------------ */

static void vectors_bid(struct judge *j, json_t *c)
{
    json_t *stated = judge_object(j, c, "bid"), *secrets = judge_object(j, c, "secrets");
    json_t *sealed = judge_object(j, stated, "sealed");
    const struct offer_bundle *bundle = judge_datum(j, c, "bundle", &offer_bundle_type);
    const struct mk_b32 *to = (const void *)judge_fixed(j, c, "public", KEY_LEN);
    const struct mk_key *key = vectors_key(j, c, "secret");
    const evm_wei offered = (evm_wei)judge_integer(j, c, "offered");
    struct lattice_label l = {*judge_id(j, c, "deployment"), LATTICE_BUNDLE,
                              vectors_slot(j, stated), key->peer};
    struct offer_bid bid = {l.slot, judge_unsigned(j, stated, "version", UINT64_MAX)};
    struct mk_buf *plain = judge_buf(j), *price = judge_buf(j), *message = judge_buf(j);

    judge_same_encoding(j, c, "bundle_pc", &offer_bundle_type, bundle);
    vectors_same_sealed(j, sealed, "bundle", to, &l, &offer_bundle_type, bundle,
                        vectors_scalar(j, secrets, "bundle_r"),
                        vectors_scalar(j, secrets, "bundle_s"));
    l.kind = LATTICE_PRICE;
    mk_buf_put_u64le(plain, (uint64_t)offered);
    mk_buf_put_u64le(plain, (uint64_t)(offered >> 64));
    lattice_seal_with(price, to, &l, mk_buf_bytes(plain), vectors_scalar(j, secrets, "price_r"),
                      vectors_scalar(j, secrets, "price_s"));
    judge_same_bytes(j, sealed, "price", mk_buf_bytes(price));

    bid.sealed =
        (struct offer_opt_sealed){true, {mk_buf_bytes(price), judge_bytes(j, sealed, "bundle")}};
    lattice_record_sign((struct lattice_signer){key}, "offer", &l.deployment, &offer_bid_type,
                        &bid);
    lattice_record_message(message, "offer", &l.deployment, &offer_bid_type, &bid);
    vectors_same_digest(j, judge_object(j, c, "signed_over"), mk_buf_bytes(message));
    judge_same_bytes(j, stated, "peer", MK_ID_BYTES(&bid.peer));
    judge_same_bytes(j, c, "signature", MK_ID_BYTES(&bid.signature));
    judge_same_id(j, c, "bid_id", offer_bid_id(&l.deployment, &bid));
}
JUDGE_SECTION("bid", "bundle_pc", vectors_bid)

static void vectors_auction(struct judge *j, json_t *c)
{
    const struct offer_content content = {
        .rule = *(struct offer_rule *)judge_datum(j, c, "rule", &offer_rule_type),
        .reserve = (evm_wei)judge_integer(j, c, "reserve")};
    const size_t n = vectors_count(j, c, "bids", OFFER_BIDS_MAX);
    struct offer_winner *bids = mk_arena_take(judge_arena(j), (n + 1) * sizeof *bids), *winner;

    for (size_t i = 0; i < n; i++) {
        bids[i].bid = *judge_id(j, judge_item(j, c, "bids", i), "bid");
        bids[i].offered = (evm_wei)judge_integer(j, judge_item(j, c, "bids", i), "offered");
    }
    winner = offer_auction(&content, bids, n);
    if (winner == NULL) {
        judge_same_json(j, c, "winner", json_null());
        return;
    }
    c = judge_object(j, c, "winner");
    judge_same_id(j, c, "bid", winner->bid);
    judge_same_integer(j, c, "offered", (mk_i128_d)winner->offered);
    judge_same_integer(j, c, "price", (mk_i128_d)winner->price);
}
JUDGE_SECTION("auction", "reserve", vectors_auction)
