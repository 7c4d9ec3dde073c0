/* aside.c - see aside.h. */
#include "gateway/tools/tasks/aside.h"

#include "gateway/calls/names.h"
#include "gateway/tools/tasks/action.h"

#define ASIDE_RECORDS 64u /* the end of a timeline that is searched for an answer and a branch */
#define ASIDE_SHOWN 1000u /* characters; the history has the whole text */

/* --- showing ---------------------------------------------------------------------------------- */

static bool aside_did(const struct board_record *r, unsigned bits)
{
    return r != NULL && r->kind.tag == board_kind_Edited && (r->kind.u.edited.changed & bits) != 0;
}

/* A claim's text has a line for each branch, the last one first. */
static struct mk_bytes aside_text(const struct door_board *v, const struct board_record *r)
{
    struct mk_buf text = {0};

    if (r->kind.tag != board_kind_Claimed)
        return r->text;
    for (size_t i = 0; i < r->text.n; i++) {
        mk_buf_put(&text, &r->text.p[i], 1);
        if (r->text.p[i] == '\n')
            mk_buf_put_str(&text, "checked out earlier: ");
    }
    return mk_str_bytes(mk_arena_keep(&v->call->arena, &text));
}

static json_t *aside_entry(const struct door_board *v, const struct board_card *card,
                           const struct board_record *r)
{
    if (r == NULL)
        return NULL;
    return door_mark(v->call->door,
                     json_pack("{s:o,s:o*,s:o*}", "by", door_task_actor(v, r), "at",
                               door_task_date(r->at_ms), "untrusted",
                               door_task_excerpt(v, card, aside_text(v, r), ASIDE_SHOWN)),
                     "by", &r->by);
}

/* The note of the newest question or answer among so many records, if it is of that kind. */
static const struct board_record *aside_last_note(const struct door_board *v,
                                                  const struct board_card *card, unsigned kind,
                                                  uint32_t most)
{
    const uint32_t records = board_copy_detail(&v->copy, &card->id).records;
    const struct board_record *next = NULL;

    for (uint32_t i = records; i > mk_sub_sat(records, most); i--) {
        const struct board_record *r = door_task_record(v, &card->id, i - 1);

        if (r == NULL || aside_did(r, BOARD_ASK | BOARD_ANSWER))
            return aside_did(r, kind) && next != NULL && next->seq == r->seq &&
                           next->kind.tag == board_kind_Note
                       ? next
                       : NULL;
        next = r;
    }
    return NULL;
}

const struct board_record *door_task_question_note(const struct door_board *v,
                                                   const struct board_card *card)
{
    return board_awaits_answer(card) ? aside_last_note(v, card, BOARD_ASK, BOARD_RECORDS_MAX)
                                     : NULL;
}

json_t *door_task_question(const struct door_board *v, const struct board_card *card)
{
    return aside_entry(v, card, door_task_question_note(v, card));
}

/* A later worker may have done nothing, so this names several of the claims that have ended. */
static json_t *aside_earlier_work(const struct door_board *v, const struct board_card *card,
                                  uint32_t records)
{
    const struct board_record *shown[3];
    json_t *rows = NULL;
    size_t n = 0;

    for (uint32_t i = records; i > mk_sub_sat(records, ASIDE_RECORDS) && n < MK_COUNT(shown); i--) {
        const struct board_record *r = door_task_record(v, &card->id, i - 1);

        if (r == NULL)
            break;
        if (r->kind.tag != board_kind_Claimed || r->text.n == 0 ||
            (r->seq >= card->claimed && board_stage_at(card, v->copy.now_ms) == board_stage_Held) ||
            (n > 0 && mk_peer_eq(&shown[n - 1]->by, &r->by) &&
             mk_bytes_eq(shown[n - 1]->text, r->text)))
            continue;
        shown[n++] = r;
        rows = rows != NULL ? rows : json_array();
        json_array_append_new(rows, aside_entry(v, card, r));
    }
    return rows;
}

