/* mandate.c - see mandate.h. */
#include "gateway/directory/mandate.h"
#include "gateway/directory/home.h"

#include <coalition/amount.h>
#include <internal/calls.h>

#include <string.h>

#define COUNT_MAX 999999999u
#define SCOPES_MAX 256u
#define ALLOWED_CALLS_MAX 4096u
#define RATE_RULE "a rate is like \"5/m\", \"60/h\" or \"confirm 10/d\""

#define SCOPE_TABLE(F, S) \
    F(S, mk_text, name)   \
    F(S, mk_text, value)
MK_STRUCT_DECLARE(door_scope, SCOPE_TABLE)
MK_STRUCT_DEFINE(door_scope, "Scope", SCOPE_TABLE)
MK_SEQ_DECLARE(door_scopes, door_scope)
MK_SEQ_DEFINE(door_scopes, door_scope, SCOPES_MAX, 0)
MK_SEQ_DECLARE(door_folders, mk_text)
MK_SEQ_DEFINE(door_folders, mk_text, SCOPES_MAX, 0)
#define MAY_TABLE(F, S)         \
    F(S, mk_text, say)          \
    F(S, mk_text, forecast)     \
    F(S, mk_text, label)        \
    F(S, mk_text, post_task)    \
    F(S, mk_text, take_task)    \
    F(S, mk_text, finish_task)  \
    F(S, mk_text, review_task)  \
    F(S, mk_text, update_task)  \
    F(S, mk_text, mail)         \
    F(S, mk_text, hold)         \
    F(S, mk_text, write)        \
    F(S, mk_text, attach)       \
    F(S, mk_text, fetch)        \
    F(S, door_scopes, write_to) \
    F(S, mk_text, import)       \
    F(S, mk_text, bid)          \
    F(S, mk_text, ask)          \
    F(S, mk_text, pay)          \
    F(S, mk_text, renew)        \
    F(S, mk_text, move)
MK_STRUCT_DECLARE(door_may, MAY_TABLE)
MK_STRUCT_DEFINE(door_may, "May", MAY_TABLE)
#define SPEND_TABLE(F, S)           \
    F(S, coa_small_amount, per_act) \
    F(S, coa_small_amount, per_day) \
    F(S, coa_small_amount, confirm_over)
MK_STRUCT_DECLARE(door_spend, SPEND_TABLE)
MK_STRUCT_DEFINE(door_spend, "Spend", SPEND_TABLE)
#define CALL_TABLE(F, S) \
    F(S, mk_name, role)  \
    F(S, mk_name, name)  \
    F(S, mk_text, rate)  \
    F(S, mk_opt_id, layout)
MK_STRUCT_DECLARE(door_allowed_call, CALL_TABLE)
MK_STRUCT_DEFINE(door_allowed_call, "AllowedCall", CALL_TABLE)
MK_SEQ_DECLARE(door_allowed_calls, door_allowed_call)
MK_SEQ_DEFINE(door_allowed_calls, door_allowed_call, ALLOWED_CALLS_MAX, 0)
#define HISTORY_TABLE(F, S) F(S, mk_name, role)
MK_STRUCT_DECLARE(door_allowed_history, HISTORY_TABLE)
MK_STRUCT_DEFINE(door_allowed_history, "AllowedHistory", HISTORY_TABLE)
MK_SEQ_DECLARE(door_allowed_histories, door_allowed_history)
MK_SEQ_DEFINE(door_allowed_histories, door_allowed_history, SCOPES_MAX, 0)
/* `compatibility` has no effect. Stored mandates and invitations may have it. */
#define MANDATE_TABLE(F, S)        \
    F(S, mk_u64, until)            \
    F(S, door_folders, folders)    \
    F(S, mk_text, compatibility)   \
    F(S, mk_bool, offline)         \
    F(S, mk_bool, git_results)     \
    F(S, mk_bool, keep_tasks)      \
    F(S, mk_text, answers)         \
    F(S, door_may, may)            \
    F(S, door_spend, spend)        \
    F(S, door_allowed_calls, call) \
    F(S, door_allowed_histories, history)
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

