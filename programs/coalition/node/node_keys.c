/* node_keys.c - see node_keys.h. */
#include "node_keys.h"

#include "credentials/credentials.h"
#include "program.h"
#include "signer/images/image_node.h"

#include <mosaik/encryption.h>
#include <mosaik/files.h>
#include <mosaik/loop.h>

int node_key_read(struct mk_env *loop, struct mk_key *ret, const struct signer_node_keys *sealing,
                  const char *config, struct mk_str setting, struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct mk_id seed;
    int rv = 0;

    if (signer_node_keys_derived(sealing, &seed, setting))
        mk_key_from_seed(ret, seed.b);
    else
        rv = credentials_key_read(loop, ret, mk_files_beside(&arena, config, setting), reterr);
    mk_wipe(&seed, sizeof seed);
    mk_arena_done(&arena);
    return rv;
}

static void node_keys_tell(void *arg, const char *text)
{
    (void)arg;
    complain(STATUS_DONE, "%s", text);
}

int node_key_fetch(struct mk_key *ret, const char *config, const struct coa_node_file *file,
                   struct mk_str setting, struct mk_fault *reterr)
{
    struct signer_node_keys *sealing = NULL;
    struct mk_env *loop = NULL;
    int rv = 0;

    if (file->sealing != NULL)
        rv = signer_node_keys_fetch(&sealing, config, file, node_keys_tell, NULL, reterr);
    if (rv == 0)
        rv = mk_loop_open(&loop, NULL, reterr);
    if (rv == 0 && sealing != NULL)
        mk_loop_set_unsealer(loop, signer_node_keys_unsealer(sealing));
    if (rv == 0)
        rv = node_key_read(loop, ret, sealing, config, setting, reterr);
    mk_loop_free(loop);
    signer_node_keys_free(sealing);
    return rv;
}

int store_key_fetch(struct store_key *ret, const char *config, const struct coa_node_file *file,
                    struct mk_fault *reterr)
{
    *ret = (struct store_key){.some = file->store_key.p != NULL};
    return ret->some ? node_key_fetch(&ret->key, config, file, file->store_key, reterr) : 0;
}

int store_loop_open(struct mk_env **ret, const char *dir, const struct store_key *key,
                    struct mk_fault *reterr)
{
    const int rv = mk_loop_open(ret, dir, reterr);

    if (rv == 0 && key->some)
        mk_encrypt_files(*ret, key->key.secret);
    return rv;
}

int store_loop_of_node(struct mk_env **ret, const char *dir, const char *config,
                       const struct coa_node_file *file, struct mk_fault *reterr)
{
    struct store_key key;
    int rv = store_key_fetch(&key, config, file, reterr);

    if (rv == 0)
        rv = store_loop_open(ret, dir, &key, reterr);
    mk_key_done(&key.key);
    return rv;
}