/* Where the running claim's work is. Without other records, readers need not fetch the timeline. */
static json_t *aside_present_work(const struct door_board *v, const struct board_card *card,
                                  uint32_t records)
{
    for (uint32_t i = records > 1 ? records : 0; i > mk_sub_sat(records, ASIDE_RECORDS); i--) {
        const struct board_record *r = door_task_record(v, &card->id, i - 1);

        if (r == NULL || r->kind.tag == board_kind_Claimed)
            return r != NULL && r->text.n > 0 ? aside_entry(v, card, r) : NULL;
    }
    return NULL;
}

void door_aside_describe(const struct door_board *v, json_t *io, const struct board_card *card)
{
    const struct board_detail d = board_copy_detail(&v->copy, &card->id);
    const bool held = board_stage_at(card, v->copy.now_ms) == board_stage_Held;

    json_object_set_new(io, "question", door_task_question(v, card));
    if (d.assignee.some)
        json_object_set_new(io, "assignee_label", door_task_awaited_worker(card->tags));
    if (held && !door_task_is_mine(v, card))
        json_object_set_new(io, "work", aside_present_work(v, card, d.records));
    if (card->fence <= (unsigned)held || card->stage.tag > board_stage_Held)
        return;
    if (d.version > 2)
        json_object_set_new(
            io, "answer",
            aside_entry(v, card, aside_last_note(v, card, BOARD_ANSWER, ASIDE_RECORDS)));
    json_object_set_new(io, "earlier_work", aside_earlier_work(v, card, d.records));
    if (web_has(io, "earlier_work"))
        json_object_set_new(io, "advice",
                            json_string("Before you start, read `history` and look at the branches "
                                        "in `earlier_work`. Ask for any that was not pushed."));
}

bool door_task_is_kept(const struct door_board *v, const struct board_card *card)
{
    return board_kept_until(card->tags) > v->copy.now_ms &&
           board_stage_at(card, v->copy.now_ms) == board_stage_Open &&
           !board_copy_withholds(&v->copy, card) &&
           board_copy_detail(&v->copy, &card->id).assignee.some;
}

json_t *door_task_awaited_worker(struct board_tags tags)
{
    const struct mk_str label = board_awaited_worker(tags);

    return label.n > 0 ? json_stringn(label.p, label.n) : NULL;
}

bool door_task_awaits_other_worker(const struct door_board *v, struct board_tags tags)
{
    const struct mk_str awaited = board_awaited_worker(tags);

    return awaited.n > 0 && !door_is_own_worker(v->call, awaited);
}

static struct mk_str aside_named_worker(const struct door_call *c, const char *argument)
{
    return door_address_of(mk_str_trim(web_get_str(c->arguments, argument))).worker;
}

static bool aside_is_for_worker(const void *call, const struct board_card *card,
                                const struct board_detail *detail)
{
    const struct mk_str awaited = board_awaited_worker(card->tags);

    (void)detail;
    return awaited.n == 0 || mk_str_eq(awaited, aside_named_worker(call, "assignee"));
}

void door_aside_filter_worker(struct door_call *c, struct board_filter *io)
{
    if (aside_named_worker(c, "assignee").n == 0)
        return;
    io->passes = aside_is_for_worker;
    io->passes_arg = c;
}

size_t door_task_count_blocked(const struct door_board *v, const struct board_card *card)
{
    size_t n = 0;

    for (size_t i = 0; i < v->copy.n; i++) {
        const struct board_card *other = &v->copy.cards[i];

        for (size_t k = 0; other->stage.tag == board_stage_Blocked && k < other->after.n; k++)
            n += mk_id_eq(&other->after.v[k], &card->id);
    }
    return n;
}

/* --- changing --------------------------------------------------------------------------------- */

