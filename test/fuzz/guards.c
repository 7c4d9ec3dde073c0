/* guards.c - the two files in which a signer keeps its own slashing guards.
 *
 * The input is a byte of flags, the length of the whole file, and both files without their hashes,
 * which no fuzzer would guess. A member that starts has each key's guard from the newest file that
 * names it, and the same again after it has written them. With a bit turned it does not start. */
#include "targets.h"

#include "node/node.h"
#include "signer/driver/driver.h"
#include "world.h"

#include <mosaik/files.h>

#define WRITE_WHOLE 1u /* bits of the first byte */
#define ROT_RECENT 2u
#define PATIENCE_MS 1000u

enum { WHOLE, RECENT, FILES };

static void guards_stepped(struct mk_task *t)
{
    (void)t;
}

static bool guards_are_durable(void *arg)
{
    const struct signer_own_guards *g = arg;

    return g->durable == g->version;
}

static int guards_restart(struct signer_driver *d)
{
    signer_guards_stop(d);
    d->guards = (struct signer_own_guards){0};
    return signer_guards_start(d, NULL);
}

/* turned: the bit of the file that is wrong, counted round; or NULL. */
static void guards_store(const struct signer_driver *d, unsigned which, struct mk_bytes rest,
                         const size_t *turned)
{
    const struct signer_own_guards *g = &d->guards;
    const struct mk_id digest = mk_hash(rest);
    struct mk_buf file = {0};

    mk_buf_put(&file, &digest, sizeof digest);
    mk_buf_put(&file, rest.p, rest.n);
    if (turned != NULL)
        file.p[*turned / 8 % file.n] ^= (uint8_t)(1u << *turned % 8);
    FUZZ_CHECK(mk_files_write(g->loop, which == WHOLE ? g->all_path : g->recent_path, MK_FILES_OWN,
                              mk_buf_bytes(&file), NULL) == 0);
    mk_buf_done(&file);
}

/* Reads accepted files without the product's loader, and compares. */
static void guards_check(const struct signer_driver *d, const struct mk_bytes files[FILES])
{
    struct coa_table rows = {&signer_own_guard_type, sizeof(struct mk_b48)};
    struct mk_arena a = {0};
    uint64_t newest = 0;

    for (unsigned i = 0; i < FILES; i++) {
        struct mk_reader r = {files[i].p, files[i].n};
        const uint64_t generation = mk_read_u64le(&r);

        newest = mk_max(newest, generation);
        for (uint64_t left = mk_read_varint(&r); generation == newest && left > 0; left--) {
            struct signer_own_guard row;

            FUZZ_CHECK(
                mk_decode(&row, rows.type, mk_read_bytes(&r, mk_read_varint(&r)), &a, NULL) == 0);
            coa_table_put(&rows, &row);
        }
    }
    for (size_t i = 0; i < rows.n; i++) {
        const struct signer_own_guard *row = coa_table_at(&rows, i);
        const struct signer_guard got = signer_guards_get(d, &row->key);

        FUZZ_CHECK(mk_bytes_eq(mk_encode_in(&a, &signer_guard_type, &got),
                               mk_encode_in(&a, &signer_guard_type, &row->guard)));
    }
    coa_table_clear(&rows);
    mk_arena_done(&a);
}

/* Putting a guard as it is makes the member write. Generations count up from 0, and never wrap. */
static void guards_rewrite(struct signer_driver *d, struct world *w, bool whole)
{
    const struct mk_b48 key = {{1}};
    const struct signer_guard guard = signer_guards_get(d, &key);

    signer_guards_put(d, &key, &guard);
    d->guards.whole = whole && d->guards.generation < UINT64_MAX;
    signer_guards_save(d);
    FUZZ_CHECK(world_run_until(w, guards_are_durable, &d->guards, PATIENCE_MS));
    world_run(w, 1);
}

bool fuzz_signer_guards(const uint8_t *p, size_t n)
{
    static const struct signer_key key;
    struct mk_reader in = {p, n};
    const uint8_t how = mk_read_u8(&in);
    const struct mk_bytes whole = mk_read_bytes(&in, mk_read_varint(&in));
    const struct mk_bytes files[FILES] = {whole, {in.p, in.n}};
    const unsigned rotten = (how & ROT_RECENT) != 0 ? RECENT : WHOLE;
    const size_t turned = n * how;
    struct world *w = world_new(1);
    struct mk_node node = {.env = world_node(w, 0)};
    struct mk_host host = {&node};
    struct signer_driver d = {.host = &host, .key = &key, .step.cb = guards_stepped};
    bool accepted;

    FUZZ_CHECK(signer_guards_start(&d, NULL) == 0);
    guards_store(&d, FILES - 1 - rotten, files[FILES - 1 - rotten], NULL);
    guards_store(&d, rotten, files[rotten], &turned);
    FUZZ_CHECK(guards_restart(&d) == MK_ECORRUPT);
    guards_store(&d, rotten, files[rotten], NULL);
    accepted = guards_restart(&d) == 0;
    if (accepted) {
        guards_check(&d, files);
        guards_rewrite(&d, w, (how & WRITE_WHOLE) != 0);
        FUZZ_CHECK(guards_restart(&d) == 0);
        guards_check(&d, files);
    }
    signer_guards_stop(&d);
    mk_arena_done(&d.arena);
    world_free(w);
    return accepted;
}

/* Few keys and generations, so that the two files meet. */
static void guards_make_file(struct fuzz_random *r, struct mk_buf *out)
{
    const uint64_t first = fuzz_below(r, 3), rows = fuzz_below(r, 4);
    struct mk_buf row = {0};

    mk_buf_put_u64le(out, fuzz_below(r, 3));
    mk_put_varint(out, rows);
    for (uint64_t i = 0; i < rows; i++) {
        mk_buf_clear(&row);
        mk_encode(&row, &mk_b48_type, &(struct mk_b48){{(uint8_t)(first + i)}});
        fuzz_make_datum(&signer_guard_type, r, &row);
        mk_put_varint(out, row.n);
        mk_buf_put(out, row.p, row.n);
    }
    mk_buf_done(&row);
}

void fuzz_make_signer_guards(struct fuzz_random *r, struct mk_buf *out)
{
    struct mk_buf whole = {0};

    guards_make_file(r, &whole);
    mk_buf_put_u8(out, (uint8_t)fuzz_u64(r));
    mk_put_varint(out, whole.n);
    mk_buf_put(out, whole.p, whole.n);
    guards_make_file(r, out);
    mk_buf_done(&whole);
}
