/* form.h - values of datum types as they are written in files (coalition/service.h). */
#ifndef COALITION_FORM_H
#define COALITION_FORM_H

#include <coalition/service.h>

#include "coalition/reader.h"

/** A table into a value of the form's type. what names it in messages: "[content]". */
[[nodiscard]] int coa_form_read(struct reader *r, struct coa_tree *table, const struct coa_form *f,
                                const char *what, void *ret);

/** Must a file state this field? needs: as of a form; otherwise: the field's default, or NULL. */
bool coa_form_needs(const char *needs, const struct mk_field *f, const void *otherwise);
/** Appends one value as TOML. */
void coa_form_print_value(struct mk_buf *out, const struct mk_type *t, const void *value);

/** Appends "weighted-median" for WeightedMedian. */
void coa_form_name(struct mk_buf *out, const char *variant);

/* How a number may also be written, by its field's name or its type. */
enum form_unit { FORM_PLAIN, FORM_MS, FORM_S, FORM_BPS, FORM_MICROUSD };
/** By the end of a field's name: x_ms, x_s, x_bps; *ret_stem is how much of the name is x. */
enum form_unit coa_form_unit_of(const char *field, size_t *ret_stem);

#endif
