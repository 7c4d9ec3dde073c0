/* gaps.c - the commits that an observer will never get, or waits for (lib/span/README.md). */
#include "doctor.h"
#include "health.h"

#include <string.h>

/* ": payments 1 to 475", for each gap of that member. Returns whether their size is known. */
static bool gaps_describe(struct mk_buf *out, const json_t *driver, const char *member)
{
    const json_t *gap;
    bool exact = true;
    size_t i;

    json_array_foreach(json_object_get(driver, "gaps"), i, gap)
    {
        const long long first = number_of(gap, "first"), last = number_of(gap, "last");
        const long long missing = number_of(gap, "missing");

        if (strcmp(text_at(gap, "member"), member) != 0)
            continue;
        mk_buf_printf(out, "%s%s ", out->n > 0 ? ", " : ": ", text_at(gap, "surface"));
        if (json_is_true(json_object_get(gap, "replaced"))) {
            mk_buf_printf(out,
                          "from %lld on, in a deployment that was replaced before its end was read",
                          first);
            exact = false;
            continue;
        }
        mk_buf_printf(out, "%lld to %lld", first, last);
        if (first < 0 || last < first || missing - 1 != last - first)
            mk_buf_printf(out, " (%lld of them)", missing);
    }
    return exact;
}

/* The id goes into a command that the user will copy, and another node wrote it. */
static bool gaps_is_id(const char *text)
{
    return text[strspn(text, "0123456789abcdef")] == '\0';
}

static void gaps_check_refused(struct doctor *d, const char *name, const json_t *member)
{
    if (json_object_get(member, "refused_version") == NULL)
        return;
    doctor_note(d, DOCTOR_COMMITTEES, DOCTOR_PROBLEM,
                mk_arena_printf(&d->arena,
                                "ask the source's owners; only if they confirm the new hosts, run "
                                "`coalition accept-deployment @ %s RECORD --key FILE`",
                                name),
                "%s does not follow version %lld of its source %s (%.16s): the operator's "
                "Deployment does not descend from the source's verified roster",
                name, (long long)number_of(member, "refused_version"), text_at(member, "role"),
                text_at(member, "member"));
}

/* Other owners may run the source, so this is a warning. */
static void gaps_check_found(struct doctor *d, const char *name, const json_t *member)
{
    if (flag_at(member, "not_found"))
        doctor_note(d, DOCTOR_COMMITTEES, DOCTOR_WARNING,
                    "check that the source runs with a Deployment, and that the coalition's file "
                    "names its hosts",
                    "%s has not found its source %s (%.16s), so it observes nothing of it", name,
                    text_at(member, "role"), text_at(member, "member"));
}

void doctor_check_gaps(struct doctor *d, const json_t *component)
{
    const json_t *driver = json_object_get(component, "driver"), *member;
    const char *name = text_at(component, "component");
    size_t i;

    json_array_foreach(json_object_get(driver, "members"), i, member)
    {
        const long long missing = number_of(member, "missing");
        const char *id = text_at(member, "member");
        struct mk_buf gaps = {0};
        bool exact;

        gaps_check_refused(d, name, member);
        gaps_check_found(d, name, member);
        if (missing <= 0 || !gaps_is_id(id))
            continue;
        exact = gaps_describe(&gaps, driver, id);
        doctor_note(
            d, DOCTOR_COMMITTEES, DOCTOR_PROBLEM,
            mk_arena_printf(&d->arena,
                            "correct what depends on them, %sand then run `coalition "
                            "accept-gaps @ %s %s --missing %lld --key FILE`",
                            exact ? "remove the cause (a rule that was skipped, a full state, "
                                    "a short `retention` at the source, or a variant that "
                                    "you have not adopted), "
                                  : "",
                            name, id, missing),
            "%s %s commits of its source %s (%.16s)%s", name,
            exact ? mk_arena_printf(&d->arena, "has missed %lld", missing) : "may have missed",
            text_at(member, "role"), id, mk_buf_text(&gaps));
        mk_buf_done(&gaps);
    }
}
