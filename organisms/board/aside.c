/* aside.c - see aside.h. */
#include "board/aside.h"

#include "board/state.h"
#include "board/withholding.h"

#include <mosaik/text.h>

#include <string.h>

#define ASIDE_HOUR_MS (COA_DAY_MS / 24)

/* --- tags ------------------------------------------------------------------------------------- */

static bool aside_is_question(struct mk_str tag)
{
    return mk_str_is(tag, BOARD_QUESTION);
}

bool board_has_question(struct board_tags tags)
{
    for (size_t i = 0; i < tags.n; i++)
        if (aside_is_question(tags.v[i]))
            return true;
    return false;
}

bool board_awaits_answer(const struct board_card *card)
{
    return card->stage.tag < board_stage_Done && board_has_question(card->tags);
}

static uint64_t aside_time_of(struct mk_str tag)
{
    uint64_t day_ms;

    if (!mk_str_skip(&tag, BOARD_KEPT) || tag.n != strlen("YYYY-MM-DDTHHZ") ||
        !board_parse_day(&day_ms, mk_str_cut(&tag, 'T')) || tag.p[0] < '0' || tag.p[0] > '2' ||
        tag.p[1] < '0' || tag.p[1] > '9' || tag.p[2] != 'Z')
        return 0;
    return day_ms + (uint64_t)((tag.p[0] - '0') * 10 + tag.p[1] - '0') * ASIDE_HOUR_MS;
}

bool board_tag_keeps(struct mk_str tag)
{
    return aside_time_of(tag) != 0;
}

uint64_t board_kept_until(struct board_tags tags)
{
    uint64_t until_ms = 0;

    for (size_t i = 0; i < tags.n; i++)
        until_ms = mk_max(until_ms, aside_time_of(tags.v[i]));
    return until_ms;
}

uint64_t board_keep_deadline(uint64_t ms)
{
    return mk_add_sat(ms, BOARD_KEEP_MS + ASIDE_HOUR_MS - 1) / ASIDE_HOUR_MS * ASIDE_HOUR_MS;
}

bool board_tag_names_worker(struct mk_str tag)
{
    return mk_str_skip(&tag, BOARD_FOR_WORKER) && tag.n > 0 && board_label_is_valid(tag);
}

bool board_tag_is_of_assignment(struct mk_str tag)
{
    return board_tag_keeps(tag) || board_tag_names_worker(tag);
}

struct mk_str board_awaited_worker(struct board_tags tags)
{
    for (size_t i = 0; i < tags.n; i++) {
        struct mk_str tag = tags.v[i];

        if (board_tag_names_worker(tag) && mk_str_skip(&tag, BOARD_FOR_WORKER))
            return tag;
    }
    return MK_STR("");
}

/* Removes the tags of one kind, and adds `tag` unless it is empty. False: there is no room. */
static bool aside_replace(struct mk_arena *arena, struct board_tags *io, bool (*is)(struct mk_str),
                          struct mk_str tag)
{
    struct mk_str *v = mk_arena_take(arena, (io->n + 1) * sizeof *v);
    size_t n = 0;

    for (size_t i = 0; i < io->n; i++)
        if (!is(io->v[i]))
            v[n++] = io->v[i];
    if (tag.n > 0)
        v[n++] = tag;
    *io = (struct board_tags){v, mk_min(n, BOARD_TAGS_MAX)};
    return n <= BOARD_TAGS_MAX;
}

bool board_name_worker(struct board_tags *io, struct mk_str label, struct mk_arena *arena)
{
    const char *tag =
        label.n > 0 ? mk_arena_printf(arena, BOARD_FOR_WORKER "%.*s", (int)label.n, label.p) : "";

    return aside_replace(arena, io, board_tag_names_worker, mk_str_of(tag));
}

static bool aside_same_tags(struct board_tags x, struct board_tags y)
{
    for (size_t i = 0; x.n == y.n && i < x.n; i++)
        if (!mk_str_eq(x.v[i], y.v[i]))
            return false;
    return x.n == y.n;
}

