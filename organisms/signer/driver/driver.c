/* driver.c - a member's loop: look at the machine, do what is due, say it in one command
 * (driver.h). */
#include "signer/driver/driver.h"
#include "trouble.h"
#include "web/text.h"

#include <mosaik/files.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DRIVER_IDLE_MS 1000u
#define DRIVER_VALIDATOR_IDLE_MS 5000u /* a node may have many, and they keep no nonces */
#define DRIVER_BACKOFF_MS 20u    /* after a refused word, which mostly lost a race; then longer */
#define DRIVER_CLOCK_GAP_MS 5000 /* such a jump of the clock suggests a resumed memory image */
#define DRIVER_NUMBERS_PER_MS 1000u
#define DRIVER_COMMAND_BYTES (MK_COMMAND_MAX - 2 * SIGNER_DATA_MAX)

static struct signer_driver *
driver_make(struct mk_machine *machine, const struct signer_settings *settings, const char *folder);

/* --- for the parts ---------------------------------------------------------------------------- */

void signer_wake(struct signer_driver *d)
{
    mk_later(mk_host_loop(d->host), &d->step);
}

bool signer_is_due(struct signer_driver *d, uint64_t unix_ms)
{
    if (unix_ms > d->now_ms && unix_ms < d->wake_ms)
        d->wake_ms = unix_ms;
    return unix_ms <= d->now_ms;
}

bool signer_is_overdue(struct signer_driver *d, uint64_t since_ms, uint64_t wait_ms)
{
    return signer_is_due(d, since_ms + (d->leads ? wait_ms : 2 * wait_ms));
}

void signer_warn(struct signer_driver *d, const char *fmt, ...)
{
    char text[MK_FAULT_MAX];
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    d->trouble_is_hold = false;
    if (coa_trouble_note(&d->trouble, text))
        mk_host_log(d->host, "%s", text);
}

struct mk_signature signer_host_sign(struct signer_driver *d, const char *tag,
                                     const struct mk_type *type, const void *record)
{
    struct mk_signature signature;
    struct mk_buf text = {0};

    signer_unsigned(&text, type, record);
    mk_host_sign(d->host, tag, mk_buf_bytes(&text), &signature);
    mk_buf_done(&text);
    return signature;
}

/* --- speaking --------------------------------------------------------------------------------- */

static const struct signer_speaker *driver_speaker(const struct signer_driver *d)
{
    return coa_table_find(&d->m->speakers, mk_host_peer(d->host));
}

/* Numbers follow the clock, so they ascend across restarts without being stored. */
struct signer_signed_word signer_sign_word(struct signer_driver *d, const struct mk_id *deployment,
                                           struct signer_word word)
{
    const struct signer_speaker *own = driver_speaker(d);
    struct signer_signed_word w = {*mk_host_peer(d->host), .word = word};
    struct mk_buf text = {0};

    d->number = mk_max(d->number, d->now_ms * DRIVER_NUMBERS_PER_MS);
    if (own != NULL)
        d->number = mk_max(d->number, own->number);
    w.number = ++d->number;
    signer_numbered(&text, w.number, &signer_word_type, &word);
    mk_network_sign(mk_host_network(d->host), SIGNER_TAG_WORD, deployment, mk_buf_bytes(&text),
                    &w.signature);
    mk_buf_done(&text);
    return w;
}

bool signer_has_room(const struct signer_driver *d)
{
    return d->n_words < SIGNER_WORDS_MAX && d->words.n < DRIVER_COMMAND_BYTES;
}

void signer_say(struct signer_driver *d, struct signer_word word)
{
    struct signer_signed_word w;

    if (!signer_has_room(d))
        return;
    w = signer_sign_word(d, &d->key->deployment, word);
    mk_encode(&d->words, &signer_signed_word_type, &w);
    d->n_words++;
}

void signer_say_absent(struct signer_driver *d, struct signer_topic topic, const struct mk_id *from,
                       uint16_t holders)
{
    uint16_t numbers[MK_ROSTER_MAX];
    struct signer_absent absent = {*from, {numbers, 0}};

    holders &= ~signer_notice_of(d->m, topic, mk_host_peer(d->host)).absent;
    THRESHOLD_EACH (i, holders & ~THRESHOLD_ONE(signer_holder_number(d->m, mk_host_peer(d->host))))
        numbers[absent.holders.n++] = (uint16_t)i;
    if (absent.holders.n > 0)
        signer_say(d, (struct signer_word){signer_word_Absent, .u.absent = absent});
}

