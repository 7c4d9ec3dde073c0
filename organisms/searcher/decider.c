/* decider.c - puts each view to the policy, here and on rented machines; the first answer counts.
 *
 * A decider gets no view while it owes an answer. So `{}` needs no number, and nothing queues up
 * behind a policy that hangs. */
#include "searcher/bot.h"
#include "searcher/os.h"
#include "sources/child.h"
#include "web/text.h"

#include <limits.h>
#include <string.h>

#define RESTART_MS 1000u
#define SEND_AGAIN_MS 2u
/* A silent policy is restarted after so many slots. That doubles each time, in case it loads long.
 */
#define HANG_SLOTS 2u
#define HANG_DOUBLINGS_MAX 8u
#define LOGIN_DOUBLINGS 4u /* before its first answer, a rented machine may have to boot */
#define SLOW_PERCENT 80u
#define SLOW_FOR_MORE 8 /* of the last 32 decisions */
#define QUICK_FOR_FEWER 256u

void searcher_load_note(struct searcher_load *l, bool slow, unsigned least, unsigned most)
{
    l->slow = l->slow << 1 | slow;
    l->quick = slow ? 0 : l->quick + 1;
    if (__builtin_popcount(l->slow) >= SLOW_FOR_MORE)
        *l = (struct searcher_load){.machines = l->machines + (l->machines < most)};
    else if (l->quick == QUICK_FOR_FEWER)
        *l = (struct searcher_load){.machines = l->machines - (l->machines > least)};
}

/** Ends the question with round.answer. */
static void decider_conclude(struct searcher_bot *b, enum searcher_end end)
{
    struct searcher_round *r = &b->round;
    const uint64_t took_ms = searcher_now_ms(b) - r->asked_ms;

    r->asking = false;
    r->end = end;
    mk_took(&b->decided, took_ms * MK_MS);
    searcher_load_note(&b->load, took_ms * 100 > (uint64_t)r->view.left_ms * SLOW_PERCENT,
                       b->settings.min_machines, b->settings.max_machines);
    if (b->maker != NULL)
        searcher_maker_answered(b->maker);
    else
        searcher_round_answered(b);
    lattice_wake(&b->base);
}

static evm_wei decider_worth(const struct searcher_view *v, const struct evm_address *token,
                             mk_u128_d units)
{
    if (evm_address_eq(token, &v->terms.wrapped))
        return units;
    return searcher_in_wei(units, v->desk.v.decimals, &v->desk.v.price);
}

bool searcher_answer_is_modest(const struct searcher_answer *answer, const struct searcher_view *v)
{
    mk_u128_d coin_left = searcher_share(v->desk.v.coin, v->desk.v.size_bps);
    mk_u128_d amount_left = searcher_share(v->desk.v.amount, v->desk.v.size_bps);

    for (size_t i = 0; i < answer->n_calls; i++) {
        const struct searcher_call *c = &answer->calls[i];

        if (memcmp(c->to, v->terms.contract.b, sizeof v->terms.contract.b) != 0 ||
            c->gas > v->terms.gas || searcher_call_diverts(c, v))
            return false;
    }
    for (size_t i = 0; i < answer->n_quotes; i++) {
        const struct searcher_quote *q = &answer->quotes[i];
        const evm_wei given = decider_worth(v, &q->gives, q->most);
        mk_u128_d *left = evm_address_eq(&q->gives, &v->terms.wrapped) ? &coin_left : &amount_left;

        if (q->most > *left)
            return false;
        *left -= q->most;
        if (given == SEARCHER_SATURATED ||
            decider_worth(v, &q->takes, q->price) <
                searcher_share(given, SEARCHER_BPS - v->desk.v.skew_bps))
            return false;
    }
    return true;
}

static void decider_heard(struct searcher_decider *d, struct mk_str line)
{
    struct searcher_bot *b = d->bot;
    struct searcher_round *r = &b->round;
    struct mk_fault fault;

    d->answers += d->busy;
    d->busy = false;
    d->hangs = 0;
    lattice_wake(&b->base);
    if (!r->asking || d->question != b->question ||
        searcher_now_ms(b) > r->asked_ms + r->view.left_ms)
        return;
    if (searcher_answer_parse(&r->answer, r->slot, line, &r->arena, &fault) != 0)
        searcher_trouble(b, "policy: %s", fault.text);
    else if (d != &b->local && !searcher_answer_is_modest(&r->answer, &r->view))
        searcher_trouble(b, "machine: it may only call `contract` within `gas`, with the view's "
                            "pools and settlement, and quote within `size` and `skew`");
    else
        decider_conclude(b, SEARCHER_NO_TRADE);
}

/* --- processes and the socket ----------------------------------------------------------------- */

static void decider_halt(struct searcher_decider *d)
{
    mk_process_close(&d->process);
    d->running = d->busy = false;
}

static void decider_restart(struct searcher_decider *d, const char *why)
{
    decider_halt(d);
    d->start_ms = searcher_now_ms(d->bot) + RESTART_MS;
    searcher_trouble(d->bot, "%s: %s; it starts again in 1 s",
                     d == &d->bot->local ? "policy" : "machine", why);
    lattice_wake(&d->bot->base);
}

static void decider_process_line(struct mk_process *p, struct mk_str line, int status)
{
    (void)status; /* a line that was cut is no JSON */
    decider_heard(mk_container_of(p, struct searcher_decider, process), line);
}

static void decider_process_end(struct mk_process *p, int status)
{
    decider_restart(mk_container_of(p, struct searcher_decider, process),
                    status == 0 ? "it ended" : "it failed");
}

