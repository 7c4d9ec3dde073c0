/* view.c - the gateway's copies of the board (tasks.h).
 *
 * A member's word on how far the surfaces have come only says how long to wait. One that says too
 * little gives an older certified state, and one that says too much costs half a timeout. */
#include "gateway/calls/member.h"
#include "gateway/calls/names.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/archived.h"
#include "gateway/tools/tasks/cards.h"
#include "gateway/tools/tasks/hints.h"
#include "gateway/tools/tasks/withheld.h"

#include <mosaik/consistency.h>

#include <string.h>

#define VIEW_RETRY_MS 1000u     /* after a query that nobody answered */
#define FAR_NS (40 * MK_MS)     /* a query that takes this long is worth skipping */
#define LIVE_NS (7 * MK_S)      /* members renew a followed head every 5 s */
#define NEAR_BYTES (128u << 10) /* of traces that are fetched only for the sake of a ref */
#define SEEN_MAX 64u
#define CITED_TRACE_MS 2000u /* that a message waits for a trace which it cites */

/* What the door keeps of the board. Calls that begin together share one query. */
struct door_board_state {
    struct door *door;
    struct mk_exec exec;
    uint64_t asked, answered; /* numbers of queries */
    uint64_t asked_ns;
    uint64_t
        query_ns; /* how long one takes; it rises slowly, so that load is not taken for distance */
    int status;   /* of the last that was answered */
    struct mk_fault fault;
    struct board_heads_v5 heads;
    enum board_query_tag asked_for; /* the newest query that the board was known to answer */
    bool overstated;                /* a read has waited for these heads in vain */

    struct door_cards backlog;
    struct mk_id seen[SEEN_MAX]; /* a ring of the tasks that calls have named */
    size_t n_seen;

    /* At revision 0. */
    struct mk_id of[2]; /* the commits from which the cards were made */
    struct board_card *cards;
    size_t n_cards;
    struct mk_arena arena;
};

/* What one call keeps of the board. */
struct view_call {
    uint64_t query; /* the number of the query that it waits for; 0: none */
    bool has_heads;
    struct board_heads_v5 heads; /* the answer to that query */
    uint64_t patience_ms; /* the age up to which the call waits for the copies to get there */
    bool has_index;
    uint64_t index;   /* that door_board_has_caught_up() waits for */
    bool unconfirmed; /* no query was sent for `heads` */
    bool must_ask;    /* it may not skip the next one */
    bool acted;       /* its command's outcome may replace the next query */
    bool lacks_cited;
    uint64_t cited_ms; /* the age up to which it waits for a cited trace */
};
DOOR_CALL_STATE(view_call, NULL)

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

static const struct mk_certificate *view_newest(const struct door_surface *s)
{
    return s->archive != NULL ? mk_archive_status(s->archive)->newest : NULL;
}

static void view_unfollow(struct door_surface *s)
{
    mk_archive_close(s->archive);
    s->archive = NULL;
}

/* --- how far the surfaces have come ----------------------------------------------------------- */