bool board_edit_only_postpones(const struct board_edit *edit)
{
    const struct board_tags to = edit->to.tags;

    return edit->changed == BOARD_SET_TAGS && to.n > 0 &&
           mk_str_is(to.v[to.n - 1], BOARD_DEFERRED) &&
           aside_same_tags(edit->from.tags, (struct board_tags){to.v, to.n - 1});
}

/* --- keeping ---------------------------------------------------------------------------------- */

bool board_sets_aside(const struct board_machine *b)
{
    return b->base.machine.revision >= BOARD_ASIDE_REVISION;
}

bool board_awaits_workers(const struct board_machine *b)
{
    return b->base.machine.revision >= BOARD_WORKERS_REVISION;
}

/* An assignment without a time limit stays. True: the task is now for that peer. */
static bool aside_keep(struct mk_apply *a, struct board_tags *io_tags,
                       struct mk_opt_peer *io_assignee, const struct mk_peer *peer,
                       uint64_t until_ms)
{
    char date[MK_DATE_TEXT];

    if (io_assignee->some && board_kept_until(*io_tags) == 0)
        return mk_peer_eq(&io_assignee->v, peer);
    mk_date_text(until_ms / COA_SECOND_MS, date);
    if (!aside_replace(mk_apply_arena(a), io_tags, board_tag_keeps,
                       mk_str_of(mk_arena_printf(mk_apply_arena(a), BOARD_KEPT "%.10sT%02uZ", date,
                                                 (unsigned)(until_ms / ASIDE_HOUR_MS % 24)))))
        return false;
    *io_assignee = (struct mk_opt_peer){true, *peer};
    return true;
}

static void aside_drop_tags(struct board_machine *b, const struct mk_id *task,
                            bool (*is)(struct mk_str))
{
    const struct board_card *card = board_card_of(b, task);
    struct mk_str tags[BOARD_TAGS_MAX];
    struct board_card changed = *card;

    changed.tags = (struct board_tags){tags, 0};
    for (size_t i = 0; i < card->tags.n; i++)
        if (!is(card->tags.v[i]))
            tags[changed.tags.n++] = card->tags.v[i];
    if (changed.tags.n < card->tags.n)
        coa_table_put(&b->cards, &changed);
}

void board_stop_keeping(struct board_machine *b, const struct mk_id *task,
                        const struct mk_peer *except)
{
    const struct board_card *card = board_sets_aside(b) ? board_card_of(b, task) : NULL;
    struct board_detail *detail;

    if (card == NULL || board_kept_until(card->tags) == 0)
        return;
    detail = board_detail_of(b, task);
    if (except != NULL && detail->assignee.some && mk_peer_eq(&detail->assignee.v, except))
        return;
    detail->assignee = (struct mk_opt_peer){0};
    aside_drop_tags(b, task,
                    board_awaits_workers(b) ? board_tag_is_of_assignment : board_tag_keeps);
}

/* A lapse is noted when the next claim comes, which ends the keeping if it is another key's. */
void board_aside_end_attempt(struct board_machine *b, const struct board_entry *e,
                             enum board_cause_tag cause)
{
    const struct board_detail *detail = board_awaits_workers(b) ? board_detail_of(b, &e->id) : NULL;
    const struct mk_str awaited =
        detail != NULL ? board_awaited_worker(board_card_of(b, &e->id)->tags) : MK_STR("");

    if (awaited.n > 0 && detail->assignee.some &&
        mk_peer_eq(&detail->assignee.v, &e->task.state.u.held.by)) {
        if (cause == board_cause_Lapsed || !board_label_matches(&detail->worker, awaited))
            return;
        aside_drop_tags(b, &e->id, board_tag_names_worker);
    }
    board_stop_keeping(b, &e->id, NULL);
}

