/* atlas.c - what Atlas needs signed or verified, for other languages (ffi.h). */
#include "ffi/private.h"

#include "atlas/atlas.h"

#include <coalition/bind.h>
#include <coalition/service.h>

int mkf_atlas_publish(struct mk_bond *b, const uint8_t seed[32], const uint8_t *card, size_t n,
                      uint32_t timeout_ms, char *err)
{
    struct mk_arena arena = {0};
    struct mk_bond_status bond;
    struct atlas_card c;
    struct mk_key key;
    int rv = mk_decode(&c, &atlas_card_type, MK_BYTES(card, n), &arena, mkf_fault(err));

    if (rv == 0) {
        mk_bond_status(b, &bond);
        mk_key_from_seed(&key, seed);
        atlas_card_sign(&c, &bond.deployment, &key);
        mk_key_done(&key);
        rv = atlas_publish_wait(b, &c, timeout_ms, mkf_fault(err));
    }
    mk_arena_done(&arena);
    return rv;
}

int mkf_atlas_set_operator(struct mk_bond *b, const uint8_t seed[32], const struct mk_id *member,
                           const struct mk_peer *next, uint32_t timeout_ms, char *err)
{
    struct atlas_member_state state;
    struct mk_key key;
    int rv;

    mk_key_from_seed(&key, seed);
    rv = atlas_set_operator_wait(b, &state, member, next, &key, timeout_ms, mkf_fault(err));
    mk_key_done(&key);
    return rv;
}

int mkf_atlas_directory_check(const char *json, size_t n, const char *path, struct mkf_bytes *ret,
                              char *err)
{
    struct mk_fault *fault = mkf_fault(err);
    struct atlas_directory directory;
    struct coa_coalition_file file;
    struct mk_arena arena = {0};
    struct coa_component atlas;
    struct mk_buf verified = {0};
    int rv = mkf_file_open(&file, path, NULL, err);

    if (rv == 0)
        rv = coa_file_component(&atlas, &file, "atlas", &arena, fault);
    if (rv == 0)
        rv = coa_read_json(&directory, &atlas_directory_type, "directory", (struct mk_str){json, n},
                           &arena, fault);
    if (rv == 0)
        rv = atlas_directory_check(&directory, &atlas.reference, fault);
    if (rv == 0) {
        mk_print_json(&verified, &atlas_directory_type, &directory);
        *ret = mkf_bytes(mk_buf_bytes(&verified));
    }
    coa_coalition_file_done(&file);
    mk_arena_done(&arena);
    return rv;
}
