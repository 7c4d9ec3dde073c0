/* caller.c - all I/O of the backends: sends a task's requests by HTTP or SSH, with their time-outs
 * and pauses, until the task is over (fleet.h). */
#include "bridge/fleet.h"

#define CALLER_OF(p, member) mk_container_of(p, struct bridge_caller, member)
#define CALLER_CLOSED_MS COA_HOUR_MS

static void caller_wake(struct bridge_caller *c, uint64_t in_ms)
{
    mk_timer_start(c->fleet->loop, &c->timer,
                   mk_min(bridge_fleet_ms(c->fleet) + in_ms, c->deadline_ms) * MK_MS);
}

static void caller_hang_up(struct bridge_caller *c)
{
    c->calling = false;
    mk_timer_stop(&c->timer);
    mk_http_cancel(&c->http);
    mk_process_close(&c->ssh);
    mk_buf_done(&c->output);
}

static void caller_warn(struct bridge_caller *c, const char *text)
{
    if (c->fleet->warn != NULL)
        c->fleet->warn(c->fleet, c->task.site, text);
}

static void caller_finish(struct bridge_caller *c, enum bridge_next next)
{
    struct bridge_site *s = c->task.site;
    const uint64_t now_ms = bridge_fleet_ms(c->fleet);

    if (next == BRIDGE_CLOSED && now_ms >= s->closed_until_ms) {
        s->closed_until_ms = now_ms + CALLER_CLOSED_MS;
        mk_fault_from(&s->trouble, 0, &c->task.why, "closed: %.380s", c->task.why.text);
        caller_warn(c, s->trouble.text);
    }
    bridge_scratch_clear(&c->task);
    c->busy = false;
    c->done(c, next);
}

/* m is NULL where no answer came. */
static void caller_hear(struct bridge_caller *c, const struct mk_http_message *m)
{
    static const struct mk_http_message none;
    struct bridge_task *t = &c->task;
    enum bridge_next next;
    uint32_t chance;

    mk_entropy(c->fleet->loop, &chance, sizeof chance);
    t->wall_ms = mk_wall_ms(c->fleet->loop);
    next = bridge_task_hear(t, m != NULL ? m : &none, chance);
    t->site->calls[next]++;
    caller_hang_up(c);
    if (t->warning != NULL)
        caller_warn(c, t->warning);
    t->warning = NULL;
    if (next >= BRIDGE_UP)
        caller_finish(c, next);
    else
        caller_wake(c, t->wait_ms);
}

static void caller_answered(struct mk_http_call *call, int status, const struct mk_http_message *m,
                            const struct mk_fault *fault)
{
    static const struct mk_http_message unreadable = {.status = 200};
    struct bridge_caller *c = CALLER_OF(call, http);

    (void)fault;
    if (status == MK_EIDENTITY)
        c->task.warning = "the certificate of its endpoint is not believed";
    caller_hear(c, status == MK_ELIMIT || status == MK_EMALFORMED ? &unreadable : m);
}

static void caller_said(struct mk_process *p, struct mk_str line, int status)
{
    struct bridge_caller *c = CALLER_OF(p, ssh);

    (void)status;
    mk_buf_put(&c->output, line.p, line.n);
    mk_buf_put_u8(&c->output, '\n');
    if (c->output.n > BRIDGE_BODY_MAX)
        caller_hear(c, NULL);
}

static void caller_exited(struct mk_process *p, int status)
{
    struct bridge_caller *c = CALLER_OF(p, ssh);

    caller_hear(c,
                &(struct mk_http_message){status == 0 ? 200 : 0, .body = mk_buf_bytes(&c->output)});
}

static int caller_send(struct bridge_caller *c, const struct bridge_call *call)
{
    const struct mk_str body = mk_str_of(call->body != NULL ? call->body : "");
    int rv;

    if (call->url != NULL) {
        const struct mk_http_message m = {.method = mk_str_of(call->method),
                                          .fields = call->fields,
                                          .n_fields = call->n_fields,
                                          .body = mk_str_bytes(body)};

        c->http.done = caller_answered;
        return mk_http_send(c->fleet->loop, &c->http, call->url, &m, NULL, BRIDGE_BODY_MAX,
                            BRIDGE_CALL_MS + call->held_ms, NULL);
    }
    c->ssh = (struct mk_process){caller_said, caller_exited};
    rv = compute_ssh_open(c->fleet->loop, &c->ssh, &call->remote, call->command, 0, NULL);
    return rv != 0 || body.n == 0 ? rv : mk_process_write(&c->ssh, body);
}

static void caller_step(struct mk_timer *timer)
{
    struct bridge_caller *c = CALLER_OF(timer, timer);

    if (c->calling) {
        caller_hear(c, NULL);
    } else if (bridge_fleet_ms(c->fleet) >= c->deadline_ms) {
        caller_finish(c, BRIDGE_LATE);
    } else {
        c->task.wall_ms = mk_wall_ms(c->fleet->loop);
        bridge_task_ask(&c->task);
        c->calling = true;
        caller_wake(c,
                    caller_send(c, &c->task.call) == 0 ? BRIDGE_CALL_MS + c->task.call.held_ms : 0);
    }
}

void bridge_caller_start(struct bridge_caller *c, const struct bridge_task *t, uint64_t limit_ms)
{
    bridge_caller_stop(c);
    c->task = *t;
    c->busy = true;
    c->deadline_ms = bridge_fleet_ms(c->fleet) + limit_ms;
    c->timer.cb = caller_step;
    caller_wake(c, 0);
}

void bridge_caller_stop(struct bridge_caller *c)
{
    caller_hang_up(c);
    bridge_task_done(&c->task);
    c->busy = false;
}
