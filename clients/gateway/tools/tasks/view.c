/* view.c - the gateway's copies of the board, as one step sees them (tasks.h). */
#include "board/claim.h"
#include "gateway/calls/member.h"
#include "gateway/calls/names.h"
#include "gateway/calls/outage.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/archived.h"
#include "gateway/tools/tasks/hints.h"
#include "gateway/tools/tasks/view.h"
#include "gateway/tools/tasks/withheld.h"

#include <string.h>

#define NEAR_BYTES (128u << 10) /* of traces that are fetched only for the sake of a ref */

struct door_surface *door_board_traces(const struct door *d)
{
    struct door_surface *s = door_surface_like(&d->catalog, NULL, &board_surfaces[BOARD_TRACES]);

    return s != NULL && s->component->organism->service == &board_service ? s : NULL;
}

struct door_surface *door_board_surface(const struct door_board *v, unsigned surface)
{
    return door_surface_like(&v->call->door->catalog, v->traces->component,
                             &board_surfaces_v5[surface]);
}

bool door_board_has(const struct door_board *v, struct door_surface *s, uint64_t from)
{
    const struct mk_archive_status *status;

    /* Offline, old traces only leave a ref out, so they do not make an answer older. */
    if (v->call->offline && s == v->traces)
        return door_follow_part(v->call->door, s, from) != NULL && door_has_part(s, from);
    if (!v->quiet || v->call->offline)
        return door_need_part(v->call, s, from);
    status = door_follow_part(v->call->door, s, from);
    if (status != NULL && status->error != 0 && status->error != MK_ERETIRED &&
        door_every(v->call, DOOR_BOARD_RETRY_MS))
        door_unfollow(s); /* a refusal may pass */
    return door_has_part(s, from);
}

static bool view_has_current(const struct door_board *v, struct door_surface *s, uint64_t from)
{
    return door_board_has(v, s, from) && door_board_newest(s)->head.index >= door_board_least(v, s);
}

struct door_surface *door_board_need(const struct door_board *v, unsigned surface)
{
    struct door_surface *s = door_board_surface(v, surface);

    return view_has_current(v, s, s == v->traces ? DOOR_HEAD : DOOR_WHOLE) ? s : NULL;
}

bool door_board_need_traces(const struct door_board *v, uint64_t from)
{
    return view_has_current(v, v->traces, from);
}

bool door_board_recall(const struct door_board *v, uint64_t seq)
{
    if (!door_board_has(v, v->traces, DOOR_HEAD))
        return false;
    if (mk_archive_extension_bytes(v->traces->archive, seq) > NEAR_BYTES)
        return true;
    return door_board_has(v, v->traces, seq);
}

/* The index is certified, and whoever uses the ref verifies its hash. So a host that lies can only
 * make it invalid. If no host answers, the traces are fetched. */
json_t *door_board_trace_ref(const struct door_board *v, uint64_t seq)
{
    struct door_board *view = v->copy.arg;
    struct board_batch commit = {0};
    int rv;

    if (seq == 0)
        return NULL;
    if (door_has_part(v->traces, seq))
        return door_ref_at(v->traces, seq);
    if (v->call->offline)
        return NULL;
    rv = door_board_hint(v, &commit, &(struct board_query){board_query_Commit, .u.commit = seq}, 0);
    if (rv == MK_ENOTSUP && door_board_has(v, v->traces, seq))
        return door_ref_at(v->traces, seq);
    view->pending += rv != 0;
    return rv == 0 && commit.n > 0 ? door_ref(v->traces->name, seq, &commit.v[0]) : NULL;
}

/* --- the copies ------------------------------------------------------------------------------- */

static bool view_backlog(struct door_board *v, struct door_board_state *s)
{
    const struct door_surface *backlog = door_board_need(v, BOARD_BACKLOG);
    const struct door_surface *details = door_board_need(v, BOARD_DETAILS);

    if (backlog == NULL || details == NULL)
        return false;
    door_cards_follow(&s->backlog, backlog->archive, details->archive);
    v->copy.cards = s->backlog.cards;
    v->copy.briefs = s->backlog.briefs;
    v->copy.n = s->backlog.n;
    return true;
}

