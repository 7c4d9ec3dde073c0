/* retain.c - a board that retains its tasks: nothing leaves it until the operator says so
 * (state.h).
 *
 * The operator asks which ended tasks are surplus, archives them, and sends Forget. While it does
 * not, the caps fill and posts are refused. Work that was posted can always be finished. From
 * revision 5 on, a society's hosts use the archive of archiving.h instead. */
#include "board/state.h"

#include <internal/apply.h>

#define REMEDY "run the society's hosts, which archive old tasks"
#define CANCELLED_MAX 4096u /* their cards are in `backlog`, which every list reads */
#define SURPLUS_MAX 64u     /* tasks of one answer */

enum { CAP_DONE, CAP_RESULTS, CAP_BODIES, CAP_CANCELLED, CAP_PARKED };

void board_retained_caps(const struct board_machine *b, struct mk_caps *io)
{
    const uint64_t bytes = board_text_bytes_max(b);
    const struct mk_cap caps[] = {
        [CAP_DONE] = {"done_tasks", b->done.n, board_done_max(b), .remedy = REMEDY},
        [CAP_RESULTS] = {"result_bytes", b->totals.result_bytes, bytes, .remedy = REMEDY},
        [CAP_BODIES] = {"body_bytes", b->totals.body_bytes, bytes, .remedy = REMEDY},
        [CAP_CANCELLED] = {"cancelled_tasks", b->cancelled.n, CANCELLED_MAX, .remedy = REMEDY},
        [CAP_PARKED] = {"parked_tasks", b->parked.n, BOARD_OPEN_MAX,
                        .remedy = "cancel failed tasks, or open them again"}};

    for (size_t i = 0; i < MK_COUNT(caps); i++)
        mk_caps_put(io, caps[i]);
}

int board_check_retained_room(const struct board_machine *b, struct mk_apply *a)
{
    struct mk_caps caps = {.n = 0};

    if (b->keeping.retention.retains)
        board_retained_caps(b, &caps);
    for (unsigned i = 0; i < caps.n; i++)
        if (mk_cap_admit(a, &caps.v[i], NULL, 0, 1) != 0)
            return MK_EREFUSED;
    return 0;
}

void board_save_memory(const struct board_machine *b, struct mk_apply *a)
{
    if (board_has_archive(b) && b->keeping.retention.retains)
        mk_apply_save_memory(a);
}

void board_retain(struct board_machine *b, struct mk_apply *a)
{
    struct board_entry *next;

    if (b->keeping.retention.retains)
        return;
    b->keeping.retention = (struct society_retention){.retains = true};
    board_save_memory(b, a);
    board_postpone_reviews(b, a, SOCIETY_CENTURY_MS);
    for (struct board_entry *e = coa_table_oldest(&b->parked); e != NULL; e = next) {
        const struct board_card *card = board_card_of(b, &e->id);

        next = coa_table_newer(e);
        if (card->last.some && card->last.v.cause.tag == board_cause_Expired)
            board_publish(b, a, board_reopen(b, a, e, MK_STR("")));
    }
}

/* The cards of done tasks link to older ones, so only the oldest can go. */
void board_forget(struct board_machine *b, struct mk_apply *a, struct board_batch tasks)
{
    for (size_t i = 0; i < tasks.n; i++) {
        const struct board_entry *cancelled = coa_table_find(&b->cancelled, &tasks.v[i]);
        const struct board_entry *done = coa_table_oldest(&b->done);

        if (cancelled != NULL)
            board_forget_task(b, a, &b->cancelled, cancelled);
        else if (done != NULL && mk_id_eq(&done->id, &tasks.v[i]))
            board_forget_task(b, a, &b->done, done);
    }
}

/* --- which tasks should go -------------------------------------------------------------------- */

static uint64_t retain_bytes_of(const struct coa_table *texts, const struct mk_id *task)
{
    const struct board_kept *kept = coa_table_find(texts, task);

    return kept != NULL ? kept->bytes.n : 0;
}

static bool retain_is_over(const struct mk_cap *cap)
{
    return society_needs_archiving(cap->used, cap->allowed);
}

/* If the notes of unfinished tasks alone pass the mark, archiving cannot get below it, and would
 * take every ended task in the attempt. */
static struct mk_cap retain_history_cap(const struct board_machine *b, const struct mk_surfaces *s)
{
    const struct coa_table *tables[] = {&b->unfinished, &b->parked};
    struct mk_cap all = board_cap_of_history(b);
    uint64_t staying = 0;

    for (size_t i = 0; i < MK_COUNT(tables) && retain_is_over(&all); i++)
        for (const struct board_entry *e = coa_table_oldest(tables[i]); e != NULL;
             e = coa_table_newer(e))
            staying += board_history_bytes(b, s, &e->id);
    if (society_needs_archiving(staying, all.allowed))
        all.used = 0;
    return all;
}

void board_surplus(const struct board_machine *b, const struct mk_surfaces *s,
                   struct mk_buf *answer)
{
    const struct board_entry *done = coa_table_oldest(&b->done);
    const struct board_entry *cancelled = coa_table_oldest(&b->cancelled);
    struct mk_cap history = retain_history_cap(b, s);
    struct mk_id ids[SURPLUS_MAX];
    struct board_surplus surplus = {b->keeping.retention.retains, {ids, 0}};
    struct mk_caps caps = {.n = 0};

    board_retained_caps(b, &caps);
    while (surplus.retains && !board_archives(b) && surplus.tasks.n < SURPLUS_MAX) {
        const bool results_over =
            retain_is_over(&caps.v[CAP_DONE]) || retain_is_over(&caps.v[CAP_RESULTS]);
        const bool shared_over = retain_is_over(&caps.v[CAP_BODIES]) || retain_is_over(&history);
        const struct board_entry *e;

        if (cancelled != NULL &&
            (retain_is_over(&caps.v[CAP_CANCELLED]) ||
             (shared_over && (done == NULL || cancelled->task.seq < done->task.seq)))) {
            e = cancelled;
            cancelled = coa_table_newer(e);
            caps.v[CAP_CANCELLED].used--;
        } else if (done != NULL && (results_over || shared_over)) {
            e = done;
            done = coa_table_newer(e);
            caps.v[CAP_DONE].used--;
        } else {
            break;
        }
        caps.v[CAP_RESULTS].used -= retain_bytes_of(&b->results, &e->id);
        caps.v[CAP_BODIES].used -= retain_bytes_of(&b->bodies, &e->id);
        history.used = mk_sub_sat(history.used, board_history_bytes(b, s, &e->id));
        ids[surplus.tasks.n++] = e->id;
    }
    mk_encode(answer, &board_surplus_type, &surplus);
}
