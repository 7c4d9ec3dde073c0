/* mandate.c - see mandate.h. */
#include "door/mandate.h"

#include <coalition/amount.h>

#include <string.h>

#define COUNT_MAX 999999999u

#define MAY_TABLE(F, S)        \
    F(S, mk_text, say)         \
    F(S, mk_text, forecast)    \
    F(S, mk_text, label)       \
    F(S, mk_text, post_task)   \
    F(S, mk_text, take_task)   \
    F(S, mk_text, finish_task) \
    F(S, mk_text, review_task) \
    F(S, mk_text, bid)         \
    F(S, mk_text, ask)         \
    F(S, mk_text, renew)
MK_STRUCT_DECLARE(door_may, MAY_TABLE)
MK_STRUCT_DEFINE(door_may, "May", MAY_TABLE)
#define SPEND_TABLE(F, S)           \
    F(S, coa_small_amount, per_act) \
    F(S, coa_small_amount, per_day) \
    F(S, coa_small_amount, confirm_over)
MK_STRUCT_DECLARE(door_spend, SPEND_TABLE)
MK_STRUCT_DEFINE(door_spend, "Spend", SPEND_TABLE)
#define MANDATE_TABLE(F, S) \
    F(S, mk_u64, until)     \
    F(S, door_may, may)     \
    F(S, door_spend, spend)
MK_STRUCT_DECLARE(door_mandate, MANDATE_TABLE)
MK_STRUCT_DEFINE(door_mandate, "Mandate", MANDATE_TABLE)

struct rate {
    bool confirm;
    uint64_t count, span_ms; /* both 0: the text is no rate */
};

static struct rate mandate_rate(struct mk_str text)
{
    struct rate rate = {.confirm = mk_str_skip(&text, "confirm ")};

    if (mk_str_u64(&rate.count, mk_str_cut(&text, '/'), COUNT_MAX) == 0)
        rate.span_ms = mk_str_is(text, "m")   ? 60000
                       : mk_str_is(text, "h") ? 3600000
                       : mk_str_is(text, "d") ? DOOR_DAY_MS
                                              : 0;
    return rate.span_ms != 0 ? rate : (struct rate){0};
}

/* The tools that the file names, with their rates. */
static json_t *mandate_may(const struct door_mandate *m)
{
    json_t *may = json_object();

    for (size_t i = 0; i < door_may_type.n_fields; i++) {
        const struct mk_field *f = &door_may_type.fields[i];
        const struct mk_str *rate = (const void *)((const char *)&m->may + f->offset);

        if (rate->n > 0)
            json_object_set_new(may, f->name, json_stringn(rate->p, rate->n));
    }
    return may;
}

static int mandate_shorten(struct coa_tree *table, struct mk_fault *reterr)
{
    struct coa_tree *until = coa_tree_at(table, "until");

    if (until != NULL && !coa_tree_date_to_ms(until))
        return coa_tree_fail(until, reterr, "until is a date without quotes: 2027-01-31T00:00:00Z");
    return 0;
}

static int mandate_check(const void *value, struct mk_fault *reterr)
{
    json_t *may = mandate_may(value), *rate;
    const char *tool;
    int rv = 0;

    json_object_foreach(may, tool, rate)
    {
        if (mandate_rate(web_str(rate)).span_ms == 0)
            rv = mk_fault(reterr, MK_EMALFORMED,
                          "may.%s: a rate is like \"5/m\", \"60/h\" or \"confirm 10/d\"", tool);
    }
    json_decref(may);
    return rv;
}

json_t *door_mandate_read(const char *file, struct mk_bytes text, struct mk_fault *reterr)
{
    static const struct door_mandate defaults = {.until = INT64_MAX};
    static const struct coa_form form = {&door_mandate_type, &defaults, .shorten = mandate_shorten,
                                         .check = mandate_check};
    struct mk_arena arena = {0};
    struct door_mandate m;
    json_t *mandate = NULL;

    if (coa_read(&m, &form, file, mk_bytes_str(text), &arena, reterr) == 0)
        mandate = json_pack("{s:I,s:o,s:I,s:I,s:I}", "until", (json_int_t)m.until, "may",
                            mandate_may(&m), "per_act", (json_int_t)m.spend.per_act, "per_day",
                            (json_int_t)m.spend.per_day, "confirm_over",
                            (json_int_t)m.spend.confirm_over);
    mk_arena_done(&arena);
    return mandate;
}

static struct rate mandate_rate_of(const json_t *mandate, const char *tool)
{
    return mandate_rate(web_get_str(json_object_get(mandate, "may"), tool));
}

bool door_mandate_offers(const json_t *mandate, const char *tool)
{
    return mandate_rate_of(mandate, tool).count > 0;
}

uint64_t door_mandate_left(const json_t *mandate, struct door_deeds *past, uint64_t now_ms)
{
    return mk_sub_sat(web_get_number(mandate, "per_day"), door_deeds_spent(past, now_ms));
}

struct door_verdict door_mandate_judge(const json_t *mandate, struct door_deeds *past,
                                       const struct door_deed *deed)
{
    struct rate rate = mandate_rate_of(mandate, deed->tool);
    uint64_t at_ms;

    if (rate.count == 0)
        return (struct door_verdict){"may"};
    if (deed->at_ms >= web_get_number(mandate, "until"))
        return (struct door_verdict){"until"};
    if (door_deeds_latest(past, &at_ms, deed->tool, rate.count) &&
        at_ms + rate.span_ms > deed->at_ms)
        return (struct door_verdict){"rate", at_ms + rate.span_ms - deed->at_ms};
    if (deed->microusd > web_get_number(mandate, "per_act"))
        return (struct door_verdict){"per_act"};
    if (deed->microusd > door_mandate_left(mandate, past, deed->at_ms))
        return (struct door_verdict){"per_day"};
    return (struct door_verdict){
        .confirm = rate.confirm || deed->microusd > web_get_number(mandate, "confirm_over")};
}
