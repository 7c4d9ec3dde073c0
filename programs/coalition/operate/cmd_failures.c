/* cmd_failures.c - `coalition failures FILE`: fetches from the members why rules have failed.
 *
 * No answer is certified, so each failure is shown with the members that report it. */
#include "examined.h"

#include "organism/diagnostics.h"

#include <internal/following.h>
#include <internal/queries.h>
#include <mosaik/display.h>

#include <stdio.h>
#include <string.h>
#include <time.h>

struct failures_inquiry {
    struct mk_key key; /* it only signs */
    struct reach reach;
    struct mk_network *network;
    bool follows;  /* the file may be from before a rotation */
    json_t *found; /* an array, by time */
    bool answered; /* by any member */
    int error;     /* the exit status for the first member that did not answer */
};

static json_int_t failures_number(const json_t *failure, const char *key)
{
    return json_integer_value(json_object_get(failure, key));
}

/* The members that have reported it so far; lent. */
static json_t *failures_reporters(json_t *found, const char *component, const json_t *told)
{
    const json_int_t entry = failures_number(told, "entry"), ms = failures_number(told, "time_ms");
    const struct mk_str reason = {text_at(told, "reason"),
                                  strnlen(text_at(told, "reason"), (size_t)2 * MK_FAULT_MAX)};
    size_t at = 0;

    for (; at < json_array_size(found); at++) {
        const json_t *f = json_array_get(found, at);

        if (failures_number(f, "time_ms") > ms)
            break;
        if (failures_number(f, "time_ms") == ms && failures_number(f, "entry") == entry &&
            strcmp(text_at(f, "component"), component) == 0 &&
            mk_str_is(reason, text_at(f, "reason")))
            return json_object_get(f, "members");
    }
    json_array_insert_new(found, at,
                          json_pack("{s:s, s:I, s:I, s:o, s:[]}", "component", component, "entry",
                                    entry, "time_ms", ms, "reason", json_text(reason), "members"));
    return json_object_get(json_array_get(found, at), "members");
}

static int failures_merge(json_t *found, const char *component, struct mk_str address,
                          struct mk_bytes answer, struct mk_fault *reterr)
{
    json_t *list = json_loadb((const char *)answer.p, answer.n, 0, NULL);
    json_t *peer = json_sprintf("%.64s", address.p);
    const bool valid = json_is_array(list);

    for (size_t i = 0; i < mk_min(json_array_size(list), ORGANISM_FAILURES_KEPT); i++) {
        json_t *members = failures_reporters(found, component, json_array_get(list, i));

        if (json_array_get(members, json_array_size(members) - 1) != peer)
            json_array_append(members, peer);
    }
    json_decref(peer);
    json_decref(list);
    return valid ? 0 : mk_fault(reterr, MK_EMALFORMED, "its answer is malformed");
}

static void failures_ask_member(struct failures_inquiry *x, const char *component,
                                const struct health_member *m)
{
    struct mk_fault why = {"no answer; see `coalition status`"};
    struct mk_buf answer = {0};
    struct mk_id deployment;
    int rv = MK_EUNREACHABLE;

    if (mk_id_unhex(&deployment, mk_str_of(text_at(m->component, "deployment"))) == 0)
        rv = mk_node_ask_failures(x->network, &answer, m->address, &deployment, &x->key,
                                  x->reach.timeout_ms, &why);
    if (rv == 0)
        rv = failures_merge(x->found, component, m->address, mk_buf_bytes(&answer), &why);
    mk_buf_done(&answer);
    x->answered |= rv == 0;
    if (rv == 0 || rv == MK_ENOTFOUND)
        return;
    complain_from(STATUS_DONE, &why, "%s, member %.16s: %s", component, m->address.p, why.text);
    if (x->error == 0)
        x->error = status_of(rv);
}