static bool aside_was_just_kept(const struct board_machine *b, struct mk_apply *a,
                                const struct mk_id *task, uint64_t before)
{
    for (uint32_t n = board_detail_of(b, task)->records; n > 0; n--) {
        const struct board_record r = board_timeline_get(
            mk_apply_surfaces(a), (struct board_note_key){*task, n - 1}, mk_apply_arena(a));

        if (before - r.at_ms >= BOARD_STEP_MS)
            break;
        if (r.kind.tag == board_kind_Edited &&
            (r.kind.u.edited.changed & (BOARD_ANSWER | BOARD_KEEP)) != 0)
            return true;
    }
    return false;
}

/* An idle board's time stands still, so it first dates Monday's answer on Friday. */
void board_redate_keeping(struct board_machine *b, struct mk_apply *a, const struct mk_id *task,
                          uint64_t before, bool running)
{
    struct mk_opt_peer assignee;
    struct board_card *card;

    if (!board_sets_aside(b) || (!running && coa_table_find(&b->recent, task) == NULL))
        return;
    card = board_card_copy(b, a, task);
    assignee = board_detail_of(b, task)->assignee;
    if (!assignee.some || board_kept_until(card->tags) == 0 ||
        (!running && !aside_was_just_kept(b, a, task, before)))
        return;
    aside_keep(a, &card->tags, &assignee, &assignee.v,
               board_keep_deadline(running ? card->until_ms : b->progress.now_ms));
    board_card_replace(b, a, card);
}

/* --- edits ------------------------------------------------------------------------------------ */

void board_drop_question(struct board_machine *b, struct mk_apply *a, const struct mk_id *task)
{
    struct board_card *card;

    if (!board_sets_aside(b) || !board_has_question(board_card_of(b, task)->tags))
        return;
    card = board_card_copy(b, a, task);
    aside_replace(mk_apply_arena(a), &card->tags, aside_is_question, MK_STR(""));
    if (board_awaits_workers(b) && !board_detail_of(b, task)->assignee.some)
        board_name_worker(&card->tags, MK_STR(""), mk_apply_arena(a));
    coa_table_put(&b->cards, card);
}

static struct mk_opt_peer aside_asker(const struct board_machine *b, struct mk_apply *a,
                                      const struct mk_id *task)
{
    for (uint32_t n = board_detail_of(b, task)->records; n > 0; n--) {
        const struct board_record r = board_timeline_get(
            mk_apply_surfaces(a), (struct board_note_key){*task, n - 1}, mk_apply_arena(a));
        const unsigned changed = r.kind.tag == board_kind_Edited ? r.kind.u.edited.changed : 0;

        if ((changed & BOARD_ANSWER) != 0)
            break;
        if ((changed & BOARD_ASK) != 0)
            return (struct mk_opt_peer){!board_has_role(b, a, &r.by, board_role_Reader), r.by};
    }
    return (struct mk_opt_peer){0};
}

static int aside_check(const struct board_edit *edit, const struct board_update *u, bool by_holder,
                       struct mk_fault *reterr)
{
    const unsigned acts = u->set & (BOARD_ASK | BOARD_ANSWER | BOARD_KEEP | BOARD_HAND_OVER);

    if ((acts & (acts - 1)) != 0)
        return mk_fault(reterr, MK_EREFUSED, "set: ask, answer, keep or hand over, one at a time");
    if ((acts & (BOARD_ASK | BOARD_KEEP)) != 0 && !by_holder)
        return mk_fault(reterr, MK_EREFUSED, "held: take the task before you put it aside");
    if ((acts & (BOARD_ASK | BOARD_ANSWER)) != 0 && u->note.n == 0)
        return mk_fault(reterr, MK_EREFUSED, "note: a question or an answer needs a text");
    if (acts == BOARD_ANSWER && !board_has_question(edit->from.tags))
        return mk_fault(reterr, MK_EREFUSED,
                        "answer: this task has no open question; read its history, or add a note");
    return 0;
}

