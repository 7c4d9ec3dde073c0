/* records.c - `market records` joins each lot's certified events into one record, and
 * `check clearing` judges such records without a network. */
#include "market/state.h"

#include "kit/field_options.h"

#include <mosaik/text.h>
#include <jansson.h>
#include <mosaik/feed.h>

#define VERDICT_TABLE(F, S) \
    F(S, mk_id, lot)        \
    F(S, mk_text, verdict)  \
    F(S, mk_text, reason)
MK_STRUCT_DECLARE(market_verdict, VERDICT_TABLE)
MK_STRUCT_DEFINE(market_verdict, "MarketVerdict", VERDICT_TABLE)

/* --- market records --------------------------------------------------------------------------- */

struct listing {
    struct coa_tool *tool;
    struct mk_bond *bond;
    struct market_terms terms;
    struct mk_opt_id only;
    struct coa_table posted; /* of market_lot: those that are not cleared yet */
    uint64_t read, printed;
};

/* Takes the terms of a lot whose Posted may have left `rounds` from the map `lots`. */
static const struct market_lot *records_look_up(struct listing *x, const struct mk_id *id,
                                                bool if_open)
{
    struct market_listing listing;

    if (!market_lookup(x->bond, &listing, id, coa_tool_left_ms(x->tool), &x->tool->arena) ||
        (if_open && listing.state != market_state_Open))
        return NULL;
    return coa_table_put(&x->posted, &(struct market_lot){*id, listing.posted});
}

static void records_take(struct listing *x, const struct market_event *e)
{
    const struct market_lot *lot = coa_table_find(&x->posted, &e->lot);
    struct mk_buf json = {0};

    if (x->only.some && !mk_id_eq(&x->only.v, &e->lot))
        return;
    if (e->event.tag == market_step_Posted)
        coa_table_put(&x->posted, &(struct market_lot){e->lot, e->event.u.posted});
    if (e->event.tag == market_step_Cleared && lot == NULL)
        lot = records_look_up(x, &e->lot, /* if_open= */ false);
    if (e->event.tag != market_step_Cleared || lot == NULL)
        return;
    mk_print_json(&json, &market_record_type,
                  &(struct market_record){e->lot, x->terms.clearing, x->terms.bound, lot->posted,
                                          e->event.u.cleared});
    coa_tool_print_buf(x->tool, &json);
    x->printed++;
    coa_table_remove(&x->posted, lot);
}

static int records_follow(struct listing *x, struct mk_feed *feed, struct mk_fault *reterr)
{
    int rv = 0;

    while (rv == 0 && (x->read < x->terms.events || (x->only.some && x->posted.n > 0))) {
        struct mk_arena arena = {0};
        struct market_event e;
        struct mk_bytes item;

        rv = mk_feed_next_wait(feed, &item, &x->read, coa_tool_left_ms(x->tool), &arena, reterr);
        if (rv == 0)
            rv = mk_decode(&e, &market_event_type, item, &arena, reterr);
        if (rv == 0)
            records_take(x, &e);
        mk_arena_done(&arena);
    }
    if (rv == MK_ETIMEDOUT && x->read >= x->terms.events)
        return mk_fault(reterr, rv, "the lot is not cleared yet; give a longer --timeout");
    if (rv == 0 && x->only.some && x->printed == 0)
        return mk_fault(reterr, MK_ENOTFOUND, "this market retains no lot of that id");
    return rv;
}

int market_command_records(struct coa_tool *t)
{
    struct listing x = {t, .only.some = coa_tool_has(t, "--lot"),
                        .posted = {&market_lot_type, sizeof(struct mk_id)}};
    struct mk_bond *bond = NULL;
    struct mk_feed *feed;
    struct mk_fault fault;
    int rv, status = coa_tool_value(t, "--lot", 0, &mk_id_type, &x.only.v);

    if (status == 0)
        status = society_bind(t, "market", &bond);
    if (status == 0)
        status = coa_tool_query(t, bond, &mk_unit_type, &(struct mk_unit){0}, &market_terms_type,
                                &x.terms);
    if (status != 0)
        return status;
    /* A member's answer is not certified, so the market's own file is believed first. */
    if (t->organism != NULL && t->organism->service != NULL) {
        const struct market *content = t->organism->content;

        x.terms.clearing = content->clearing;
        x.terms.bound = content->bound;
    }
    rv = mk_feed_open(bond, &feed, &market_surfaces[MARKET_ROUNDS], NULL, NULL, NULL);
    if (rv != 0)
        return coa_tool_error(t, rv, "rounds: %s", mk_strerror(rv));
    x.bond = bond;
    rv = records_follow(&x, feed, &fault);
    if (rv == MK_ENOTFOUND && records_look_up(&x, &x.only.v, /* if_open= */ true) != NULL)
        rv = records_follow(&x, feed, &fault);
    mk_feed_close(feed);
    coa_table_clear(&x.posted);
    return coa_tool_fail(t, rv, &fault);
}

/* --- check clearing --------------------------------------------------------------------------- */

/* Takes the next JSON value off text, whether it has one line or several. */
static int records_read(struct market_record *ret, struct mk_str *text, struct mk_arena *arena,
                        struct mk_fault *reterr)
{
    json_error_t error;
    json_t *value = json_loadb(text->p, text->n, JSON_DISABLE_EOF_CHECK, &error);
    struct mk_str one = {text->p, (size_t)error.position};

    if (value == NULL)
        return mk_fault(reterr, MK_EMALFORMED, "not JSON in UTF-8 (%s)", error.text);
    json_decref(value);
    *text = mk_str_trim((struct mk_str){text->p + one.n, text->n - one.n});
    return coa_read_json(ret, &market_record_type, "JSON", one, arena, reterr);
}

static int records_judge(struct coa_tool *t, const struct market_record *r)
{
    struct mk_fault why = {{0}};
    bool follows = market_verify(r, &why) == 0;

    if (t->json)
        coa_tool_say(t, &market_verdict_type,
                     &(struct market_verdict){r->lot, mk_str_of(follows ? "ok" : "refused"),
                                              mk_str_of(why.text)});
    else
        coa_tool_print(t, "lot %s: %s%s", MK_HEX(&r->lot), follows ? "ok" : "refused: ", why.text);
    return follows ? 0 : 1;
}

static int records_check_file(struct coa_tool *t, const char *path)
{
    struct mk_bytes bytes;
    struct mk_fault fault;
    struct mk_str text;
    size_t number = 0;
    int rv = 0, status = coa_tool_read(t, path, /* secret= */ false, &bytes);

    if (status != 0)
        return status;
    text = mk_str_trim(mk_bytes_str(mk_without_bom(bytes)));
    if (text.n == 0)
        return coa_tool_error(t, MK_EMALFORMED,
                              "%s holds no record; `coalition market records` prints them", path);
    for (; text.n > 0 && rv == 0; number++) {
        struct mk_arena arena = {0};
        struct market_record r;

        rv = records_read(&r, &text, &arena, &fault);
        if (rv == 0)
            status |= records_judge(t, &r);
        mk_arena_done(&arena);
    }
    return rv == 0 ? status
                   : coa_tool_error_from(t, MK_EMALFORMED, &fault, "%s, record %zu: %s", path,
                                         number, fault.text);
}

int market_command_check(struct coa_tool *t)
{
    int worst = 0;

    t->reports = true;
    for (unsigned i = 0; coa_tool_word(t, "RECORD", i) != NULL; i++) {
        int status = records_check_file(t, coa_tool_word(t, "RECORD", i));

        worst = status > worst ? status : worst;
    }
    return worst;
}
