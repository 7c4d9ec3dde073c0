/* task.c - what all backends share between a request and the next: bearer tokens, the cloud's
 * clock, the meaning of refusals, and how long to wait (backend.h). Pure. */
#include "bridge/backend.h"
#include "bridge/os.h"
#include "sources/json.h"
#include "web/retry.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TASK_SKEW_MS 60000
#define TASK_BACKOFF_FIRST_MS 1000u
#define TASK_DOUBLINGS_MAX 6u
#define TASK_POLL_MS 250u /* each further poll waits this much longer */
#define TASK_POLL_MAX_MS 5000u
#define TASK_GARBLES_MAX 3u
#define TASK_PAGES_MAX 1000u
#define TASK_VISIBLE_MS 60000u
#define TASK_TOKEN_S 3600u

const struct bridge_backend *const bridge_backends[] = {&bridge_metal, &bridge_aws,  &bridge_gcp,
                                                        &bridge_azure, &bridge_qemu, NULL};
const char *const bridge_next_names[BRIDGE_NEXTS] = {"call", "wait",      "again",  "garbled", "up",
                                                     "gone", "elsewhere", "closed", "late"};

const struct bridge_backend *bridge_backend_of(struct mk_str kind)
{
    const struct bridge_backend *const *b = bridge_backends;

    while (*b != NULL && !mk_str_is(kind, (*b)->kind))
        b++;
    return *b;
}

/* --- for steps -------------------------------------------------------------------------------- */

uint64_t bridge_task_now_ms(const struct bridge_task *t)
{
    return t->wall_ms + (uint64_t)t->site->skew_ms;
}

static enum bridge_next task_meaning(const struct bridge_task *t, unsigned status,
                                     struct mk_str code)
{
    const struct bridge_backend *b = t->site->backend;

    if (bridge_listed(b->elsewhere, code))
        return BRIDGE_ELSEWHERE;
    if (bridge_listed(b->again, code) || status == 0 || status == 408 || status == 429 ||
        status >= 500)
        return BRIDGE_AGAIN;
    if (bridge_listed(b->closed, code) || t->signing_in || status == 401 ||
        (status == 403 && code.n == 0))
        return BRIDGE_CLOSED;
    return BRIDGE_ELSEWHERE;
}

enum bridge_next bridge_refusal(struct bridge_task *t, unsigned status, const char *code)
{
    const char *kind = t->site->backend->kind;
    const bool explained = t->message != NULL && t->message[0] != '\0';

    if (status == 0)
        mk_fault(&t->why, 0, "%s: no answer", kind);
    else
        mk_fault(&t->why, 0, "%s: %u %.64s%s%s", kind, status,
                 compute_is_plain(mk_str_of(code), "._") ? code : "", explained ? ": " : "",
                 explained ? bridge_redact(t, t->message) : "");
    return task_meaning(t, status, mk_str_of(code));
}

enum bridge_next bridge_unknown(const struct bridge_task *t)
{
    return t->wall_ms < t->machine.created_ms + TASK_VISIBLE_MS ? BRIDGE_WAIT : BRIDGE_GONE;
}

enum bridge_next bridge_then(struct bridge_task *t, const struct bridge_step *step)
{
    t->step = step;
    return BRIDGE_CALL;
}

enum bridge_next bridge_turn_page(struct bridge_task *t, const char *link)
{
    if (++t->pages > TASK_PAGES_MAX)
        return mk_fault(&t->why, BRIDGE_ELSEWHERE, "list: over %u pages", TASK_PAGES_MAX);
    bridge_keep(&t->link, mk_str_of(link));
    return link[0] != '\0' ? BRIDGE_CALL : BRIDGE_UP;
}

void bridge_found(struct bridge_task *t, const char *mark, const char *grant, const char *id,
                  const char *created)
{
    struct bridge_machine m = {.created_ms = bridge_date_parse(created)};
    struct mk_member_id name;

    if (strcmp(mark, t->site->mark) != 0 || mk_unhex(&name, sizeof name, grant, strlen(grant)) != 0)
        return;
    mk_hex(m.grant, &name, sizeof name);
    snprintf(m.id, sizeof m.id, "%s", id);
    mk_buf_put(&t->found, &m, sizeof m);
}

enum bridge_next bridge_addressed(struct bridge_task *t, const char *address)
{
    if (!compute_is_plain(mk_str_of(address), ".:"))
        return BRIDGE_WAIT;
    snprintf(t->machine.address, sizeof t->machine.address, "%s", address);
    t->machine.port = BRIDGE_DOOR_PORT;
    return BRIDGE_UP;
}

enum bridge_next bridge_hear_marked(struct bridge_task *t, const struct bridge_answer *a)
{
    (void)a;
    t->warning = "somebody removed the tags of a machine; it is marked again";
    t->step = t->site->backend->watch;
    return BRIDGE_WAIT;
}

/* --- for the caller --------------------------------------------------------------------------- */

void bridge_task_ask(struct bridge_task *t)
{
    const struct bridge_site *s = t->site;

    bridge_scratch_clear(t);
    t->login_hash = s->login_hash;
    t->skew_ms = s->skew_ms;
    t->signing_in = s->backend->sign_in != NULL && !t->step->ssh && t->wall_ms >= s->token_until_ms;
    if (!t->signing_in) {
        t->step->ask(t);
        return;
    }
    t->call = (struct bridge_call){"POST", bridge_string(t, s->account->token_endpoint.v),
                                   .body = s->backend->sign_in(t)};
    bridge_field(t, "content-type", "application/x-www-form-urlencoded");
}

static enum bridge_next task_hear_token(struct bridge_task *t, const struct bridge_answer *a)
{
    const char *token = bridge_json_at(a->json, "/access_token");
    uint64_t seconds;

