/* held_back.c - which tasks a removal holds back (tasks.h).
 *
 * It follows from the member list and the tasks' timelines, so the board stores nothing for it.
 * board/offers.c applies the same rule to the keys that a ClaimNext names. */
#include "gateway/calls/member_list.h"
#include "gateway/tools/tasks/tasks.h"

#include <internal/libc.h>

#include <stdlib.h>
#include <string.h>

/* The board may date a command a moment late, and its clock is not the workspace's. So what it
 * dates this soon after a removal counts as earlier. */
#define HELD_BACK_MARGIN_S 1u

static int held_back_compare(const void *x, const void *y)
{
    return memcmp(x, y, sizeof(struct mk_id));
}

/* A member that returns with a new key inherits its tasks, including those of a stolen key. */
static size_t held_back_authors(struct mk_buf *out, const struct membership_list *l)
{
    for (const struct membership_record *x = l->v; x < l->v + l->n; x++) {
        const struct mk_peer *heir;
        struct board_removed author = {x->peer.v, x->ended_s + HELD_BACK_MARGIN_S};

        if (!x->details.removal.hold_tasks || !x->peer.some)
            continue;
        author.is_back = membership_list_of(l, &author.peer) != x;
        mk_buf_put(out, &author, sizeof author);
        heir = membership_list_heir(l, &x->peer.v);
        if (heir != NULL)
            mk_buf_put(out, &(struct board_removed){*heir, author.removed_s, true}, sizeof author);
    }
    return out->n / sizeof(struct board_removed);
}

/* When the task's author was last removed with that option; 0: the task is not held back. */
static uint64_t held_back_since(const struct door_board *v, const struct board_card *card,
                                const struct board_removed *authors, size_t n)
{
    uint64_t since_s = 0;

    for (const struct board_removed *a = authors; a < authors + n; a++) {
        if (mk_peer_eq(&a->peer, &card->author) &&
            (!a->is_back ||
             board_copy_detail(&v->copy, &card->id).created_ms / 1000 <= a->removed_s))
            since_s = mk_max(since_s, a->removed_s);
    }
    return since_s;
}

/* A host's key does not count, since the hosts edit tasks when they evict an assignee. */
static bool held_back_is_releaser(const struct membership_list *l,
                                  const struct membership_record *x, uint64_t now_s)
{
    return x != NULL && !x->host && membership_record_admits(x, now_s) &&
           (x->details.role == membership_role_Editor ||
            membership_list_acts_as_admin(l, x, now_s));
}

static bool held_back_may_release(const struct membership_list *l, const struct mk_peer *peer,
                                  uint64_t now_s)
{
    const struct membership_record *x = membership_list_of(l, peer);

    return x != NULL && held_back_is_releaser(l, membership_list_current(l, &x->identity), now_s);
}

/* MK_ESTALE: the timeline is still on its way. */
static int held_back_is_released(const struct door_board *v, bool *ret,
                                 const struct board_card *card, uint64_t since_s)
{
    const struct membership_list *l = door_member_list_all(v->call->door);
    const unsigned pending = v->pending;

    *ret = false;
    for (uint32_t i = board_copy_detail(&v->copy, &card->id).records; i > 0 && !*ret; i--) {
        const struct board_record *r = door_task_record(v, &card->id, i - 1);

        if (r == NULL)
            return v->pending > pending ? MK_ESTALE : 0;
        if (r->at_ms / 1000 <= since_s)
            break;
        *ret = r->kind.tag == board_kind_Edited &&
               held_back_may_release(l, &r->by, v->copy.now_ms / 1000);
    }
    return 0;
}

static int held_back_check(const struct door_board *v, bool *ret, const struct board_card *card,
                           const struct mk_buf *authors)
{
    const uint64_t since_s = card->stage.tag != board_stage_Cancelled
                                 ? held_back_since(v, card, (const void *)authors->p,
                                                   authors->n / sizeof(struct board_removed))
                                 : 0;
    bool released = since_s == 0;
    const int rv = released ? 0 : held_back_is_released(v, &released, card, since_s);

    *ret = !released;
    return rv;
}

bool door_board_find_held_back(struct door_board *v)
{
    struct mk_buf authors = {0}, ids = {0};
    const size_t n = held_back_authors(&authors, door_member_list_all(v->call->door));
    int rv = 0;

    for (size_t i = 0; n > 0 && i < v->copy.n; i++) {
        const struct board_card *card = &v->copy.cards[i];
        bool held;

        if (held_back_check(v, &held, card, &authors) != 0)
            rv = MK_ESTALE;
        if (held)
            mk_buf_put(&ids, &card->id, sizeof card->id);
    }
    v->held_back.n = ids.n / sizeof(struct mk_id);
    if (v->held_back.n > 0) {
        mk_sort(ids.p, v->held_back.n, sizeof(struct mk_id), held_back_compare);
        v->held_back.v = mk_arena_copy(&v->call->arena, ids.p, ids.n);
    }
    mk_buf_done(&ids);
    mk_buf_done(&authors);
    return rv == 0;
}

bool door_task_is_held_back(const struct door_board *v, const struct board_card *card)
{
    struct mk_buf authors = {0};
    bool held = false;

    if (v->light) {
        if (card->stage.tag != board_stage_Done &&
            held_back_authors(&authors, door_member_list_all(v->call->door)) > 0)
            held_back_check(v, &held, card, &authors);
        mk_buf_done(&authors);
        return held;
    }
    return v->held_back.n > 0 && bsearch(&card->id, v->held_back.v, v->held_back.n, sizeof card->id,
                                         held_back_compare) != NULL;
}

struct board_copy door_board_without_held_back(const struct door_board *v)
{
    struct board_copy copy = v->copy;
    struct board_brief *briefs;

    if (v->held_back.n == 0)
        return copy;
    copy.briefs = briefs = mk_arena_copy(&v->call->arena, copy.briefs, copy.n * sizeof *briefs);
    for (size_t i = 0; i < copy.n; i++) {
        if (door_task_is_held_back(v, &copy.cards[i]))
            briefs[i].stage = board_stage_Blocked;
    }
    return copy;
}

/* Every key that an editor or an admin has had. */
static void held_back_releasers(struct mk_buf *out, const struct membership_list *l, uint64_t now_s)
{
    for (const struct membership_record *x = l->v; x < l->v + l->n; x++) {
        if (!held_back_is_releaser(l, x, now_s))
            continue;
        for (const struct membership_record *y = l->v; y < l->v + l->n; y++) {
            if (y->peer.some && mk_id_eq(&y->identity, &x->identity) &&
                held_back_may_release(l, &y->peer.v, now_s))
                mk_buf_put(out, &y->peer.v, sizeof y->peer.v);
        }
    }
}

bool door_board_match_held_back(struct door_call *c, struct board_match *io)
{
    const struct membership_list *l = door_member_list_all(c->door);
    struct mk_buf authors = {0}, releasers = {0};

    io->removed.n = held_back_authors(&authors, l);
    if (io->removed.n > 0) {
        held_back_releasers(&releasers, l, door_time_ms(door_board_traces(c->door)) / 1000);
        io->removed.v = mk_arena_copy(&c->arena, authors.p, authors.n);
    }
    io->releasers.n = releasers.n / sizeof(struct mk_peer);
    if (io->releasers.n > 0)
        io->releasers.v = mk_arena_copy(&c->arena, releasers.p, releasers.n);
    mk_buf_done(&authors);
    mk_buf_done(&releasers);
    return io->removed.n <= BOARD_REMOVED_MAX && io->releasers.n <= BOARD_REMOVED_MAX;
}
