/* errors.c - the cause of an error, which its line of text carries (ffi.h). */
#include "ffi/private.h"

#include <mosaik/cause.h>

#include <string.h>

static const struct mk_fault *errors_fault(const char *err)
{
    return (const struct mk_fault *)err;
}

const char *mkf_error_cause(int code, const char *err)
{
    return mk_cause_name(mk_cause_of(code, errors_fault(err)));
}

const char *mkf_error_applied(int code, const char *err)
{
    return mk_effect_name(mk_effect_of(code, errors_fault(err)));
}

bool mkf_error_words(int code, const char *err, struct mkf_bytes *ret)
{
    if (mk_cause_of(code, errors_fault(err)) != MK_CAUSE_RULE)
        return false;
    *ret = mkf_bytes(mk_str_bytes(mk_fault_words(errors_fault(err))));
    return true;
}

struct mk_bytes mkf_error_line(struct mk_fault *room, int status, const struct mk_fault *fault)
{
    *room = (struct mk_fault){{0}};
    mk_fault_from(room, status, fault, "%s",
                  fault != NULL && fault->text[0] != '\0' ? fault->text : mk_strerror(status));
    return MK_BYTES(room->text, strlen(room->text));
}