    if (a->status != 200)
        return bridge_refusal(t, a->status, bridge_json_at(a->json, "/error"));
    if (!compute_is_plain(mk_str_of(token), "-._~+/="))
        return BRIDGE_GARBLED;
    if (!web_get_u64(&seconds, a->json, "expires_in") || seconds == 0 || seconds > TASK_TOKEN_S)
        seconds = TASK_TOKEN_S;
    bridge_keep(&t->site->token, mk_str_of(token));
    t->site->token_until_ms = t->wall_ms + seconds * 900; /* nine tenths of its life */
    t->fresh_token = true;
    return BRIDGE_CALL;
}

enum task_date { TASK_DATE_UNKNOWN, TASK_DATE_RIGHT, TASK_DATE_WRONG };

/* Returns what the answer shows about the clock by which the request was dated. */
static enum task_date task_set_clock(struct bridge_task *t, const struct mk_http_message *m)
{
    const uint64_t theirs = bridge_date_parse(bridge_string(t, mk_http_value(m, "Date")));
    const int64_t skew = (int64_t)(theirs - t->wall_ms);

    if (theirs == 0)
        return TASK_DATE_UNKNOWN;
    t->site->skew_ms = llabs(skew) > TASK_SKEW_MS ? skew : 0;
    return llabs(skew - t->skew_ms) > TASK_SKEW_MS ? TASK_DATE_WRONG : TASK_DATE_RIGHT;
}

static enum bridge_next task_judge(struct bridge_task *t, const struct bridge_answer *a)
{
    const bool fresh_token = t->fresh_token;

    t->fresh_token = false;
    if (a->status / 100 == 3)
        return mk_fault(&t->why, BRIDGE_CLOSED, "%s: a redirect; check `endpoint`",
                        t->site->backend->kind);
    if (a->status == 401 && t->site->backend->sign_in != NULL && !t->signing_in && !fresh_token) {
        t->site->token_until_ms = 0;
        return BRIDGE_CALL;
    }
    if (a->code == NULL && a->status != 429 && (a->body.n > 0 || a->status == 200))
        return BRIDGE_GARBLED;
    if (t->signing_in)
        return task_hear_token(t, a);
    if (a->status / 100 == 2 || (a->status == t->step->also && a->code != NULL))
        return t->step->hear(t, a);
    return bridge_refusal(t, a->status, a->code != NULL ? a->code : "");
}

static enum bridge_next task_hear_cloud(struct bridge_task *t, struct bridge_answer *a)
{
    const struct bridge_backend *b = t->site->backend;
    const enum task_date date = task_set_clock(t, a->head);
    const bool creates = t->step->creates && !t->signing_in;
    enum bridge_next next;

    if (a->body.n > 0) {
        if (b->parse != NULL)
            a->json = b->parse(a->head->body);
        else
            /* The status still counts if the body is no JSON. */
            (void)sources_json_parse(&a->json, a->head->body);
        a->code = b->code(t, a);
        t->message =
            t->signing_in ? bridge_json_at(a->json, "/error_description") : b->message(t, a);
    }
    next = task_judge(t, a);
    if (date == TASK_DATE_RIGHT && b->expired != NULL && a->code != NULL &&
        strcmp(a->code, b->expired) == 0)
        next =
            mk_fault(&t->why, BRIDGE_CLOSED, "%s: %u %s, though the date was right; renew `login`",
                     b->kind, a->status, b->expired);
    t->message = NULL;
    json_decref(a->json);
    if (creates && (a->status == 0 || next == BRIDGE_GARBLED))
        t->made = true;
    /* A refusal of the previous clock or login says nothing about the present one. */
    if (next == BRIDGE_CLOSED &&
        (date == TASK_DATE_WRONG || !mk_id_eq(&t->login_hash, &t->site->login_hash)))
        return BRIDGE_AGAIN;
    return next;
}

static uint32_t task_pause_ms(struct bridge_task *t, enum bridge_next next, uint32_t chance)
{
    const unsigned failures = t->failures + t->repeats + 1;

    if (next == BRIDGE_WAIT) {
        t->polls += t->polls * TASK_POLL_MS < TASK_POLL_MAX_MS;
        return t->polls * TASK_POLL_MS;
    }
    t->failures += t->failures < TASK_DOUBLINGS_MAX;
    return web_backoff_ms(TASK_BACKOFF_FIRST_MS, failures, chance);
}

enum bridge_next bridge_task_hear(struct bridge_task *t, const struct mk_http_message *m,
                                  uint32_t chance)
{
    struct bridge_answer a = {
        m, m->status, {m->body.n > 0 ? (const char *)m->body.p : "", m->body.n}};
    const enum bridge_next next = t->step->ssh ? t->step->hear(t, &a) : task_hear_cloud(t, &a);

    if (next != BRIDGE_AGAIN && next != BRIDGE_GARBLED)
        t->failures = t->garbles = 0;
    if (next == BRIDGE_GARBLED && ++t->garbles > TASK_GARBLES_MAX)
        return mk_fault(&t->why, BRIDGE_ELSEWHERE, "%s: its answers cannot be read",
                        t->site->backend->kind);
    t->wait_ms = web_retry_after_ms(m, t->wall_ms);
    if (t->wait_ms == 0 && next != BRIDGE_CALL && next < BRIDGE_UP)
        t->wait_ms = task_pause_ms(t, next, chance);
    return next;
}

void bridge_task_done(struct bridge_task *t)
{
    bridge_scratch_clear(t);
    mk_buf_done(&t->link);
    mk_buf_done(&t->found);
    mk_buf_done(&t->probe);
}
