/* vectors.h - lists of numbers, for the sections of society.json (judge.h). */
#ifndef SOCIETY_TEST_VECTORS_H
#define SOCIETY_TEST_VECTORS_H

#include "judge.h"

/** The length of a list of at most `most` items. */
size_t vectors_count(struct judge *j, json_t *v, const char *key, size_t most);
uint64_t *vectors_numbers(struct judge *j, json_t *v, const char *key, size_t most, size_t *ret_n);
uint64_t vectors_positive(struct judge *j, json_t *v, const char *key, uint64_t max);

void vectors_same_item(struct judge *j, json_t *v, const char *key, size_t i, mk_i128_d got);
/** Compares a list with an array of n integers of any type. */
#define vectors_same(j, v, key, array, n)                        \
    do {                                                         \
        vectors_count(j, v, key, n);                             \
        for (size_t item_ = 0; item_ < (n); item_++)             \
            vectors_same_item(j, v, key, item_, (array)[item_]); \
    } while (0)

#endif