static const struct mk_opt_blob *view_in_context(const struct door_board *v, unsigned surface,
                                                 struct mk_bytes key)
{
    for (size_t i = 0; v->context != NULL && i < v->context->entries.n; i++) {
        const struct board_map_entry *e = &v->context->entries.v[i];

        if (e->surface == surface && mk_bytes_eq(e->key, key))
            return &e->value;
    }
    return NULL;
}

/* A list walks through `finished`, which would take a round trip for each task. The tallies are
 * small, and only a whole copy is stored. */
static int view_get(void *arg, unsigned surface, struct mk_bytes key, struct mk_bytes *ret)
{
    struct door_board *v = arg;
    const bool walks = !v->light && (surface == BOARD_FINISHED || surface == BOARD_TALLIES ||
                                     surface == BOARD_ARCHIVE_TALLIES);
    const struct mk_opt_blob *known = view_in_context(v, surface, key);
    struct door_surface *s;
    int rv = MK_ESTALE;

    if (door_archived_serve(v, surface, key, ret, &rv))
        return rv;
    if (known != NULL) {
        *ret = known->v;
        return known->some ? 0 : MK_ENOTFOUND;
    }
    if (v->maps[surface] == NULL) {
        s = door_board_surface(v, surface);
        v->maps[surface] = door_board_has(v, s, walks ? DOOR_WHOLE : DOOR_HEAD) ? s : NULL;
        v->least[surface] = door_board_least(v, s);
    } else {
        s = v->maps[surface];
    }
    if (walks ? door_has_part(s, DOOR_WHOLE) || door_board_has(v, s, DOOR_WHOLE)
              : s->archive != NULL)
        rv = mk_archive_lookup(s->archive, ret, key, v->least[surface]);
    if (v->maps[surface] == NULL)
        rv = MK_ESTALE;
    v->pending += rv == MK_ESTALE;
    return rv;
}

/* --- single tasks ----------------------------------------------------------------------------- */

bool door_board_has_seen(const struct door *d, struct mk_id *ret, const struct mk_id *prefix,
                         unsigned bytes)
{
    const struct door_board_state *s = d->board;

    for (size_t i = 0; i < s->backlog.n; i++) {
        if (s->backlog.cards[i].name_bytes == bytes &&
            memcmp(&s->backlog.cards[i].id, prefix, bytes) == 0) {
            *ret = s->backlog.cards[i].id;
            return true;
        }
    }
    for (size_t i = 0; i < mk_min(s->n_seen, DOOR_SEEN_MAX); i++) {
        if (memcmp(&s->seen[i], prefix, bytes) == 0) {
            *ret = s->seen[i];
            return true;
        }
    }
    return false;
}

static void view_note_seen(struct door_board_state *s, const struct mk_id *id)
{
    for (size_t i = 0; i < mk_min(s->n_seen, DOOR_SEEN_MAX); i++) {
        if (mk_id_eq(&s->seen[i], id))
            return;
    }
    s->seen[s->n_seen++ % DOOR_SEEN_MAX] = *id;
}

int door_board_card_by_id(struct door_board *v, const struct board_card **ret,
                          const struct mk_id *id)
{
    const unsigned pending = v->pending;
    const bool light = v->light;
    int rv;

    v->light = true; /* so that `finished` is not copied */
    rv = board_copy_find(&v->copy, ret, id, sizeof *id);
    v->light = light;
    board_copy_detail(&v->copy, id);
    if (v->pending > pending)
        return MK_ESTALE;
    if (rv == 0)
        view_note_seen(v->call->door->board, id);
    return rv;
}

/* --- opening ---------------------------------------------------------------------------------- */

static void view_begin(struct door_board *v)
{
    static const struct board_brief none; /* with briefs, `get` reads the cards and details */

    v->terms = v->traces->component->organism->content;
    v->copy = (struct board_copy){.now_ms = door_time_ms(v->traces),
                                  .get = view_get,
                                  .arg = v,
                                  .arena = &v->call->arena,
                                  .briefs = v->light ? &none : NULL};
    door_withheld_begin(v);
}

