/* call.c - the life of one call: its steps, its deadline, its one command in flight. */
#include "gateway/calls/call.h"
#include "gateway/calls/acts.h"
#include "gateway/calls/member.h"
#include "gateway/calls/site.h"
#include "gateway/calls/surfaces.h"
#include "gateway/data/errors.h"
#include "gateway/directory/home.h"

#include <internal/cause.h>
#include <mosaik/consistency.h>

#include <string.h>
#include <unistd.h>

#define EVERY_MIN_MS 50u
#define STORAGE_RETRY_S 5u
#define TICK_MS 1000u /* between two steps at most, and between two notices of progress */

struct door_state {
    struct door_state *next;
    const struct door_state_type *type;
    void *value;
};

const struct door_tool *door_tool_named(const struct door *d, const char *name)
{
    for (const struct door_tool *const *t = d->tools; *t != NULL; t++) {
        if (strcmp((*t)->name, name) == 0)
            return *t;
    }
    return NULL;
}

static json_t *call_schema(const struct door *d, const char *name)
{
    return json_object_get(json_object_get(d->schema, "tools"), name);
}

bool door_offers(struct door *d, const char *name)
{
    const struct door_tool *tool = door_tool_named(d, name);
    json_t *mandate;
    bool offered;

    if (tool == NULL || call_schema(d, name) == NULL)
        return false;
    if (tool->target == NULL)
        return tool->offered == NULL || tool->offered(d);
    mandate = door_mandate(d, NULL);
    offered = door_mandate_offers(mandate, name) && tool->target(d) != NULL;
    if (offered && tool->in_scope != NULL) {
        const struct door_surface *s = d->catalog.surfaces;

        while (s != NULL && !tool->in_scope(json_object_get(mandate, "may"), s))
            s = s->next;
        offered = s != NULL;
    }
    json_decref(mandate);
    return offered;
}

json_t *door_offered(struct door *d)
{
    json_t *names = json_array(), *tool;
    const char *name;

    json_object_foreach(json_object_get(d->schema, "tools"), name, tool)
    {
        if (door_offers(d, name))
            json_array_append_new(names, json_string(name));
    }
    return names;
}

json_t *door_client_of(const struct door_request *r)
{
    return r->raw ? json_integer(r->pid != NULL ? *r->pid : getpid()) : json_string("mcp");
}

bool door_fail(struct door_call *c, const char *code, const char *fmt, ...)
{
    char what[MK_FAULT_MAX];
    va_list args;

    va_start(args, fmt);
    vsnprintf(what, sizeof what, fmt, args);
    va_end(args);
    json_decref(c->result);
    c->result = door_schema_error(c->door->schema, code, what);
    return false;
}

void door_advise(struct door_call *c, const char *next)
{
    json_object_set_new(json_object_get(c->result, "error"), "next", json_string(next));
}

void door_blame(struct door_call *c, enum mk_cause cause)
{
    door_error_set_cause(json_object_get(c->result, "error"), cause);
}

bool door_fail_storage(struct door_call *c, const char *cause)
{
    door_fail(c, "refused", "this call did nothing, because a file cannot be written: %s", cause);
    door_advise(c, "If that disk is full, the agent's owner must free space on it. The same call "
                   "then works, without a restart.");
    web_set_number(json_object_get(c->result, "error"), "retry_s", STORAGE_RETRY_S);
    door_blame(c, MK_CAUSE_STORAGE);
    c->unstored = true;
    return false;
}

