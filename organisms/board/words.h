/* words.h - finding a word in a text, in any case of letters. */
#ifndef ORGANISMS_BOARD_WORDS_H
#define ORGANISMS_BOARD_WORDS_H

#include <mosaik/bytes.h>

#define BOARD_WORD_MAX 256u /* bytes */

/** A word as it was typed, in lower case and in upper case. A letter whose other case has another
 * length in UTF-8, such as the dotless i, matches only itself. */
struct board_word {
    uint8_t forms[3][BOARD_WORD_MAX];
    size_t n;
    size_t anchor; /* the last byte of its first character */
};
/** False: the text is empty, too long or not UTF-8. */
bool board_word_init(struct board_word *ret, struct mk_str text);
/** Splits a query at white space, except between quotation marks. Returns the number of words, or
 * 0 if there are more than `max` or one is invalid. */
unsigned board_words_split(struct board_word *ret, unsigned max, struct mk_str query);
/** Does it occur anywhere in these bytes, also inside a longer word? It takes linear time. */
bool board_word_occurs(const struct board_word *w, struct mk_bytes text);
/** Are two short texts equal but for case? */
bool board_words_equal(struct mk_str x, struct mk_str y);

#endif
