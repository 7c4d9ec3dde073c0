/* acts.c - what all acts share: the mandate, consent, and `once`.
 *
 * An act has a record in HOME/acts.jsonl, which is durable before anything is sent and is written
 * again with the outcome. A call that finds an outcome repeats it. One that finds a record without
 * an outcome resumes it: its tool first looks in the certified stream for what the earlier call
 * sent, and sends only commands that the machine takes at most once. Such a record counts against
 * the mandate, since it may have been committed.
 *
 * A resumed act may be refused because it was committed before. So its error becomes the outcome
 * only if the tool has shown that it was not. Where nothing can show that, the error is `unknown`
 * with `final`, which tells the caller to stop repeating. */
#include "gateway/calls/acts.h"
#include "gateway/calls/approvals.h"
#include "gateway/calls/attempts.h"
#include "gateway/calls/call.h"
#include "gateway/calls/moves.h"
#include "gateway/calls/site.h"
#include "gateway/data/errors.h"
#include "gateway/directory/home.h"
#include "gateway/directory/queue_files.h"

#include <internal/cause.h>
#include <mosaik/crypto.h>
#include <mosaik/files.h>

#include <inttypes.h>
#include <string.h>

#define SLIP_WORDS_BYTES 24u /* around the list in such an error */
#define MICRO 1000000u
#define LINES_PER_ACT 4u /* that an act usually stays below */
#define SWEPT_PER_ACT 8u /* records */

/* --- records ---------------------------------------------------------------------------------- */

static bool acts_expired(const json_t *record, uint64_t now_ms)
{
    return web_get_number(record, "at") + DOOR_DAY_MS <= now_ms &&
           web_get_number(record, "due") == 0;
}

static void acts_keep(void *arg, json_t *record)
{
    struct door *d = arg;
    char key[MK_ID_HEX];

    door_once_key(key, web_get_text(record, "tool"), record);
    if (acts_expired(record, mk_wall_ms(d->loop)))
        json_object_del(d->home.acts, key);
    else
        json_object_set(d->home.acts, key, record);
}

static struct door_deed acts_deed(const json_t *record)
{
    return (struct door_deed){web_get_text(record, web_has(record, "as") ? "as" : "tool"),
                              web_get_number(record, "at"), web_get_number(record, "microusd")};
}

/* An act counts against the mandate unless it is known to have failed. */
static void acts_count(struct door *d, const json_t *record)
{
    const struct door_deed deed = acts_deed(record);

    if (json_object_get(json_object_get(record, "outcome"), "error") == NULL)
        door_deeds_add(&d->home.deeds, &deed);
}

/* The more records there are, the rarer this walks them, so each act pays for a few. */
static void acts_sweep(struct door *d)
{
    struct door_home *h = &d->home;
    const uint64_t now_ms = mk_wall_ms(d->loop);
    const char *key;
    json_t *record;
    void *next;

    if (++h->acts_unswept * SWEPT_PER_ACT < json_object_size(h->acts))
        return;
    h->acts_unswept = 0;
    json_object_foreach_safe(h->acts, next, key, record)
    {
        if (acts_expired(record, now_ms))
            json_object_del(h->acts, key);
    }
}

/* After a failure the journal is as it was, and the next act tries again. */
static void acts_rotate(struct door *d)
{
    struct door_home *h = &d->home;

    if (h->acts_file.lines > DOOR_JOURNAL_SPARE_LINES + LINES_PER_ACT * json_object_size(h->acts))
        door_journal_rotate(&h->acts_file, h->acts);
}

static bool acts_is_running(struct door *d, const json_t *record, bool duty)
{
    mk_list_each_of (const struct door_call, c, &d->calls, node) {
        if (c->record == record && c->is_duty == duty)
            return true;
    }
    return false;
}

static void acts_start_duty(struct door *d, json_t *record)
{
    const struct door_tool *tool = door_tool_named(d, web_get_text(record, "tool"));
    struct door_call *c;

    if (web_get_number(record, "due") == 0 || tool == NULL || tool->duty == NULL ||
        acts_is_running(d, record, true))
        return;
    c = door_call_new(d, tool);
    c->is_duty = true;
    snprintf(c->worker, sizeof c->worker, "%s", web_str(door_record_worker(record)).p);
    c->limit_ms = UINT64_MAX;
    c->record = json_incref(record);
}

/* --- one act ---------------------------------------------------------------------------------- */

