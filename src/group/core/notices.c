/* notices.c - what any folder may have to tell the operator. upkeep/warning.c shows it. */
#include "group/core/core.h"
#include "group/core/wake.h"

#include <stdarg.h>
#include <stdio.h>

#define COPY_SHOWN_NS (30 * MK_S) /* a copy that still runs dials again well within this */
#define DOUBT_SHOWN_NS (600 * MK_S)

void mk_warning_copied_key(struct mk_member *m, const char *detail)
{
    struct mk_group *g = m->g;
    bool news = mk_now(g->env) >= g->notices.key_until_ns;

    g->notices.key_until_ns = mk_now(g->env) + COPY_SHOWN_NS;
    snprintf(g->notices.key, sizeof g->notices.key, "%s", detail);
    if (news) /* the process that keeps its link learns of the copy this way, and greets again */
        mk_member_drop(m, MK_CLOSE_KEY_IN_USE, detail);
    mk_group_changed(g);
}

void mk_warning_doubt(struct mk_group *g, const struct mk_member *m, const char *fmt, ...)
{
    char *out = g->notices.doubt;
    int n = m != NULL ? snprintf(out, MK_REASON_MAX, "member %.16s ", MK_HEX(&m->peer))
                      : snprintf(out, MK_REASON_MAX, "a member ");
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(out + n, MK_REASON_MAX - (size_t)n, fmt, ap);
    va_end(ap);
    g->notices.doubt_until_ns = mk_now(g->env) + DOUBT_SHOWN_NS;
    mk_group_changed(g);
}

void mk_group_damaged(struct mk_group *g, const char *what)
{
    snprintf(g->notices.damage, sizeof g->notices.damage, "%.*s", (int)sizeof g->notices.damage - 1,
             what);
    g->notices.n_damages++;
    mk_group_changed(g);
}

const struct mk_fault *mk_code_in_force_lacked(const struct mk_group *g)
{
    return g->code_in_force.lacked.text[0] != '\0' ? &g->code_in_force.lacked : NULL;
}
