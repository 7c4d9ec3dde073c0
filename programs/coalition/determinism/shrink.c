/* shrink.c - finds a few samples that repeat a failure of `check organism`.
 *
 * Starting a replica is slow, and so is each run of an endless loop. One process therefore tries
 * many shorter histories, each as a committee of its own, until one of them still fails. */
#include "checker.h"

#define HISTORY_MAX 500u /* steps; a longer one is not shortened */
#define BATCH_STEPS 3000u
#define LAUNCHES_MAX 24u
#define SLOW_COST 8u /* launches that a run to the time limit counts for */
#define LINES_MAX 40u
#define REPORT_BYTES_MAX 8000u

struct shrink {
    const struct checker *checker;
    struct mk_buf history; /* from the start of a committee to the step that fails */
    struct mk_buf batch;   /* candidates, one after another */
    unsigned launches;
    bool slow;
};

/* Refused steps and queries changed nothing, and neither did those that were rewound. */
static void shrink_collect(struct shrink *s, size_t failed)
{
    const struct organism_step *steps = organism_steps(&s->checker->script.steps);
    size_t first = failed, rewound = failed, saved = failed;

    while (steps[first].kind != ORGANISM_START)
        first--;
    while (rewound > first && !steps[rewound].rewinds)
        rewound--;
    while (saved > first && !steps[saved].saves)
        saved--;
    for (size_t i = first; i <= failed; i++) {
        struct organism_step step = steps[i];

        step.rewinds = step.saves = false;
        if (i == failed || ((i <= saved || i >= rewound) && step.kind != ORGANISM_QUERY &&
                            checker_expected(s->checker)[i].status == 0))
            organism_steps_add(&s->history, step);
    }
}

/* Adds the history without the inputs from `from` to `to`, or with only those. */
static void shrink_add_candidate(struct shrink *s, size_t from, size_t to, bool only)
{
    const struct organism_step *steps = organism_steps(&s->history);
    const size_t n = organism_steps_count(&s->history), before = s->batch.n;

    for (size_t i = 0; i < n; i++)
        if (i == n - 1 || steps[i].kind == ORGANISM_START || steps[i].kind == ORGANISM_UPGRADE ||
            (i >= from && i < to) == only)
            organism_steps_add(&s->batch, steps[i]);
    if (s->batch.n - before == s->history.n)
        s->batch.n = before;
}

/* Runs the batch. True: the last step of a candidate failed, which is now the history. */
static bool shrink_try(struct shrink *s)
{
    const struct organism_step *steps = organism_steps(&s->batch);
    const size_t n = organism_steps_count(&s->batch);
    bool slow = false;
    const size_t failed = n > 0 ? compare_find_failure(s->checker, steps, n, &slow) : n;
    size_t first = failed;

    s->launches += slow ? SLOW_COST : n > 0;
    mk_buf_clear(&s->batch);
    if (failed == n || slow != s->slow ||
        (failed + 1 < n && steps[failed + 1].kind != ORGANISM_START))
        return false;
    while (steps[first].kind != ORGANISM_START)
        first--;
    mk_buf_clear(&s->history);
    mk_buf_put(&s->history, steps + first, (failed + 1 - first) * sizeof *steps);
    return true;
}

/* Most failures need no earlier input, or one. The others lose ever smaller parts. */
static void shrink_history(struct shrink *s)
{
    size_t n = organism_steps_count(&s->history), at = 1;

    for (size_t i = n; i-- > 1;)
        shrink_add_candidate(s, i, i + 1, /* only= */ true);
    if (shrink_try(s))
        return;
    for (size_t part = n / 2; part > 0 && s->launches < LAUNCHES_MAX;) {
        for (; at < n - 1 && organism_steps_count(&s->batch) < BATCH_STEPS; at += part)
            shrink_add_candidate(s, at, at + part, /* only= */ false);
        if (shrink_try(s)) {
            n = organism_steps_count(&s->history);
            part = mk_min(part, n / 2);
            at = 1;
        } else if (at >= n - 1) {
            part /= 2;
            at = 1;
        }
    }
}

void shrink_report(const struct checker *c, size_t step, bool slow)
{
    struct shrink s = {c, .slow = slow};
    struct mk_buf text = {0};
    size_t n;

    shrink_collect(&s, step);
    if (organism_steps_count(&s.history) <= HISTORY_MAX)
        shrink_history(&s);
    n = organism_steps_count(&s.history);
    for (size_t i = c->organism->author->revision == 0; i < n && n <= LINES_MAX; i++) {
        mk_buf_put_str(&text, "  ");
        organism_sample_print(&text, c->organism, &organism_steps(&s.history)[i]);
        mk_buf_put_u8(&text, '\n');
    }
    if (n > LINES_MAX || text.n > REPORT_BYTES_MAX)
        (void)fprintf(stderr,
                      "The same command repeats it. The %zu steps that lead to it are too long to "
                      "show here; --verbose prints them.\n",
                      n);
    else if (n > 1)
        (void)fprintf(stderr,
                      "To repeat it, save these lines and add `--count 0 --commands FILE`:\n%s",
                      mk_buf_text(&text));
    mk_buf_done(&text);
    mk_buf_done(&s.history);
    mk_buf_done(&s.batch);
}
