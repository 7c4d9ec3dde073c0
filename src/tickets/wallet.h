/* wallet.h - the tickets that an agent shows, shared by everything that presents them: members to
 * each other, clients to members, the two ends of a stream. Each holder of a pointer to it presents
 * the current ones; peers that saw earlier ones get an update (src/node/client/renew.c). */
#ifndef TICKETS_WALLET_H
#define TICKETS_WALLET_H

#include <mosaik/bytes.h>

struct mk_wallet {
    const struct mk_bytes *v; /* each pc(Ticket); lent until the loop is entered again */
    size_t n;
    uint64_t version; /* counts renewals */
};

#endif