bool door_fail_by(struct door_call *c, const struct door_component *by, int err,
                  const struct mk_fault *fault)
{
    const enum mk_cause cause = mk_cause_of(err, fault);
    const bool is_refusal =
        err == MK_EREFUSED || err == MK_ECONFLICT || cause == MK_CAUSE_NOT_CERTIFIED;
    const char *code = is_refusal            ? "refused"
                       : err == MK_ESTALE    ? "stale"
                       : err == MK_ERETIRED  ? "retired"
                       : err == MK_ENOTFOUND ? "not_found"
                                             : "unreachable";
    const bool denied = by->hosted == NULL && mk_is_acl_refusal(err, fault);
    json_t *said;

    if (denied && cause == MK_CAUSE_READ_ONLY && door_member_fail_as_reader(c))
        return false;
    if (by->hosted != NULL) {
        door_fail(c, code, "%s", fault->text);
    } else if (denied) {
        struct door_component *k = door_component_of(&c->door->catalog, &by->reference.stable_id);
        bool writes = fault == &c->fault && !c->queried;

        *(writes ? &k->refuses_writes : &k->refuses_reads) = true;
        k->denial = cause;
        door_member_note_refusal(c);
        door_fail(c, code, "%s", door_ticket_advice(c->door, k, writes, &c->arena));
    } else {
        door_fail(c, code, "%s: %s; its reason is under `untrusted`", by->name, code);
        json_object_set_new(json_object_get(c->result, "error"), DOOR_QUOTED, json_true());
    }
    door_error_set_fault(json_object_get(c->result, "error"), err, fault, c->raw);
    if (by->hosted != NULL)
        return false;
    if (err == MK_EREFUSED && cause == MK_CAUSE_NO_ROOM)
        door_advise(c, "A host is short of memory or disk space. Tell your owner. The same call "
                       "works once the host has room again.");
    if (cause == MK_CAUSE_NOT_CERTIFIED)
        door_advise(c, "Leave out `certified` only if one host's word is enough.");
    said = json_string(fault->text);
    json_object_set_new(json_object_get(c->result, "error"), "untrusted",
                        door_shown(said, MK_FAULT_MAX, ""));
    json_decref(said);
    return strcmp(code, "unreachable") == 0 && door_member_explain_outage(c);
}

bool door_before(struct door_call *c, uint64_t ms)
{
    if (c->offline)
        return false;
    if (c->elapsed_ms < ms && ms < c->again_ms)
        c->again_ms = ms;
    return c->elapsed_ms < ms;
}

bool door_every(struct door_call *c, uint64_t ms)
{
    if (door_before(c, c->every_ms))
        return false;
    c->every_ms = c->elapsed_ms + mk_max(ms, EVERY_MIN_MS);
    return true;
}

static void call_sent(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                      const struct mk_fault *fault)
{
    struct door_call *c = mk_container_of(x, struct door_call, exec);

    c->sending = false;
    c->sent |= !c->querying;
    c->queried = c->querying;
    c->querying = false;
    if (status == 0 && !c->queried)
        c->sent_to->refuses_writes = false;
    c->status = mk_fault_from(&c->fault, status, fault, "%s",
                              fault != NULL ? fault->text : mk_strerror(status));
    c->may_have_acted |= !c->queried && mk_effect_of(status, fault) != MK_EFFECT_NONE;
    /* A command to a hosted component does not pass through the bond that reads it. */
    if (outcome != NULL && !c->queried && c->sent_to->hosted != NULL && c->sent_to->bond != NULL) {
        for (size_t i = 0; i < outcome->commits.n; i++)
            mk_bond_expect(c->sent_to->bond, &outcome->commits.v[i].surface,
                           outcome->commits.v[i].index);
    }
    mk_buf_clear(&c->answer);
    mk_buf_clear(&c->commits);
    if (outcome != NULL) {
        mk_buf_put(&c->answer, outcome->answer.p, outcome->answer.n);
        mk_buf_put(&c->commits, outcome->commits.v,
                   outcome->commits.n * sizeof *outcome->commits.v);
    }
    mk_later(c->door->loop, &c->task);
}

/* Tools wait for the certified item in their archive, so the commit is enough here. */
void door_send_bytes(struct door_call *c, struct door_component *to, struct mk_bytes command)
{
    struct door *d = c->door;
    int rv = MK_ECLOSED;

    c->sending = true;
    c->sent = false;
    c->sent_to = to;
    if (to->hosted == NULL)
        rv = mk_execute(to->bond, &c->exec, command, MK_STEP_RELIABLE, d->timeout_ms);
    else if (to->hosted->host != NULL)
        rv = mk_host_execute(to->hosted->host, &c->exec, command);
    if (rv != 0)
        call_sent(&c->exec, rv, NULL, NULL);
}

