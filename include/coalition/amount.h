/* amount.h - amounts of money in files.
 *
 * In memory and on the wire an amount is a u64 of micro-dollars. A file has two spellings: a bare
 * integer is micro-dollars, 90000, and a text is dollars, "0.09". A missing or stray pair of quotes
 * thus changes an amount a million times, so each type states the `least` micro-dollars that can be
 * meant, and a number that was probably meant the other way is refused with both spellings:
 *
 *   3      refused if it is below `least`, and not 0; "0.000003" says that it is meant
 *   "3"    dollars; refused if `least` is 0, because 3 is then as likely
 *   0.1    refused, because a float is not exact
 *
 * A coa_microusd (service.h) has a `least` of 1000. On the command line every amount is dollars.
 * Data that coa_read_json() reads was written by programs, so any integer is taken there. */
#ifndef COALITION_AMOUNT_H
#define COALITION_AMOUNT_H

#include <coalition/service.h>

#ifdef __cplusplus
extern "C" {
#endif

/** An amount with another `least`, for the tables of MK_STRUCT_DECLARE. */
#define COA_AMOUNT_DECLARE(name) \
    typedef uint64_t name##_d;   \
    extern const struct mk_type name##_type;
#define COA_AMOUNT_DEFINE(name, least)   \
    const struct mk_type name##_type = { \
        .kind = MK_KIND_U64, .size = sizeof(uint64_t), .limit = (least), .token = "coa_microusd"};

/** An amount of which even one micro-dollar may be meant, such as what an agent spends on an act.
 */
COA_AMOUNT_DECLARE(coa_small_amount)

#ifdef __cplusplus
}
#endif

#endif /* COALITION_AMOUNT_H */
