/* evict.c - the founder's host ends the claims and holds of keys whose membership is over.
 *
 * An eviction may be repeated, so nothing of it is stored: a host that starts does each again. */
#include "board/board.h"
#include "internal.h"
#include "workspace/workspace.h"

/* A key is evicted once more, for what other hosts took before they heard of its revocation. */
#define EVICTIONS 2u
#define AGAIN_NS (60 * MK_S)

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
        if (heir != NULL && !gone[i].heir.some)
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
    for (size_t i = s->n_gone; i-- > 0;) {
        const struct society_gone *g = &s->gone[i];

        if (g->evictions < EVICTIONS && g->due_ns <= mk_now(s->o.loop) &&
            evict_find(s, &g->peer) == g)
            return g;
    }
    return NULL;
}

static int evict_batches(struct mk_bond *board, struct board_command c, struct mk_arena *a,
                         struct mk_fault *reterr)
{
    uint32_t n = BOARD_BATCH_MAX;
    struct mk_outcome outcome;
    int rv = 0;

    while (rv == 0 && n == BOARD_BATCH_MAX) {
        rv = mk_execute_wait(board, &outcome, mk_encode_in(a, &board_command_type, &c),
                             MK_STEP_CERTIFIED, SOCIETY_WRITE_MS, a, reterr);
        if (rv == 0)
            rv = mk_decode(&n, &mk_u32_type, outcome.answer, NULL, reterr);
    }
    return rv;
}

/* Its artifacts stay, since results name them. */
static int evict_holds(struct mk_bond *workspace, const struct mk_peer *peer, struct mk_arena *a,
                       struct mk_fault *reterr)
{
    const struct workspace_command c = {workspace_command_EndHolds, .u.end_holds = {*peer}};
    struct mk_outcome outcome;

    return mk_execute_wait(workspace, &outcome, mk_encode_in(a, &workspace_command_type, &c),
                           MK_STEP_CERTIFIED, SOCIETY_WRITE_MS, a, reterr);
}

/* The holds go first, so whoever gets one of the tasks finds its files free. */
static int evict_all(struct society_node *s, struct mk_network *net, struct mk_arena *a,
                     struct mk_fault *reterr)
{
    struct mk_bond *board = NULL, *workspace;
    int rv = society_open_role(s, &workspace, net, "workspace", a, reterr);

    if (rv == 0)
        rv = society_open_role(s, &board, net, "board", a, reterr);
    while (rv == 0 && evict_next(s) != NULL) {
        const struct mk_peer peer = evict_next(s)->peer;
        struct society_gone *g;

        const struct mk_opt_peer heir = evict_next(s)->heir;
        rv = evict_holds(workspace, &peer, a, reterr);
        if (rv == 0 && heir.some)
            rv = evict_batches(
                board, (struct board_command){board_command_Transfer, .u.transfer = {peer, heir.v}},
                a, reterr);
        if (rv == 0)
            rv = evict_batches(
                board,
                (struct board_command){board_command_Evict, .u.evict = {peer, MK_STR(REASON)}}, a,
                reterr);
        g = evict_find(s, &peer);
        if (rv == 0 && g != NULL)
            *g = (struct society_gone){peer, g->evictions + 1, mk_now(s->o.loop) + AGAIN_NS, heir};
    }
    return rv;
}

int society_evict_work(struct society_node *s, struct mk_fault *reterr)
{
    struct mk_fault why;
    const int rv = evict_next(s) != NULL ? society_as_operator(s, evict_all, &why) : 0;

    if (rv == 0)
        return 0;
    return mk_fault(reterr, rv,
                    "a former member's claims and file reservations have not ended yet: %s",
                    why.text);
}
