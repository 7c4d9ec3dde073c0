/* key.c - a peer's key, from its file or fresh (credentials.h). */
#include "credentials/credentials.h"

#include <mosaik/files.h>
#include <mosaik/world.h>

#define KEY_FILE_MAX 4096u

int credentials_key_load(struct mk_env *loop, struct mk_key *ret, const char *path,
                         struct mk_fault *reterr)
{
    struct mk_buf text = {0};
    int rv = mk_files_read(loop, &text, path, MK_FILES_SECRET, KEY_FILE_MAX, reterr);

    if (rv == 0)
        rv = mk_key_parse(ret, mk_buf_bytes(&text), reterr);
    mk_buf_wipe(&text);
    return rv;
}

int credentials_key_read(struct mk_env *loop, struct mk_key *ret, const char *path,
                         struct mk_fault *reterr)
{
    struct mk_fault why;
    const int rv = credentials_key_load(loop, ret, path, &why);

    if (rv == MK_EMALFORMED)
        return mk_fault_from(reterr, MK_EINVALID, &why, "%s: %s", path, why.text);
    return rv == 0 ? 0 : mk_fault_from(reterr, MK_EINVALID, &why, "%s", why.text);
}

void credentials_key_draw(struct mk_env *loop, struct mk_key *ret)
{
    uint8_t seed[32];

    mk_entropy(loop, seed, sizeof seed);
    mk_key_from_seed(ret, seed);
    mk_wipe(seed, sizeof seed);
}
