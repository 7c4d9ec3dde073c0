/* payments.c - see payments.h. */
#include "searcher/payments.h"
#include "sources/child.h"
#include "web/json.h"

#include <mosaik/text.h>

#include <inttypes.h>

#define PAYMENTS_REUSE_MS 3600000u /* in which later requests use an expired one's payment */
#define PAYMENTS_RETRY_MS 10000u
#define PAYMENTS_REFUND_MS (6ull * 3600000) /* rarely, since it reads every past payment */

int searcher_rail_open(struct searcher_rail *ret, struct searcher_bot *b, struct mk_fault *reterr)
{
    int rv;

    if (b->settings.rail.n == 0)
        return 0;
    *ret = (struct searcher_rail){b, searcher_path(b, b->settings.rail)};
    rv = compute_rail_load(b->base.loop, &ret->rail, ret->file, &b->base.arena, reterr);
    mk_wipe(ret->rail.account.key, sizeof ret->rail.account.key);
    ret->name = compute_rail_name(&ret->rail, &b->base.arena);
    return rv;
}

static void payments_put_command(const struct searcher_rail *r, struct mk_buf *out,
                                 const char *verb)
{
    sources_put_shell_word(out, r->bot->program);
    mk_buf_printf(out, " compute %s --rail ", verb);
    sources_put_shell_word(out, r->file);
    mk_buf_put_u8(out, ' ');
}

/* command is taken. */
static bool payments_start(struct searcher_bot *b, struct mk_process *p, struct mk_buf *command)
{
    struct mk_fault fault;
    const int rv = mk_process_open(b->base.loop, p, mk_buf_text(command), '\n', 0, &fault);

    mk_buf_done(command);
    return rv == 0 || searcher_trouble(b, "rail: %s", fault.text);
}

static void payments_refunded(struct mk_process *p, struct mk_str line, int status)
{
    const struct searcher_rail *r = mk_container_of(p, struct searcher_rail, refund);

    (void)status;
    mk_host_log(r->bot->base.host, "rail: %.*s", (int)line.n, line.p);
}

static void payments_refund_ended(struct mk_process *p, int status)
{
    (void)status; /* the command has reported it, and the next one makes up for it */
    mk_process_close(p);
}

void searcher_rail_step(struct searcher_rail *r)
{
    struct mk_buf command = {0};

    if (r->file == NULL || !mk_host_leads(r->bot->base.host) ||
        searcher_now_ms(r->bot) < r->refund_ms)
        return;
    r->refund_ms = searcher_now_ms(r->bot) + PAYMENTS_REFUND_MS;
    mk_process_close(&r->refund);
    r->refund = (struct mk_process){payments_refunded, payments_refund_ended};
    payments_put_command(r, &command, "refund");
    payments_start(r->bot, &r->refund, &command);
}

static void payments_locked(struct mk_process *p, struct mk_str line, int status)
{
    json_t *printed = status == 0 ? json_loadb(line.p, line.n, 0, NULL) : NULL;

    mk_container_of(p, struct searcher_payment, lock)->settlement =
        web_get_id(printed, "settlement");
    json_decref(printed);
}

static void payments_lock_ended(struct mk_process *p, int status)
{
    struct searcher_payment *x = mk_container_of(p, struct searcher_payment, lock);

    mk_process_close(p);
    x->running = false;
    x->retry_ms = status == 0 ? 0 : searcher_now_ms(x->bot) + PAYMENTS_RETRY_MS;
    if (status != 0)
        searcher_trouble(x->bot,
                         "rail: the rent could not be locked; check the account and its node");
}

bool searcher_rail_lock(struct searcher_rail *r, struct searcher_payment *io, uint64_t microusd)
{
    const uint64_t now_ms = searcher_now_ms(r->bot);
    const uint64_t wait_ms = mk_min(2ull * PAYMENTS_REUSE_MS + r->bot->settings.rent_patience_ms,
                                    COMPUTE_PATIENCE_MS_MAX);
    char dollars[EVM_AMOUNT_TEXT];
    struct mk_buf command = {0};

    if (io->running || now_ms < io->retry_ms)
        return false;
    if (!mk_id_is_zero(&io->settlement) && io->microusd >= microusd &&
        now_ms < io->began_ms + PAYMENTS_REUSE_MS)
        return true;
    *io = (struct searcher_payment){r->bot,
                                    {payments_locked, payments_lock_ended},
                                    .microusd = microusd,
                                    .began_ms = now_ms,
                                    .retry_ms = now_ms + PAYMENTS_RETRY_MS};
    payments_put_command(r, &command, "pay");
    mk_buf_printf(&command, "%s --wait %" PRIu64 "s --json", compute_dollars(microusd, dollars),
                  wait_ms / 1000);
    io->running = payments_start(r->bot, &io->lock, &command);
    return false;
}

void searcher_rail_put_award(const struct searcher_rail *r, struct mk_buf *out, const char *market,
                             const struct mk_id *grant)
{
    payments_put_command(r, out, "award");
    sources_put_shell_word(out, market);
    mk_buf_printf(out, " %s </dev/null >&2; ", MK_HEX(grant));
}
