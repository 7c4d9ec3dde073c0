/* signers.c - see signers.h. */
#include "signers.h"

#include "collections/certificate.h"

struct mk_key signers_keys[SIGNERS];
struct mk_peer signers_peers[SIGNERS];
struct mk_arena signers_arena;

static int signers_compare(const void *a, const void *b)
{
    const struct mk_key *x = a, *y = b;

    return mk_peer_cmp(&x->peer, &y->peer);
}

int signers_set_up(void **state)
{
    (void)state;
    for (unsigned i = 0; i < SIGNERS; i++)
        mk_key_from_seed(&signers_keys[i], (const uint8_t[32]){0x51, (uint8_t)i});
    qsort(signers_keys, SIGNERS, sizeof *signers_keys, signers_compare);
    for (unsigned i = 0; i < SIGNERS; i++)
        signers_peers[i] = signers_keys[i].peer;
    return 0;
}

int signers_tear_down(void **state)
{
    (void)state;
    mk_arena_done(&signers_arena);
    return 0;
}

struct mk_roster signers_roster(size_t n)
{
    return (struct mk_roster){.deployment = {{9}}, .epoch = 1, .peers = {signers_peers, n}};
}

struct mk_roster signers_next(const struct mk_roster *roster)
{
    return (struct mk_roster){roster->deployment, roster->epoch + 1, mk_roster_id(roster),
                              roster->peers};
}

struct mk_peer_signatures signers_sign(const struct mk_key *keys, unsigned who,
                                       struct mk_bytes message)
{
    struct mk_peer_signature *v = mk_arena_take(&signers_arena, SIGNERS * sizeof *v);
    size_t n = 0;

    for (unsigned i = 0; i < SIGNERS; i++) {
        if ((who >> i & 1) == 0)
            continue;
        v[n].peer = keys[i].peer;
        mk_sign(&keys[i], message, &v[n++].signature);
    }
    return (struct mk_peer_signatures){v, n};
}

void signers_sign_change(struct mk_roster_change *io, const struct mk_key *keys, unsigned who)
{
    struct mk_buf message = {0};

    mk_roster_change_message(&message, io);
    io->old = io->new = signers_sign(keys, who, mk_buf_bytes(&message));
    mk_buf_done(&message);
}

struct mk_certificate signers_certify(const struct mk_head *head)
{
    struct mk_peer_signature *v = mk_arena_take(&signers_arena, 2 * sizeof *v);

    for (unsigned i = 0; i < 2; i++) {
        v[i].peer = signers_peers[i];
        mk_head_sign(&signers_keys[i], head, &v[i].signature);
    }
    return (struct mk_certificate){*head, {v, 2}};
}