/* What the mandate counts it as: "say", or "write memory:notes". */
static const char *acts_kind(struct door_call *c)
{
    if (c->tool->scope == NULL)
        return c->tool->name;
    return mk_arena_printf(&c->arena, "%s %s", c->tool->name,
                           c->tool->scope(c->arguments, &c->arena));
}

static bool acts_judge(struct door_call *c, struct door_verdict *ret)
{
    struct door_deed deed = {acts_kind(c), mk_wall_ms(c->door->loop), c->microusd};
    struct mk_fault fault;
    json_t *mandate = door_mandate(c->door, &fault);
    uint64_t retry_s;

    if (mandate == NULL)
        return door_fail(c, "mandate", "%s", fault.text);
    *ret = door_mandate_judge(mandate, &c->door->home.deeds, &deed);
    json_decref(mandate);
    if (ret->refused == NULL)
        return true;
    if (ret->retry_ms == 0)
        return door_fail(c, "mandate", "mandate: %s in mandate.toml forbids this %s%s",
                         ret->refused, deed.tool,
                         strcmp(ret->refused, "may") == 0 && c->tool->scope == NULL
                             ? ": the table [may] gives it no rate; the agent's owner can add one"
                             : "");
    retry_s = (ret->retry_ms + 999) / 1000;
    door_fail(c, "mandate", "mandate: rate in mandate.toml allows the next %s in %" PRIu64 " s",
              deed.tool, retry_s);
    web_set_number(json_object_get(c->result, "error"), "retry_s", retry_s);
    return false;
}

bool door_act_fail_slip(struct door_call *c, const json_t *mandate, const char *what)
{
    json_t *allowed = door_mandate_scopes(mandate, c->tool->name), *listed = json_array();
    const size_t n = json_array_size(allowed);
    struct mk_buf text = {0};
    size_t named = 0;

    for (size_t i = 0; i < n && door_size(listed) < DOOR_PAGE_BYTES / 2; i++) {
        const struct mk_str scope = web_str(json_array_get(allowed, i));

        json_array_append(listed, json_array_get(allowed, i));
        if (named == i && strlen(what) + text.n + scope.n < MK_FAULT_MAX - SLIP_WORDS_BYTES)
            mk_buf_printf(&text, "%s%s", named++ > 0 ? ", " : "", scope.p);
    }
    door_fail(c, "argument", "%s; allowed: %s%s", what, n > 0 ? mk_buf_text(&text) : "none",
              named < n ? " ..." : "");
    json_object_set_new(json_object_get(c->result, "error"), "allowed", listed);
    mk_buf_done(&text);
    json_decref(allowed);
    return false;
}

static bool acts_repeat(struct door_call *c, json_t *record)
{
    if (!door_once_is_same(record, c))
        return door_once_refuse(c);
    if (web_has(record, "outcome")) {
        c->repeated = json_incref(record);
        door_once_repeat(c);
        return false;
    }
    if (acts_is_running(c->door, record, false))
        return !door_before(c, c->limit_ms) &&
               door_fail(c, "unknown", "the first call is still under way");
    c->record = json_incref(record);
    c->resumed = true;
    /* A retry from another checkout acquires for the worker of its first attempt. */
    if (c->tool->acquires && web_has(record, DOOR_SHARED_KEY))
        (void)snprintf(c->worker, sizeof c->worker, "%s", web_str(door_record_worker(record)).p);
    door_site_resume(c);
    return true;
}

bool door_act_admit(struct door_call *c)
{
    struct door_verdict verdict;
    char key[MK_ID_HEX];
    json_t *record;

    if (c->record != NULL || c->delivery != NULL)
        return true;
    if (c->repeated != NULL) {
        door_once_repeat(c);
        return false;
    }
    if (c->door->home.component != NULL && c->tool->target(c->door) == NULL)
        return door_fail(c, "not_found", "%s: neither the coalition nor agent.toml has its stream",
                         c->tool->name);
    record = json_object_get(c->door->home.acts, door_once_key(key, c->tool->name, c->arguments));
    if (record != NULL &&
        (acts_expired(record, mk_wall_ms(c->door->loop)) || web_has(record, "unstored")))
        record = NULL;
    if (door_approval_collect(c, record != NULL))
        return false;
    if (record != NULL)
        return acts_repeat(c, record);
    if (!c->admitted) /* while it waits nothing is sent, and door_act_begin() judges it again */
        c->admitted = acts_judge(c, &verdict);
    return c->admitted;
}