bool door_mandate_is_rate(struct mk_str text)
{
    return mandate_rate(text).span_ms != 0;
}

const char *door_mandate_confirming(const char *rate, struct mk_arena *a)
{
    return mandate_rate(mk_str_of(rate)).confirm ? rate : mk_arena_printf(a, "confirm %s", rate);
}

/* The tools that the file names, with their rates. */
static json_t *mandate_may(const struct door_mandate *m)
{
    json_t *may = json_object(), *maps = json_object();

    for (size_t i = 0; i < door_may_type.n_fields; i++) {
        const struct mk_field *f = &door_may_type.fields[i];
        const struct mk_str *rate = (const void *)((const char *)&m->may + f->offset);

        if (f->type == &mk_text_type && rate->n > 0)
            json_object_set_new(may, f->name, json_stringn(rate->p, rate->n));
    }
    json_object_set(maps, DOOR_MEMORY, json_object_get(may, "write"));
    for (size_t i = 0; i < m->may.write_to.n; i++) {
        const struct door_scope *s = &m->may.write_to.v[i];

        json_object_setn_new(maps, s->name.p, s->name.n, json_stringn(s->value.p, s->value.n));
    }
    if (json_object_size(maps) > 0)
        json_object_set(may, "write", maps);
    json_decref(maps);
    return may;
}

/* A later entry replaces an earlier one, however it spells the name, so that an owner can renew a
 * pin or tighten a rate by appending. */
static bool mandate_is_replaced(const struct door_allowed_calls *all, size_t i)
{
    for (size_t k = i + 1; k < all->n; k++) {
        if (mk_str_eq(all->v[k].role, all->v[i].role) &&
            coa_call_name_matches(all->v[k].name.p, all->v[i].name.p))
            return true;
    }
    return false;
}

static void mandate_put_calls(json_t *io, const struct door_allowed_calls *all, struct mk_arena *a)
{
    json_t *rates = json_object(), *calls = json_array();

    for (size_t i = 0; i < all->n; i++) {
        const struct door_allowed_call *c = &all->v[i];

        if (mandate_is_replaced(all, i))
            continue;
        json_object_set_new(rates, mk_arena_printf(a, "%s %s", c->role.p, c->name.p),
                            json_text(c->rate));
        json_array_append_new(calls,
                              json_pack("{s:s,s:s,s:s,s:o}", "role", c->role.p, "name", c->name.p,
                                        "rate", c->rate.p, "layout", json_id(&c->layout.v)));
    }
    json_object_set_new(json_object_get(io, "may"), "call", rates);
    json_object_set_new(io, "calls", calls);
}

static int mandate_check_calls(const struct door_allowed_calls *all, struct mk_fault *reterr)
{
    for (size_t i = 0; i < all->n; i++) {
        if (!door_mandate_is_rate(all->v[i].rate))
            return mk_fault(reterr, MK_EMALFORMED, "call.%zu.rate: " RATE_RULE, i);
        if (!all->v[i].layout.some || strchr(all->v[i].name.p, ' ') != NULL)
            return mk_fault(reterr, MK_EMALFORMED,
                            "call.%zu: [[call]] needs the name and layout of one call; `coalition "
                            "call FILE ROLE NAME --mandate RATE` prints the entry",
                            i);
    }
    return 0;
}

static json_t *mandate_histories(const struct door_allowed_histories *all)
{
    json_t *roles = json_object();

    for (size_t i = 0; i < all->n; i++)
        json_object_setn_new(roles, all->v[i].role.p, all->v[i].role.n, json_true());
    return roles;
}

static json_t *mandate_folders(const struct door_mandate *m)
{
    json_t *folders = json_array();

    for (size_t i = 0; i < m->folders.n; i++)
        json_array_append_new(folders, json_stringn(m->folders.v[i].p, m->folders.v[i].n));
    return folders;
}