/* The look-ups travel with the query. Their answers are then kept current by the maps' changes. */
static void view_prefetch(struct door_call *c, struct door_surface *traces)
{
    struct door_board v = {c, traces, .quiet = true, .light = true};
    const struct board_card *card;
    struct mk_id id;

    if (!door_board_guess(&v, &id, mk_str_trim(web_get_str(c->arguments, "task"))) ||
        door_board_last_revision(c->door) == 0)
        return;
    view_begin(&v);
    if (door_board_card_by_id(&v, &card, &id) == 0 && c->tool == &door_tasks)
        door_task_prefetch(&v, card);
}

bool door_board_widen(struct door_board *v)
{
    if (!v->light)
        return true;
    v->light = false;
    return view_backlog(v, v->call->door->board) && door_board_find_held_back(v);
}

static bool view_open(struct door_board *v)
{
    struct door_call *c = v->call;
    struct door_surface *backlog, *tasks;
    const struct board_heads_v5 *heads;

    if (v->traces == NULL)
        return !v->quiet && door_fail(c, "not_found", "the coalition has no board");
    if (!door_member_has_renewed(c))
        return false;
    backlog = door_board_surface(v, BOARD_BACKLOG);
    tasks = door_board_surface(v, BOARD_TASKS);
    if (door_follow_part(c->door, v->traces, DOOR_HEAD) == NULL)
        return door_board_has(v, v->traces, DOOR_HEAD);
    if (door_board_state(c->door)->answered == 0 && !v->light)
        door_follow(c->door, backlog);
    heads = door_board_heads(v, c->door->board);
    if (heads == NULL && v->light && c->result == NULL && !c->offline)
        view_prefetch(c, v->traces);
    if (!door_need_names(c) || heads == NULL)
        return false;
    /* A retired board refuses the query, but can be read. Any other refusal shows here too. */
    if (heads->revision == 0 && !door_board_has(v, v->traces, DOOR_HEAD))
        return false;
    view_begin(v);
    if (c->offline && door_board_has(v, backlog, DOOR_HEAD))
        v->copy.now_ms = door_time_ms(backlog);
    if (!v->light && !view_backlog(v, c->door->board))
        return false;
    /* Whoever takes the copy of `tasks` as it is finds there what an act has done. */
    if (tasks->archive != NULL && !c->offline && !view_has_current(v, tasks, DOOR_HEAD))
        return false;
    v->seq = heads->revision > 0 ? heads->traces : door_board_newest(v->traces)->head.index;
    return door_board_find_held_back(v);
}

bool door_board_view(struct door_board *ret, struct door_call *c)
{
    *ret = (struct door_board){c, door_board_traces(c->door)};
    return view_open(ret);
}

bool door_board_peek(struct door_board *ret, struct door_call *c)
{
    *ret = (struct door_board){c, door_board_traces(c->door), .quiet = true};
    return view_open(ret);
}

bool door_board_light_view(struct door_board *ret, struct door_call *c)
{
    *ret = (struct door_board){c, door_board_traces(c->door), .light = true};
    return view_open(ret);
}

bool door_board_light_peek(struct door_board *ret, struct door_call *c)
{
    *ret = (struct door_board){c, door_board_traces(c->door), .quiet = true, .light = true};
    return view_open(ret);
}

void door_board_close(struct door *d)
{
    if (d->board == NULL)
        return;
    door_cards_done(&d->board->backlog);
    mk_free(d->board);
}

bool door_board_list(struct door_board *v, struct board_page *ret, const struct board_filter *f)
{
    int rv;

    if (!door_board_widen(v))
        return false;
    if (f->query.n > 0)
        return door_board_search(v, ret, f);
    rv = door_list_with_archive(v, ret, f);
    return rv == MK_EINVALID ? door_fail(v->call, "argument", "after: `next` of the last answer")
                             : rv == 0;
}

bool door_board_trace(const struct door_board *v, struct board_trace *ret, uint64_t seq)
{
    struct mk_bytes item;

    if (v->traces->archive != NULL && mk_archive_is_erased(v->traces->archive, seq)) {
        *ret = (struct board_trace){seq, .event.tag = board_event_Marked};
        return true;
    }
    return v->traces->archive != NULL && mk_archive_item(v->traces->archive, seq, &item, NULL) &&
           mk_decode(ret, &board_trace_type, item, &v->call->arena, NULL) == 0;
}