static void failures_ask(struct failures_inquiry *x, const struct examined_committee *v, size_t n)
{
    struct mk_survey *survey = mk_survey_new(x->network);

    mk_survey_follow(survey, x->follows ? MK_FOLLOW_ALWAYS : MK_FOLLOW_NEVER);
    for (size_t i = 0; i < n; i++)
        mk_survey_add(survey, &v[i].component.reference);
    mk_survey_ask(survey, x->reach.timeout_ms);
    for (size_t i = 0; i < n; i++) {
        const char *ended = mk_survey_ended(survey, i);
        struct health h;

        if (ended != NULL)
            x->error = complain(STATUS_CHECK, "%s: %s", v[i].component.reference.label.p, ended);
        health_read(&h, survey, i, &v[i].component.reference,
                    /* any_deployment= */ !v[i].of_release);
        for (size_t k = 0; k < h.n; k++)
            failures_ask_member(x, v[i].component.reference.label.p, &h.members[k]);
        health_done(&h);
    }
    mk_survey_free(survey);
}

static void failures_print(const json_t *f)
{
    const time_t seconds = (time_t)(failures_number(f, "time_ms") / 1000);
    const json_t *members = json_object_get(f, "members");
    struct mk_arena a = {0};
    char when[32] = "";
    struct tm utc;

    if (gmtime_r(&seconds, &utc) != NULL)
        (void)strftime(when, sizeof when, "%Y-%m-%dT%H:%M:%SZ", &utc);
    printf("%s %s, ", when, text_at(f, "component"));
    if (failures_number(f, "entry") != 0)
        printf("entry %" JSON_INTEGER_FORMAT ", ", failures_number(f, "entry"));
    printf("reported by");
    for (size_t i = 0; i < json_array_size(members); i++)
        printf(" %.8s", json_string_value(json_array_get(members, i)));
    for (struct mk_str rest = mk_str_of(text_at(f, "reason")); rest.n > 0;)
        printf("\n  %s", mk_display_text(&a, mk_str_cut(&rest, '\n')).p);
    printf("\n");
    mk_arena_done(&a);
}

static int failures_report(const struct failures_inquiry *x, bool json)
{
    if (!x->answered && x->error != 0)
        return x->error;
    if (!x->answered)
        return complain(STATUS_CHECK, "no member runs an author's rules; name an organism that is "
                                      "not built in");
    if (json)
        print_json(json_pack("{s:O}", "failures", x->found));
    else if (json_array_size(x->found) == 0)
        printf("no failure is recorded; a member clears its list when it restarts, which an "
               "upgrade, a rollback or a change of consent can also cause\n");
    for (size_t i = 0; !json && i < json_array_size(x->found); i++)
        failures_print(json_array_get(x->found, i));
    return STATUS_DONE;
}

int cmd_failures(int argc, char **argv)
{
    struct failures_inquiry x = {.reach.timeout_ms = TIMEOUT_MS_DEFAULT};
    const char *component = NULL, *key = NULL;
    const struct cli_option options[] = {
        {"component", 'c', "NAME", "Only this organism", .text = &component},
        {"key", 'k', "FILE", "The operator's key", .text = &key, .required = true},
        OPTION_TIMEOUT(&x.reach, "each answer"),
        {0}};
    struct mk_fault fault = {{0}};
    struct examined_committee one;
    struct examined e;
    struct words w;
    int status;

    parse_command(&w, &(struct syntax){"FILE --key FILE", options, JSON_ONE, .least = 1, .most = 1},
                  argc, argv);
    if (load_key(&x.key, key, &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "%s", fault.text);
    status = examined_open(&e, w.v[0], &x.reach, 0);
    if (status == 0 && e.n_agents == 0)
        status = complain(STATUS_USAGE, "%s runs no component", w.v[0]);
    if (status == 0 && component != NULL)
        status = examined_find(&e, component, &one);
    if (status == 0) {
        x.network = e.agents->net;
        x.follows = examined_may_be_old(&e);
        x.found = json_array();
        failures_ask(&x, component != NULL ? &one : e.v, component != NULL ? 1 : e.n);
        status = failures_report(&x, w.json);
    }
    json_decref(x.found);
    mk_key_done(&x.key);
    examined_close(&e);
    return status;
}
