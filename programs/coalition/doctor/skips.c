/* skips.c - inputs that a committee has skipped lately, and runs that it has not decided on. */
#include "doctor.h"
#include "health.h"

#include <internal/skips.h>

#include <string.h>

#define SKIPS_BLOCKED_ADVICE                                                                   \
    "start any member that is down, and wait while the members try again with larger limits. " \
    "If the rule fails on some hosts only, give those the program, memory and limits of the "  \
    "others, and restart them"
#define SKIPS_BEHIND_ADVICE                                                                     \
    "wait while it tries again with larger limits. If this lasts, give it the program, memory " \
    "and limits of the other members, and restart it"

static const char *skips_text(struct doctor *d, const json_t *run)
{
    struct mk_buf text = {0};
    const char *kept;

    mk_run_text(&text, run);
    kept = mk_arena_printf(&d->arena, "%s", mk_buf_text(&text));
    mk_buf_done(&text);
    return kept;
}

static const json_t *skips_recent(const json_t *component)
{
    return json_object_get(json_object_get(component, "skipped"), "recent");
}

/* Only a member that has run the input knows the cause. */
static const json_t *skips_with_cause(const json_t *run, const struct health_member *v, size_t n)
{
    for (const struct health_member *m = v; m < v + n; m++) {
        const json_t *other;
        size_t i;

        json_array_foreach(skips_recent(m->component), i, other)
        {
            if (number_of(other, "decided_at") == number_of(run, "decided_at") &&
                json_object_get(other, "why") != NULL)
                return other;
        }
    }
    return run;
}

void doctor_check_skipped(struct doctor *d, const char *name, const json_t *component,
                          const struct health_member *v, size_t n)
{
    const json_t *recent = skips_recent(component);

    /* One finding for each rule, about its last input. */
    for (size_t i = 0; i < json_array_size(recent); i++) {
        const json_t *run = json_array_get(recent, i);
        size_t count = 0, last = i;

        for (size_t k = 0; k < json_array_size(recent); k++) {
            if (strcmp(text_at(json_array_get(recent, k), "rule"), text_at(run, "rule")) == 0) {
                count++;
                last = k;
            }
        }
        if (last == i)
            doctor_note(
                d, DOCTOR_COMMITTEES, DOCTOR_WARNING, mk_run_advice(run),
                "%s skipped %s%s within the last day", name,
                skips_text(d, skips_with_cause(run, v, n)),
                count > 1
                    ? mk_arena_printf(&d->arena, " and at least %zu more of its inputs", count - 1)
                    : "");
    }
}

bool doctor_check_undecided(struct doctor *d, const char *name, bool blocked,
                            const struct health_member *v, size_t n)
{
    bool found = false;

    for (const struct health_member *m = v; m < v + n; m++) {
        const json_t *run = json_object_get(m->component, "undecided");

        if (!flag_at(run, "own"))
            continue;
        found = true;
        doctor_note(d, DOCTOR_COMMITTEES, blocked ? DOCTOR_PROBLEM : DOCTOR_WARNING,
                    blocked ? SKIPS_BLOCKED_ADVICE : SKIPS_BEHIND_ADVICE,
                    "%s: member %.16s did not finish %s; %lld of the %lld votes to skip it are "
                    "cast%s",
                    name, text_at(m->node, "peer"), skips_text(d, run), number_of(run, "votes"),
                    number_of(run, "quorum"), blocked ? ", and writes wait" : "");
    }
    return found;
}
