/* sealed_state.c - a snapshot where a minority may lie, as a member judges it before installing. */
#include "targets.h"

#include "state/image.h"

static void sealed_free(struct mk_machine *m)
{
    mk_free(m);
}

static struct mk_state *sealed_state(void)
{
    static const struct mk_surface_spec stream = {MK_SURFACE_STREAM, "s", .value = &mk_u64_type};
    static const struct mk_machine_ops ops = {"sealed", 1, &stream, 1, .free = sealed_free};
    static const struct mk_peer peers[] = {{{1}}, {{2}}, {{3}}};
    static const struct mk_roster roster = {.epoch = 1, .peers = {peers, MK_COUNT(peers)}};
    struct mk_machine *m = mk_alloc(sizeof *m);

    m->ops = &ops;
    return mk_state_new(&(struct mk_state_options){
        .roster = &roster, .trust = {MK_TRUST_MAJORITY, 1}, .machine = m});
}

/* The hash of bytes that a state has written is the hash of that state. */
bool fuzz_sealed_state(const uint8_t *p, size_t n)
{
    struct mk_state *s = sealed_state();
    struct mk_filling *f = mk_state_fill(s);
    struct mk_buf again = {0};
    struct mk_bytes founding;
    struct mk_id hash, own;
    size_t cut = n > 0 ? p[n - 1] % n : 0;
    bool accepted = n > 0 && mk_filling_put(f, MK_BYTES(p, cut), NULL) == 0 &&
                    mk_filling_put(f, MK_BYTES(p + cut, n - cut), NULL) == 0 &&
                    mk_filling_is_whole(f) && mk_filling_hash(f, &hash);

    if (accepted && mk_filling_founding(f, &founding))
        FUZZ_CHECK(founding.n < n);
    mk_filling_free(f);
    accepted = accepted && mk_state_restore(s, MK_BYTES(p, n), NULL) == 0;
    if (accepted) {
        mk_state_snapshot(s, &again);
        own = mk_state_hash(s);
        FUZZ_CHECK(!mk_bytes_eq(mk_buf_bytes(&again), MK_BYTES(p, n)) || mk_id_eq(&hash, &own));
    }
    mk_buf_done(&again);
    mk_state_free(s);
    return accepted;
}

void fuzz_make_sealed_state(struct fuzz_random *r, struct mk_buf *out)
{
    struct mk_state *s = sealed_state();
    struct mk_surface *stream = &mk_state_surfaces(s)->v[0];

    for (uint64_t i = 1, n = fuzz_below(r, 6); i <= n; i++) {
        uint8_t item = (uint8_t)fuzz_below(r, 100);

        mk_surface_commit(stream, &stream->schema, MK_BYTES(&item, 1));
        mk_state_skip(s, i);
    }
    mk_state_snapshot(s, out);
    mk_state_free(s);
}
