/* bed.h - twin boards, three keys, and commands with their expected refusal. */
#ifndef BOARD_TEST_BED_H
#define BOARD_TEST_BED_H

#include "unit.h"

#include "board/board.h"
#include "twins.h"

#define HOUR_MS 3600000u

extern const char bed_content[]; /* the board's file, which each test defines */

static struct twins *t;
static const struct mk_key *author, *ann, *bob;
static struct board_entry last; /* the last answer */

static int begin(struct twins *twins)
{
    t = twins;
    author = &t->stranger;
    ann = &t->members[0];
    bob = &t->members[1];
    twins_advance(t, 1000);
    return 0;
}

static int setup(void **state)
{
    (void)state;
    return begin(twins_open(&board_service, bed_content));
}

static inline int setup_unrevised(void **state)
{
    (void)state;
    return begin(twins_open_unrevised(&board_service, bed_content));
}

static int teardown(void **state)
{
    (void)state;
    return !twins_close(t);
}

static void seconds(unsigned n)
{
    while (n-- > 0)
        twins_advance(t, 1000);
}

/* The word that the refusal begins with, or "". */
static const char *send(const struct mk_key *by, struct board_command c)
{
    static char word[MK_RULE_MAX + 1];

    memset(word, 0, sizeof word);
    if (twins_send(t, by, &board_command_type, &c) == 0 && c.tag != board_command_CancelAll &&
        c.tag != board_command_Evict)
        assert_int_equal(mk_decode(&last, &board_entry_type, t->outcome.answer, NULL, NULL), 0);
    for (size_t i = 0; i < t->outcome.rule.n && t->outcome.rule.p[i] != ':'; i++)
        word[i] = t->outcome.rule.p[i];
    return word;
}
#define expect(word, by, Tag, member, ...) \
    assert_string_equal(                   \
        send(by, (struct board_command){board_command_##Tag, .u.member = {__VA_ARGS__}}), word)

#endif
