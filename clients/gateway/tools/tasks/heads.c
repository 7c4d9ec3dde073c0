/* heads.c - asks the board how far its surfaces have come (tasks.h).
 *
 * A member's answer only says how long to wait. One that says too little gives an older certified
 * state, and one that says too much costs half a timeout. */
#include "gateway/calls/outage.h"
#include "gateway/directory/kept.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/view.h"

#include <mosaik/consistency.h>

#include <string.h>

#define FAR_NS (40 * MK_MS) /* a query that takes this long is worth skipping */
#define LIVE_NS (7 * MK_S)  /* members renew a followed head every 5 s */
#define HEADS_KEPT "board"

/* What one call keeps of the board. */
struct heads_call {
    uint64_t query; /* the number of the query that it waits for; 0: none */
    bool has_heads;
    struct board_heads_v5 heads; /* the answer to that query */
    uint64_t patience_ms; /* the age up to which the call waits for the copies to get there */
    bool has_index;
    uint64_t index;   /* that door_board_has_caught_up() waits for */
    bool unconfirmed; /* no query was sent for `heads` */
    bool must_ask;    /* it may not skip the next one */
    bool acted;       /* its command's outcome may replace the next query */
};
DOOR_CALL_STATE(heads_call, NULL)

/* NULL: the query does not report that surface. */
static uint64_t *heads_field(struct board_heads_v5 *heads, const struct door_surface *s)
{
#define HEAD(S, type, field)               \
    if (strcmp(s->spec.name, #field) == 0) \
        return _Generic(&heads->field, uint64_t *: &heads->field, default: NULL);
    BOARD_HEADS_V5_TABLE(HEAD, board_heads_v5)
#undef HEAD
    return NULL;
}

static uint64_t heads_of(struct board_heads_v5 *heads, const struct door_surface *s)
{
    const uint64_t *index = heads_field(heads, s);

    return index != NULL ? *index : 0;
}

/* --- the last heads, for reading offline ------------------------------------------------------ */

static const struct board_heads_v5 *heads_kept(struct door_board_state *s)
{
    json_t *kept = s->has_read_kept ? NULL : door_kept_read(s->door, HEADS_KEPT);

    s->has_read_kept = true;
    if (kept == NULL)
        return &s->kept;
#define HEAD(S, type, field) s->kept.field = web_get_number(kept, #field);
    BOARD_HEADS_V5_TABLE(HEAD, board_heads_v5)
#undef HEAD
    json_decref(kept);
    return &s->kept;
}

void door_board_keep_heads(struct door *d)
{
    struct door_board_state *s = d->board;
    json_t *kept;

    if (s == NULL || s->known.revision == 0 ||
        (s->known.revision == heads_kept(s)->revision && s->known.traces == s->kept.traces))
        return;
    kept = json_object();
#define HEAD(S, type, field) web_set_number(kept, #field, s->known.field);
    BOARD_HEADS_V5_TABLE(HEAD, board_heads_v5)
#undef HEAD
    door_kept_write(d, HEADS_KEPT, kept);
    json_decref(kept);
    s->kept = s->known;
}

static void heads_note_known(struct door_board_state *s)
{
    s->known = s->heads;
    if (s->known.revision != heads_kept(s)->revision)
        door_board_keep_heads(s->door);
}

/* Has each copy that is here come that far? */
static bool heads_are_reached(struct door *d, struct board_heads_v5 *heads)
{
    const struct door_component *board = door_board_traces(d)->component;

    for (const struct door_surface *s = d->catalog.surfaces; s != NULL; s = s->next) {
        if (s->component == board && door_board_newest(s) != NULL &&
            door_board_newest(s)->head.index < heads_of(heads, s))
            return false;
    }
    return true;
}

bool door_board_is_settled(struct door *d)
{
    struct board_heads_v5 *known = &door_board_state(d)->known;
    const struct mk_certificate *traces = door_board_newest(door_board_traces(d));

    return traces != NULL && traces->head.index == known->traces && heads_are_reached(d, known);
}

/* `wait` moves its cursor up to `traces`, so it gets only heads that all of its copies have
 * reached. NULL: no host has ever named the revision, so a list might lack the archive. */
static const struct board_heads_v5 *heads_offline(const struct door_board *v,
                                                  struct door_board_state *s)
{
    static const unsigned of_news[] = {BOARD_TRACES,  BOARD_BACKLOG, BOARD_FINISHED,
                                       BOARD_TALLIES, BOARD_DETAILS, BOARD_TIMELINE};
    struct board_heads_v5 *last = s->known.revision > 0 ? &s->known : &s->kept;

    heads_kept(s);
    if (last->revision == 0 || v->call->tool != &door_wait)
        return last->revision > 0 ? last : NULL;
    for (size_t i = 0; i < MK_COUNT(of_news); i++) {
        struct door_surface *map = door_board_surface(v, of_news[i]);

        if (heads_of(last, map) > 0)
            door_follow_part(s->door, map, DOOR_HEAD);
    }
    if (heads_are_reached(s->door, last))
        return last;
    return s->kept.revision == last->revision && heads_are_reached(s->door, &s->kept) ? &s->kept
                                                                                      : NULL;
}

/* --- the query -------------------------------------------------------------------------------- */

static void heads_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                           const struct mk_fault *fault)
{
    struct door_board_state *s = mk_container_of(x, struct door_board_state, exec);
    const uint64_t took_ns = mk_now(s->door->loop) - s->asked_ns + 1;

    s->query_ns = s->query_ns == 0 ? took_ns : mk_min(took_ns, 2 * s->query_ns);
    s->answered = s->asked;
    s->overstated = false;
    s->status = mk_fault_from(&s->fault, status, fault, "%s",
                              fault != NULL ? fault->text : mk_strerror(status));
    s->heads = (struct board_heads_v5){0};
    if (status != 0 || mk_decode(&s->heads, &board_heads_v5_type, outcome->answer, NULL, NULL) != 0)
        s->heads = (struct board_heads_v5){0};
    if (s->heads.revision > 0)
        heads_note_known(s);
    door_wake(s->door);
}

struct door_board_state *door_board_state(struct door *d)
{
    if (d->board == NULL) {
        d->board = mk_alloc(sizeof *d->board);
        *d->board = (struct door_board_state){.door = d, .exec.cb = heads_answered};
    }
    return d->board;
}

/* A refusal shows again in the copies, unless they can be read all the same. */
static bool heads_was_heard(int status)
{
    return status == 0 || status == MK_EREFUSED || status == MK_ERETIRED;
}

static void heads_ask(const struct door_board *v, struct door_board_state *s)
{
    struct door_call *c = v->call;
    struct mk_bytes query =
        mk_encode_in(&c->arena, &board_query_type, &(struct board_query){board_query_HeadsV5});
    int rv;

    if (v->quiet && !heads_was_heard(s->status) &&
        mk_now(c->door->loop) - s->asked_ns < DOOR_BOARD_RETRY_MS * MK_MS)
        return;
    s->asked++;
    s->asked_ns = mk_now(c->door->loop);
    rv = mk_query(v->traces->component->bond, &s->exec, query, MK_READ_LINEAR, c->door->timeout_ms);
    if (rv != 0)
        heads_answered(&s->exec, rv, NULL, NULL);
}

void door_board_ask_again(struct door_call *c)
{
    heads_call(c)->query = 0;
    heads_call(c)->has_heads = heads_call(c)->unconfirmed = false;
    heads_call(c)->must_ask = true;
    mk_later(c->door->loop, &c->task);
}

void door_board_ask_newer(const struct door_board *v)
{
    const struct door_board_state *s = v->call->door->board;

    door_board_ask_again(v->call);
    if (s->heads.traces > v->seq)
        heads_call(v->call)->query = s->answered;
    else if (s->answered < s->asked)
        heads_call(v->call)->query = s->asked;
}

void door_board_await_command(struct door_call *c)
{
    door_board_ask_again(c);
    heads_call(c)->must_ask = false;
    heads_call(c)->acted = true;
}

static void heads_set(struct door_call *c, const struct board_heads_v5 *heads)
{
    struct heads_call *own = heads_call(c);

    own->heads = *heads;
    own->patience_ms = c->elapsed_ms + c->door->timeout_ms / 2;
    own->has_heads = true;
}

/* A command that changed a card and its detail says how far their maps had come, as a query would.
 */
static void heads_use_outcome(const struct door_board *v, const struct door_board_state *s)
{
    struct door_call *c = v->call;
    const struct mk_commit_ref *commits = (const void *)c->commits.p;
    struct board_heads_v5 heads = {s->heads.revision};

    for (size_t i = 0; c->status == 0 && i < c->commits.n / sizeof *commits; i++) {
        const struct door_surface *changed =
            door_surface_of(&c->door->catalog, &commits[i].surface);
        uint64_t *index = changed != NULL ? heads_field(&heads, changed) : NULL;

        if (index != NULL)
            *index = mk_max(*index, commits[i].index);
    }
    if (heads.revision > 0 && heads.traces > 0 && heads.backlog > 0 && heads.details > 0)
        heads_set(c, &heads);
}

/* Does the copy still receive certificates, and does it have this agent's own writes? */
static bool heads_is_live(const struct door_board *v, unsigned surface)
{
    const struct door_surface *s = door_board_surface(v, surface);
    const struct mk_certificate *newest = door_board_newest(s);

    return newest != NULL && mk_archive_status(s->archive)->error == 0 &&
           mk_now(v->call->door->loop) - mk_archive_status(s->archive)->heard_ns < LIVE_NS &&
           mk_bond_expected(s->component->bond, &newest->head) <= newest->head.index;
}

void door_board_skip_query(struct door_call *c)
{
    const struct door_board v = {c, door_board_traces(c->door)};
    const struct door_board_state *s = c->door->board;
    struct heads_call *own = heads_call(c);

    if (v.traces == NULL || own->has_heads || own->query != 0 || own->must_ask ||
        door_board_last_revision(c->door) == 0 || s->query_ns < FAR_NS ||
        !heads_is_live(&v, BOARD_BACKLOG) || !heads_is_live(&v, BOARD_DETAILS) ||
        !heads_is_live(&v, BOARD_TRACES))
        return;
    heads_set(c, &(struct board_heads_v5){s->heads.revision});
    own->unconfirmed = true;
}

bool door_board_confirm(struct door_call *c)
{
    if (!heads_call(c)->unconfirmed)
        return true;
    door_board_ask_again(c);
    return false;
}

const struct board_heads_v5 *door_board_heads(const struct door_board *v,
                                              struct door_board_state *s)
{
    struct door_call *c = v->call;
    struct heads_call *own = heads_call(c);

    if (c->offline)
        return heads_offline(v, s);
    if (own->acted)
        heads_use_outcome(v, s);
    own->acted = false;
    if (own->has_heads)
        return &own->heads;
    if (own->query == 0)
        own->query = s->asked + 1;
    if (s->answered < own->query) {
        if (s->answered == s->asked)
            heads_ask(v, s);
        return NULL;
    }
    if (!heads_was_heard(s->status)) {
        own->query = 0;
        if (!v->quiet)
            door_fail_by(c, v->traces->component, s->status, &s->fault);
        return NULL;
    }
    heads_set(c, &s->heads);
    return &own->heads;
}

uint64_t door_board_least(const struct door_board *v, const struct door_surface *s)
{
    struct heads_call *own = heads_call(v->call);

    if (!own->has_heads || !door_before(v->call, own->patience_ms))
        return 0;
    /* The query was refused, but the copy must still have this agent's writes. */
    if (own->heads.revision == 0 && own->heads.traces == 0 && door_board_newest(s) != NULL)
        return mk_bond_expected(s->component->bond, &door_board_newest(s)->head);
    return heads_of(&own->heads, s);
}

bool door_board_is_current(const struct door_board *v)
{
    static const unsigned surfaces[] = {BOARD_TRACES, BOARD_BACKLOG, BOARD_DETAILS};
    struct heads_call *own = heads_call(v->call);

    if (!own->has_heads || own->unconfirmed || own->heads.revision == 0)
        return false;
    for (size_t i = 0; i < MK_COUNT(surfaces); i++) {
        struct door_surface *s = door_board_surface(v, surfaces[i]);
        const uint64_t index = heads_of(&own->heads, s);

        if (index > 0 &&
            (!door_board_has(v, s, DOOR_HEAD) || door_board_newest(s)->head.index < index))
            return false;
    }
    return true;
}

bool door_board_has_caught_up(struct door_call *c, const struct door_surface *s)
{
    struct door_board_state *state = c->door->board;
    const struct door_surface *traces = door_board_traces(c->door);
    bool behind;

    if (state == NULL || c->offline || state->overstated || door_extra(c, "held") != NULL ||
        traces == NULL || s->component != traces->component)
        return true;
    /* The call keeps its first number, or it would chase the heads that other calls hear. */
    if (!heads_call(c)->has_index)
        heads_call(c)->index = heads_of(&state->heads, s);
    heads_call(c)->has_index = true;
    behind = door_board_newest(s)->head.index < heads_call(c)->index;
    if (behind && door_before(c, c->door->timeout_ms / 2))
        return false;
    state->overstated = behind;
    return true;
}

uint16_t door_board_last_revision(const struct door *d)
{
    return d->board != NULL ? d->board->heads.revision : 0;
}

void door_board_note_revision(struct door *d, uint16_t revision)
{
    if (door_board_last_revision(d) == 0)
        door_board_state(d)->heads.revision = revision;
}