static bool acts_ask(struct door_call *c, const struct door_found *about)
{
    json_t *ref = about != NULL
                      ? door_ref(about->surface->name, about->ref.index, &about->pointer.commit)
                      : NULL;
    json_t *shown = json_copy(c->arguments);
    uint64_t cost = c->microusd;
    struct mk_buf text = {0};

    mk_buf_printf(&text, "%s wants to %s%s%s", c->door->home.component->name, c->tool->name,
                  ref != NULL ? " on " : "", web_str(ref).p);
    if (cost > 0)
        mk_buf_printf(&text, ", for up to %" PRIu64 " micro-dollars ($%" PRIu64 ".%06" PRIu64 ")",
                      cost, cost / MICRO, cost % MICRO);
    mk_buf_put_str(&text, ". Allow this once?");
    json_object_del(shown, DOOR_CHECKOUT);
    door_put_arguments(&text, shown);
    json_decref(shown);
    c->question = web_json_string(&text);
    json_decref(ref);
    return door_fail(c, "consent", "%s: no person has allowed it", c->tool->name);
}

static bool acts_allow(struct door_call *c, struct door_verdict *ret,
                       const struct door_found *about)
{
    if (!acts_judge(c, ret))
        return false;
    if (ret->confirm && !c->request->confirmed)
        return c->request->unattended ? door_approval_request(c) : acts_ask(c, about);
    return true;
}

bool door_act_may_begin(struct door_call *c, const struct door_found *about)
{
    struct door_verdict verdict = {0};

    return c->record != NULL || c->delivery != NULL || acts_allow(c, &verdict, about);
}

static bool acts_open_record(struct door_call *c, const struct door_found *about)
{
    struct door_verdict verdict = {0};

    if (!acts_allow(c, &verdict, about) || !door_approval_supersede(c))
        return false;
    c->record = json_pack("{s:I,s:s,s:O,s:o,s:I,s:s*}", "at", (json_int_t)mk_wall_ms(c->door->loop),
                          "tool", c->tool->name, "once", json_object_get(c->arguments, "once"),
                          "arguments", door_once_digest(c->arguments, NULL), "microusd",
                          (json_int_t)c->microusd, "trace", c->request->trace);
    json_object_set_new(c->record, "normal", door_once_normal_digest(c));
    if (c->tool->scope != NULL)
        json_object_set_new(c->record, "as", json_string(acts_kind(c)));
    if (c->shares_key)
        json_object_set_new(c->record, DOOR_SHARED_KEY, json_true());
    if (!c->shares_key || web_has(c->arguments, "caller"))
        json_object_set_new(c->record, "caller", json_string(web_get_text(c->arguments, "caller")));
    json_object_set_new(c->record, "worker", json_string(door_worker(c)));
    door_site_record(c);
    acts_sweep(c->door);
    acts_keep(c->door, c->record);
    acts_count(c->door, c->record);
    return true;
}

bool door_act_open(struct door_call *c)
{
    return acts_open_record(c, NULL);
}

void door_act_drop(struct door_call *c)
{
    const struct door_deed deed = acts_deed(c->record);
    char key[MK_ID_HEX];

    door_deeds_remove(&c->door->home.deeds, &deed);
    json_object_del(c->door->home.acts, door_once_key(key, c->tool->name, c->record));
    json_decref(c->record);
    c->record = NULL;
}

/* The record in memory changes only once the change is durable. */
static bool acts_store_note(struct door_call *c, json_t *note, bool is_new)
{
    json_t *changed = json_copy(c->record);
    struct mk_fault fault;
    bool stored;

    json_object_update(changed, note);
    stored = (!is_new && json_equal(changed, c->record)) ||
             door_journal_append(&c->door->home.acts_file, changed, &fault) == 0;
    json_decref(changed);
    if (stored)
        json_object_update(c->record, note);
    else if (is_new)
        door_act_drop(c);
    return stored || door_fail_storage(c, fault.text);
}

/* A queued change was allowed and counted when it was queued. Its entry keeps the lowest `from` of
 * all attempts, since any of them may be the one that arrives. */
static bool acts_begin_delivery(struct door_call *c, json_t *note)
{
    json_t *before = json_incref(json_object_get(c->delivery, "record")), *kept;
    struct door *d = c->door;
    struct mk_fault fault;
    bool stored;

    if (c->record == NULL)
        c->record = json_object();
    json_object_update(c->record, note);
    kept = json_deep_copy(c->record);
    if (before != NULL && web_get_number(before, "from") < web_get_number(kept, "from"))
        web_set_number(kept, "from", web_get_number(before, "from"));
    json_object_set_new(c->delivery, "record", kept);
    stored = door_queue_save(d->loop, d->home.path, &d->key, c->delivery, &fault) == 0;
    if (!stored && json_object_set(c->delivery, "record", before) != 0)
        json_object_del(c->delivery, "record");
    json_decref(before);
    return stored || door_fail_storage(c, fault.text);
}

