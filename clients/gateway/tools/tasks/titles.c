/* titles.c - titles of equal length in every script (tasks.h).
 *
 * A card has 80 bytes of a task's first line, which are only 40 Cyrillic letters or 26 Chinese
 * ones. A card's layout is fixed, so the rest comes from the task's text. */
#include "gateway/tools/tasks/tasks.h"

#include "board/lookup.h"

#define TITLES_CHARACTERS BOARD_TITLE_MAX
#define TITLES_SHORT 56u /* characters; a cut title in ASCII has more */

static bool titles_is_short(struct mk_str title)
{
    const struct mk_str cut = MK_STR("…");

    return title.n > cut.n && mk_str_eq((struct mk_str){title.p + title.n - cut.n, cut.n}, cut) &&
           door_characters(title) < TITLES_SHORT;
}

static struct mk_str titles_first_line(struct mk_bytes text, struct mk_arena *a)
{
    struct mk_str rest = mk_str_trim(mk_bytes_str(text));
    const struct mk_str line = mk_str_trim(mk_str_cut(&rest, '\n'));
    size_t n = 0;

    if (door_characters(line) <= TITLES_CHARACTERS)
        return line;
    for (unsigned left = TITLES_CHARACTERS; n < line.n; n++)
        if (((uint8_t)line.p[n] & 0xc0) != 0x80 && --left == 0)
            break;
    return mk_str_of(mk_arena_printf(a, "%.*s…", (int)n, line.p));
}

bool door_task_long_title(struct door_board *v, struct mk_str *ret, const struct board_card *card)
{
    const unsigned pending = v->pending;
    struct mk_bytes text;
    const int rv = titles_is_short(card->title)
                       ? board_copy_read(&v->copy, &text, BOARD_TEXTS, &card->id)
                       : MK_ENOTFOUND;

    v->pending = pending;
    *ret = rv == 0 && mk_utf8_valid(text.p, text.n) ? titles_first_line(text, &v->call->arena)
                                                    : card->title;
    return rv != MK_ESTALE;
}
