/* test_words.c - finding a word, against a naive search over the letters that made the text. */
#include "unit.h"

#include "board/words.h"

#include <mosaik/id.h>
#include <mosaik/text.h>

#include <string.h>
#include <time.h>

/* Both cases of each letter. "@" and "`" differ as two cases of ASCII do. */
static const char *const letters[][2] = {{"a", "A"},   {"р", "Р"}, {"п", "П"}, {"ѐ", "Ѐ"},
                                         {"日", "日"}, {"@", "@"}, {"`", "`"}};

static size_t letter_of(uint8_t random)
{
    return random / 2u % MK_COUNT(letters);
}

static struct mk_str spell(struct mk_arena *a, const uint8_t *random, size_t n)
{
    struct mk_buf text = {0};

    for (size_t i = 0; i < n; i++)
        mk_buf_put_str(&text, letters[letter_of(random[i])][random[i] % 2]);
    return mk_arena_keep(a, &text);
}

static void test_against_a_naive_search(void **state)
{
    struct mk_id text = MK_ZERO_ID, word;

    (void)state;
    for (unsigned round = 0; round < 20000; round++) {
        const size_t n_text = round % 31, n_word = 1 + round % 3;
        struct mk_arena a = {0};
        struct board_word w;
        bool expected = false;

        word = mk_hash(MK_ID_BYTES(&text));
        text = mk_hash(MK_ID_BYTES(&word));
        for (size_t at = 0, i; at + n_word <= n_text; at++) {
            for (i = 0; i < n_word && letter_of(text.b[at + i]) == letter_of(word.b[i]);)
                i++;
            expected |= i == n_word;
        }
        assert_true(board_word_init(&w, spell(&a, word.b, n_word)));
        assert_int_equal(board_word_occurs(&w, mk_str_bytes(spell(&a, text.b, n_text))), expected);
        assert_int_equal(board_words_equal(spell(&a, word.b, n_word), spell(&a, text.b, n_text)),
                         expected && n_word == n_text);
        assert_int_equal(board_word_init(&w, (struct mk_str){(const char *)word.b, n_word}),
                         mk_utf8_valid(word.b, n_word));
        mk_arena_done(&a);
    }
}

/* Runs of one letter that are almost as long as the word's, so that most comparisons fail late. */
static void test_repetitive_texts_against_a_naive_search(void **state)
{
    struct mk_id random = MK_ZERO_ID;
    unsigned found = 0;

    (void)state;
    for (unsigned round = 0; round < 300; round++) {
        const size_t n_word = 40 + round % 45, usual = round % 4,
                     rare = (usual + 1 + round % 3) % 4;
        uint8_t text[2000], word[85];
        struct mk_arena a = {0};
        struct board_word w;
        bool expected = false;

        random = mk_hash(MK_ID_BYTES(&random));
        for (size_t i = 0; i < sizeof text; i++)
            text[i] = (uint8_t)(2 * (i % (n_word - 1) == 0 ? rare : usual) + random.b[i % 31] % 2);
        for (size_t i = 0; i < n_word; i++)
            word[i] = (uint8_t)(2 * usual + random.b[i % 29] % 2);
        if (round % 2 == 0)
            text[(sizeof text / (n_word - 1) - 1) * (n_word - 1)] = (uint8_t)(2 * usual);
        for (size_t i = 0, run = 0; i < sizeof text; i++) {
            run = letter_of(text[i]) == usual ? run + 1 : 0;
            expected |= run >= n_word;
        }
        assert_true(board_word_init(&w, spell(&a, word, n_word)));
        assert_int_equal(board_word_occurs(&w, mk_str_bytes(spell(&a, text, sizeof text))),
                         expected);
        found += expected;
        mk_arena_done(&a);
    }
    assert_int_equal(found, 150);
}

/* The CPU time of a search for n letters "a", in a text whose runs of "a" are too short. With
 * `odd_one`, the text has only "a", and the word has a "b" in its middle. */
static clock_t cost_of_missing(size_t n, bool odd_one)
{
    static uint8_t text[1u << 20];
    char word[BOARD_WORD_MAX];
    struct board_word w;
    clock_t began;

    for (size_t i = 0; i < sizeof text; i++)
        text[i] = !odd_one && i % n == 0 ? 'b' : 'a';
    memset(word, 'a', n);
    word[n / 2] = odd_one ? 'b' : 'a';
    assert_true(board_word_init(&w, (struct mk_str){word, n}));
    began = clock();
    assert_false(board_word_occurs(&w, MK_BYTES(text, sizeof text)));
    return clock() - began;
}

static void test_a_longer_word_costs_no_more(void **state)
{
    const clock_t of_short = cost_of_missing(BOARD_WORD_MAX / 16, false);

    (void)state;
    assert_true(cost_of_missing(BOARD_WORD_MAX, false) <= 5 * of_short);
    assert_true(cost_of_missing(BOARD_WORD_MAX, true) <= of_short);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_against_a_naive_search),
        cmocka_unit_test(test_repetitive_texts_against_a_naive_search),
        cmocka_unit_test(test_a_longer_word_costs_no_more),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
