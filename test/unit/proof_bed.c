/* proof_bed.c - see proof_bed.h. */
#include "proof_bed.h"

#include "collections/certificate.h"
#include "collections/trie.h"

#include <mosaik/deployment.h>

#include <stdlib.h>
#include <string.h>

const struct mk_surface_spec proof_squares = {
    .kind = MK_SURFACE_MAP, .name = "squares", .key = &mk_u8_type, .value = &mk_u8_type};

static int bed_order(const void *x, const void *y)
{
    const struct mk_key *a = x, *b = y;

    return mk_peer_cmp(&a->peer, &b->peer);
}

static void bed_change(struct proof_bed *b, unsigned i, const struct mk_roster *old)
{
    struct mk_peer_signature *v = mk_arena_take(&b->arena, 2 * sizeof *v);
    struct mk_roster_change *c = &b->chain[i];
    struct mk_buf message = {0};

    c->roster = (struct mk_roster){
        old->deployment, old->epoch + 1, mk_roster_id(old), {&b->peers[i + 1], 3}};
    mk_roster_change_message(&message, c);
    for (unsigned k = 0; k < 2; k++) {
        v[k].peer = b->peers[i + 1 + k];
        mk_sign(&b->members[i + 1 + k], mk_buf_bytes(&message), &v[k].signature);
    }
    c->old = c->new = (struct mk_peer_signatures){v, 2};
    mk_buf_done(&message);
}

void proof_bed_open(struct proof_bed *b)
{
    struct mk_id stable_id = {{1}}, deployment = {{2}}, content = {{3}};
    struct mk_roster first = {.deployment = deployment, .epoch = 1, .peers = {b->peers, 3}};

    memset(b, 0, sizeof *b);
    mk_key_from_seed(&b->operator_, (uint8_t[32]){99});
    for (uint8_t i = 0; i < PROOF_EPOCHS + 2; i++)
        mk_key_from_seed(&b->members[i], (uint8_t[32]){i});
    qsort(b->members, PROOF_EPOCHS + 2, sizeof b->members[0], bed_order);
    for (unsigned i = 0; i < PROOF_EPOCHS + 2; i++)
        b->peers[i] = b->members[i].peer;
    for (unsigned i = 0; i < PROOF_EPOCHS - 1; i++)
        bed_change(b, i, i == 0 ? &first : &b->chain[i - 1].roster);
    b->record = (struct mk_deployment){.stable_id = stable_id,
                                       .deployment = deployment,
                                       .content_hash = content,
                                       .version = 1,
                                       .roster = first};
    mk_deployment_sign(&b->record, &b->operator_);
    b->by_roster = (struct mk_reference){.stable_id = stable_id,
                                         .has_version0 = true,
                                         .deployment = deployment,
                                         .deployed_content = content,
                                         .roster = first};
    b->by_operator =
        (struct mk_reference){.stable_id = stable_id, .operator_ = {true, b->operator_.peer}};
}

void proof_bed_close(struct proof_bed *b)
{
    mk_arena_done(&b->arena);
}

void proof_bed_certify(struct proof_bed *b, struct mk_proof *p, unsigned first, unsigned n)
{
    struct mk_peer_signature *v = mk_arena_take(&b->arena, n * sizeof *v);

    for (unsigned i = 0; i < n; i++) {
        v[i].peer = b->peers[first + i];
        mk_head_sign(&b->members[first + i], &p->certificate.head, &v[i].signature);
    }
    p->certificate.signatures = (struct mk_peer_signatures){v, n};
}

struct mk_proof proof_bed_prove(struct proof_bed *b, uint8_t key, unsigned epoch)
{
    uint8_t pair[2] = {key, (uint8_t)(key * key)};
    const uint8_t *kept = mk_arena_copy(&b->arena, pair, sizeof pair);
    struct mk_proof p = {.stable_id = b->record.stable_id,
                         .kind = MK_SURFACE_MAP,
                         .surface = MK_STR("squares"),
                         .layout = MK_STR("u8>u8"),
                         .record = {true, b->record},
                         .chain = {b->chain, epoch - 1},
                         .key = {kept, 1},
                         .stored = {key < PROOF_KEYS, {kept + 1, 1}}};
    struct mk_trie map = {0};

