/* form_number.h - numbers of files: decimals, durations, dollars, and integers of any width. */
#ifndef COALITION_FORM_NUMBER_H
#define COALITION_FORM_NUMBER_H

#include "coalition/form.h"

/* Each: is the whole text one? */
bool coa_form_decimal(struct mk_str text, bool *ret_negative, mk_u128_d *ret); /* "-12" */
bool coa_form_duration(struct mk_str text, mk_u128_d *ret_ms);                 /* "1h30m" */
bool coa_form_dollars(struct mk_str text, mk_u128_d *ret_microusd);            /* "12.34" */

void coa_form_put_decimal(struct mk_buf *out, bool negative, mk_u128_d v);

/* Amounts of money (form_amount.c). The dollars come in quotes. */
bool coa_form_is_amount(const struct mk_type *t);
void coa_form_put_dollars(struct mk_buf *out, uint64_t microusd);
/** MK_EMALFORMED if the value was probably meant in the other spelling. */
[[nodiscard]] int coa_form_check_amount(struct reader *r, const struct mk_type *t,
                                        const struct coa_tree *n);

/* A number as sign and size, in and out of the C type of an integer kind. */
bool coa_form_fits(const struct mk_type *t, bool negative, mk_u128_d v);
void coa_form_store(const struct mk_type *t, bool negative, mk_u128_d v, void *ret);
void coa_form_load(const struct mk_type *t, const void *p, bool *ret_negative, mk_u128_d *ret);

#endif