void door_send(struct door_call *c, struct door_component *to, const struct mk_type *type,
               const void *command)
{
    door_send_bytes(c, to, mk_encode_in(&c->arena, type, command));
}

static json_t *call_vouching(const struct door_call *c, const struct mk_query_result *r)
{
    const bool certified = r->vouched == MK_VOUCHED_CERTIFIED;
    json_t *said =
        json_pack("{s:b,s:s,s:o*}", "certified", certified, "vouched", mk_vouched_name(r->vouched),
                  "proof", r->proof.n > 0 ? web_json_hex(r->proof) : NULL);

    if (certified && c->raw) {
        web_set_number(said, "entry", r->entry);
        web_set_number(said, "time_ms", r->time_ms);
    }
    return said;
}

static void call_answered(struct mk_querying *q, int status, const struct mk_query_result *result,
                          const struct mk_fault *fault)
{
    struct door_call *c = mk_container_of(q, struct door_call, asking);

    if (status == 0 || result->vouched == MK_VOUCHED_CERTIFIED ||
        mk_cause_of(status, fault) == MK_CAUSE_RULE)
        c->vouching = call_vouching(c, result);
    call_sent(&c->exec, status, &(struct mk_outcome){.answer = result->answer}, fault);
}

/* rv is that of the function that has sent it. */
static void call_await_query(struct door_call *c, int rv)
{
    json_decref(c->vouching);
    c->vouching = NULL;
    c->sending = c->querying = true;
    if (rv != 0)
        call_sent(&c->exec, rv, NULL, NULL);
}

void door_query_as(struct door_call *c, struct door_component *to, struct mk_query_request request)
{
    request.timeout_ms = c->door->timeout_ms;
    if (!c->offline)
        call_await_query(c, mk_query_ask(to->bond, &c->asking, &request));
}

void door_query(struct door_call *c, struct door_component *to, const struct mk_type *type,
                const void *query)
{
    door_query_as(c, to, (struct mk_query_request){mk_encode_in(&c->arena, type, query)});
}

void door_query_any(struct door_call *c, struct door_component *to, const struct mk_type *type,
                    const void *query)
{
    if (mk_bond_tolerates_liars(to->bond))
        door_query(c, to, type, query);
    else if (!c->offline)
        call_await_query(c, mk_query(to->bond, &c->exec, mk_encode_in(&c->arena, type, query),
                                     MK_READ_WEAK, c->door->timeout_ms));
}

void door_add_vouching(struct door_call *c)
{
    json_t *error = json_object_get(c->result, "error");

    if (c->queried && c->vouching != NULL)
        json_object_update(error != NULL ? error : c->result, c->vouching);
    if (!c->queried && c->receipt.n > 0)
        json_object_set_new(error != NULL ? error : c->result, "proof",
                            web_json_hex(mk_buf_bytes(&c->receipt)));
}

bool door_was_sent(struct door_call *c, const struct door_component *to)
{
    if (c->sent && c->status != 0)
        door_fail_by(c, to, c->status, &c->fault);
    else if (c->sent)
        c->result = json_object();
    return c->sent;
}

json_t *door_extra(const struct door_call *c, const char *key)
{
    return json_object_get(json_object_get(c->arguments, "extra"), key);
}

void *door_call_state(struct door_call *c, const struct door_state_type *type)
{
    struct door_state *s = c->states;

    while (s != NULL && s->type != type)
        s = s->next;
    if (s == NULL) {
        s = mk_alloc(sizeof *s);
        *s = (struct door_state){c->states, type, mk_alloc(type->size)};
        c->states = s;
    }
    return s->value;
}

static void call_free_states(struct door_call *c)
{
    while (c->states != NULL) {
        struct door_state *s = c->states;

        c->states = s->next;
        if (s->type->done != NULL)
            s->type->done(s->value);
        mk_free(s->value);
        mk_free(s);
    }
}

