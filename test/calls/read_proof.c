/* read_proof.c - prints the proof of a read transaction as hex: `read_proof HANDSHAKE`. */
#include <coalition/bind.h>
#include <mosaik/loop.h>
#include <mosaik/read_transaction.h>
#include <mosaik/world.h>

#include "disk.h"

#include <stdio.h>
#include <stdlib.h>

#define WAIT_MS 60000U

static struct mk_fault fault;

static void proof_must(int rv)
{
    if (rv == 0)
        return;
    (void)fprintf(stderr, "%s: %s\n", mk_strerror(rv), fault.text);
    exit(1);
}

static void proof_print(struct mk_bond *bond, struct mk_arena *arena)
{
    const struct mk_read_request request = {.timeout_ms = WAIT_MS, .with_proof = true};
    struct mk_read_transaction *t;
    struct mk_bytes proof;

    proof_must(mk_bond_wait(bond, WAIT_MS, &fault));
    proof_must(mk_read_begin_wait(bond, &t, &request, &fault));
    proof = mk_read_moment(t)->proof;
    (void)puts(mk_arena_hex(arena, proof.p, proof.n));
    mk_read_end(t);
}

int main(int argc, char **argv)
{
    struct coa_coalition_file file = {0};
    struct coa_disk_loader files;
    struct coa_component only;
    struct mk_arena arena = {0};
    struct mk_network *net;
    struct mk_bond *bond;
    struct mk_env *loop;
    struct mk_key key;
    uint8_t seed[32];

    proof_must(argc == 2 ? mk_loop_open(&loop, NULL, &fault) : MK_EINVALID);
    files = coa_disk_loader(loop);
    proof_must(coa_file_open(&file, argv[1], &files.base.loader, &fault));
    mk_entropy(loop, seed, sizeof seed);
    mk_key_from_seed(&key, seed);
    proof_must(mk_network_open(loop, &net, &(struct mk_network_options){.key = &key}, &fault));
    for (size_t i = 0; i < file.peers.n; i++)
        proof_must(mk_network_hint(net, file.peers.v[i].address, &fault));
    proof_must(coa_file_component(&only, &file, NULL, &arena, &fault));
    proof_must(mk_bond_open(net, &bond, &only.reference, &fault));
    proof_print(bond, &arena);
    mk_network_close(net);
    mk_loop_free(loop);
    mk_key_done(&key);
    coa_coalition_file_done(&file);
    mk_arena_done(&arena);
    return 0;
}
