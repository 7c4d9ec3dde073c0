/* wasm_host.c - a guest that calls its imports with any pointers, lengths and values. Its memory is
 * a small allocation, so a sanitizer sees each access outside it. No engine is involved.
 *
 * The input is a mode, and then steps. A step is the number of an import and its parameters, or
 * GUEST_STORE with an address, a length and bytes for the memory. Numbers are varints. */
#include "targets.h"

#include "../unit/proof_bed.h"

#include "organism/declared.h"
#include "organism/testing.h"
#include "wasm/host.h"

#include <internal/anchor.h>

#include <string.h>

#define GUEST_MEMORY 4096u
#define GUEST_FUEL 3000000u
#define GUEST_STORE 0xffu

enum guest_mode { GUEST_COMMAND, GUEST_COMMITS, GUEST_QUERY, GUEST_BUILDS, GUEST_MODES };

static struct mk_reader guest_steps;
static uint8_t guest_mode;

static const char *const guest_layouts[][2] = {{"plain", "u8>V{n:u64,tags:*str,memo@1:?str}"},
                                               {"sorted", "K{name:str,n:i32}>bytes"},
                                               {"ids", "id>u8"},
                                               {"items", "E(A=0,B=1{x:f64},C@1=2)"}};

static void guest_play(struct wasm_host *h)
{
    struct mk_reader in = guest_steps;

    h->memory = mk_alloc(GUEST_MEMORY);
    h->n_memory = GUEST_MEMORY;
    h->fuel = GUEST_FUEL;
    while (in.n > 0 && !in.failed && h->stop != WASM_STOP_FUEL) {
        const struct wasm_import *import = wasm_import_at(mk_read_u8(&in));
        const size_t n = import != NULL ? wasm_import_signature(import).n : 2;
        const uint64_t fuel = h->fuel;
        uint64_t parameters[WASM_PARAMETERS_MAX] = {0};

        for (size_t i = 0; i < n; i++)
            parameters[i] = mk_read_varint(&in);
        if (import != NULL) {
            (void)wasm_host_call(h, import, parameters);
            FUZZ_CHECK(h->fuel < fuel || h->stop != WASM_GOES_ON); /* it earns none at factor 0 */
        } else {
            const struct mk_bytes bytes = mk_read_bytes(&in, parameters[1]);

            if (bytes.n > 0 && bytes.n <= GUEST_MEMORY && parameters[0] <= GUEST_MEMORY - bytes.n)
                memcpy(h->memory + parameters[0], bytes.p, bytes.n);
        }
        if (h->stop == WASM_STOP_DECIDED) { /* a real guest would end here */
            FUZZ_CHECK(h->run != NULL ? h->run->result != ORGANISM_OK
                                      : h->recording->mistake.text[0] != '\0');
            h->stop = WASM_GOES_ON;
        }
    }
    mk_free(h->memory); /* nothing may point into it afterwards */
    wasm_host_done(h);
}

static void guest_fill(struct coa_context *c)
{
    struct organism_run *r = organism_run_of(c);

    for (uint8_t i = 0; i < 4; i++) {
        const uint8_t value[] = {i, 0}, key[] = {1, 'a' + i / 2, i}, id[32] = {i};
        const struct mk_bytes entries[][2] = {{MK_BYTES(&i, 1), MK_BYTES(value, 2)},
                                              {MK_BYTES(key, 3), MK_BYTES(value + 1, 1)},
                                              {MK_BYTES(id, 32), MK_BYTES(&i, 1)}};

        for (unsigned map = 0; map < MK_COUNT(entries); map++)
            organism_run_write(r, (struct organism_change){
                                      ORGANISM_SET, map, mk_arena_bytes(&r->arena, entries[map][0]),
                                      mk_arena_bytes(&r->arena, entries[map][1])});
    }
}

static int guest_rule(struct coa_context *c, const void *input)
{
    struct wasm_host h = {organism_run_of(c)};

    (void)input;
    if (h.run->kind == ORGANISM_START)
        guest_fill(c);
    if (h.run->kind > ORGANISM_QUERY)
        return 0;
    h.slots[WASM_SLOT_INPUT] = MK_BYTES("input", 5);
    guest_play(&h);
    FUZZ_CHECK(h.run->result != ORGANISM_HALTED);
    return guest_mode == GUEST_COMMAND ? coa_refuse(c, "so that the replica stays as it is") : 0;
}

static struct coa_test *guest_replica(void)
{
    static struct organism_declared o;
    struct coa_test *t = NULL;

    if (o.rule == NULL) {
        organism_declared_init(&o, "fuzz", "", 1, guest_rule);
        for (size_t i = 0; i < MK_COUNT(guest_layouts); i++) {
            organism_declare_surface(&o, guest_layouts[i][0], guest_layouts[i][1], 0);
            if (i == 1 || i == 2)
                organism_declare_ordered(&o, /* is_source= */ false);
        }
        organism_declare_handler(&o, ORGANISM_COMMAND, "Run", NULL, NULL, 0);
        organism_declare_handler(&o, ORGANISM_QUERY, "Ask", NULL, "A{v:*u16,w@1:?u8}", 0);
        FUZZ_CHECK(organism_declared_finish(&o, NULL) == 0);
    }
    FUZZ_CHECK(coa_test_open(&t, &o.author, NULL, 0, NULL) == 0);
    return t;
}

static bool guest_file(void *arg, struct mk_buf *out, struct mk_str name)
{
    (void)arg;
    mk_buf_put(out, name.p, name.n);
    return name.n % 2 == 0;
}