/* NULL: the query does not report that surface. */
static uint64_t *view_head_field(struct board_heads_v5 *heads, const struct door_surface *s)
{
#define HEAD(S, type, field)               \
    if (strcmp(s->spec.name, #field) == 0) \
        return _Generic(&heads->field, uint64_t * : &heads->field, default : NULL);
    BOARD_HEADS_V5_TABLE(HEAD, board_heads_v5)
#undef HEAD
    return NULL;
}

static uint64_t view_head_of(struct board_heads_v5 *heads, const struct door_surface *s)
{
    const uint64_t *index = view_head_field(heads, s);

    return index != NULL ? *index : 0;
}

static enum board_query_tag view_query_for(uint16_t revision)
{
    return revision >= 5   ? board_query_HeadsV5
           : revision >= 3 ? board_query_HeadsV3
                           : board_query_Heads;
}

static void view_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                          const struct mk_fault *fault)
{
    static const struct mk_type *const types[] = {[board_query_Heads] = &board_heads_type,
                                                  [board_query_HeadsV3] = &board_heads_v3_type,
                                                  [board_query_HeadsV5] = &board_heads_v5_type};
    struct door_board_state *s = mk_container_of(x, struct door_board_state, exec);
    const uint64_t took_ns = mk_now(s->door->loop) - s->asked_ns + 1;

    s->query_ns = s->query_ns == 0 ? took_ns : mk_min(took_ns, 2 * s->query_ns);
    s->answered = s->asked;
    s->overstated = false;
    s->status =
        mk_fault(&s->fault, status, "%s", fault != NULL ? fault->text : mk_strerror(status));
    s->heads = (struct board_heads_v5){0};
    if (status != 0 || mk_decode(&s->heads, types[s->asked_for], outcome->answer, NULL, NULL) != 0)
        s->heads = (struct board_heads_v5){0};
    /* The older query says nothing of the newer maps, so its number is asked once more. */
    if (view_query_for(s->heads.revision) > s->asked_for)
        s->answered = --s->asked;
    door_wake(s->door);
}

/* A member of the first release refuses the query. Other refusals show again in the copies. */
static bool view_was_heard(int status)
{
    return status == 0 || status == MK_EMALFORMED || status == MK_EREFUSED || status == MK_ERETIRED;
}

static void view_ask(const struct door_board *v, struct door_board_state *s)
{
    struct door_call *c = v->call;
    struct mk_bytes query = mk_encode_in(&c->arena, &board_query_type,
                                         &(struct board_query){view_query_for(s->heads.revision)});
    int rv;

    if (v->quiet && !view_was_heard(s->status) &&
        mk_now(c->door->loop) - s->asked_ns < VIEW_RETRY_MS * MK_MS)
        return;
    s->asked++;
    s->asked_for = view_query_for(s->heads.revision);
    s->asked_ns = mk_now(c->door->loop);
    rv = mk_query(v->traces->component->bond, &s->exec, query, MK_READ_LINEAR, c->door->timeout_ms);
    if (rv != 0)
        view_answered(&s->exec, rv, NULL, NULL);
}

void door_board_ask_again(struct door_call *c)
{
    view_call(c)->query = 0;
    view_call(c)->has_heads = view_call(c)->unconfirmed = false;
    view_call(c)->must_ask = true;
    mk_later(c->door->loop, &c->task);
}

void door_board_ask_newer(const struct door_board *v)
{
    const struct door_board_state *s = v->call->door->board;

    door_board_ask_again(v->call);
    if (v->revised && s->heads.traces > v->seq)
        view_call(v->call)->query = s->answered;
    else if (s->answered < s->asked)
        view_call(v->call)->query = s->asked;
}

void door_board_await_command(struct door_call *c)
{
    door_board_ask_again(c);
    view_call(c)->must_ask = false;
    view_call(c)->acted = true;
}

static void view_set_heads(struct door_call *c, const struct board_heads_v5 *heads)
{
    struct view_call *own = view_call(c);

    own->heads = *heads;
    own->patience_ms = c->elapsed_ms + c->door->timeout_ms / 2;
    own->has_heads = true;
}

/* A command that changed a card and its detail says how far their maps had come, as a query would.
 */
static void view_use_outcome(const struct door_board *v, const struct door_board_state *s)
{
    struct door_call *c = v->call;
    const struct mk_commit_ref *commits = (const void *)c->commits.p;
    struct board_heads_v5 heads = {s->heads.revision};

    for (size_t i = 0; c->status == 0 && i < c->commits.n / sizeof *commits; i++) {
        const struct door_surface *changed =
            door_surface_of(&c->door->catalog, &commits[i].surface);
        uint64_t *index = changed != NULL ? view_head_field(&heads, changed) : NULL;

        if (index != NULL)
            *index = mk_max(*index, commits[i].index);
    }
    if (heads.revision >= 3 && heads.traces > 0 && heads.backlog > 0 && heads.details > 0)
        view_set_heads(c, &heads);
}

/* Does the copy still receive certificates, and does it have this agent's own writes? */
static bool view_is_live(const struct door_board *v, unsigned surface)
{
    const struct door_surface *s = door_board_surface(v, surface);
    const struct mk_certificate *newest = view_newest(s);

    return newest != NULL && mk_archive_status(s->archive)->error == 0 &&
           mk_now(v->call->door->loop) - mk_archive_status(s->archive)->heard_ns < LIVE_NS &&
           mk_bond_expected(s->component->bond, &newest->head) <= newest->head.index;
}

void door_board_skip_query(struct door_call *c)
{
    const struct door_board v = {c, door_board_traces(c->door)};
    const struct door_board_state *s = c->door->board;
    struct view_call *own = view_call(c);

    if (v.traces == NULL || own->has_heads || own->query != 0 || own->must_ask ||
        !door_board_had_details(c->door) || s->query_ns < FAR_NS ||
        !view_is_live(&v, BOARD_BACKLOG) || !view_is_live(&v, BOARD_DETAILS) ||
        !view_is_live(&v, BOARD_TRACES))
        return;
    view_set_heads(c, &(struct board_heads_v5){s->heads.revision});
    own->unconfirmed = true;
}

bool door_board_confirm(struct door_call *c)
{
    if (!view_call(c)->unconfirmed)
        return true;
    door_board_ask_again(c);
    return false;
}

/* The answer to a query that was sent after the call began. */
static const struct board_heads_v5 *view_heads(const struct door_board *v,
                                               struct door_board_state *s)
{
    struct door_call *c = v->call;
    struct view_call *own = view_call(c);

    if (own->acted)
        view_use_outcome(v, s);
    own->acted = false;
    if (own->has_heads)
        return &own->heads;
    if (own->query == 0)
        own->query = s->asked + 1;
    if (s->answered < own->query) {
        if (s->answered == s->asked)
            view_ask(v, s);
        return NULL;
    }
    if (!view_was_heard(s->status)) {
        own->query = 0;
        if (!v->quiet)
            door_fail_by(c, v->traces->component, s->status, &s->fault);
        return NULL;
    }
    view_set_heads(c, &s->heads);
    return &own->heads;
}

static bool view_has(const struct door_board *v, struct door_surface *s, uint64_t from)
{
    const struct mk_archive_status *status;

    if (!v->quiet)
        return door_need_part(v->call, s, from);
    status = door_follow_part(v->call->door, s, from);
    if (status != NULL && status->error != 0 && status->error != MK_ERETIRED &&
        door_every(v->call, VIEW_RETRY_MS))
        view_unfollow(s); /* a refusal may pass */
    return door_has_part(s, from);
}

/* The version that the call still waits for, or 0. */
static uint64_t view_least(const struct door_board *v, const struct door_surface *s)
{
    struct view_call *own = view_call(v->call);

    return own->has_heads && door_before(v->call, own->patience_ms) ? view_head_of(&own->heads, s)
                                                                    : 0;
}

static bool view_has_current(const struct door_board *v, struct door_surface *s, uint64_t from)
{
    return view_has(v, s, from) && view_newest(s)->head.index >= view_least(v, s);
}

struct door_surface *door_board_need(const struct door_board *v, unsigned surface)
{
    struct door_surface *s = door_board_surface(v, surface);

    return view_has_current(v, s, s == v->traces && v->revised ? DOOR_HEAD : DOOR_WHOLE) ? s : NULL;
}

bool door_board_need_traces(const struct door_board *v, uint64_t from)
{
    return view_has_current(v, v->traces, from);
}

/* Programs of 0.2.0 know a task by the ref of its first trace. */
bool door_board_recall(const struct door_board *v, uint64_t seq)
{
    if (!view_has(v, v->traces, DOOR_HEAD))
        return false;
    if (!v->call->as_0_2 && mk_archive_extension_bytes(v->traces->archive, seq) > NEAR_BYTES)
        return true;
    return view_has(v, v->traces, seq);
}

/* The index is certified, and whoever uses the ref verifies its hash. So a host that lies can only
 * make it invalid. Hosts of 0.4.0 and earlier refuse the query, and then the traces are fetched. */
json_t *door_board_trace_ref(const struct door_board *v, uint64_t seq)
{
    struct door_board *view = v->copy.arg;
    struct board_batch commit = {0};
    int rv;

    if (seq == 0)
        return NULL;
    if (door_has_part(v->traces, seq))
        return door_ref_at(v->traces, seq);
    rv = door_board_hint(v, &commit, &(struct board_query){board_query_Commit, .u.commit = seq}, 0);
    if (rv == MK_ENOTSUP && view_has(v, v->traces, seq))
        return door_ref_at(v->traces, seq);
    view->pending += rv != 0;
    return rv == 0 && commit.n > 0 ? door_ref(v->traces->name, seq, &commit.v[0]) : NULL;
}

bool door_board_is_current(const struct door_board *v)
{
    static const unsigned surfaces[] = {BOARD_TRACES, BOARD_BACKLOG, BOARD_DETAILS};
    struct view_call *own = view_call(v->call);

    if (!own->has_heads || own->unconfirmed || (v->revised && own->heads.revision == 0))
        return false;
    for (size_t i = 0; i < MK_COUNT(surfaces); i++) {
        struct door_surface *s = door_board_surface(v, surfaces[i]);
        const uint64_t index = view_head_of(&own->heads, s);

        if (index > 0 && (!view_has(v, s, DOOR_HEAD) || view_newest(s)->head.index < index))
            return false;
    }
    return true;
}

bool door_board_has_caught_up(struct door_call *c, const struct door_surface *s)
{
    struct door_board_state *state = c->door->board;
    const struct door_surface *traces = door_board_traces(c->door);
    bool behind;

    if (state == NULL || state->overstated || door_extra(c, "held") != NULL || traces == NULL ||
        s->component != traces->component)
        return true;
    /* The call keeps its first number, or it would chase the heads that other calls hear. */
    if (!view_call(c)->has_index)
        view_call(c)->index = view_head_of(&state->heads, s);
    view_call(c)->has_index = true;
    behind = view_newest(s)->head.index < view_call(c)->index;
    if (behind && door_before(c, c->door->timeout_ms / 2))
        return false;
    state->overstated = behind;
    return true;
}

/* --- the copies ------------------------------------------------------------------------------- */

static bool view_backlog(struct door_board *v, struct door_board_state *s)
{
    const struct door_surface *backlog = door_board_need(v, BOARD_BACKLOG);
    const struct door_surface *details = v->has_details ? door_board_need(v, BOARD_DETAILS) : NULL;

    if (backlog == NULL || (v->has_details && details == NULL))
        return false;
    door_cards_follow(&s->backlog, backlog->archive, details != NULL ? details->archive : NULL);
    v->copy.cards = s->backlog.cards;
    v->copy.briefs = s->backlog.briefs;
    v->copy.n = s->backlog.n;
    return true;
}

/* The cards are made again only when their sources have changed. */
static bool view_first_cards(struct door_board *v, struct door_board_state *s)
{
    struct door_surface *map = door_board_need(v, BOARD_TASKS);
    struct door_surface *also = door_board_need(v, BOARD_TRACES);

    if (map == NULL || also == NULL)
        return false;
    if (!mk_id_eq(&s->of[0], &view_newest(map)->head.commit) ||
        !mk_id_eq(&s->of[1], &view_newest(also)->head.commit)) {
        s->of[0] = view_newest(map)->head.commit;
        s->of[1] = view_newest(also)->head.commit;
        mk_arena_done(&s->arena);
        s->cards = door_board_first_cards(&s->n_cards, map, also, &s->arena);
        board_sort_cards(s->cards, s->n_cards);
    }
    v->copy.cards = s->cards;
    v->copy.n = s->n_cards;
    return true;
}

/* A list walks through `finished`, which would take a round trip for each task. */
static int view_get(void *arg, unsigned surface, struct mk_bytes key, struct mk_bytes *ret)
{
    struct door_board *v = arg;
    const bool walks = !v->light && (surface == BOARD_FINISHED || surface == BOARD_TALLIES);
    struct door_surface *s;
    int rv = MK_ESTALE;

    if (!v->revised || (surface >= BOARD_DETAILS && !v->has_details) ||
        (surface >= BOARD_SEGMENTS && !v->has_archive))
        return MK_ENOTFOUND;
    if (door_archived_serve(v, surface, key, ret, &rv))
        return rv;
    if (v->maps[surface] == NULL) {
        s = door_board_surface(v, surface);
        v->maps[surface] = view_has(v, s, walks ? DOOR_WHOLE : DOOR_HEAD) ? s : NULL;
        v->least[surface] = view_least(v, s);
    } else {
        s = v->maps[surface];
    }
    if (walks ? door_has_part(s, DOOR_WHOLE) || view_has(v, s, DOOR_WHOLE) : s->archive != NULL)
        rv = mk_archive_lookup(s->archive, ret, key, v->least[surface]);
    if (v->maps[surface] == NULL)
        rv = MK_ESTALE;
    v->pending += rv == MK_ESTALE;
    return rv;
}

static struct door_board_state *view_state(struct door *d)
{
    if (d->board == NULL) {
        d->board = mk_alloc(sizeof *d->board);
        *d->board = (struct door_board_state){.door = d, .exec.cb = view_answered};
    }
    return d->board;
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
    for (size_t i = 0; i < mk_min(s->n_seen, SEEN_MAX); i++) {
        if (memcmp(&s->seen[i], prefix, bytes) == 0) {
            *ret = s->seen[i];
            return true;
        }
    }
    return false;
}

static void view_note_seen(struct door_board_state *s, const struct mk_id *id)
{
    for (size_t i = 0; i < mk_min(s->n_seen, SEEN_MAX); i++) {
        if (mk_id_eq(&s->seen[i], id))
            return;
    }
    s->seen[s->n_seen++ % SEEN_MAX] = *id;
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

static void view_begin(struct door_board *v, uint16_t revision)
{
    static const struct board_brief none; /* with briefs, `get` reads the cards and details */

    v->terms = v->traces->component->organism->content;
    v->has_details = revision >= 3;
    v->has_roles = revision >= 4;
    v->has_archive = revision >= 5;
    v->light = v->light && v->has_details;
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
    struct door_board v = {c, traces, .revised = true, .quiet = true, .light = true};
    const struct board_card *card;
    struct mk_id id;

    if (!door_board_guess(&v, &id, mk_str_trim(web_get_str(c->arguments, "task"))) ||
        !door_board_had_details(c->door))
        return;
    view_begin(&v, c->door->board->heads.revision);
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
    if (!door_member_has_renewed(c)) /* a refused query would look like a board of revision 0 */
        return false;
    backlog = door_board_surface(v, BOARD_BACKLOG);
    tasks = door_board_surface(v, BOARD_TASKS);
    if (door_follow_part(c->door, v->traces, DOOR_HEAD) == NULL)
        return view_has(v, v->traces, DOOR_HEAD);
    if (view_state(c->door)->answered == 0 && !v->light)
        door_follow(c->door, backlog);
    heads = view_heads(v, c->door->board);
    if (heads == NULL && v->light && c->result == NULL)
        view_prefetch(c, v->traces);
    if (!door_need_names(c) || heads == NULL)
        return false;
    v->revised = heads->revision > 0 || view_newest(backlog) != NULL;
    if (!v->revised && backlog->archive != NULL && mk_archive_status(backlog->archive)->error != 0)
        view_unfollow(backlog); /* or the refusal of a released member would outlast its upgrade */
    view_begin(v, heads->revision);
    if (!v->light &&
        !(v->revised ? view_backlog(v, c->door->board) : view_first_cards(v, c->door->board)))
        return false;
    /* Whoever takes the copy of `tasks` as it is finds there what an act has done. */
    if (tasks->archive != NULL && !view_has_current(v, tasks, DOOR_HEAD))
        return false;
    v->seq = v->revised ? heads->traces : view_newest(v->traces)->head.index;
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
    mk_arena_done(&d->board->arena);
    mk_free(d->board);
}

uint16_t door_board_last_revision(const struct door *d)
{
    return d->board != NULL ? d->board->heads.revision : 0;
}

void door_board_note_revision(struct door *d, uint16_t revision)
{
    if (door_board_last_revision(d) == 0)
        view_state(d)->heads.revision = revision;
}

bool door_board_had_details(const struct door *d)
{
    return d->board != NULL && d->board->heads.revision >= 3;
}

bool door_board_need_details(const struct door_board *v, const char *what)
{
    if (v->has_details)
        return true;
    door_fail(v->call, "refused",
              "%s: the board offers that once all of its hosts are upgraded from 0.3.0 or earlier",
              what);
    door_advise(
        v->call,
        "Continue without it, and tell your owner. coalition_say can carry a note meanwhile.");
    return false;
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

    return v->traces->archive != NULL && mk_archive_item(v->traces->archive, seq, &item, NULL) &&
           mk_decode(ret, &board_trace_type, item, &v->call->arena, NULL) == 0;
}

/* --- citations -------------------------------------------------------------------------------- */

/* A citation points to a trace, so a task stands for one of its own. NULL: failed or waits. */
static json_t *view_ref_of(struct door_call *c, json_t *name)
{
    const struct board_card *card = NULL;
    struct door_board v;
    json_t *ref;

    if (!door_board_light_view(&v, c) || v.traces == NULL ||
        !door_board_find(&v, &card, "cites", name) || card == NULL ||
        !door_board_need_traces(&v, card->posted))
        return NULL;
    ref = door_ref_at(v.traces, card->posted);
    if (ref == NULL)
        ref = door_ref_at(v.traces,
                          mk_max(card->claimed, board_copy_detail(&v.copy, &card->id).updated));
    if (ref == NULL)
        door_fail(
            c, "not_found",
            "cites: that task has no recent event to cite; add a note with coalition_update_task");
    return ref;
}

bool door_cites_with_tasks(struct door_call *c, struct voice_cites *ret,
                           const struct door_found *first)
{
    json_t *refs = json_copy(json_object_get(c->arguments, "cites"));
    bool found = true;

    for (size_t i = 0; found && i < json_array_size(refs); i++) {
        json_t *name = json_array_get(refs, i);

        if (door_board_traces(c->door) != NULL &&
            board_name_parse(&(struct mk_id){{0}}, &(unsigned){0}, web_str(name)))
            found = json_array_set_new(refs, i, view_ref_of(c, name)) == 0;
    }
    found = found && door_cites(c, ret, first, refs);
    json_decref(refs);
    return found;
}

/* Only `wait` shows the names, so only it fetches older traces for them. */
static bool view_cited_task(const struct door_board *v, struct mk_id *ret, uint64_t seq)
{
    struct board_trace trace;

    if (door_board_trace(v, &trace, seq)) {
        *ret = trace.task;
        return true;
    }
    for (size_t i = 0; seq > 0 && i < v->copy.n; i++) {
        if (v->copy.cards[i].posted == seq || v->copy.cards[i].claimed == seq) {
            *ret = v->copy.cards[i].id;
            return true;
        }
    }
    if (v->call->tool == &door_wait && seq > 0 && !view_has(v, v->traces, seq))
        view_call(v->call)->lacks_cited = true;
    return false;
}

json_t *door_tasks_cited(struct door_call *c, struct voice_cites cites)
{
    struct door_board v = {c, door_board_traces(c->door), .quiet = true};
    json_t *names = NULL;
    struct mk_id task;

    if (v.traces == NULL || view_newest(v.traces) == NULL)
        return NULL;
    v.copy =
        (struct board_copy){view_state(c->door)->backlog.cards, view_state(c->door)->backlog.n};
    for (size_t i = 0; i < cites.n; i++) {
        if (!mk_id_eq(&cites.v[i].surface, &v.traces->id) ||
            !view_cited_task(&v, &task, cites.v[i].clock))
            continue;
        names = names != NULL ? names : json_array();
        json_array_append_new(names, door_task_name_of(&v, &task));
    }
    return names;
}

bool door_tasks_cited_are_coming(struct door_call *c)
{
    struct view_call *own = view_call(c);
    const bool lacks = own->lacks_cited;

    own->lacks_cited = false;
    if (lacks && own->cited_ms == 0)
        own->cited_ms = c->elapsed_ms + mk_min(CITED_TRACE_MS, c->timeout_ms / 2);
    return lacks && door_before(c, own->cited_ms);
}