static void driver_sent(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                        const struct mk_fault *fault)
{
    struct signer_driver *d = mk_container_of(x, struct signer_driver, exec);

    (void)fault; /* what is still due is said again */
    d->sending = false;
    if (status != 0)
        d->awaited = 0;
    if (status == 0 && outcome->answer.n == 0)
        d->backoff_ms = 0;
    else if (d->backoff_ms < DRIVER_IDLE_MS / 2)
        d->backoff_ms = 2 * d->backoff_ms + DRIVER_BACKOFF_MS;
    d->quiet_until_ms = mk_max(d->quiet_until_ms, mk_host_time_ms(d->host) + d->backoff_ms);
    signer_wake(d);
}

static void driver_flush(struct signer_driver *d)
{
    struct mk_buf command = {0};

    if (d->n_words == 0)
        return;
    mk_put_varint(&command, signer_command_Words);
    mk_put_varint(&command, d->n_words);
    mk_buf_put(&command, d->words.p, d->words.n);
    d->sending = mk_host_execute(d->host, &d->exec, mk_buf_bytes(&command)) == 0;
    d->awaited = d->sending ? d->number : 0;
    d->n_words = 0;
    mk_buf_clear(&d->words);
    mk_buf_done(&command);
}

static void driver_speak(struct signer_driver *d)
{
    const struct signer_speaker *own = driver_speaker(d);

    if (d->sending || (own != NULL && own->number < d->awaited) ||
        !signer_is_due(d, d->quiet_until_ms))
        return;
    if (d->booted && d->adoption.n > 0 && d->m->state.time_ms > 0 &&
        signer_record_of(d->m, SIGNER_CURRENT) == NULL) {
        d->sending = mk_host_execute(d->host, &d->exec, mk_buf_bytes(&d->adoption)) == 0;
        return;
    }
    if (!d->booted || own->absent)
        signer_say(d, (struct signer_word){signer_word_Boot, .u.boot = d->boot});
    if (d->booted)
        signer_dealer_speak(d);
    if (d->booted && d->key->content.key.n > 0) {
        signer_stock_speak(d);
        signer_tasks_speak(d);
        signer_offer_vouch(d);
        signer_relay_speak(d->relay);
    }
    driver_flush(d);
}

/* --- this process ----------------------------------------------------------------------------- */

static void driver_begin_process(struct signer_driver *d)
{
    struct mk_env *loop = mk_host_loop(d->host);

    signer_tasks_clear(d);
    signer_stock_clear(d);
    mk_entropy(loop, &d->boot.process, sizeof d->boot.process);
    mk_entropy(loop, &d->kex_secret, sizeof d->kex_secret);
    mk_x25519(d->boot.kex.b, d->kex_secret.b, NULL);
    d->booted = false;
}

/* Its own Boot in the state also shows that the log has been applied up to the present. */
static void driver_follow_process(struct signer_driver *d)
{
    struct mk_env *loop = mk_host_loop(d->host);
    int64_t gap_ms = (int64_t)(mk_wall_ms(loop) - mk_now(loop) / MK_MS);
    const struct signer_speaker *own = driver_speaker(d);
    bool known = own != NULL && own->booted && memcmp(&own->boot, &d->boot, sizeof d->boot) == 0;

    if (llabs(gap_ms - d->clock_gap_ms) >= DRIVER_CLOCK_GAP_MS) {
        driver_begin_process(d);
    } else if (d->booted && !known) {
        signer_warn(d, "another process has booted with this node's key; stop one of the two");
        d->quiet_until_ms = d->now_ms + SIGNER_RETRY_MS;
        driver_begin_process(d);
    } else {
        d->booted = known;
    }
    d->clock_gap_ms = gap_ms;
}

