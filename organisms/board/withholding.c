/* withholding.c - see withholding.h.
 *
 * A tree may be as deep as the backlog is long. So nothing recurses, and each task links to a
 * distant ancestor as well, which finds any ancestor in logarithmic time (a skew-binary list). */
#include "board/withholding.h"

#include "board/aside.h"
#include "board/words.h"

#include <internal/assert.h>

#include <string.h>

#define WITHHOLDING_DAYS_TO_1970 719468u /* from the first of March of the year 0 */
#define WITHHOLDING_COMMIT 8u            /* hex digits in the tag of a repository */

/* --- tags ------------------------------------------------------------------------------------- */

static bool withholding_skip(struct mk_str *io, const char *lower)
{
    const size_t n = strlen(lower);

    if (io->n < n)
        return false;
    for (size_t i = 0; i < n; i++)
        if ((io->p[i] >= 'A' && io->p[i] <= 'Z' ? io->p[i] - 'A' + 'a' : io->p[i]) != lower[i])
            return false;
    *io = (struct mk_str){io->p + n, io->n - n};
    return true;
}

static bool withholding_digits(uint64_t *ret, const char *text, size_t n)
{
    *ret = 0;
    for (size_t i = 0; i < n; i++) {
        if (text[i] < '0' || text[i] > '9')
            return false;
        *ret = *ret * 10 + (unsigned)(text[i] - '0');
    }
    return true;
}

