/* verdict.c - the cause of a verdict (internal/cause.h).
 *
 * struct mk_verdict is public and cannot grow, so the tag is kept in the last bytes of `reason`. */
#include <internal/cause.h>
#include <mosaik/ticket.h>

#include <stdio.h>
#include <string.h>

#define VERDICT_TAG_AT (sizeof((struct mk_verdict *)NULL)->reason - MK_CAUSE_TAG_LEN)

void mk_verdict_set_reason(struct mk_verdict *io, const struct mk_fault *why)
{
    const struct mk_cause_tag tag = mk_cause_tag_of(why);

    (void)snprintf(io->reason, VERDICT_TAG_AT, "%.*s", (int)VERDICT_TAG_AT - 1, why->text);
    memcpy(io->reason + VERDICT_TAG_AT, tag.b, sizeof tag.b);
}

/* Code outside the gate may have written the reason directly. */
int mk_verdict_fault(const struct mk_verdict *v, struct mk_fault *ret)
{
    struct mk_cause_tag tag = {{0}};

    if (strnlen(v->reason, VERDICT_TAG_AT) < VERDICT_TAG_AT)
        memcpy(tag.b, v->reason + VERDICT_TAG_AT, sizeof tag.b);
    if (!mk_cause_denies_access((enum mk_cause)tag.b[0]))
        tag = MK_TAG_OF(NOT_ADMITTED);
    if (ret != NULL)
        *ret = mk_fault_tagged(v->reason, tag);
    mk_fault_set_gated(ret);
    return MK_EREFUSED;
}

struct mk_cause_tag mk_verdict_tag(const struct mk_verdict *v)
{
    struct mk_fault why;

    mk_verdict_fault(v, &why);
    return mk_cause_tag_of(&why);
}
