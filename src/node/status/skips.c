/* skips.c - see node/skips.h. */
#include "node/skips.h"

#include "group/core/core.h"
#include "group/upkeep/undecided.h"

#include <string.h>

#define SKIPS_RECENT_MS (24ull * 3600 * 1000)

static bool skips_is_recent(const struct mk_host *h, const struct mk_skip *skip)
{
    return mk_sub_sat(mk_wall_ms(h->of->env), skip->place.time_ms) < SKIPS_RECENT_MS;
}

/* An author's own text may quote an input or stored data, and anybody may ask for the status. */
static json_t *skips_for_anybody(json_t *run)
{
    const char *cause = json_string_value(json_object_get(run, "cause"));

    if (cause != NULL && strcmp(cause, mk_run_cause_name(MK_RUN_HALT)) == 0)
        json_object_set_new(run, "why", json_string("see the member's log"));
    return run;
}

void mk_skips_put_status(json_t *o, const struct mk_host *h)
{
    const struct mk_state *s = mk_group_state(h->group);
    const struct mk_skips all = mk_state_skips(s);
    struct mk_undecided u;

    if (all.n > 0) {
        json_t *recent = json_array();

        for (size_t i = 0; i < all.n; i++)
            if (skips_is_recent(h, &all.v[i]))
                json_array_append_new(recent, skips_for_anybody(mk_skipped_json(s, &all.v[i])));
        json_object_set_new(
            o, "skipped",
            json_pack("{s:I, s:o}", "total", (json_int_t)mk_state_n_skips(s), "recent", recent));
    }
    if (mk_group_undecided(h->group, &u)) {
        json_t *run = skips_for_anybody(mk_undecided_json(s, &u.place));

        json_object_set_new(run, "own", json_boolean(u.own));
        json_object_set_new(run, "blocks", json_boolean(u.blocks));
        json_object_set_new(o, "undecided", run);
    }
}

/* --- the log ---------------------------------------------------------------------------------- */

/* Takes run. */
static void skips_log_run(struct mk_host *h, const char *before, json_t *run, const char *after,
                          bool notice)
{
    struct mk_buf text = {0};

    mk_buf_printf(&text, "%s ", before);
    mk_run_text(&text, run);
    mk_buf_printf(&text, "; %s", after);
    mk_node_log(h->of, h, "skip", /* warning= */ true, "%s", mk_buf_text(&text));
    if (notice)
        mk_host_notice(h, MK_NOTICE_SKIPPED, MK_CAUSE_RULE_FAILED, mk_buf_text(&text));
    mk_buf_done(&text);
    json_decref(run);
}

/* The organism's driver gives notice of that, with the revision. */
static bool skips_is_failed_upgrade(const struct mk_state *s, const struct mk_run_place *place)
{
    const struct mk_run_note *note = mk_state_note(s, place);
    char rule[MK_RULE_NAME_MAX];

    mk_run_place_rule(place, rule);
    return note != NULL && note->cause == MK_RUN_HALT && strcmp(rule, "upgrade") == 0;
}

static void skips_log_doubt(struct mk_host *h, const struct mk_state *s)
{
    const struct mk_doubt *d = mk_state_doubt(s, 0);
    struct mk_skips_logged *last = &h->skips_logged;

    if (d == NULL || d->foreseen != 0 ||
        (d->place.index == last->index && d->place.number == last->number &&
         d->attempt == last->attempt))
        return;
    *last = (struct mk_skips_logged){last->n_skips, d->place.index, d->place.number, d->attempt,
                                     last->undone};
    skips_log_run(h, "this member did not finish", mk_undecided_json(s, &d->place),
                  "it answers nothing until the committee has decided; if that lasts, run "
                  "`coalition doctor`",
                  /* notice= */ false);
}