/* A twin that has its key starts the signer in the same node, and leaves the share file to it. */
static void driver_hand_over(struct signer_driver *d, const struct signer_record *record)
{
    struct signer_command adopt = {signer_command_Adopt, .u.adopt = {d->key->deployment, *record}};
    struct mk_successor next = {.peers = record->holders};
    struct signer_driver *successor;
    struct signer_key key;
    struct mk_fault fault;
    int rv;

    if (d->successor.key != NULL)
        return;
    signer_key_with(&key, d->key, MK_BYTES(record->commitments.p, mk_point_len(d->key->suite)),
                    NULL);
    d->successor = (struct coa_successor){
        key.deployment, "content.key",
        mk_arena_printf(&d->arena, "\"%s\"", web_hex(key.content.key, &d->arena))};
    if (threshold_number(record->holders, mk_host_peer(d->host)) == 0)
        return;
    d->handed_over = true;
    signer_vault_close(d);
    next.deployment = key.deployment;
    next.content_hash = key.content_hash;
    next.machine = signer_machine_new(&key);
    successor = driver_make(next.machine, &d->settings, NULL);
    signer_notes_inherit(successor, d);
    mk_encode(&successor->adoption, &signer_command_type, &adopt);
    next.driver = &successor->base;
    rv = mk_host_add_successor(d->host, &next, ".twin", &fault);
    if (rv != 0 && rv != MK_EEXISTS)
        signer_warn(d, "the signer did not start: %s", fault.text);
}

static bool driver_is_seated(const struct signer_driver *d)
{
    return mk_host_founded(d->host) &&
           threshold_number(mk_host_roster(d->host)->peers, mk_host_peer(d->host)) != 0;
}

/* A new record makes a member erase its older shares, or start the signer of that key. */
static bool driver_record_is_sealed(struct signer_driver *d)
{
    const struct signer_record *r = signer_record_of(d->m, SIGNER_CURRENT);

    return r == NULL || mk_host_sealed(d->host, &d->record, MK_ID_BYTES(&r->transcript));
}

static void driver_serve(struct signer_driver *d)
{
    d->seated_ms = d->now_ms;
    signer_carrier_stop(d);
    if (signer_is_faulty(d->m, mk_host_peer(d->host))) {
        signer_warn(d, "this member is at fault (`coalition signer events`); replace it");
        return;
    }
    driver_follow_process(d);
    if (!driver_record_is_sealed(d))
        return;
    if (d->booted)
        signer_vault_step(d);
    if (d->booted && d->key->content.key.n > 0) {
        signer_exchange_step(d);
        signer_hold_step(d);
        signer_tasks_step(d);
        signer_offer_step(d);
        signer_notes_step(d->notes);
        d->signs = true;
    }
    driver_speak(d);
}

static void driver_step(struct mk_task *task)
{
    struct signer_driver *d = mk_container_of(task, struct signer_driver, step);
    const struct signer_record *record = signer_record_of(d->m, SIGNER_CURRENT);
    struct mk_env *loop = mk_host_loop(d->host);
    bool rests = d->key->type == SIGNER_ETH2 && d->signs && d->m->jobs.n + d->n_served == 0 &&
                 !d->m->state.attempt.running;

    d->now_ms = mk_host_time_ms(d->host);
    d->wake_ms = d->now_ms + (rests ? DRIVER_VALIDATOR_IDLE_MS : DRIVER_IDLE_MS);
    d->leads = mk_host_leads(d->host);
    d->signs = false;
    if (mk_host_bond(d->host) != NULL) {
        signer_offer_step(d);
    } else if (d->key->content.key.n == 0 && record != NULL) {
        if (driver_record_is_sealed(d))
            driver_hand_over(d, record);
        return;
    } else if (mk_host_marker(d->host).n > 0) {
        signer_tasks_clear(d);
        signer_stock_clear(d);
        if (d->settings.successor.some)
            signer_carrier_step(d, THRESHOLD_CARRY);
    } else if (driver_is_seated(d)) {
        driver_serve(d);
    } else if (d->key->content.key.n > 0 &&
               signer_is_due(d, d->seated_ms + mk_host_patience_ms(d->host, SIGNER_WAIT_MS,
                                                                   SIGNER_WAIT_TRIPS))) {
        if (d->booted)
            driver_begin_process(d); /* wipes its nonces, which the committee has voided */
        signer_carrier_step(d, THRESHOLD_RESHARE);
    }
    signer_duties_step(d);
    signer_holder_step(d);
    mk_timer_start(loop, &d->timer, mk_now(loop) + (d->wake_ms - d->now_ms) * MK_MS);
}

