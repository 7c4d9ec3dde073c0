/* trust_file.c - the text of a trust file, and the catalog that is built from it. */
#include "targets.h"

#include "verifier/verifier.h"

bool fuzz_trust_file(const uint8_t *p, size_t n)
{
    struct door_catalog catalog = {0};
    struct verifier_trust trust, again;
    struct mk_buf text = {0};
    bool accepted = verifier_trust_read(&trust, MK_BYTES(p, n), &catalog.arena, NULL) == 0;

    if (accepted) {
        verifier_trust_catalog(&trust, &catalog);
        verifier_trust_write(&text, &trust);
        FUZZ_CHECK(verifier_trust_read(&again, mk_buf_bytes(&text), &catalog.arena, NULL) == 0);
        FUZZ_CHECK(mk_bytes_eq(mk_encode_in(&catalog.arena, &verifier_trust_type, &trust),
                               mk_encode_in(&catalog.arena, &verifier_trust_type, &again)));
    }
    mk_buf_done(&text);
    mk_arena_done(&catalog.arena);
    return accepted;
}

void fuzz_make_trust_file(struct fuzz_random *r, struct mk_buf *out)
{
    const struct verifier_anchor anchor = {.role = MK_STR("board"), .operator_key = {true}};
    const struct verifier_surface surface = {(uint32_t)(fuzz_u64(r) % 2), MK_STR("stream"),
                                             MK_STR("events"), MK_STR("str")};

    verifier_trust_write(
        out, &(struct verifier_trust){.anchors = {&anchor, 1}, .surfaces = {&surface, 1}});
}