bool door_aside_read(const struct door_board *v, struct board_update *io,
                     const struct board_card *card)
{
    struct door_call *c = v->call;
    const struct mk_str question = mk_str_trim(web_get_str(c->arguments, "question"));
    const struct mk_str answer = mk_str_trim(web_get_str(c->arguments, "answer"));
    const struct mk_str text = question.n > 0 ? question : answer;
    const char *name = question.n > 0 ? "question" : answer.n > 0 ? "answer" : "keep";
    struct mk_buf note = {0};

    if (text.n == 0 && !json_is_true(json_object_get(c->arguments, "keep")))
        return true;
    if (question.n > 0 && answer.n > 0)
        return door_fail(c, "argument", "answer: leave it out when you pass `question`");
    if (answer.n == 0 && !door_tasks_holds(v, card)) {
        door_tasks_refuse(v, card, "you do not hold it");
        return false;
    }
    io->set |= question.n > 0 ? BOARD_ASK : answer.n > 0 ? BOARD_ANSWER : BOARD_KEEP;
    if (text.n == 0)
        return true;
    mk_buf_put(&note, text.p, text.n);
    mk_buf_put_str(&note, io->note.n > 0 ? "\n\n" : "");
    mk_buf_put(&note, io->note.p, io->note.n);
    io->note = mk_str_bytes(mk_arena_keep(&c->arena, &note));
    return io->note.n <= BOARD_TEXT_MAX ||
           door_fail(c, "argument", "%s: at most %u bytes, with the note", name, BOARD_TEXT_MAX);
}

/* Before BOARD_WORKERS_REVISION a board would take the tag for an ordinary one, so there the task
 * is the member's. */
bool door_aside_name_assignee(const struct door_board *v, struct board_tags *io)
{
    struct door_call *c = v->call;
    const char *argument = web_has(c->arguments, "hand_to") ? "hand_to" : "assignee";

    return door_board_last_revision(c->door) < BOARD_WORKERS_REVISION ||
           board_name_worker(io, aside_named_worker(c, argument), &c->arena) ||
           door_fail(c, "argument",
                     "%s: naming a worker adds a tag, and the task has %u; name the member",
                     argument, BOARD_TAGS_MAX);
}

bool door_aside_name_worker(const struct door_board *v, struct board_update *io)
{
    struct door_call *c = v->call;

    if ((io->set & (BOARD_SET_ASSIGNEE | BOARD_ASK | BOARD_KEEP)) != 0 &&
        (io->set & BOARD_SET_TAGS) == 0)
        io->fields.tags.n = 0;
    if ((io->set & BOARD_SET_ASSIGNEE) != 0)
        return door_aside_name_assignee(v, &io->fields.tags);
    if ((io->set & (BOARD_ASK | BOARD_KEEP)) != 0 &&
        door_board_last_revision(c->door) >= BOARD_WORKERS_REVISION)
        board_name_worker(&io->fields.tags, mk_str_of(door_worker(c)), &c->arena);
    return true;
}

void door_aside_advise(const struct door_board *v, const struct board_record *r)
{
    json_t *result = v->call->result;

    if (aside_did(r, BOARD_ANSWER | BOARD_KEEP)) {
        const struct board_fields *to = &r->kind.u.edited.to;

        json_object_set_new(result, "assignee", door_task_member(v, &to->assignee));
        door_mark_optional(v->call->door, result, "assignee", &to->assignee);
        json_object_set_new(result, "assignee_label", door_task_awaited_worker(to->tags));
        json_object_set_new(result, "kept_until", door_task_date(board_kept_until(to->tags)));
    }
    if (aside_did(r, BOARD_ASK | BOARD_KEEP))
        json_object_set_new(
            result, "advice",
            json_string(aside_did(r, BOARD_ASK)
                            ? "Your claim has ended, and the question is on the owners' page. Take "
                              "other work. coalition_wait reports the answer; then take it again."
                            : "Your claim has ended. Take the task again to continue. Push your "
                              "branch in case somebody has to take over."));
}