bool board_parse_day(uint64_t *ret_ms, struct mk_str text)
{
    static const uint8_t lengths[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    uint64_t year, month, day, days;
    bool leap;

    if (text.n != strlen("YYYY-MM-DD") || text.p[4] != '-' || text.p[7] != '-' ||
        !withholding_digits(&year, text.p, 4) || !withholding_digits(&month, text.p + 5, 2) ||
        !withholding_digits(&day, text.p + 8, 2) || year == 0 || month < 1 || month > 12)
        return false;
    leap = (year % 4 == 0 && year % 100 != 0) || year % 400 == 0;
    if (day < 1 || day > lengths[month - 1] + (unsigned)(month == 2 && leap))
        return false;
    year -= month <= 2; /* counted from March, a year ends with its leap day */
    days = 365 * year + year / 4 - year / 100 + year / 400 + (153 * ((month + 9) % 12) + 2) / 5;
    *ret_ms = mk_sub_sat(days + day - 1, WITHHOLDING_DAYS_TO_1970) * COA_DAY_MS;
    return true;
}

bool board_tag_postpones(struct mk_str tag)
{
    return withholding_skip(&tag, BOARD_DEFERRED) && (tag.n == 0 || tag.p[0] == ':');
}

bool board_postponed_is_wanted(struct board_tags of_task, struct board_tags asked)
{
    for (size_t i = 0; i < asked.n; i++)
        for (size_t k = 0; k < of_task.n && board_tag_postpones(asked.v[i]); k++)
            if (board_words_equal(asked.v[i], of_task.v[k]))
                return true;
    return false;
}

bool board_tag_has_bad_date(struct mk_str tag)
{
    return !mk_str_is(tag, BOARD_QUESTION) && withholding_skip(&tag, BOARD_DEFERRED ":") &&
           !board_parse_day(&(uint64_t){0}, tag);
}

uint64_t board_postponed_until(struct board_tags tags)
{
    uint64_t until_ms = 0, day_ms;

    for (size_t i = 0; i < tags.n; i++) {
        struct mk_str tag = tags.v[i];

        if (!board_tag_postpones(tag))
            continue;
        if (!withholding_skip(&tag, BOARD_DEFERRED ":") || !board_parse_day(&day_ms, tag))
            return UINT64_MAX;
        until_ms = mk_max(until_ms, day_ms);
    }
    return until_ms;
}

bool board_names_repository(struct board_tags tags)
{
    for (size_t i = 0; i < tags.n; i++)
        if (withholding_skip(&(struct mk_str){tags.v[i].p, tags.v[i].n}, BOARD_REPOSITORY))
            return true;
    return false;
}

struct board_repository board_repository_of(struct mk_str tag)
{
    struct mk_str rest = tag;
    struct board_repository r = {tag};

    if (!withholding_skip(&rest, BOARD_REPOSITORY))
        return (struct board_repository){0};
    if (rest.n <= WITHHOLDING_COMMIT || rest.p[rest.n - WITHHOLDING_COMMIT - 1] != '@')
        return r;
    for (size_t i = tag.n - WITHHOLDING_COMMIT; i < tag.n; i++) {
        const char c = tag.p[i];

        if ((c < '0' || c > '9') && (c < 'a' || c > 'f'))
            return (struct board_repository){tag};
        r.commit = r.commit << 4 | (uint32_t)(c <= '9' ? c - '0' : c - 'a' + 10);
    }
    r.name.n -= WITHHOLDING_COMMIT + 1;
    return r;
}

bool board_same_repository(struct mk_str x, struct mk_str y)
{
    const struct board_repository a = board_repository_of(x), b = board_repository_of(y);

    if (a.commit != 0 && b.commit != 0)
        return a.commit == b.commit;
    return a.name.n > 0 && board_words_equal(a.name, b.name);
}

bool board_is_for_repository(struct board_tags tags, struct mk_str tag)
{
    for (size_t i = 0; i < tags.n; i++)
        if (board_words_equal(tags.v[i], tag) || board_same_repository(tags.v[i], tag))
            return true;
    return tag.n == 0 || !board_names_repository(tags);
}

/* --- the tasks that have been read ------------------------------------------------------------ */

struct board_family_node {
    struct mk_id id;
    struct board_family_node *branches[2]; /* of a search tree, by the bits of the id */
    struct mk_opt_id parent_id;
    uint64_t postponed_ms;
    bool cancelled;
    struct board_after blockers;

    enum { WITHHOLDING_READ, WITHHOLDING_CLIMBING, WITHHOLDING_LINKED, WITHHOLDING_KNOWN } step;
    struct board_family_node *parent, *jump;
    size_t depth;
    struct board_family_node *to_link, *to_decide; /* the ways back down */
    struct board_withholding stop;
    enum { WITHHOLDING_UNASKED, WITHHOLDING_GOES_ON, WITHHOLDING_STOPPED } unless_postponed;
};

struct board_relative board_relative_of(const struct board_card *card,
                                        const struct board_detail *detail)
{
    struct board_relative r = {0};

    if (detail != NULL && detail->parent.some)
        r.parent = detail->parent;
    if (card == NULL)
        return r;
    r.postponed_ms = board_postponed_until(card->tags);
    r.cancelled = card->stage.tag == board_stage_Cancelled;
    for (size_t i = 0; card->stage.tag == board_stage_Blocked && i < card->after.n; i++)
        if ((card->waiting & 1u << i) != 0)
            r.blockers[r.n_blockers++] = card->after.v[i];
    return r;
}

static struct board_family_node **withholding_place(struct board_family_node **at,
                                                    const struct mk_id *id)
{
    for (unsigned bit = 0; *at != NULL && !mk_id_eq(&(*at)->id, id); bit++)
        at = &(*at)->branches[id->b[bit / 8] >> bit % 8 & 1];
    return at;
}

static struct board_family_node *
withholding_new_node(struct board_family *f, const struct mk_id *id, const struct board_relative *r)
{
    struct board_family_node *x = mk_arena_take(f->arena, sizeof *x);

    f->n++;
    *x = (struct board_family_node){*id, .parent_id = r->parent, .postponed_ms = r->postponed_ms,
                                    .cancelled = r->cancelled};
    if (r->n_blockers > 0)
        x->blockers = (struct board_after){
            mk_arena_copy(f->arena, r->blockers, r->n_blockers * sizeof *id), r->n_blockers};
    return x;
}

static struct board_family_node *withholding_node(struct board_family *f, const struct mk_id *id)
{
    struct board_family_node **at = withholding_place(&f->root, id);

    if (*at == NULL) {
        struct board_relative r = {0};
        const int rv = f->read(f->arg, &r, id);

        f->status = f->status != 0 ? f->status : rv;
        *at = withholding_new_node(f, id, &r);
    }
    return *at;
}

void board_family_add(struct board_family *f, const struct board_card *card,
                      const struct mk_opt_id *parent)
{
    struct board_family_node **at = withholding_place(&f->root, &card->id);

    if (*at == NULL) {
        const struct board_relative r =
            board_relative_of(card, &(struct board_detail){.parent = *parent});

        *at = withholding_new_node(f, &card->id, &r);
    }
}

bool board_family_is_outdated(const struct board_family *f, const struct mk_id *task,
                              const struct board_relative *present)
{
    struct board_family_node *root = f->root;
    const struct board_family_node *x = *withholding_place(&root, task);

    if (x == NULL || present == NULL)
        return x != NULL;
    return x->parent_id.some != present->parent.some ||
           !mk_id_eq(&x->parent_id.v, &present->parent.v) ||
           x->postponed_ms != present->postponed_ms || x->cancelled != present->cancelled ||
           !mk_bytes_eq(MK_BYTES(x->blockers.v, x->blockers.n * sizeof *task),
                        MK_BYTES(present->blockers, present->n_blockers * sizeof *task));
}

/* --- ancestors -------------------------------------------------------------------------------- */

static void withholding_attach(struct board_family_node *x, struct board_family_node *parent)
{
    x->step = WITHHOLDING_LINKED;
    x->parent = parent;
    x->jump = x;
    if (parent == NULL)
        return;
    x->depth = parent->depth + 1;
    x->jump = parent->depth - parent->jump->depth == parent->jump->depth - parent->jump->jump->depth
                  ? parent->jump->jump
                  : parent;
}

/* Reads a task and its ancestors. The board has no cycle, but a reader's look-ups may come from
 * different versions and show one. That is cut where it closes. */
static struct board_family_node *withholding_linked(struct board_family *f, const struct mk_id *id)
{
    struct board_family_node *first = withholding_node(f, id), *above = first, *below = NULL;

    while (above != NULL && above->step == WITHHOLDING_READ) {
        above->step = WITHHOLDING_CLIMBING;
        above->to_link = below;
        below = above;
        above = below->parent_id.some ? withholding_node(f, &below->parent_id.v) : NULL;
    }
    if (above != NULL && above->step == WITHHOLDING_CLIMBING)
        above = NULL;
    for (; below != NULL; above = below, below = below->to_link)
        withholding_attach(below, above);
    return first;
}

bool board_family_descends(struct board_family *f, const struct mk_id *task,
                           const struct mk_id *ancestor)
{
    const struct board_family_node *x = withholding_linked(f, task)->parent;
    const struct board_family_node *top = withholding_linked(f, ancestor);

    while (x != NULL && x->depth > top->depth)
        x = x->jump->depth >= top->depth ? x->jump : x->parent;
    return x == top;
}

/* --- the rule --------------------------------------------------------------------------------- */

/* If such a blocker stopped the epic's subtasks, it could never be done. */
static bool withholding_needs_subtask(struct board_family *f, const struct mk_id *blocker,
                                      const struct mk_id *epic)
{
    const struct board_after next = withholding_node(f, blocker)->blockers;
    bool needs = board_family_descends(f, blocker, epic);

    for (size_t i = 0; i < next.n && !needs; i++)
        needs = board_family_descends(f, &next.v[i], epic);
    return needs;
}

static bool withholding_is_blocked(struct board_family *f, const struct board_family_node *x)
{
    for (size_t i = 0; i < x->blockers.n; i++)
        if (!withholding_needs_subtask(f, &x->blockers.v[i], &x->id))
            return true;
    return false;
}

static struct board_withholding withholding_own_stop(struct board_family *f,
                                                     const struct board_family_node *x)
{
    const struct mk_opt_id self = {true, x->id};

    if (x->cancelled)
        return (struct board_withholding){UINT64_MAX, BOARD_STOP_CANCELLED, self};
    if (x->postponed_ms != UINT64_MAX && withholding_is_blocked(f, x))
        return (struct board_withholding){UINT64_MAX, BOARD_STOP_BLOCKED, self};
    return (struct board_withholding){x->postponed_ms, BOARD_STOP_POSTPONED, self};
}

struct board_withholding board_family_stop(struct board_family *f, const struct mk_id *parent)
{
    struct board_family_node *first = withholding_linked(f, parent), *below = NULL;

    MK_ASSERT(first != NULL);
    for (struct board_family_node *x = first; x != NULL && x->step != WITHHOLDING_KNOWN;
         x = x->parent) {
        x->to_decide = below;
        below = x;
    }
    for (; below != NULL; below = below->to_decide) {
        below->stop = withholding_own_stop(f, below);
        if (below->parent != NULL && below->parent->stop.until_ms > below->stop.until_ms)
            below->stop = below->parent->stop;
        below->step = WITHHOLDING_KNOWN;
    }
    return first->stop;
}

bool board_family_is_stopped(struct board_family *f, const struct mk_id *parent)
{
    struct board_family_node *first = withholding_linked(f, parent), *below = NULL;

    MK_ASSERT(first != NULL);
    for (struct board_family_node *x = first;
         x != NULL && x->unless_postponed == WITHHOLDING_UNASKED; x = x->parent) {
        x->to_decide = below;
        below = x;
    }
    for (; below != NULL; below = below->to_decide) {
        const bool inherits =
            below->parent != NULL && below->parent->unless_postponed == WITHHOLDING_STOPPED;

        below->unless_postponed = inherits || below->cancelled || withholding_is_blocked(f, below)
                                      ? WITHHOLDING_STOPPED
                                      : WITHHOLDING_GOES_ON;
    }
    return first->unless_postponed == WITHHOLDING_STOPPED;
}

struct board_withholding board_withholding_of(struct board_family *f, uint64_t postponed_ms,
                                              const struct mk_opt_id *parent)
{
    const struct board_withholding own = {postponed_ms, BOARD_STOP_POSTPONED};
    const struct board_withholding inherited =
        parent->some && postponed_ms != UINT64_MAX ? board_family_stop(f, &parent->v) : own;

    return inherited.until_ms > own.until_ms ? inherited : own;
}
