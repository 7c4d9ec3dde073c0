/* image_node.c - see image_node.h. One request gets all three secrets, so that opening a sealed
 * file later needs no network. */
#include "signer/images/image_node.h"

#include "credentials/core_files.h"
#include "credentials/credentials.h"
#include "disk.h"
#include "signer/images/image_keys.h"
#include "signer/wire.h"

#include <mosaik/reach.h>

#define NODE_PATIENCE_MS 300000u

struct signer_node_keys {
    struct mk_unsealer unsealer;
    struct mk_arena arena;
    struct mk_bytes signer;
    struct signer_derivation derivation; /* its first purpose is Files */
};

/* What is open while the signer is asked. */
struct node_asking {
    struct mk_env *loop;
    struct credentials_attest attest;
    struct coa_organism_file file;
    struct signer_key key;
    struct mk_key host;
    struct mk_network *network;
    struct signer_client *client;
};

static int node_unseal(const struct mk_unsealer *u, struct mk_buf *out, const char *path,
                       struct mk_bytes text, struct mk_fault *reterr)
{
    const struct signer_node_keys *k = mk_container_of(u, struct signer_node_keys, unsealer);
    struct mk_arena arena = {0};
    struct signer_sealed file;
    int rv = signer_sealed_parse(&file, path, text, &arena, reterr);

    if (rv == 0)
        rv = signer_sealed_check(&file, path, signer_sealed_name(path), k->signer, reterr);
    if (rv == 0)
        rv = signer_sealed_open(out, &file, path, &k->derivation.image, k->derivation.signatures,
                                reterr);
    mk_arena_done(&arena);
    return rv == 0 ? 0 : MK_EINVALID;
}

static int node_read_signer(struct node_asking *a, const char *path, const char *pinned,
                            struct mk_arena *arena, struct mk_fault *reterr)
{
    struct mk_bytes text;
    int rv = coa_disk_read(a->loop, &text, path, COA_FILE_MAX, arena, reterr);

    if (rv == 0)
        rv = signer_file_read(&a->file, &a->key, path, text, reterr);
    return rv != 0 ? rv : signer_image_keys_check(&a->key, path, pinned, reterr);
}

static int node_connect(struct node_asking *a, const char *path, const struct coa_node_file *file,
                        struct mk_arena *arena, struct mk_fault *reterr)
{
    const struct coa_sealing *s = file->sealing;
    struct mk_network_options o = {0};
    int rv;

    if (s->signer_key.p == NULL)
        return mk_fault(reterr, MK_EINVALID,
                        "%s: [sealing] needs signer_key, or the host could name another signer; "
                        "add it, with the `key` of the signer's file",
                        path);
    rv = mk_loop_open(&a->loop, NULL, reterr);
    if (rv == 0 && file->proxy.p != NULL)
        rv = mk_loop_set_proxy(a->loop, file->proxy.p, reterr);
    if (rv == 0)
        rv = node_read_signer(a, mk_files_beside(arena, path, s->signer), s->signer_key.p, arena,
                              reterr);
    if (rv == 0 && s->host_key.p != NULL) {
        rv = credentials_key_read(a->loop, &a->host, mk_files_beside(arena, path, s->host_key),
                                  reterr);
        o.key = &a->host;
    }
    if (rv == 0 && file->attest != NULL) {
        rv = credentials_attest_read(&a->attest, a->loop, path, /* of_node= */ true, reterr);
        o.witness = &a->attest.options;
    }
    if (rv == 0)
        rv = mk_network_open(a->loop, &a->network, &o, reterr);
    return rv != 0 ? rv : signer_client_open(&a->client, a->loop, a->network, &a->file, reterr);
}

static void node_disconnect(struct node_asking *a)
{
    signer_client_close(a->client);
    mk_network_close(a->network);
    mk_loop_free(a->loop);
    credentials_attest_done(&a->attest);
    coa_organism_file_done(&a->file);
    mk_key_done(&a->host);
}

static void node_want(struct signer_node_keys *k, struct mk_str setting, const struct mk_peer *host)
{
    if (mk_str_skip(&setting, COA_DERIVED))
        k->derivation.purposes[k->derivation.n++] = (struct signer_purpose){
            signer_purpose_Key, .u.key = {mk_arena_str(&k->arena, setting), {true, *host}}};
}

int signer_node_keys_fetch(struct signer_node_keys **ret, const char *path,
                           const struct coa_node_file *file,
                           void (*tell)(void *arg, const char *text), void *arg,
                           struct mk_fault *reterr)
{
    struct signer_node_keys *k = mk_alloc(sizeof *k);
    struct node_asking a = {0};
    int rv;

    broker_forbid_core_files();
    k->unsealer.open = node_unseal;
    k->derivation =
        (struct signer_derivation){{{signer_purpose_Files}}, 1, NODE_PATIENCE_MS, tell, arg};
    rv = node_connect(&a, path, file, &k->arena, reterr);
    if (rv == 0) {
        k->signer = mk_arena_bytes(&k->arena, a.key.content.key);
        node_want(k, file->key, &a.host.peer);
        node_want(k, file->store_key, &a.host.peer);
        rv = signer_derive_wait(a.client, a.loop, &k->derivation, reterr);
    }
    node_disconnect(&a);
    if (rv == 0)
        *ret = k;
    else
        signer_node_keys_free(k);
    return rv;
}

const struct mk_unsealer *signer_node_keys_unsealer(const struct signer_node_keys *k)
{
    return &k->unsealer;
}

bool signer_node_keys_derived(const struct signer_node_keys *k, struct mk_id *ret,
                              struct mk_str setting)
{
    if (k == NULL || !mk_str_skip(&setting, COA_DERIVED))
        return false;
    for (size_t i = 1; i < k->derivation.n; i++) {
        if (mk_str_eq(k->derivation.purposes[i].u.key.name, setting)) {
            *ret = signer_identity_key(&k->derivation.signatures[i]);
            return true;
        }
    }
    return false;
}

void signer_node_keys_free(struct signer_node_keys *k)
{
    if (k == NULL)
        return;
    mk_arena_done(&k->arena);
    mk_wipe(k, sizeof *k);
    mk_free(k);
}