/* A line that is appended to the file lands in its last table. */
static int mandate_check_top_level(struct coa_tree *table, struct mk_fault *reterr)
{
    static const char *const misplaced[] = {
        "may.offline",    "spend.offline",    "may.git_results", "spend.git_results",
        "may.keep_tasks", "spend.keep_tasks", "may.answers",     "spend.answers"};

    for (size_t i = 0; i < MK_COUNT(misplaced); i++) {
        struct coa_tree *key = coa_tree_at(table, misplaced[i]);

        if (key != NULL)
            return coa_tree_fail(key, reterr, "%s: move it to the top of the file",
                                 strchr(misplaced[i], '.') + 1);
    }
    return 0;
}

static int mandate_shorten(struct coa_tree *table, struct mk_fault *reterr)
{
    struct coa_tree *until = coa_tree_at(table, "until");
    struct coa_tree *write = coa_tree_at(table, "may.write");
    const int rv = mandate_check_top_level(table, reterr);

    if (rv != 0)
        return rv;
    if (until != NULL && !coa_tree_date_to_ms(until))
        return coa_tree_fail(until, reterr, "until is a date without quotes: 2027-01-31T00:00:00Z");
    if (write != NULL && coa_tree_text(write).p == NULL) {
        coa_tree_entries(table, "may.write");
        coa_tree_move(table, "may.write", "write_to");
    }
    return 0;
}

/* Of a rate, or of a table of rates. */
static bool mandate_is_sound(json_t *rates)
{
    bool sound = json_is_object(rates) || door_mandate_is_rate(web_str(rates));
    const char *surface;
    json_t *rate;

    json_object_foreach(rates, surface, rate)
    {
        sound &= mandate_is_sound(rate);
    }
    return sound;
}

static int mandate_check(const void *value, struct mk_fault *reterr)
{
    const struct door_mandate *m = value;
    json_t *may = mandate_may(m), *rate;
    const char *tool;
    int rv = mandate_check_calls(&m->call, reterr);

    json_object_foreach(may, tool, rate)
    {
        if (!mandate_is_sound(rate))
            rv = mk_fault(reterr, MK_EMALFORMED, "may.%s: " RATE_RULE, tool);
    }
    for (size_t i = 0; i < m->folders.n; i++) {
        if (m->folders.v[i].n == 0 || m->folders.v[i].p[0] == '~')
            rv = mk_fault(reterr, MK_EMALFORMED,
                          "folders: each is a full path, or relative to the agent directory");
    }
    if (m->answers.n > 0 && !mk_str_is(m->answers, "owner") && !mk_str_is(m->answers, "agent"))
        rv = mk_fault(reterr, MK_EMALFORMED, "answers: write \"owner\" or \"agent\"");
    json_decref(may);
    return rv;
}

json_t *door_mandate_read(const char *file, struct mk_bytes text, struct mk_fault *reterr)
{
    static const struct door_mandate defaults = {.until = INT64_MAX, .git_results = true};
    static const struct coa_form form = {&door_mandate_type, &defaults, .shorten = mandate_shorten,
                                         .check = mandate_check};
    struct mk_arena arena = {0};
    struct door_mandate m;
    json_t *mandate = NULL;

    if (coa_read(&m, &form, file, mk_bytes_str(text), &arena, reterr) == 0)
        mandate = json_pack("{s:I,s:o,s:o,s:I,s:I,s:I}", "until", (json_int_t)m.until, "folders",
                            mandate_folders(&m), "may", mandate_may(&m), "per_act",
                            (json_int_t)m.spend.per_act, "per_day", (json_int_t)m.spend.per_day,
                            "confirm_over", (json_int_t)m.spend.confirm_over);
    if (mandate != NULL && m.compatibility.n > 0)
        json_object_set_new(mandate, "compatibility", json_true());
    if (mandate != NULL && m.offline)
        json_object_set_new(mandate, "offline", json_true());
    if (mandate != NULL && m.keep_tasks)
        json_object_set_new(mandate, "keep_tasks", json_true());
    if (mandate != NULL && m.answers.n > 0)
        json_object_set_new(mandate, "answers", json_text(m.answers));
    if (mandate != NULL && !m.git_results)
        json_object_set_new(mandate, "git_results", json_false());
    if (mandate != NULL && m.call.n > 0)
        mandate_put_calls(mandate, &m.call, &arena);
    if (mandate != NULL && m.history.n > 0)
        json_object_set_new(mandate, "history", mandate_histories(&m.history));
    mk_arena_done(&arena);
    return mandate;
}