void door_call_free(struct door_call *c)
{
    if (c->request != NULL)
        c->request->call = NULL;
    mk_list_del(&c->node);
    mk_later_cancel(&c->task);
    mk_timer_stop(&c->timer);
    json_decref(c->arguments);
    json_decref(c->result);
    json_decref(c->proof);
    json_decref(c->legend);
    json_decref(c->record);
    json_decref(c->question);
    json_decref(c->repeated);
    json_decref(c->delivery);
    json_decref(c->vouching);
    mk_buf_done(&c->answer);
    mk_buf_done(&c->receipt);
    mk_buf_done(&c->commits);
    call_free_states(c);
    mk_free(c);
}

static void call_count(const struct door_call *c)
{
    json_t *error = json_object_get(c->result, "error");
    struct door *d = c->door;
    char labels[MK_NAME_MAX];

    snprintf(labels, sizeof labels, "tool=\"%s\",code=\"%s\"", c->tool != NULL ? c->tool->name : "",
             error != NULL ? web_get_text(error, "code") : "ok");
    web_set_number(d->counts, labels, web_get_number(d->counts, labels) + 1);
    d->answered++;
    d->busy_ms += c->elapsed_ms;
}

/* It comes first, since some clients cut long answers. */
static void call_put_news(struct door_call *c)
{
    json_t *answer = json_pack("{s:i}", "news", (int)c->news);

    json_object_update_new(answer, c->result);
    c->result = answer;
}

/* A repeated outcome says already what became of its action. */
static void call_set_effect(struct door_call *c)
{
    json_t *error = json_object_get(c->result, "error");

    if (error != NULL && !web_has(c->result, "repeated") &&
        (web_is(error, "code", "unknown") || c->may_have_acted || (c->sending && !c->querying) ||
         door_act_may_precede(c)))
        door_error_set_uncertain(error);
}

/* A call whose command is in flight is answered now and freed when that has ended. */
static void call_end(struct door_call *c)
{
    struct door_request *r = c->request;

    call_set_effect(c);
    if (c->record != NULL && c->delivery == NULL)
        door_act_end(c);
    if (c->only_reads && web_has(c->result, "error"))
        door_error_set_harmless(json_object_get(c->result, "error"));
    if (r != NULL) {
        c->request = NULL;
        r->call = NULL;
        call_count(c);
        if (c->news > 0)
            call_put_news(c);
        r->done(r, &(struct door_answer){c->result, c->proof, json_string_value(c->question),
                                         c->legend, c->lost, c->changed});
    }
    if (!c->sending)
        door_call_free(c);
}

static void call_step(struct door_call *c)
{
    const uint32_t usual_ms = c->door->timeout_ms;

    c->door->timeout_ms = c->timeout_ms;
    c->unapplied = false;
    if (c->is_duty)
        c->tool->duty(c);
    else if (c->door->before_step(c) &&
             (c->tool->target == NULL ||
              (c->tool->only_reads != NULL && c->tool->only_reads(c->arguments)) ||
              door_act_admit(c)))
        c->tool->step(c);
    c->door->timeout_ms = usual_ms;
    mk_arena_done(&c->arena);
}

/* Behind a long download even a query may time out, although the hosts are there. */
static void call_blame_download(struct door_call *c)
{
    const json_t *error = json_object_get(c->result, "error");
    const bool timed_out =
        c->request != NULL && c->repeated == NULL &&
        (web_is(error, "code", "unreachable") || web_is(error, "code", "starting"));
    const uint64_t bytes = timed_out ? door_downloading(c->door) : 0;

    if (bytes == 0)
        return;
    door_fail(c, "starting", "the gateway is still downloading what this needs: %u.%u MB so far",
              (unsigned)(bytes / 1000000), (unsigned)(bytes / 100000 % 10));
    door_advise(c, "The download continues. Call again in a few seconds.");
    web_set_number(json_object_get(c->result, "error"), "downloaded_bytes", bytes);
}

