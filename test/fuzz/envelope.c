/* envelope.c - the body of a private message, and a private file. */
#include "targets.h"

#include "gateway/data/envelope.h"

#define TEXT "text"

static const uint8_t seed[32] = {1};

bool fuzz_private_envelope(const uint8_t *p, size_t n)
{
    struct mk_buf file = {0}, plain = {0};
    struct workspace_letter message;
    struct mk_arena arena = {0};
    struct door_envelope e;
    struct door_file_key k;
    struct mk_key key;
    bool accepted;

    mk_key_from_seed(&key, seed);
    message = (struct workspace_letter){key.peer, {true, key.peer}, .act.body = {p, n}};
    accepted = door_envelope_decrypt(&e, &message, &MK_ZERO_ID, &key, &arena);
    FUZZ_CHECK(!accepted || mk_str_is(mk_bytes_str(e.text), TEXT));
    mk_buf_put(&file, p, n);
    k = door_file_encrypt(&file, MK_STR("name"), &key, &MK_ZERO_ID);
    FUZZ_CHECK(!door_file_decrypt(&plain, &k, MK_BYTES(p, n)));
    FUZZ_CHECK(door_file_decrypt(&plain, &k, mk_buf_bytes(&file)));
    FUZZ_CHECK(mk_bytes_eq(mk_buf_bytes(&plain), MK_BYTES(p, n)));
    mk_buf_done(&file);
    mk_buf_done(&plain);
    mk_arena_done(&arena);
    return accepted;
}

void fuzz_make_private_envelope(struct fuzz_random *r, struct mk_buf *out)
{
    struct door_envelope e = {.text = mk_str_bytes(MK_STR(TEXT))};
    const struct mk_id salt = {{(uint8_t)fuzz_u64(r)}};
    struct mk_arena arena = {0};
    struct mk_bytes body;
    struct mk_key key;

    mk_key_from_seed(&key, seed);
    e.author = e.to = key.peer;
    FUZZ_CHECK(door_envelope_encrypt(&body, &e, &key, &salt, &arena));
    mk_buf_put(out, body.p, body.n);
    mk_arena_done(&arena);
}