/* The time limit belongs to the assignment, so a new list of tags neither drops nor restores it. */
static void aside_carry_limit(struct mk_apply *a, struct board_edit *io, unsigned set)
{
    const uint64_t until_ms = board_kept_until(io->from.tags);

    if ((io->changed & (BOARD_SET_TAGS | BOARD_SET_ASSIGNEE)) == 0 && (set & BOARD_ASK) == 0)
        return;
    aside_replace(mk_apply_arena(a), &io->to.tags, board_tag_keeps, MK_STR(""));
    if (until_ms == 0 || (io->changed & BOARD_SET_ASSIGNEE) != 0)
        return;
    io->to.assignee = (struct mk_opt_peer){0};
    if (io->from.assignee.some && (set & BOARD_ASK) == 0)
        aside_keep(a, &io->to.tags, &io->to.assignee, &io->from.assignee.v, until_ms);
}

/* Resuming the task in any way counts as the answer. */
static void aside_plan_answer(const struct board_machine *b, struct mk_apply *a,
                              struct board_edit *io, const struct board_update *u)
{
    const struct board_card *card = board_card_of(b, &u->task);
    const struct mk_opt_peer asker = aside_asker(b, a, &u->task);

    io->changed |= BOARD_ANSWER;
    if (asker.some && card != NULL && card->stage.tag <= board_stage_Blocked &&
        !io->to.assignee.some && (u->set & BOARD_SET_ASSIGNEE) == 0)
        aside_keep(a, &io->to.tags, &io->to.assignee, &asker.v,
                   board_keep_deadline(b->progress.now_ms));
}

/* The tag comes last, so that it takes no room from the others. Only an assignment needs it. */
static int aside_plan_worker(struct mk_apply *a, struct board_edit *io,
                             const struct board_update *u, struct mk_fault *reterr)
{
    const struct mk_opt_peer *to = &io->to.assignee;
    const bool assigns = (u->set & BOARD_SET_ASSIGNEE) != 0;
    const bool leaves = (u->set & (BOARD_ASK | BOARD_KEEP)) != 0 &&
                        (!to->some || mk_peer_eq(&to->v, mk_apply_sender(a)));
    const struct mk_str label =
        board_awaited_worker(assigns || leaves ? u->fields.tags : io->from.tags);

    if ((to->some || board_has_question(io->to.tags)) &&
        !board_name_worker(&io->to.tags, label, mk_apply_arena(a)) && assigns)
        return mk_fault(reterr, MK_EREFUSED,
                        "tags: naming a worker adds a tag, and the task has %u; name the member",
                        BOARD_TAGS_MAX);
    return 0;
}

int board_aside_plan(const struct board_machine *b, struct mk_apply *a, struct board_edit *io,
                     const struct board_update *u, bool by_holder, struct mk_fault *reterr)
{
    const bool moves_worker =
        board_awaits_workers(b) && ((io->changed & (BOARD_SET_TAGS | BOARD_SET_ASSIGNEE)) != 0 ||
                                    (u->set & (BOARD_ASK | BOARD_ANSWER | BOARD_KEEP)) != 0);

    if (!board_sets_aside(b))
        return 0;
    if (aside_check(io, u, by_holder, reterr) != 0)
        return MK_EREFUSED;
    if (moves_worker)
        board_name_worker(&io->to.tags, MK_STR(""), mk_apply_arena(a));
    aside_carry_limit(a, io, u->set);
    if ((u->set & (BOARD_ASK | BOARD_ANSWER)) != 0 &&
        !aside_replace(mk_apply_arena(a), &io->to.tags, aside_is_question,
                       mk_str_of((u->set & BOARD_ASK) != 0 ? BOARD_QUESTION : "")))
        return mk_fault(reterr, MK_EREFUSED,
                        "tags: a question adds a tag, and the task has %u; post the question as a "
                        "task tagged `deferred`, and add that to `after`",
                        BOARD_TAGS_MAX);
    if ((u->set & BOARD_KEEP) != 0 &&
        !aside_keep(a, &io->to.tags, &io->to.assignee, mk_apply_sender(a),
                    board_keep_deadline(b->progress.now_ms)))
        return mk_fault(reterr, MK_EREFUSED, "keep: the task %s; set `assignee` instead",
                        io->to.assignee.some ? "is assigned to another member"
                                             : "has no room for another tag");
    if (board_has_question(io->from.tags) && !board_has_question(io->to.tags))
        aside_plan_answer(b, a, io, u);
    if (moves_worker && aside_plan_worker(a, io, u, reterr) != 0)
        return MK_EREFUSED;
    io->changed &= (uint16_t)~BOARD_SET_TAGS;
    io->changed |= u->set & (BOARD_ASK | BOARD_KEEP);
    if (!aside_same_tags(io->from.tags, io->to.tags))
        io->changed |= BOARD_SET_TAGS;
    if (io->from.assignee.some != io->to.assignee.some)
        io->changed |= BOARD_SET_ASSIGNEE;
    return 0;
}

