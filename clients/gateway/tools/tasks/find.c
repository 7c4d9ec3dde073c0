/* find.c - which task or member an argument names (tasks.h). */
#include "board/words.h"
#include "gateway/calls/names.h"
#include "gateway/tools/tasks/archived.h"

struct find_state {
    bool missed; /* a task was not found, and the board was asked again */
};
DOOR_CALL_STATE(find_state, NULL)

bool door_board_card(struct door_board *v, const struct board_card **ret, const char *argument,
                     const struct mk_id *id, unsigned bytes)
{
    struct door_call *c = v->call;
    const int on_board = bytes == sizeof *id
                             ? door_board_card_by_id(v, ret, id)
                             : door_board_card_by_name(v, ret, id, bytes, find_state(c)->missed);
    const int rv = door_archived_find(v, ret, on_board, id, bytes);

    if (rv != MK_ENOTFOUND)
        return rv == 0;
    if (find_state(c)->missed || c->offline)
        return door_fail(c, "not_found", "%s: the board has no task %s; coalition_tasks lists them",
                         argument, board_name(id, bytes).text);
    /* It may have left the copy of one map and not yet reached that of the other. */
    find_state(c)->missed = true;
    door_board_ask_again(c);
    return false;
}

void door_board_forget_miss(struct door_call *c)
{
    find_state(c)->missed = false;
}

static bool find_began_at(const struct board_card *card, uint64_t seq)
{
    return card->posted == seq || card->claimed == seq ||
           (card->result.some && card->result.v.seq == seq);
}

static bool find_in_journal(const struct door *d, struct mk_id *ret, const json_t *ref)
{
    const char *key;
    json_t *record;

    json_object_foreach(d->home.acts, key, record)
    {
        if (json_equal(ref, json_object_get(json_object_get(record, "outcome"), "ref"))) {
            *ret = web_get_id(record, "task");
            return true;
        }
    }
    return false;
}

struct former_state {
    struct door_scan scan;
    uint64_t seq;
    struct mk_opt_id task;
};
DOOR_CALL_STATE(former_state, NULL)

static bool find_visit_archived(void *arg, const struct door_scanned *x)
{
    struct former_state *s = arg;
    struct mk_arena arena = {0};
    struct board_archived r;

    if (door_scanned_decode(&r, x, &arena) && find_began_at(&r.card, s->seq))
        s->task = (struct mk_opt_id){true, r.card.id};
    mk_arena_done(&arena);
    return !s->task.some;
}

/* No index has the traces, so this searches the recent tasks, for one ref in a call. */
static bool find_former_archived(struct door_board *v, const struct board_card **ret,
                                 const char *argument, uint64_t seq)
{
    struct former_state *s = former_state(v->call);
    const struct door_scanner how = {find_visit_archived, s, BOARD_ANY_STAGE, .reads_on = true};

    if (s->seq == 0)
        s->seq = seq;
    if (s->seq == seq && door_scan_archive(v, &s->scan, &how) != 0)
        return false;
    if (s->seq == seq && s->task.some)
        return door_board_card(v, ret, argument, &s->task.v, sizeof s->task.v);
    return door_fail(v->call, "not_found",
                     "%s: that trace is kept no more; name the task by its id", argument);
}

/* A ref outlives its trace, since a card knows its traces. */
static bool find_former(struct door_board *v, const struct board_card **ret, const char *argument,
                        uint64_t seq)
{
    int rv;

    if (!door_board_widen(v))
        return false;
    for (size_t i = 0; i < v->copy.n; i++) {
        *ret = &v->copy.cards[i];
        if (find_began_at(*ret, seq))
            return true;
    }
    *ret = NULL;
    do
        rv = board_copy_older(&v->copy, ret, NULL);
    while (*ret != NULL && !find_began_at(*ret, seq));
    return *ret != NULL || (rv == 0 && find_former_archived(v, ret, argument, seq));
}

struct alias {
    struct mk_str name;
    struct mk_id task;
    size_t matches;
};

static void find_match_alias(void *arg, struct mk_bytes key, struct mk_bytes was,
                             struct mk_bytes value)
{
    struct alias *a = arg;
    struct board_detail d;