static void driver_tick(struct mk_timer *timer)
{
    signer_wake(mk_container_of(timer, struct signer_driver, timer));
}

static void driver_changed(struct mk_driver *base)
{
    signer_wake(SIGNER_DRIVER_OF(base));
}

/* --- start and end ---------------------------------------------------------------------------- */

static int driver_start(struct mk_driver *base, struct mk_host *h, struct mk_fault *reterr)
{
    struct signer_driver *d = SIGNER_DRIVER_OF(base);
    int rv;

    d->host = h;
    d->seated_ms = mk_host_time_ms(h);
    driver_begin_process(d);
    signer_vault_start(d);
    signer_wake(d);
    rv = signer_offer_start(d, reterr);
    if (mk_host_bond(h) != NULL)
        return rv;
    mk_host_report_health(h, signer_report_health);
    if (d->key->content.key.n == 0)
        return rv;
    if (rv == 0)
        rv = signer_tasks_start(d, reterr);
    if (rv == 0)
        rv = signer_duties_start(d, reterr);
    if (rv == 0)
        rv = signer_holder_start(d, reterr);
    if (rv == 0)
        rv = signer_exchange_start(d, reterr);
    if (rv == 0)
        rv = signer_notes_start(d->notes, reterr);
    return rv != 0 ? rv : signer_relay_start(d->relay, reterr);
}

static void driver_stop(struct mk_driver *base)
{
    struct signer_driver *d = SIGNER_DRIVER_OF(base);

    signer_notes_free(d->notes);
    signer_relay_free(d->relay);
    signer_carrier_stop(d);
    signer_exchange_stop(d);
    signer_duties_stop(d);
    signer_holder_stop(d);
    signer_tasks_clear(d);
    signer_stock_clear(d);
    signer_vault_close(d);
    mk_later_cancel(&d->step);
    mk_timer_stop(&d->timer);
    mk_buf_done(&d->words);
    mk_buf_done(&d->adoption);
    mk_arena_done(&d->arena);
    mk_wipe(d, sizeof *d);
    mk_free(d);
}

static void driver_keep_settings(struct signer_driver *d, const struct signer_settings *given,
                                 const char *folder)
{
    struct signer_settings *s = &d->settings;
    struct mk_str *paths[] = {&s->share.v, &s->key_file.v, &s->successor.v,
                              &s->card.v.operator_key};

    mk_datum_copy(s, &signer_settings_type, given, &d->arena);
    for (size_t i = 0; i < MK_COUNT(paths); i++)
        *paths[i] =
            paths[i]->n > 0 ? mk_str_of(mk_files_join(&d->arena, folder, *paths[i])) : MK_STR("");
    s->password_command.v = mk_arena_str(&d->arena, s->password_command.v);
}

static struct signer_driver *driver_make(struct mk_machine *machine,
                                         const struct signer_settings *settings, const char *folder)
{
    static const struct mk_driver_ops ops = {.start = driver_start,
                                             .changed = driver_changed,
                                             .status = signer_report_status,
                                             .metrics = signer_report_metrics,
                                             .stop = driver_stop};
    struct signer_driver *d = mk_alloc(sizeof *d);

    d->base.ops = &ops;
    d->m = SIGNER_MACHINE_OF(machine);
    d->key = &d->m->key;
    d->step.cb = driver_step;
    d->timer.cb = driver_tick;
    d->exec.cb = driver_sent;
    mk_list_init(&d->presignings);
    mk_list_init(&d->tasks);
    mk_list_init(&d->served);
    mk_list_init(&d->guests);
    driver_keep_settings(d, settings, folder);
    return d;
}

int signer_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    struct signer_driver *d = driver_make(s->machine, s->settings, s->folder);
    int rv = signer_notes_new(d, s->coalition, reterr);

    if (rv != 0) {
        mk_arena_done(&d->arena);
        mk_free(d);
        return rv;
    }
    d->relay = signer_relay_new(d, s->coalition);
    *ret = &d->base;
    return 0;
}