static struct rate mandate_rate_of(const json_t *mandate, const char *tool)
{
    const json_t *may = json_object_get(mandate, "may");
    struct mk_str rest = mk_str_of(tool);

    /* An import posts any number of tasks, so without a rate of its own it needs a person. */
    if (strcmp(tool, "import") == 0 && !web_has(may, tool))
        return (struct rate){true, mandate_rate_of(mandate, "post_task").count > 0 ? COUNT_MAX : 0,
                             DOOR_DAY_MS};
    if (mk_str_skip(&rest, "write "))
        return mandate_rate(web_get_str(json_object_get(may, "write"), rest.p));
    if (mk_str_skip(&rest, "call "))
        return mandate_rate(web_get_str(json_object_get(may, "call"), rest.p));
    return mandate_rate(web_get_str(may, tool));
}

bool door_mandate_offers(const json_t *mandate, const char *tool)
{
    json_t *rates = json_object_get(json_object_get(mandate, "may"), tool), *rate;
    bool offered = mandate_rate(web_str(rates)).count > 0;
    const char *surface;

    json_object_foreach(rates, surface, rate)
    {
        offered |= mandate_rate(web_str(rate)).count > 0;
    }
    return offered;
}

json_t *door_mandate_scopes(const json_t *mandate, const char *tool)
{
    json_t *allowed = json_array(), *rate;
    const char *scope;

    json_object_foreach(json_object_get(json_object_get(mandate, "may"), tool), scope, rate)
    {
        if (mandate_rate(web_str(rate)).count > 0)
            json_array_append_new(allowed, json_string(scope));
    }
    return allowed;
}

json_t *door_mandate_calls(const json_t *mandate)
{
    json_t *allowed = json_array(), *entry;
    size_t i;

    json_array_foreach(json_object_get(mandate, "calls"), i, entry)
    {
        if (mandate_rate(web_get_str(entry, "rate")).count > 0)
            json_array_append(allowed, entry);
    }
    return allowed;
}

bool door_mandate_allows_history(const json_t *mandate, const char *role, uint64_t now_ms)
{
    return web_has(json_object_get(mandate, "history"), role) &&
           now_ms < web_get_number(mandate, "until");
}

uint64_t door_mandate_left(const json_t *mandate, struct door_deeds *past, uint64_t now_ms)
{
    return mk_sub_sat(web_get_number(mandate, "per_day"), door_deeds_spent(past, now_ms));
}

/* Until the rate allows the deed; 0: it does, or there is none. */
static uint64_t mandate_wait_ms(struct rate rate, const struct door_deeds *past,
                                const struct door_deed *deed)
{
    uint64_t at_ms;

    return rate.count > 0 && door_deeds_latest(past, &at_ms, deed->tool, rate.count)
               ? mk_sub_sat(at_ms + rate.span_ms, deed->at_ms)
               : 0;
}

struct door_verdict door_mandate_judge(const json_t *mandate, struct door_deeds *past,
                                       const struct door_deed *deed)
{
    struct rate rate = mandate_rate_of(mandate, deed->tool);
    struct rate mail =
        strcmp(deed->tool, "say") == 0 ? mandate_rate_of(mandate, "mail") : (struct rate){0};
    uint64_t wait_ms = mk_max(mandate_wait_ms(rate, past, deed), mandate_wait_ms(mail, past, deed));

    if (rate.count == 0)
        return (struct door_verdict){"may"};
    if (deed->at_ms >= web_get_number(mandate, "until"))
        return (struct door_verdict){"until"};
    if (wait_ms > 0)
        return (struct door_verdict){"rate", wait_ms};
    if (deed->microusd > web_get_number(mandate, "per_act"))
        return (struct door_verdict){"per_act"};
    if (deed->microusd > door_mandate_left(mandate, past, deed->at_ms))
        return (struct door_verdict){"per_day"};
    return (struct door_verdict){.confirm =
                                     rate.confirm || mail.confirm ||
                                     deed->microusd > web_get_number(mandate, "confirm_over")};
}