bool door_act_begin(struct door_call *c, json_t *note, const struct door_found *about)
{
    const bool is_new = c->record == NULL;
    const bool begun = c->delivery != NULL ? acts_begin_delivery(c, note)
                                           : (!is_new || acts_open_record(c, about)) &&
                                                 acts_store_note(c, note, is_new);

    json_decref(note);
    return begun;
}

bool door_act_needs_consent(struct door_call *c)
{
    const struct door_deed deed = {acts_kind(c), mk_wall_ms(c->door->loop), c->microusd};
    json_t *mandate = door_mandate(c->door, NULL);
    const bool confirm =
        mandate != NULL && door_mandate_judge(mandate, &c->door->home.deeds, &deed).confirm;

    json_decref(mandate);
    return confirm;
}

void door_act_withdraw(struct door_call *c)
{
    const struct door_deed deed = acts_deed(c->record);

    door_deeds_remove(&c->door->home.deeds, &deed);
    json_object_set_new(c->record, "outcome",
                        door_schema_error(c->door->schema, "not_found", "it had no effect"));
    json_object_set_new(c->record, "unstored", json_true());
    door_journal_append_or_defer(&c->door->home.acts_file, c->record);
    acts_rotate(c->door);
    json_decref(c->record);
    c->record = NULL;
    c->resumed = c->sent = c->may_have_acted = false;
    door_wake(c->door);
}

static bool acts_is_in_flight(const struct door *d, const json_t *record)
{
    mk_list_each_of (const struct door_call, c, &d->calls, node) {
        if (c->abandoned == record && c->sending)
            return true;
    }
    return false;
}

bool door_act_found_unapplied(struct door_call *c)
{
    c->unapplied = !acts_is_in_flight(c->door, c->record);
    return c->unapplied;
}

bool door_act_may_precede(const struct door_call *c)
{
    const json_t *record;
    char key[MK_ID_HEX];

    if (c->record != NULL || c->tool == NULL || c->tool->target == NULL ||
        !web_has(c->arguments, "once"))
        return false;
    if (door_attempt_find(c) != NULL)
        return true;
    record = json_object_get(c->door->home.acts, door_once_key(key, c->tool->name, c->arguments));
    return record != NULL && !acts_expired(record, mk_wall_ms(c->door->loop)) &&
           !web_is(json_object_get(json_object_get(record, "outcome"), "error"), "applied",
                   mk_effect_name(MK_EFFECT_NONE));
}

static bool acts_was_refused(const struct door_call *c)
{
    return c->status == MK_EREFUSED || c->status == MK_ESTALE || c->status == MK_ERETIRED ||
           mk_cause_of(c->status, &c->fault) == MK_CAUSE_NOT_CERTIFIED;
}

static bool acts_hosts_lack_room(const struct door_call *c)
{
    return c->status == MK_EREFUSED && mk_cause_of(c->status, &c->fault) == MK_CAUSE_NO_ROOM;
}

bool door_act_was_rejected(const struct door_call *c)
{
    return c->sent && (c->status == MK_EREFUSED || c->status == MK_ESTALE) &&
           !mk_is_acl_refusal(c->status, &c->fault);
}

struct mk_id door_act_secret(const struct door *d, const json_t *with_once, uint64_t number)
{
    struct mk_str once = web_get_str(with_once, "once");
    struct mk_str caller = web_get_str(with_once, "caller");
    struct mk_bytes parts[] = {{d->key.secret, sizeof d->key.secret},
                               mk_str_bytes(once),
                               MK_BYTES(&number, sizeof number),
                               mk_str_bytes(caller)};

    return mk_tagged("door-act", parts, MK_COUNT(parts) - (caller.n == 0));
}

/* Is the error a verdict, and not the lack of an answer? */
static bool acts_is_verdict(const struct door_call *c, const json_t *error)
{
    return !c->sending && !web_is(error, "code", "unknown") &&
           !web_is(error, "code", "unreachable");
}

