/* cited.c - citations of tasks, which point to their traces (tasks.h). */
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/view.h"

#define CITED_REFERENCES_MAX 16u
#define CITED_TRACE_MS 2000u /* that a message waits for a trace which it cites */

struct cited_state {
    bool lacks_cited;
    uint64_t cited_ms; /* the age up to which the call waits for a cited trace */
};
DOOR_CALL_STATE(cited_state, NULL)

/* A citation points to a trace, so a task stands for one of its own. NULL: none is retained. */
static json_t *cited_ref_of_card(const struct door_board *v, const struct board_card *card)
{
    const uint64_t later[] = {mk_max(card->claimed, board_copy_detail(&v->copy, &card->id).updated),
                              card->result.some ? card->result.v.seq : 0};
    json_t *ref = door_ref_at(v->traces, card->posted);

    for (size_t i = 0; ref == NULL && i < MK_COUNT(later); i++)
        ref = door_ref_at(v->traces, later[i]);
    return ref;
}

/* NULL: failed or waits. */
static json_t *cited_ref_of(struct door_call *c, json_t *name)
{
    const struct board_card *card = NULL;
    struct door_board v;
    json_t *ref;

    if (!door_board_light_view(&v, c) || v.traces == NULL ||
        !door_board_find(&v, &card, "cites", name) || card == NULL ||
        !door_board_need_traces(&v, card->posted))
        return NULL;
    ref = cited_ref_of_card(&v, card);
    if (ref == NULL)
        door_fail(
            c, "not_found",
            "cites: that task has no recent event to cite; add a note with coalition_update_task");
    return ref;
}

/* Earlier releases accepted any ids here, so one that cannot be cited is left out. */
static bool cited_add_references(struct door_call *c, json_t *io_refs)
{
    const json_t *names = json_object_get(c->arguments, DOOR_REFERENCES);
    const size_t n = mk_min(json_array_size(names), CITED_REFERENCES_MAX);
    struct door_board v;
    bool found = n == 0 || door_board_light_view(&v, c);

    for (size_t i = 0; found && i < n; i++) {
        const struct board_card *card = NULL;
        struct mk_id id;
        unsigned bytes;
        int rv = MK_ENOTFOUND;

        if (board_name_parse(&id, &bytes, web_str(json_array_get(names, i))))
            rv = bytes == sizeof id ? door_board_card_by_id(&v, &card, &id)
                                    : door_board_card_by_name(&v, &card, &id, bytes, false);
        if (rv == MK_ENOTFOUND)
            continue;
        found = rv == 0 && door_board_need_traces(&v, card->posted);
        if (found)
            json_array_append_new(io_refs, cited_ref_of_card(&v, card));
    }
    return found;
}

bool door_cites_with_tasks(struct door_call *c, struct voice_cites *ret,
                           const struct door_found *first)
{
    json_t *refs = json_array();
    bool found = true;

    json_array_extend(refs, json_object_get(c->arguments, "cites"));
    for (size_t i = 0; found && i < json_array_size(refs); i++) {
        json_t *name = json_array_get(refs, i);

        if (door_board_traces(c->door) != NULL &&
            board_name_parse(&(struct mk_id){{0}}, &(unsigned){0}, web_str(name)))
            found = json_array_set_new(refs, i, cited_ref_of(c, name)) == 0;
    }
    found = found && cited_add_references(c, refs) && door_cites(c, ret, first, refs);
    json_decref(refs);
    return found;
}

/* Only `wait` shows the names, so only it fetches older traces for them. */
static bool cited_task(const struct door_board *v, struct mk_id *ret, uint64_t seq)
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
    if (v->call->tool == &door_wait && seq > 0 && !door_board_has(v, v->traces, seq))
        cited_state(v->call)->lacks_cited = true;
    return false;
}

json_t *door_tasks_cited(struct door_call *c, struct voice_cites cites)
{
    struct door_board v = {c, door_board_traces(c->door), .quiet = true};
    json_t *names = NULL;
    struct mk_id task;

    if (v.traces == NULL || door_board_newest(v.traces) == NULL)
        return NULL;
    v.copy = (struct board_copy){door_board_state(c->door)->backlog.cards,
                                 door_board_state(c->door)->backlog.n};
    for (size_t i = 0; i < cites.n; i++) {
        if (!mk_id_eq(&cites.v[i].surface, &v.traces->id) ||
            !cited_task(&v, &task, cites.v[i].clock))
            continue;
        names = names != NULL ? names : json_array();
        json_array_append_new(names, door_task_name_of(&v, &task));
    }
    return names;
}

bool door_tasks_cited_are_coming(struct door_call *c)
{
    struct cited_state *own = cited_state(c);
    const bool lacks = own->lacks_cited;

    own->lacks_cited = false;
    if (lacks && own->cited_ms == 0)
        own->cited_ms = c->elapsed_ms + mk_min(CITED_TRACE_MS, c->timeout_ms / 2);
    return lacks && door_before(c, own->cited_ms);
}
