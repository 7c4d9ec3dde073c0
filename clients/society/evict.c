/* evict.c - the hosts end the claims and file reservations of keys whose membership is over.
 *
 * An eviction may be repeated, so nothing of it is stored: a host that starts does each again. */
#include "board/board.h"
#include "internal.h"
#include "workspace/workspace.h"

/* A key is evicted once more, for what other hosts took before they heard of its revocation. */
#define EVICTIONS 2u
#define AGAIN_NS (60 * MK_S)

#define KEYS_AT_ONCE 16u /* so that no host gets far ahead of those whose endorsements it needs */

#define REASON "the membership of its worker has ended"

static struct society_gone *evict_find(const struct society_node *s, const struct mk_peer *peer)
{
    for (size_t i = 0; i < s->n_gone; i++) {
        if (mk_peer_eq(&s->gone[i].peer, peer))
            return &s->gone[i];
    }
    return NULL;
}

void society_evict_note(struct society_node *s, const struct mk_peer *peers, size_t n)
{
    struct society_gone *gone = mk_alloc((n + 1) * sizeof *gone);

    for (size_t i = 0; i < n; i++) {
        const struct society_gone *known = evict_find(s, &peers[i]);
        const struct mk_peer *heir = membership_list_heir(&s->view.list, &peers[i]);

        gone[i] = known != NULL ? *known : (struct society_gone){peers[i]};
        if (heir != NULL && !mk_peer_eq(heir, &gone[i].heir.v))
            gone[i] = (struct society_gone){peers[i], .heir = {true, *heir}};
        s->due |= known == NULL;
    }
    mk_free(s->gone);
    s->gone = gone;
    s->n_gone = n;
}

void society_evict_forget(struct society_node *s, const struct mk_peer *peer)
{
    for (struct society_gone *g; (g = evict_find(s, peer)) != NULL;)
        *g = s->gone[--s->n_gone];
}

/* A key that was invited twice is listed twice, and its first entry counts. */
static const struct society_gone *evict_next(const struct society_node *s)
{
    for (size_t i = s->n_gone; s->gone != NULL && i-- > 0;) {
        const struct society_gone *g = &s->gone[i];

        if (g->evictions < EVICTIONS && g->due_ns <= mk_now(s->o.loop) &&
            evict_find(s, &g->peer) == g)
            return g;
    }
    return NULL;
}

static int evict_in_batches(struct society_node *s, const struct board_command *c,
                            struct mk_fault *reterr)
{
    int rv = 0;

    for (uint32_t n = BOARD_BATCH_MAX; rv == 0 && n == BOARD_BATCH_MAX;
         n = s->duties[SOCIETY_ROLE_BOARD].count)
        rv = society_send(s, SOCIETY_ROLE_BOARD, &board_command_type, c, reterr);
    return rv;
}

/* The reservations go first, so whoever gets one of the tasks finds its files free. The artifacts
 * stay, since results name them. */
static int evict_key(struct society_node *s, const struct mk_peer *peer, struct mk_opt_peer heir,
                     struct mk_fault *reterr)
{
    const struct workspace_command holds = {workspace_command_EndHolds, .u.end_holds = {*peer}};
    const struct board_command tasks = {board_command_Transfer, .u.transfer = {*peer, heir.v}};
    const struct board_command claims = {board_command_Evict, .u.evict = {*peer, MK_STR(REASON)}};
    int rv = society_send(s, SOCIETY_ROLE_WORKSPACE, &workspace_command_type, &holds, reterr);

    if (rv == 0 && heir.some) /* before the eviction unassigns them */
        rv = evict_in_batches(s, &tasks, reterr);
    if (rv == 0)
        rv = evict_in_batches(s, &claims, reterr);
    return rv;
}

static int evict_some(struct society_node *s, struct mk_fault *reterr)
{
    const struct society_gone *next;
    int rv = 0;

    for (unsigned n = 0; rv == 0 && n < KEYS_AT_ONCE && (next = evict_next(s)) != NULL; n++) {
        const struct mk_peer peer = next->peer;
        const struct mk_opt_peer heir = next->heir;
        struct society_gone *g;

        rv = evict_key(s, &peer, heir, reterr);
        g = evict_find(s, &peer);
        if (rv == 0 && g != NULL)
            *g = (struct society_gone){peer, g->evictions + 1, mk_now(s->o.loop) + AGAIN_NS, heir};
    }
    return rv;
}

int society_evict_work(struct society_node *s, struct mk_fault *reterr)
{
    struct mk_fault why;
    const int rv = evict_some(s, &why);

    if (rv == 0)
        return 0;
    return mk_fault_from(reterr, rv, &why,
                         "a former member's claims and file reservations have not ended yet: %s",
                         why.text);
}
