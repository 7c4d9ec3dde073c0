/* test_words.c - finding a word, against a naive search over the letters that made the text. */
#include "unit.h"

#include "board/words.h"

#include <mosaik/id.h>
#include <mosaik/text.h>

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

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_against_a_naive_search)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