static void decider_socket_line(struct mk_input *in, struct mk_str line, int status)
{
    (void)status;
    decider_heard(&mk_container_of(in, struct searcher_bot, policy_input)->local, line);
}

static void decider_socket_end(struct mk_input *in, int status)
{
    (void)status;
    searcher_trouble(mk_container_of(in, struct searcher_bot, policy_input),
                     "policy: its program has ended, so the bot ends too");
    searcher_os_end();
}

void searcher_decider_run(struct searcher_bot *b, struct searcher_decider *d, const char *command)
{
    decider_halt(d);
    mk_free(d->command);
    d->bot = b;
    d->hangs = 0;
    d->command = command != NULL ? mk_strdup(command) : NULL;
}

static void decider_keep_running(struct searcher_decider *d)
{
    struct searcher_bot *b = d->bot;
    struct mk_fault fault;

    if (d->command == NULL)
        return;
    if (d->busy &&
        lattice_reached(&b->base,
                        d->asked_ms + ((uint64_t)b->base.clock.slot_ms * HANG_SLOTS << d->hangs))) {
        d->hangs += d->hangs < HANG_DOUBLINGS_MAX;
        decider_restart(d, "it hangs");
    }
    if (d->running || !lattice_reached(&b->base, d->start_ms))
        return;
    if (d != &b->local && d->hangs < LOGIN_DOUBLINGS)
        d->hangs = LOGIN_DOUBLINGS;
    d->process = (struct mk_process){decider_process_line, decider_process_end};
    d->running = true;
    if (mk_process_open(b->base.loop, &d->process, d->command, '\n', SEARCHER_LINE_MAX, &fault) !=
        0)
        decider_restart(d, fault.text);
}

/* --- asking ----------------------------------------------------------------------------------- */

/** Should it get the present view now? If so, it counts as asked. */
static bool decider_take_question(struct searcher_bot *b, struct searcher_decider *d)
{
    if (!b->round.asking || !d->running || d->busy || d->question == b->question)
        return false;
    d->busy = true;
    d->question = b->question;
    d->asked_ms = searcher_now_ms(b);
    return true;
}

static void decider_ask_local(struct searcher_bot *b)
{
    struct searcher_round *r = &b->round;

    if (r->view.reports.n > 0)
        mk_buf_drop_front(&b->news, r->view.reports.n * sizeof *r->view.reports.v);
    if (b->local.command != NULL) {
        mk_process_write(&b->local.process, mk_buf_str(&r->line));
    } else if (b->policy_fd >= 0) {
        mk_buf_put(&b->policy_unsent, r->line.p, r->line.n);
        mk_buf_put_u8(&b->policy_unsent, '\n');
    } else {
        b->local.busy = false;
        r->answer = (struct searcher_answer){0};
        searcher_two_pools(NULL, &r->view, &r->answer);
        decider_conclude(b, SEARCHER_NO_TRADE);
    }
}

static void decider_step_local(struct searcher_bot *b)
{
    struct searcher_decider *d = &b->local;

    decider_keep_running(d);
    if (decider_take_question(b, d))
        decider_ask_local(b);
    if (b->policy_unsent.n > 0) {
        searcher_os_send(b->policy_fd, &b->policy_unsent);
        lattice_reached(&b->base, searcher_now_ms(b) + SEND_AGAIN_MS);
    }
}

void searcher_deciders_step(struct searcher_bot *b)
{
    struct searcher_round *r = &b->round;

    for (unsigned i = 0; i < SEARCHER_MACHINES_MAX; i++) {
        decider_keep_running(&b->remote[i]);
        if (decider_take_question(b, &b->remote[i]))
            mk_process_write(&b->remote[i].process, mk_buf_str(&r->line));
    }
    decider_step_local(b);
    if (r->asking && lattice_reached(&b->base, r->asked_ms + r->view.left_ms)) {
        searcher_trouble(b, "policy: late, with no answer in %u ms", r->view.left_ms);
        r->answer = (struct searcher_answer){0};
        decider_conclude(b, SEARCHER_LATE);
    }
}

static void decider_run_in_folder(struct searcher_bot *b, struct mk_str command)
{
    struct mk_buf script = {0};

    mk_buf_put_str(&script, "cd ");
    sources_put_shell_word(&script, b->folder);
    mk_buf_printf(&script, " || exit\n%.*s", (int)command.n, command.p);
    searcher_decider_run(b, &b->local, mk_buf_text(&script));
    mk_buf_done(&script);
}

int searcher_deciders_open(struct searcher_bot *b, struct mk_fault *reterr)
{
    const struct mk_str policy = b->settings.policy;
    struct mk_str rest = policy;
    uint64_t fd;

    b->policy_fd = -1;
    b->local = (struct searcher_decider){b, .running = true};
    if (mk_str_skip(&rest, SEARCHER_EXEC))
        decider_run_in_folder(b, rest);
    if (b->local.command != NULL || mk_str_is(policy, SEARCHER_REFERENCE))
        return 0;
    if (!mk_str_skip(&rest, SEARCHER_FD) || mk_str_u64(&fd, rest, INT_MAX) != 0)
        return mk_fault(reterr, MK_EINVALID,
                        "policy is \"%.*s\"; it must be two-pools, exec:COMMAND or fd:N",
                        (int)policy.n, policy.p);
    b->policy_fd = (int)fd;
    b->policy_input = (struct mk_input){decider_socket_line, decider_socket_end};
    return mk_input_open(
        b->base.loop, &b->policy_input,
        &(struct mk_input_spec){MK_INPUT_FD, b->policy_fd, .line_max = SEARCHER_LINE_MAX}, reterr);
}