static void call_run(struct mk_task *t)
{
    struct door_call *c = mk_container_of(t, struct door_call, task);
    uint64_t now = mk_now(c->door->loop);

    if (c->began_ns == 0)
        c->began_ns = now;
    c->elapsed_ms = (now - c->began_ns) / MK_MS;
    c->again_ms = c->elapsed_ms + TICK_MS;
    if (door_site_waits(c)) {
        mk_timer_start(c->door->loop, &c->timer, c->began_ns + c->again_ms * MK_MS);
        return;
    }
    if (c->result == NULL && !c->sending)
        call_step(c);
    if (c->result == NULL && !door_before(c, c->limit_ms)) {
        door_fail(c, "unreachable", "no certified answer within %u ms", c->timeout_ms);
        door_blame(c, MK_CAUSE_TIMEOUT);
        door_member_explain_outage(c);
    }
    call_blame_download(c);
    if (!c->answered_locally)
        c->door->answer_offline(c);
    if (c->result != NULL) {
        c->door->after_step(c);
        mk_arena_done(&c->arena);
    }
    if (c->door->add_news(c) && c->result != NULL && door_member_may_answer(c)) {
        call_end(c);
        return;
    }
    mk_timer_start(c->door->loop, &c->timer, c->began_ns + c->again_ms * MK_MS);
    if (c->request != NULL && c->request->waiting != NULL && c->elapsed_ms >= c->told_ms) {
        c->told_ms = c->elapsed_ms + TICK_MS;
        c->request->downloaded = door_downloading(c->door);
        c->request->waiting(c->request);
    }
}

static void call_tick(struct mk_timer *t)
{
    struct door_call *c = mk_container_of(t, struct door_call, timer);

    mk_later(c->door->loop, &c->task);
}

void door_wake(void *arg)
{
    struct door *d = arg;

    mk_list_each_of (struct door_call, call, &d->calls, node)
        mk_later(d->loop, &call->task);
}

struct door_call *door_call_new(struct door *d, const struct door_tool *tool)
{
    struct door_call *c = mk_alloc(sizeof *c);

    *c = (struct door_call){.door = d,
                            .tool = tool,
                            .timeout_ms = d->timeout_ms,
                            .limit_ms = d->timeout_ms,
                            .task.cb = call_run,
                            .timer.cb = call_tick,
                            .exec.cb = call_sent,
                            .asking.cb = call_answered};
    mk_list_add_tail(&d->calls, &c->node);
    mk_later(d->loop, &c->task);
    return c;
}

static const struct door_tool *call_tool_for(const struct door *d, const struct door_request *r,
                                             const char *name)
{
    for (const struct door_tool *t = d->program_tools; t->name != NULL; t++) {
        if (r->raw && d->home.component != NULL && strcmp(t->name, name) == 0)
            return t;
    }
    return door_tool_named(d, name);
}

static json_t *call_check(json_t *schema, json_t *arguments, bool raw, struct mk_fault *reterr)
{
    json_t *extra = raw ? json_object_get(arguments, "extra") : NULL;
    json_t *offered = json_copy(arguments), *checked;

    if (schema == NULL)
        return offered;
    if (extra != NULL)
        json_object_del(offered, "extra");
    json_object_del(offered, DOOR_WORKTREE); /* also the tools take it that do not list it */
    checked = door_schema_check(schema, offered, raw, reterr);
    if (checked != NULL && extra != NULL)
        json_object_set(checked, "extra", extra);
    json_decref(offered);
    return checked;
}

void door_call(struct door *d, struct door_request *r, const char *tool, json_t *arguments)
{
    struct door_call *c = door_call_new(d, call_tool_for(d, r, tool));
    struct mk_fault fault = {"arguments: an object"};

    c->request = r;
    c->raw = r->raw;
    r->call = c;
    if (r->timeout_ms != NULL)
        c->limit_ms = c->timeout_ms = *r->timeout_ms;
    c->arguments = call_check(call_schema(d, tool), arguments, r->raw, &fault);
    if (c->tool != NULL && c->tool->prepare != NULL && c->arguments != NULL)
        c->tool->prepare(c, arguments);
    if (c->tool == NULL)
        door_fail(c, "not_found", "this build has no such tool");
    else if (c->arguments == NULL)
        door_fail(c, "argument", "%s", fault.text);
    door_site_begin(c, arguments);
}

void door_cancel(struct door_request *r)
{
    struct door_call *c = r->call;

    if (c == NULL)
        return;
    r->call = NULL;
    c->request = NULL;
    door_fail(c, "unknown", "it was cancelled");
    door_blame(c, MK_CAUSE_CANCELED);
    mk_later(c->door->loop, &c->task);
}