static bool acts_is_settled(const struct door_call *c, const json_t *error)
{
    return error == NULL || (acts_is_verdict(c, error) &&
                             (c->resumed ? c->unapplied : acts_was_refused(c) || c->unstored));
}

static void acts_report_unknown(struct door_call *c, const json_t *record, json_t *error)
{
    if (c->unstored) {
        json_object_set_new(error, "what",
                            json_sprintf("an earlier call with this `once` may have acted; %s",
                                         web_get_text(error, "what")));
    } else if (c->resumed && acts_is_verdict(c, error) && !acts_is_in_flight(c->door, record)) {
        json_object_set_new(error, "final", json_true());
        door_advise(c, "The first call may have acted, and repeating it cannot tell. Read the "
                       "current state to find out. To act anew, use another `once`.");
    } else if (!web_is(error, "code", "unknown")) {
        door_advise(c, web_get_text(json_object_get(c->door->schema, "errors"), "unknown"));
    }
    json_object_set_new(error, "code", json_string("unknown"));
    door_error_set_uncertain(error);
    if (c->word_given)
        json_object_set(error, "once", json_object_get(record, "once"));
    if (c->sending && !c->querying)
        c->abandoned = record;
}

static void acts_note_speech(struct door *d, const json_t *record)
{
    const struct door_tool *tool = door_tool_named(d, web_get_text(record, "tool"));
    const struct door_surface *s = tool != NULL && tool->target != NULL ? tool->target(d) : NULL;

    if (s != NULL && s->component == d->home.component)
        d->home.spoke_ms = mk_max(d->home.spoke_ms, web_get_number(record, "at"));
}

void door_act_end(struct door_call *c)
{
    json_t *record = c->record, *error = json_object_get(c->result, "error");
    bool settled = c->is_duty || acts_is_settled(c, error);
    const struct door_deed deed = acts_deed(record);
    struct door *d = c->door;

    c->record = NULL;
    if (settled && !c->is_duty && error != NULL)
        door_deeds_remove(&d->home.deeds, &deed);
    if (settled && !c->is_duty)
        json_object_set(record, "outcome", c->result);
    if (settled && (c->is_duty || error != NULL))
        json_object_del(record, "due");
    if (c->is_duty && error != NULL)
        json_object_set(record, "duty_failed", error);
    /* This outcome is not repeated: the next call begins again. */
    if (settled && (c->unstored || (error != NULL && !c->is_duty && acts_hosts_lack_room(c))))
        json_object_set_new(record, "unstored", json_true());
    if (settled) {
        /* If this line is lost, the next call resumes the act. */
        door_journal_append_or_defer(&d->home.acts_file, record);
        acts_rotate(d);
    } else {
        acts_report_unknown(c, record, error);
    }
    acts_note_speech(d, record);
    acts_start_duty(d, record);
    json_decref(record);
    door_wake(d);
}

void door_act_conclude(struct door *d, json_t *act, json_t *outcome)
{
    const struct door_deed deed = acts_deed(act);
    char key[MK_ID_HEX];
    const json_t *earlier =
        json_object_get(d->home.acts, door_once_key(key, web_get_text(act, "tool"), act));
    json_t *record;

    if (acts_expired(act, mk_wall_ms(d->loop)) || web_get_number(earlier, "at") > deed.at_ms)
        return;
    if (web_get_number(earlier, "at") == deed.at_ms &&
        !web_has(json_object_get(earlier, "outcome"), "error"))
        door_deeds_remove(&d->home.deeds, &deed);
    record = json_deep_copy(act);
    json_object_set(record, "outcome", outcome);
    if (web_get_number(earlier, "at") == deed.at_ms && web_has(earlier, DOOR_SHARED_KEY))
        json_object_set_new(record, DOOR_SHARED_KEY, json_true());
    acts_keep(d, record);
    acts_count(d, record);
    door_journal_append_or_defer(&d->home.acts_file, record);
    json_decref(record);
    acts_rotate(d);
}

/* --- opening ---------------------------------------------------------------------------------- */

int door_acts_open(struct door *d, struct mk_fault *reterr)
{
    struct door_home *h = &d->home;
    const char *acts = door_home_file(d, "acts.jsonl");
    const char *key;
    json_t *record;
    int rv;

    h->acts = json_object();
    rv = door_journal_open(&h->acts_file, d->loop, acts, acts_keep, d, reterr);
    json_object_foreach(h->acts, key, record)
    {
        acts_count(d, record);
        acts_note_speech(d, record);
        acts_start_duty(d, record);
    }
    return rv;
}
