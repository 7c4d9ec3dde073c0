/* trust_file.c - the inputs of the proof verifier: a trust file, a look-up proof or a saved result.
 * Every input is tried as each of them. A valid verdict must be true of the map that was signed. */
#include "targets.h"

#include "../unit/proof_bed.h"
#include "verifier/verifier.h"

#include <mosaik/base64.h>

static struct {
    struct proof_bed bed;
    struct door_catalog catalog;
    struct mk_buf file;
    struct mk_id fingerprint;
} trusted;

static void trust_prepare(void)
{
    const struct verifier_surface map = {0, MK_STR("map"), MK_STR("squares"), MK_STR("u8>u8")};
    struct coa_trust_anchor anchor;
    const struct verifier_trust trust = {MK_STR("a"), .anchors = {&anchor, 1},
                                         .surfaces = {&map, 1}};
    const struct mk_deployment *d = &trusted.bed.record;

    if (trusted.file.n > 0)
        return;
    proof_bed_open(&trusted.bed);
    anchor = (struct coa_trust_anchor){MK_STR("b"), d->stable_id,
                                       .founding = {true, {d->content_hash, d->roster}}};
    verifier_trust_catalog(&trust, &trusted.catalog, VERIFIER_FIRST_STRICT);
    verifier_trust_write(&trusted.file, &trust);
    trusted.fingerprint = verifier_trust_fingerprint(&trust);
}

static bool trust_try_proof(struct mk_bytes proof)
{
    json_t *verdict =
        verifier_check(proof, mk_buf_bytes(&trusted.file), mk_str_of(MK_HEX(&trusted.fingerprint)));
    const json_t *items = json_object_get(verdict, "items");
    const bool valid = json_is_true(json_object_get(verdict, "valid"));

    FUZZ_CHECK(valid || (items == NULL && web_get_str(verdict, "reason").n > 0));
    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);
        const uint64_t key = web_get_number(item, "key");

        FUZZ_CHECK(json_is_true(json_object_get(item, "present")) == (key < PROOF_KEYS));
        FUZZ_CHECK(key >= PROOF_KEYS || web_get_number(item, "value") == key * key);
    }
    json_decref(verdict);
    return valid;
}

static bool trust_try_file(const uint8_t *p, size_t n)
{
    struct door_catalog catalog = {0};
    struct verifier_trust trust, again;
    struct mk_buf text = {0};
    bool accepted = verifier_trust_read(&trust, MK_BYTES(p, n), &catalog.arena, NULL) == 0;

    if (accepted) {
        verifier_trust_catalog(&trust, &catalog, VERIFIER_GROWN);
        verifier_trust_write(&text, &trust);
        FUZZ_CHECK(verifier_trust_read(&again, mk_buf_bytes(&text), &catalog.arena, NULL) == 0);
        FUZZ_CHECK(mk_bytes_eq(mk_encode_in(&catalog.arena, &verifier_trust_type, &trust),
                               mk_encode_in(&catalog.arena, &verifier_trust_type, &again)));
    }
    mk_buf_done(&text);
    mk_arena_done(&catalog.arena);
    return accepted;
}

bool fuzz_trust_file(const uint8_t *p, size_t n)
{
    trust_prepare();
    return trust_try_file(p, n) || trust_try_proof(MK_BYTES(p, n));
}

static void trust_make_file(struct fuzz_random *r, struct mk_buf *out)
{
    const struct coa_trust_anchor anchor = {.role = MK_STR("board"), .operator_key = {true}};
    const struct verifier_surface surface = {(uint32_t)(fuzz_u64(r) % 2), MK_STR("stream"),
                                             MK_STR("events"), MK_STR("str")};

    verifier_trust_write(
        out, &(struct verifier_trust){.anchors = {&anchor, 1}, .surfaces = {&surface, 1}});
}

static void trust_make_result(const struct mk_proof *p, struct mk_buf *out)
{
    const struct mk_page_entry entry = {p->key, p->stored, p->path};
    const struct mk_answer_proof proof = {
        mk_answer_proof_Entries,
        .u.entries = {p->stable_id, .certificate = p->certificate, .entries = {&entry, 1}}};
    json_t *items = door_items(trusted.catalog.surfaces, &proof, false);
    struct mk_buf text = {0};

    mk_base64url_put(&text, mk_encode_in(&trusted.bed.arena, &mk_answer_proof_type, &proof));
    web_put(out, json_pack("{s:o,s:{s:s,s:{}}}", "structuredContent", door_page(items, 1), "_meta",
                           DOOR_PROOF_KEY, mk_buf_text(&text), DOOR_LEGEND_KEY));
    json_decref(items);
    mk_buf_done(&text);
}

void fuzz_make_trust_file(struct fuzz_random *r, struct mk_buf *out)
{
    const uint64_t kind = fuzz_below(r, 3);
    struct mk_proof proof;

    trust_prepare();
    proof = proof_bed_prove(&trusted.bed, (uint8_t)fuzz_below(r, PROOF_KEYS + 4), 1);
    if (kind == 0)
        trust_make_file(r, out);
    else if (kind == 1)
        mk_proof_encode(out, &proof);
    else
        trust_make_result(&proof, out);
}