static void skips_log_undone(struct mk_host *h)
{
    const uint64_t index = mk_group_undone(h->group);

    if (index == 0 || index == h->skips_logged.undone)
        return;
    h->skips_logged.undone = index;
    mk_node_log(
        h->of, h, "skip", /* warning= */ true,
        "this member finished the rule at entry %llu quickly, but the others could not, and "
        "skipped it; uncertified answers that it gave from there on are void: give all "
        "members the same program, and make the rule deterministic",
        (unsigned long long)index);
}

/* A restart applies old skips again, and so does a rewind. */
void mk_skips_log(struct mk_host *h)
{
    const struct mk_state *s = mk_group_state(h->group);
    const struct mk_skips all = mk_state_skips(s);

    for (size_t i = 0; i < all.n; i++) {
        if (all.v[i].place.skips < h->skips_logged.n_skips)
            continue;
        h->skips_logged.n_skips = all.v[i].place.skips + 1;
        if (skips_is_recent(h, &all.v[i])) {
            json_t *run = mk_skipped_json(s, &all.v[i]);

            skips_log_run(h, "the committee skipped", run, mk_run_advice(run),
                          !skips_is_failed_upgrade(s, &all.v[i].place));
        }
    }
    skips_log_doubt(h, s);
    skips_log_undone(h);
}

/* --- metrics ---------------------------------------------------------------------------------- */

/* place: for the label `rule`; may be NULL. */
static void skips_put_sample(struct mk_buf *out, const char *name, const struct mk_subject *host,
                             const struct mk_run_place *place, uint64_t value)
{
    char rule[MK_RULE_NAME_MAX];

    mk_buf_printf(out, MK_SERIES_PREFIX "%s{", name);
    mk_buf_put(out, host->labels.p, host->labels.n);
    if (place != NULL) {
        mk_run_place_rule(place, rule);
        mk_buf_put_u8(out, ',');
        mk_series_label(out, MK_STR("rule"), mk_str_of(rule));
    }
    mk_buf_printf(out, "} %llu\n", (unsigned long long)value);
}

static bool skips_is_last_of_rule(struct mk_skips all, size_t i)
{
    char rule[MK_RULE_NAME_MAX], later[MK_RULE_NAME_MAX];

    mk_run_place_rule(&all.v[i].place, rule);
    while (++i < all.n) {
        mk_run_place_rule(&all.v[i].place, later);
        if (strcmp(rule, later) == 0)
            return false;
    }
    return true;
}

static const struct mk_group *skips_group(const struct mk_subject *host)
{
    return ((const struct mk_host *)host->of)->group;
}

void mk_skips_metrics(const struct mk_subjects *hosts, size_t n, struct mk_buf *out)
{
    const struct mk_subject *end = hosts->v + n;
    struct mk_undecided u;

    mk_series_head(out, "component_skipped_total", "counter", "Inputs that the committee skipped.");
    for (const struct mk_subject *x = hosts->v; x < end; x++)
        skips_put_sample(out, "component_skipped_total", x, NULL,
                         mk_state_n_skips(mk_group_state(skips_group(x))));
    mk_series_head(out, "component_skipped_time_seconds", "gauge",
                   "Machine time of a rule's last skipped input.");
    for (const struct mk_subject *x = hosts->v; x < end; x++) {
        const struct mk_skips all = mk_state_skips(mk_group_state(skips_group(x)));

        for (size_t i = 0; i < all.n; i++)
            if (skips_is_last_of_rule(all, i))
                skips_put_sample(out, "component_skipped_time_seconds", x, &all.v[i].place,
                                 all.v[i].place.time_ms / 1000);
    }
    mk_series_head(out, "component_undecided", "gauge",
                   "Members that did not finish a run that is neither skipped nor agreed yet.");
    for (const struct mk_subject *x = hosts->v; x < end; x++)
        if (mk_group_undecided(skips_group(x), &u))
            skips_put_sample(out, "component_undecided", x, &u.place, u.unfinished);
}
