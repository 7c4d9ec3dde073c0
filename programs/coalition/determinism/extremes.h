/* extremes.h - the large, deep and empty values of `check organism`.
 *
 * A site is a place in a type: the type itself, a field, a variant, an option's value or a list's
 * first item. Each site has a list of extreme values. Their position is their rank, and low ranks
 * find the most mistakes. Fields and variants of a later revision than `revision` are left out. */
#ifndef PROGRAMS_EXTREMES_H
#define PROGRAMS_EXTREMES_H

#include <mosaik/datum.h>

#define EXTREMES_RANKS 48u /* no site has more */

struct extremes {
    unsigned revision;
    struct mk_arena *arena; /* what the values point to is lent from it */
};

size_t extremes_count_sites(const struct extremes *e, const struct mk_type *t);
/** Puts an extreme at one site of a value, and creates the options, items and variants on the way
 * there. The result may break the type's limits. False: that site has no value of this rank. */
bool extremes_set(const struct extremes *e, const struct mk_type *t, void *value, size_t site,
                  unsigned rank);
/** Makes a whole value of ones, short texts and lists of one item. */
void extremes_fill_plain(const struct extremes *e, const struct mk_type *t, void *ret);
/** The same with the number and text of that rank everywhere. */
void extremes_fill(const struct extremes *e, const struct mk_type *t, void *ret, unsigned rank);
/** Changes a value's first text, id or number so that it differs for each n. False: it has none. */
bool extremes_number(const struct extremes *e, const struct mk_type *t, void *value, uint32_t n);

#endif
