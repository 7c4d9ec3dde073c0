/* omitted.h - reading JSON in which a caller fills the fields that were left out (form_read.c). */
#ifndef COALITION_OMITTED_H
#define COALITION_OMITTED_H

#include <mosaik/datum.h>

struct coa_omitted {
    /** Sets *ret_json to the value of the field at `path`, lent until the reading ends; or leaves
     * it empty, and the usual rules apply. An error ends the reading. */
    int (*fill)(struct coa_omitted *o, struct mk_str *ret_json, const struct mk_field *f,
                struct mk_fault *reterr);
    struct mk_buf path; /* kept by the reader: names of fields and variants, joined by dots */
};

/** coa_read_json(); omitted may be NULL. */
[[nodiscard]] int coa_read_json_filled(void *ret, const struct mk_type *t, const char *what,
                                       struct mk_str text, struct coa_omitted *omitted,
                                       struct mk_arena *a, struct mk_fault *reterr);

#endif
