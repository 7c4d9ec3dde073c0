/* belongings.c - see belongings.h. */
#include "belongings.h"

#include "internal.h"
#include "membership/removal.h"

#include <internal/libc.h>
#include <mosaik/values.h>

#include <stdlib.h>
#include <string.h>

#define BELONGINGS_MS 3000u

MK_STRUCT_DEFINE(society_belongings_request, "SocietyBelongingsRequest",
                 SOCIETY_BELONGINGS_REQUEST_TABLE)
MK_STRUCT_DEFINE(society_open_task, "SocietyOpenTask", SOCIETY_OPEN_TASK_TABLE)
MK_SEQ_DEFINE(society_open_tasks, society_open_task, SOCIETY_OPEN_TASKS_MAX, 0)
MK_STRUCT_DEFINE(society_belongings, "SocietyBelongings", SOCIETY_BELONGINGS_TABLE)

/* --- a host's side ---------------------------------------------------------------------------- */

static int belongings_by_key(const void *x, const void *y)
{
    return memcmp(x, y, sizeof(struct mk_peer));
}

/* Sorted, each key once. */
static struct mk_peers belongings_keys(const struct membership_list *l,
                                       const struct membership_record *x, bool admin_only,
                                       struct mk_arena *a)
{
    const enum membership_tie *ties = membership_list_ties(l, x, a);
    struct mk_peer *v = mk_arena_take(a, (l->n + 1) * sizeof *v);
    size_t n = 0;

    for (size_t i = 0; i < l->n; i++) {
        const struct membership_record *y = &l->v[i];

        if (y->peer.some && ties[i] != MEMBERSHIP_UNRELATED && ties[i] != MEMBERSHIP_PROTECTED &&
            !(admin_only && ties[i] == MEMBERSHIP_SELF) && membership_list_of(l, &y->peer.v) == y)
            v[n++] = y->peer.v;
    }
    mk_sort(v, n, sizeof *v, belongings_by_key);
    return (struct mk_peers){v, n};
}

static void belongings_find_tasks(struct society_belongings *io, const struct mk_hosted *board,
                                  struct mk_peers keys, struct mk_arena *a)
{
    struct society_open_task *tasks = mk_arena_take(a, SOCIETY_OPEN_TASKS_MAX * sizeof *tasks);
    struct board_card *cards =
        mk_arena_take(a, (mk_map_count(board->surfaces, BOARD_BACKLOG) + 1) * sizeof *cards);
    struct mk_id cursor = MK_ZERO_ID;
    struct mk_bytes key, value;

    while (mk_map_next(board->surfaces, BOARD_BACKLOG, &cursor, &key, &value)) {
        struct board_card *card = &cards[io->n_tasks];

        io->n_tasks +=
            mk_decode(card, &board_card_type, value, a, NULL) == 0 &&
            card->stage.tag != board_stage_Cancelled &&
            bsearch(&card->author, keys.v, keys.n, sizeof *keys.v, belongings_by_key) != NULL;
    }
    board_sort_cards(cards, io->n_tasks);
    io->tasks = (struct society_open_tasks){tasks, mk_min(io->n_tasks, SOCIETY_OPEN_TASKS_MAX)};
    for (size_t i = 0; i < io->tasks.n; i++) {
        const struct board_card *card = &cards[io->n_tasks - 1 - i];

        tasks[i] =
            (struct society_open_task){card->id, card->name_bytes, card->author, card->title};
    }
}

static void belongings_measure_notes(struct society_belongings *io, const struct mk_hosted *memory,
                                     struct mk_peers keys)
{
    const struct mk_authored *versions =
        mk_collections_versions(mk_machine_innermost(memory->machine));

    for (size_t i = 0; versions != NULL && i < keys.n; i++) {
        const struct mk_authored_usage usage = mk_authored_usage_of(versions, &keys.v[i]);

        io->current_bytes += usage.current;
        io->ended_bytes += usage.ended;
    }
}

bool society_belongings_may_ask(const struct society_belongings_request *r,
                                const struct mk_peer *link, const struct membership_list *l,
                                const struct mk_id *workspace, uint64_t now_s)
{
    const struct membership_record *asker = membership_list_of(l, &r->author);

    return asker != NULL && membership_record_admits(asker, now_s) && mk_peer_eq(&r->link, link) &&
           mk_verify_value(&society_belongings_request_type, r, SOCIETY_BELONGINGS_TAG, workspace,
                           &r->author) == 0;
}