    (void)key;
    (void)was;
    if (mk_decode(&d, &board_detail_type, value, NULL, NULL) == 0 && d.source.some &&
        board_words_equal(d.source.v.id, a->name)) {
        a->task = d.id;
        a->matches++;
    }
}

/* Any member can import any id, so an ambiguous one names no task. */
static bool find_imported(struct door_board *v, const struct board_card **ret, const char *argument,
                          struct mk_str name)
{
    struct alias a = {name};

    if (name.n > 0 && door_board_need(v, BOARD_DETAILS) == NULL)
        return false;
    if (name.n > 0)
        mk_archive_diff(NULL, door_present(door_board_surface(v, BOARD_DETAILS)), find_match_alias,
                        &a);
    if (name.n > 0 && door_archived_match_imported(v, &a.task, &a.matches, name) != 0)
        return false;
    if (a.matches == 0 && v->call->offline) /* it may have been imported since */
        return door_fail(v->call, "not_found", "%s: the copy has no such task", argument);
    if (a.matches == 0 && !find_state(v->call)->missed) { /* as for an id */
        find_state(v->call)->missed = true;
        door_board_ask_again(v->call);
        return false;
    }
    if (a.matches == 1)
        return door_board_card(v, ret, argument, &a.task, sizeof a.task);
    if (a.matches > 1)
        return door_fail(
            v->call, "argument",
            "%s: %zu tasks were imported with that id; search for it, and use a short id", argument,
            a.matches);
    return door_fail(v->call, "argument",
                     "%s: no task was imported with that id, and it is not a task id such as "
                     "t-49673f4e, or a ref of %s",
                     argument, v->traces->name);
}

bool door_board_find(struct door_board *v, const struct board_card **ret, const char *argument,
                     json_t *text)
{
    struct board_trace trace;
    struct door_found found;
    struct door_ref ref;
    struct mk_id id;
    unsigned bytes;

    if (board_name_parse(&id, &bytes, mk_str_trim(web_str(text))))
        return door_board_card(v, ret, argument, &id, bytes);
    if (!door_board_confirm(v->call))
        return false;
    if (!door_ref_parse(&ref, web_str(text)) || !mk_str_is(ref.surface, v->traces->name))
        return find_imported(v, ret, argument, mk_str_trim(web_str(text)));
    if (door_board_need(v, BOARD_TRACES) == NULL)
        return false;
    if (ref.index < mk_archive_status(v->traces->archive)->first &&
        find_in_journal(v->call->door, &id, text))
        return door_board_card(v, ret, argument, &id, sizeof id);
    if (!door_board_need_traces(v, ref.index))
        return false;
    if (ref.index > 0 && ref.index < mk_archive_status(v->traces->archive)->first)
        return find_former(v, ret, argument, ref.index);
    if (mk_archive_is_erased(v->traces->archive, ref.index))
        return find_former(v, ret, argument, ref.index);
    return door_find(v->call, &found, argument, text) && door_board_trace(v, &trace, ref.index) &&
           door_board_card(v, ret, argument, &trace.task, sizeof trace.task);
}

static bool find_is_none(struct mk_str text)
{
    return text.n == 0 || board_words_equal(text, MK_STR("none"));
}

bool door_board_member_argument(const struct door_board *v, struct mk_opt_peer *ret,
                                const char *name)
{
    const struct mk_str text = mk_str_trim(web_get_str(v->call->arguments, name));

    ret->some = text.n > 0 && door_peer_named(v->call->door, &ret->v, text);
    return ret->some || find_is_none(text) ||
           door_fail(v->call, "not_found",
                     "%s: no member has that name; coalition_overview lists them", name);
}

bool door_board_task_argument(struct door_board *v, struct mk_opt_id *ret, const char *name)
{
    json_t *text = json_object_get(v->call->arguments, name);
    const struct board_card *card = NULL;

    if (!find_is_none(web_str(text)) && !door_board_find(v, &card, name, text))
        return false;
    *ret = card != NULL ? (struct mk_opt_id){true, card->id} : (struct mk_opt_id){0};
    return true;
}