    for (uint8_t k = 0; k < PROOF_KEYS; k++) {
        uint8_t square = (uint8_t)(k * k);

        mk_trie_set(&map, MK_BYTES(&k, 1), MK_BYTES(&square, 1));
    }
    p.certificate.head = (struct mk_head){.deployment = b->record.deployment,
                                          .epoch = epoch,
                                          .surface = mk_surface_id(&proof_squares, &p.stable_id),
                                          .index = PROOF_KEYS,
                                          .state = mk_trie_root(&map),
                                          .time_ms = PROOF_TIME_MS};
    mk_trie_prove(&map, &p.path, p.key, &b->arena);
    mk_trie_done(&map);
    proof_bed_certify(b, &p, epoch, 2);
    return p;
}

bool proof_bed_is_true(const struct proof_bed *b, const struct mk_proven *p)
{
    if (p->key.n != 1 || p->present != (p->key.p[0] < PROOF_KEYS))
        return false;
    if (p->present && (p->value.n != 1 || p->value.p[0] != p->key.p[0] * p->key.p[0]))
        return false;
    return p->version == PROOF_KEYS && p->time_ms == PROOF_TIME_MS &&
           p->surface.kind == MK_SURFACE_MAP && strcmp(p->surface.name, "squares") == 0 &&
           mk_str_is(p->layout, "u8>u8") && mk_id_eq(&p->stable_id, &b->record.stable_id) &&
           mk_id_eq(&p->deployment, &b->record.deployment);
}

struct mk_page_proof proof_bed_prove_page(struct proof_bed *b, const struct mk_range *range,
                                          unsigned epoch)
{
    struct mk_surface_spec ordered = proof_squares;
    struct mk_proof origin = proof_bed_prove(b, 0, epoch);
    struct mk_page_proof p = {origin.stable_id, origin.surface, origin.layout,
                              origin.record,    origin.chain,   .range = *range};
    struct mk_range_proof lent;
    struct mk_trie map;

    ordered.kind = MK_SURFACE_ORDERED;
    mk_trie_init(&map, &mk_u8_type);
    for (uint8_t k = 0; k < PROOF_KEYS; k++) {
        uint8_t square = (uint8_t)(k * k);

        mk_trie_set(&map, MK_BYTES(&k, 1), MK_BYTES(&square, 1));
    }
    origin.certificate.head.surface = mk_surface_id(&ordered, &p.stable_id);
    origin.certificate.head.state = mk_trie_root(&map);
    proof_bed_certify(b, &origin, epoch, 2);
    p.certificate = origin.certificate;
    mk_trie_range_prove(&map, &lent, range, &b->arena);
    mk_datum_copy(&p.page, &mk_range_proof_type, &lent, &b->arena);
    mk_trie_done(&map);
    return p;
}

bool proof_bed_page_is_true(const struct mk_proven_page *p)
{
    const struct mk_range_entries *entries = &p->page.entries;
    size_t in_range = 0;

    for (unsigned i = 0; i < PROOF_KEYS; i++) {
        const uint8_t k = (uint8_t)(p->range.reverse ? PROOF_KEYS - 1 - i : i);
        const uint8_t square = (uint8_t)(k * k);

        if (!mk_range_contains(&p->range, &(struct mk_sort_key){1, {k}}))
            continue;
        if (in_range < entries->n &&
            !(mk_bytes_eq(entries->v[in_range].key, MK_BYTES(&k, 1)) &&
              mk_bytes_eq(entries->v[in_range].value, MK_BYTES(&square, 1))))
            return false;
        in_range++;
    }
    return entries->n == (p->range.limit > 0 ? mk_min(in_range, p->range.limit) : in_range) &&
           p->page.more == (entries->n < in_range) && p->page.version == PROOF_KEYS &&
           mk_str_is(p->layout, "u8>u8");
}