int society_belongings_answer(const struct society_node *s, struct mk_bytes *ret,
                              const struct mk_peer *link, struct mk_bytes request,
                              struct mk_arena *a, struct mk_fault *reterr)
{
    const struct membership_list *l = &s->view.list;
    const struct membership_record *x;
    struct society_belongings_request r;
    struct society_belongings answer = {0};
    struct mk_hosted board, memory;
    struct mk_peers keys;

    if (mk_decode(&r, &society_belongings_request_type, request, a, NULL) != 0 ||
        !society_belongings_may_ask(&r, link, l, &s->renewer.m.charter->workspace,
                                    society_now_s(s->o.loop)))
        return mk_fault(reterr, MK_EREFUSED, "the request is not a member's");
    x = membership_list_find(l, &r.record);
    if (x == NULL || s->view.holding || !mk_hosted_state(s->o.node, &board, &s->keeper.board) ||
        !mk_hosted_state(s->o.node, &memory, &s->keeper.memory) || board.replaying)
        return mk_fault(reterr, MK_EREFUSED, "this host's copy is not current yet");
    keys = belongings_keys(l, x, r.admin_only, a);
    belongings_find_tasks(&answer, &board, keys, a);
    belongings_measure_notes(&answer, &memory, keys);
    *ret = mk_encode_in(a, &society_belongings_type, &answer);
    return 0;
}

/* --- a command's side ------------------------------------------------------------------------- */

struct belongings_call {
    struct belongings_host {
        struct mk_application application;
        struct belongings_call *call;
    } hosts[MEMBERSHIP_HOSTS_MAX];
    size_t pending;
    const struct society_belongings *answer;
    struct mk_arena *arena;
};

static void belongings_answered_cb(struct mk_application *x, int status,
                                   const struct mk_granted *granted, const struct mk_fault *fault)
{
    struct belongings_call *c = mk_container_of(x, struct belongings_host, application)->call;

    (void)fault;
    c->pending--;
    if (status == 0 && c->answer == NULL)
        c->answer = mk_decode_in(c->arena, &society_belongings_type,
                                 mk_arena_bytes(c->arena, granted->note));
}

static bool belongings_is_over(void *arg)
{
    const struct belongings_call *c = arg;

    return c->answer != NULL || c->pending == 0;
}

static void belongings_ask_all(struct belongings_call *c, const struct membership *m,
                               struct mk_network *net, struct mk_bytes application)
{
    const struct membership_charter *charter = m->charter;
    const struct coa_contacts hosts = charter->coalition.peers.n > 0
                                          ? charter->coalition.peers
                                          : (struct coa_contacts){&charter->founder, 1};
    const size_t n = mk_min(hosts.n, MEMBERSHIP_HOSTS_MAX);

    if (m->state.nearby.n > 0)
        mk_network_hint(net, m->state.nearby, NULL);
    c->pending = n;
    for (size_t i = 0; i < n; i++) {
        mk_network_hint(net, hosts.v[i].address, NULL);
        c->hosts[i] = (struct belongings_host){{belongings_answered_cb}, c};
        mk_issuer_apply_at(net, &c->hosts[i].application, &charter->ids.tickets_root,
                           &hosts.v[i].peer, application, BELONGINGS_MS);
    }
    mk_loop_run_until(m->loop, belongings_is_over, c, BELONGINGS_MS);
    for (size_t i = 0; i < n; i++)
        mk_application_cancel(&c->hosts[i].application);
}

int society_belongings_ask(struct society_belongings *ret, const struct membership *m,
                           const struct mk_key *key, struct society_belongings_request request,
                           struct mk_arena *a)
{
    struct belongings_call call = {.arena = a};
    struct mk_buf application = {0};
    struct mk_network *net;

    if (mk_network_open(m->loop, &net, &(struct mk_network_options){0}, NULL) != 0)
        return MK_EUNREACHABLE;
    request.link = *mk_network_peer(net);
    request.author = key->peer;
    mk_sign_value(&society_belongings_request_type, &request, SOCIETY_BELONGINGS_TAG,
                  &m->charter->workspace, key);
    mk_buf_put_u8(&application, SOCIETY_BELONGINGS_PREFIX);
    mk_encode(&application, &society_belongings_request_type, &request);
    belongings_ask_all(&call, m, net, mk_buf_bytes(&application));
    mk_network_close(net);
    mk_loop_turn(m->loop, 0); /* tells the hosts that the links are closed */
    mk_buf_done(&application);
    if (call.answer == NULL)
        return MK_EUNREACHABLE;
    *ret = *call.answer;
    return 0;
}