/* --- progress --------------------------------------------------------------------------------- */

/* A worker may leave the branch that has its work, so earlier lines stay while there is room. */
static struct mk_bytes aside_with_line(struct mk_apply *a, struct mk_bytes old,
                                       struct mk_bytes line)
{
    struct mk_buf text = {0};

    mk_buf_put(&text, line.p, line.n);
    for (struct mk_str rest = mk_bytes_str(old); rest.n > 0;) {
        const struct mk_str earlier = mk_str_cut(&rest, '\n');

        if (!mk_str_eq(earlier, mk_bytes_str(line)) && text.n + earlier.n < BOARD_PROGRESS_MAX) {
            mk_buf_put_str(&text, "\n");
            mk_buf_put(&text, earlier.p, earlier.n);
        }
    }
    return mk_str_bytes(mk_arena_keep(mk_apply_arena(a), &text));
}

/* It adds no record, so readers see the same history, versions and news. */
static void aside_describe_claim(struct board_machine *b, struct mk_apply *a,
                                 const struct board_card *card, struct mk_bytes text)
{
    for (uint32_t n = board_detail_of(b, &card->id)->records; n > 0; n--) {
        const struct board_note_key key = {card->id, n - 1};
        struct board_record r = board_timeline_get(mk_apply_surfaces(a), key, mk_apply_arena(a));

        if (r.seq < card->claimed)
            return;
        if (r.kind.tag == board_kind_Claimed && mk_peer_eq(&r.by, mk_apply_sender(a))) {
            b->keeping.history_bytes -= mk_encoded_len(&board_record_type, &r);
            r.text = aside_with_line(a, r.text, text);
            b->keeping.history_bytes += mk_encoded_len(&board_record_type, &r);
            mk_apply_set(a, BOARD_TIMELINE, &key, &r);
            return;
        }
    }
}

int board_aside_progress(struct board_machine *b, struct mk_apply *a, const struct board_update *u,
                         bool by_holder, struct mk_fault *reterr)
{
    struct board_card *card = board_card_copy(b, a, &u->task);

    if ((u->set & ~BOARD_KEEP) != BOARD_PROGRESS || u->note.n > BOARD_PROGRESS_MAX)
        return mk_fault(reterr, MK_EREFUSED, "set: progress has no edit, and at most %u bytes",
                        BOARD_PROGRESS_MAX);
    if (!by_holder)
        return mk_fault(reterr, MK_EREFUSED, "held: only the holder of a task reports progress");
    /* Gateways send this by themselves, which must not bring back an erased text. */
    if (u->note.n > 0 && !board_has_erasure(mk_apply_surfaces(a), &u->task) &&
        board_timeline_check_room(b, 0, BOARD_FOR_NOTES, NULL) == 0)
        aside_describe_claim(b, a, card, u->note);
    if ((u->set & BOARD_KEEP) == 0 || board_keep_deadline(card->until_ms) <= b->progress.now_ms ||
        !aside_keep(a, &card->tags, &board_detail_of(b, &u->task)->assignee, mk_apply_sender(a),
                    board_keep_deadline(card->until_ms)))
        return 0;
    /* A report is automatic, so it takes the task from no other worker. */
    if (board_awaits_workers(b) && board_awaited_worker(card->tags).n == 0)
        board_name_worker(&card->tags, board_awaited_worker(u->fields.tags), mk_apply_arena(a));
    board_card_replace(b, a, card);
    return 0;
}