static void guest_build(void)
{
    struct mk_buf log = {0};
    struct wasm_recording r = {&(struct wasm_build){.file = guest_file, .log = &log}};

    guest_play(&(struct wasm_host){.recording = &r});
    wasm_recording_finish(&r);
    (void)mk_validate(&wasm_definition_type, &r.definition, NULL);
    wasm_recording_done(&r);
    mk_buf_done(&log);
}

bool fuzz_wasm_host(const uint8_t *p, size_t n)
{
    static struct coa_test *shared;
    struct coa_test *t;

    guest_steps = (struct mk_reader){p, n};
    guest_mode = mk_read_u8(&guest_steps) % GUEST_MODES;
    if (guest_mode == GUEST_BUILDS) {
        guest_build();
        return true;
    }
    if (shared == NULL)
        shared = guest_replica();
    t = guest_mode == GUEST_COMMITS ? guest_replica() : shared;
    if (guest_mode == GUEST_QUERY)
        (void)coa_test_query(t, NULL, 0, NULL, NULL);
    else
        (void)coa_test_execute(t, NULL, "alice", 0, NULL, NULL);
    if (t != shared) {
        (void)coa_test_advance(t, 1000, NULL);
        coa_test_close(t);
    }
    return true;
}

/* --- making inputs ---------------------------------------------------------------------------- */

struct guest_call {
    struct mk_buf *out, parameters;
    uint64_t at; /* free memory */
};

static void guest_pass(struct guest_call *c, struct mk_bytes bytes)
{
    mk_buf_put_u8(c->out, GUEST_STORE);
    mk_put_varint(c->out, c->at);
    mk_put_varint(c->out, bytes.n);
    mk_buf_put(c->out, bytes.p, bytes.n);
    mk_put_varint(&c->parameters, c->at);
    mk_put_varint(&c->parameters, bytes.n);
    c->at += bytes.n;
}

static void guest_pass_proof(struct guest_call *c, struct fuzz_random *r)
{
    static struct proof_bed bed;
    const uint8_t key = (uint8_t)fuzz_below(r, 2ull * PROOF_KEYS);
    struct mk_arena a = {0};
    struct mk_buf text = {0};
    struct mk_proof proof;

    if (bed.record.version == 0)
        proof_bed_open(&bed);
    proof = proof_bed_prove(&bed, key, 1);
    mk_proof_encode(&text, &proof);
    mk_put_varint(&c->parameters, 0);
    guest_pass(c, mk_arena_keep_bytes(&a, &text));
    guest_pass(c, mk_encode_in(&a, &mk_trust_anchor_type,
                               &(struct mk_trust_anchor){bed.record.stable_id,
                                                         .root.u.committee = bed.record.roster}));
    guest_pass(c, mk_str_bytes(mk_str_of(proof_squares.name)));
    mk_layout(&text, proof_squares.key);
    mk_buf_put_u8(&text, '>');
    mk_layout(&text, proof_squares.value);
    guest_pass(c, mk_arena_keep_bytes(&a, &text));
    guest_pass(c, MK_BYTES(&key, 1));
    mk_put_varint(&c->parameters, 0);
    mk_arena_done(&a);
}

static void guest_pass_any(struct guest_call *c, struct fuzz_random *r, char letter)
{
    static const struct mk_str samples[] = {MK_STR_INIT("\1"),
                                            MK_STR_INIT("\0"),
                                            MK_STR_INIT("\5\1\1x"),
                                            MK_STR_INIT("\1a\2"),
                                            MK_STR_INIT("\0\0\0\0"),
                                            MK_STR_INIT("\1\2\1\3\1\1a"),
                                            MK_STR_INIT("\0\0\0"),
                                            MK_STR_INIT("V{n:u64,tags:*str}"),
                                            MK_STR_INIT("E(A=0,B=1{x:?u8})"),
                                            MK_STR_INIT("u8>u8")};
    const bool wild = fuzz_below(r, 16) == 0;

    if (letter == 'b' && !wild) {
        guest_pass(c, mk_str_bytes(samples[fuzz_below(r, MK_COUNT(samples))]));
        return;
    }
    mk_put_varint(&c->parameters, wild ? fuzz_odd_number(r) : letter == 'i' ? fuzz_below(r, 4) : 0);
    if (letter == 'b' || letter == 'o')
        mk_put_varint(&c->parameters, fuzz_odd_number(r));
}

void fuzz_make_wasm_host(struct fuzz_random *r, struct mk_buf *out)
{
    size_t n_imports = 1;

    while (wasm_import_at(n_imports) != NULL)
        n_imports++;
    mk_buf_put_u8(out, (uint8_t)fuzz_below(r, GUEST_MODES));
    for (uint64_t n = 1 + fuzz_below(r, 8); n > 0; n--) {
        const size_t number = fuzz_below(r, n_imports);
        const struct wasm_import *import = wasm_import_at(number);
        struct guest_call c = {out, .at = sizeof(struct wasm_range_cursor)};

        if (strcmp(import->name, "verify_proof") == 0)
            guest_pass_proof(&c, r);
        else
            for (const char *p = import->arguments; *p != '\0'; p++)
                guest_pass_any(&c, r, *p);
        mk_buf_put_u8(out, (uint8_t)number);
        mk_buf_put(out, c.parameters.p, c.parameters.n);
        mk_buf_done(&c.parameters);
    }
}
