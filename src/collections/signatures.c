/* signatures.c - see signatures.h. */
#include "collections/signatures.h"

#include <string.h>

void mk_signatures_insert(struct mk_peer_signature *v, size_t *n, const struct mk_peer *peer,
                          const struct mk_signature *signature)
{
    size_t at = 0;

    while (at < *n && mk_peer_cmp(&v[at].peer, peer) < 0)
        at++;
    if (at < *n && mk_peer_eq(&v[at].peer, peer))
        return;
    memmove(v + at + 1, v + at, (*n - at) * sizeof *v);
    v[at] = (struct mk_peer_signature){*peer, *signature};
    ++*n;
}
