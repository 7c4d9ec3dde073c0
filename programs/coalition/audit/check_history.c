/* check_history.c - `coalition check history FILE --model MODEL`: checks that a history is
 * linearizable. */
#include "check.h"

#include <mosaik/linear.h>

#include <stdio.h>
#include <string.h>
#include <time.h>

#define HISTORY_FILES_MAX 4096u

struct history_input {
    struct words words; /* FILE... */
    enum mk_linear_model model;
    uint32_t timeout_ms; /* 0: for ever */
};

static const char *const verdicts[] = {
    [MK_LINEAR_OK] = "ok", [MK_LINEAR_REFUSED] = "refused", [MK_LINEAR_UNKNOWN] = "unknown"};

static void history_parse(struct history_input *in, int argc, char **argv)
{
    const char *model = NULL;
    const struct cli_option options[] = {
        {"model", 'm', "MODEL", "The data type: cas-register, multi-register, mutex, kv or counter",
         .text = &model, .required = true},
        {"timeout", 't', "S", "Stop the search after this long; the verdict is then unknown",
         .ms = &in->timeout_ms},
        {0},
    };
    const struct syntax syntax = {
        .usage = "FILE...",
        .options = options,
        .json = "Print one JSON object per file",
        .least = 1,
        .most = HISTORY_FILES_MAX,
    };

    parse_command(&in->words, &syntax, argc, argv);
    if (mk_linear_model_of(&in->model, mk_str_of(model)) != 0)
        wrong_usage("--model is cas-register, multi-register, mutex, kv or counter, not \"%s\"",
                    model);
}

static double history_now_s(void)
{
    struct timespec t;

    clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static bool history_expired(void *arg)
{
    return history_now_s() > *(double *)arg;
}

static void history_print(const struct history_input *in, const char *file,
                          const struct mk_linear_result *r, double seconds)
{
    if (in->words.json) {
        print_report(json_pack("{s:s, s:s, s:I, s:f, s:o, s:o}", "file", file, "verdict",
                               verdicts[r->verdict], "operations", (json_int_t)r->operations,
                               "seconds", seconds, "line",
                               r->line > 0 ? json_integer(r->line) : json_null(), "reason",
                               r->why[0] != 0 ? json_string(r->why) : json_null()));
        return;
    }
    printf("%s: %s, %zu operations in %.3f s\n", file, verdicts[r->verdict], r->operations,
           seconds);
    if (r->line > 0)
        printf("  line %u: %s\n", r->line, r->why);
    else if (r->why[0] != 0)
        printf("  %s\n", r->why);
}

static int history_judge(const struct history_input *in, const char *file)
{
    struct mk_linear *h = mk_linear_new(in->model);
    struct mk_buf text = {0};
    struct mk_fault fault = {{0}};
    struct mk_linear_result r;
    double from = history_now_s(), until = from + in->timeout_ms / 1e3;
    int status;

    if (read_named(file, &text, &fault) != 0) {
        status = complain_from(STATUS_USAGE, &fault, "%s", fault.text);
    } else if (mk_linear_parse(h, mk_buf_str(&text), &fault) != 0) {
        status = complain_from(STATUS_USAGE, &fault, "%s: %s", file, fault.text);
    } else {
        mk_linear_check(h, &r,
                        &(struct mk_linear_limits){
                            .expired = in->timeout_ms > 0 ? history_expired : NULL, .arg = &until});
        history_print(in, file, &r, history_now_s() - from);
        status = r.verdict == MK_LINEAR_OK        ? STATUS_DONE
                 : r.verdict == MK_LINEAR_REFUSED ? STATUS_CHECK
                                                  : STATUS_TIMEOUT;
    }
    mk_buf_done(&text);
    mk_linear_free(h);
    return status;
}

/* Of several files the worst counts: a bad file, then a refusal, then one not known. */
static int history_worse(int a, int b)
{
    static const int rank[] = {
        [STATUS_DONE] = 0, [STATUS_TIMEOUT] = 1, [STATUS_CHECK] = 2, [STATUS_USAGE] = 3};

    return rank[a] > rank[b] ? a : b;
}

int check_history(int argc, char **argv)
{
    struct history_input in = {0};
    int status = STATUS_DONE;

    history_parse(&in, argc, argv);
    for (unsigned i = 0; i < in.words.n; i++)
        status = history_worse(status, history_judge(&in, in.words.v[i]));
    return status;
}
