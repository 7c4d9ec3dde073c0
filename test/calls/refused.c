/* refused.c - the C client of refusal_bed.py: `refused HANDSHAKE_FOLDER`. */
#include <coalition/bind.h>
#include <mosaik/cause.h>
#include <mosaik/loop.h>
#include <mosaik/network.h>
#include <mosaik/world.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WAIT_MS 60000U
#define CALL_MAX 512U

static struct mk_fault fault;

static void refused_must(int rv)
{
    if (rv == 0)
        return;
    (void)fprintf(stderr, "%s: %s\n", mk_strerror(rv), fault.text);
    exit(1);
}

static int refused_load(struct coa_loader *l, const char *path, struct mk_buf *ret,
                        struct mk_fault *reterr)
{
    FILE *f = fopen(path, "rb");
    size_t n;

    (void)l;
    if (f == NULL)
        return mk_fault(reterr, MK_ENOTFOUND, "%s: cannot be read", path);
    n = fread(mk_buf_grow(ret, COA_FILE_MAX), 1, COA_FILE_MAX, f);
    ret->n -= COA_FILE_MAX - n;
    (void)fclose(f);
    return n > 0 ? 0 : mk_fault(reterr, MK_ENOTFOUND, "%s: is empty, or a directory", path);
}

static void refused_answer(struct mk_bond *bond, struct mk_str line)
{
    const struct mk_str kind = mk_str_cut(&line, ' ');
    uint8_t bytes[CALL_MAX];
    const struct mk_bytes call = {bytes, mk_min(line.n / 2, sizeof bytes)};
    struct mk_arena arena = {0};
    struct mk_outcome outcome;
    struct mk_str words;
    int rv;

    refused_must(mk_unhex(bytes, call.n, line.p, line.n));
    rv = mk_str_is(kind, "query")
             ? mk_query_wait(bond, &outcome, call, MK_READ_LINEAR, WAIT_MS, &arena, &fault)
             : mk_execute_wait(bond, &outcome, call, MK_STEP_CERTIFIED, WAIT_MS, &arena, &fault);
    words = mk_fault_words(&fault);
    (void)printf("%d\t%s\t%s\t%.*s\t%s\n", rv, mk_cause_name(mk_cause_of(rv, &fault)),
                 mk_effect_name(mk_effect_of(rv, &fault)), (int)words.n, words.p, fault.text);
    (void)fflush(stdout);
    mk_arena_done(&arena);
}

int main(int argc, char **argv)
{
    struct coa_loader loader = {refused_load};
    struct coa_coalition_file file = {0};
    struct coa_component shop;
    struct mk_arena arena = {0};
    struct mk_network *net;
    struct mk_bond *bond;
    struct mk_env *loop;
    struct mk_key key;
    char line[2 * CALL_MAX];
    uint8_t seed[32];

    refused_must(argc == 2 ? coa_file_open(&file, argv[1], &loader, &fault) : MK_EINVALID);
    refused_must(mk_loop_open(&loop, NULL, &fault));
    mk_entropy(loop, seed, sizeof seed);
    mk_key_from_seed(&key, seed);
    refused_must(mk_network_open(loop, &net, &(struct mk_network_options){.key = &key}, &fault));
    for (size_t i = 0; i < file.peers.n; i++)
        refused_must(mk_network_hint(net, file.peers.v[i].address, &fault));
    refused_must(coa_file_component(&shop, &file, "shop", &arena, &fault));
    refused_must(mk_bond_open(net, &bond, &shop.reference, &fault));
    refused_must(mk_bond_wait(bond, WAIT_MS, &fault));
    while (fgets(line, sizeof line, stdin) != NULL)
        refused_answer(bond, mk_str_trim(mk_str_of(line)));
    mk_network_close(net);
    mk_loop_free(loop);
    mk_key_done(&key);
    coa_coalition_file_done(&file);
    mk_arena_done(&arena);
    return 0;
}
