/* driver.c - signs the reader's rounds, closes rounds that a member missed, vouches for reports. */
#include "price-oracle/member.h"
#include "trouble.h"

#include <mosaik/distance.h>
#include <mosaik/attest.h>
#include <mosaik/crypto.h>
#include <mosaik/roster.h>
#include <string.h>

#define MEMBER_OF(p, field) mk_container_of(p, struct price_oracle_member, field)
#define QUOTE_RETRY_NS (5 * MK_S)

static void driver_changed(struct mk_driver *d);

static void driver_grace_over(struct mk_timer *t)
{
    struct price_oracle_member *m = MEMBER_OF(t, grace);

    m->close_due = m->close_next;
    driver_changed(&m->driver);
}

/* The reader has waited a quarter of a cadence. Far members get more, up to half another. */
static void driver_begin_grace(struct price_oracle_member *m)
{
    uint32_t cadence = (uint32_t)m->machine->content.cadence_ms;
    uint64_t ms = mk_min(mk_host_patience_ms(m->host, cadence / 4, 2) - cadence / 4, cadence / 2);
    struct mk_env *loop = mk_host_loop(m->host);

    m->grace.cb = driver_grace_over;
    if (ms == 0)
        driver_grace_over(&m->grace);
    else
        mk_timer_start(loop, &m->grace, mk_now(loop) + ms * MK_MS);
}

static void driver_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                            const struct mk_fault *fault)
{
    struct price_oracle_slot *slot = mk_container_of(x, struct price_oracle_slot, exec);
    struct price_oracle_member *m = slot->member;

    (void)outcome;
    slot->busy = false;
    if (status == MK_ECANCELED)
        return;
    if (status == MK_ERETIRED)
        sources_child_stop(&m->child);
    if (status == MK_ESTALE && slot->observes)
        m->late++;
    if (status == MK_EREFUSED && coa_trouble_note(&m->refusal, fault->text))
        mk_host_log(m->host, "a command was refused: %s", fault->text);
    driver_changed(&m->driver);
}

static void driver_send(struct price_oracle_member *m, struct price_oracle_slot *slot,
                        const struct price_oracle_command *c)
{
    slot->member = m;
    slot->exec.cb = driver_answered;
    slot->observes =
        c->tag == price_oracle_command_Observe || c->tag == price_oracle_command_Publish;
    slot->busy = mk_host_execute_value(m->host, &slot->exec, &price_oracle_command_type, c) == 0;
}

/* --- rounds --- */

/* The machine would compute the same from these quotes, but its log would then hold them. */
static void driver_publish(struct price_oracle_member *m, struct price_oracle_slot *slot,
                           const struct price_oracle_observation *o)
{
    const struct price_oracle_pairs *pairs = &m->machine->content.pairs;
    mk_i128_d values[PRICE_ORACLE_SOURCES_MAX] = {0};
    struct price_oracle_price prices[PRICE_ORACLE_PAIRS_MAX];
    size_t n = 0, first_source = 0;

    for (size_t i = 0; i < o->quotes.n; i++)
        values[o->quotes.v[i].source] = o->quotes.v[i].price;
    for (size_t i = 0; i < pairs->n; first_source += pairs->v[i++].sources.n) {
        struct price_oracle_result r;

        if (o->round % pairs->v[i].every == 0 &&
            price_oracle_aggregate(&r, &pairs->v[i], values + first_source))
            prices[n++] = (struct price_oracle_price){(uint16_t)i, r.price,  r.confidence,
                                                      r.sources,   r.quoted, r.stale};
    }
    driver_send(m, slot,
                &(struct price_oracle_command){price_oracle_command_Publish,
                                               .u.publish = {o->round, {prices, n}}});
}

/* by_source has a price of 0 where there is no quote; it is compacted here. */
static void driver_observe(struct price_oracle_member *m, struct price_oracle_observation o,
                           struct price_oracle_quote *by_source)
{
    struct price_oracle_slot *slot = m->observations;
    struct mk_buf record = {0};

    price_oracle_peers_observe(m, &o, by_source);
    o.quotes.v = by_source;
    for (size_t i = 0; i < m->machine->catalog.n; i++) {
        if (by_source[i].price == 0)
            continue;
        m->quoted_ms[i] = o.round * m->machine->content.cadence_ms - by_source[i].age_ms;
        by_source[o.quotes.n++] = by_source[i];
    }
    while (slot->busy)
        if (++slot == m->observations + PRICE_ORACLE_ROUNDS_IN_FLIGHT)
            return;
    if (m->attested && mk_host_roster(m->host)->peers.n == 1) {
        driver_publish(m, slot, &o);
        return;
    }
    price_oracle_put_unsigned(&record, &o);
    mk_host_sign(m->host, PRICE_ORACLE_OBSERVATION_TAG, mk_buf_bytes(&record), &o.signature);
    mk_buf_done(&record);
    driver_send(m, slot,
                &(struct price_oracle_command){price_oracle_command_Observe, .u.observe = {o}});
}

static bool driver_read_quotes(struct price_oracle_quote *by_source, size_t n_sources,
                               const json_t *list)
{
    memset(by_source, 0, n_sources * sizeof *by_source);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *q = json_array_get(list, i);
        uint64_t source, age_ms;
        mk_i128_d price;

        if (!web_u64(&source, json_array_get(q, 0)) || source >= n_sources ||
            sources_decimal_exact(&price, web_str(json_array_get(q, 1)), 0) != NULL ||
            !web_u64(&age_ms, json_array_get(q, 2)) || age_ms > UINT32_MAX)
            return false;
        by_source[source] = (struct price_oracle_quote){(uint16_t)source, price, (uint32_t)age_ms};
    }
    return json_is_array(list);
}

static bool driver_line(struct sources_child *c, const json_t *line, struct mk_str text)
{
    struct price_oracle_member *m = MEMBER_OF(c, child);
    struct price_oracle_quote by_source[PRICE_ORACLE_SOURCES_MAX];
    struct price_oracle_observation o = {0};

    (void)text;
    if (web_get_u64(&m->close_next, line, "close")) {
        driver_begin_grace(m);
        return true;
    }
    if (!web_get_u64(&o.round, line, "round") ||
        mk_id_unhex(&o.evidence, web_get_str(line, "evidence")) != 0 ||
        !driver_read_quotes(by_source, c->n_sources, json_object_get(line, "quotes")))
        return false;
    driver_observe(m, o, by_source);
    return true;
}

static void driver_close_if_due(struct price_oracle_member *m)
{
    const struct mk_roster *roster = mk_host_roster(m->host);
    uint64_t round = m->close_due;

    if (m->closing.busy || round == m->closing.last || round <= m->machine->progress.closed ||
        price_oracle_observers(m->machine, roster, round) < mk_roster_majority(roster))
        return;
    m->closing.last = round;
    driver_send(m, &m->closing,
                &(struct price_oracle_command){price_oracle_command_Close, .u.close = {round}});
}

/* --- reports --- */

static void driver_vouch(struct price_oracle_member *m, uint16_t pair, const struct price_tick *t)
{
    struct mk_id surface = mk_surface_id(&m->machine->ops.surfaces[pair], &m->machine->stable_id);
    struct price_oracle_vouch v = {.pair = pair, .seq = t->seq};
    uint8_t key[32], address[20], digest[32], signature[sizeof v.signature + 1], attempt = 0;

    do
        mk_host_secret(m->host, PRICE_ORACLE_EVM_KEY_LABEL, attempt++, key);
    while (mk_evm_address(address, key) != 0);
    price_oracle_evm_digest(digest, &surface, &m->deployment, t);
    mk_evm_sign(signature, key, digest);
    mk_wipe(key, sizeof key);
    memcpy(&v.signature, signature, sizeof v.signature);
    v.v = signature[sizeof v.signature];
    m->vouchers[pair].last = t->seq;
    driver_send(m, &m->vouchers[pair],
                &(struct price_oracle_command){price_oracle_command_Vouch, .u.vouch = v});
}

static void driver_vouch_for_new_reports(struct price_oracle_member *m)
{
    const struct mk_surfaces *s = mk_host_surfaces(m->host);
    unsigned n_pairs = (unsigned)m->machine->content.pairs.n;
    struct mk_arena arena = {0};

    if (m->reports_index == mk_surface_index(s, n_pairs))
        return;
    m->reports_index = mk_surface_index(s, n_pairs);
    for (uint16_t pair = 0; pair < n_pairs; pair++) {
        struct price_oracle_report r;

        if (!price_oracle_report_get(&r, m->machine, s, pair, &arena) ||
            r.tick.seq == m->vouchers[pair].last ||
            price_oracle_has_vouched(&r, mk_host_peer(m->host)))
            continue;
        if (!m->vouchers[pair].busy &&
            mk_host_sealed(m->host, &m->reports[pair], MK_BYTES(&r.tick.seq, sizeof r.tick.seq)))
            driver_vouch(m, pair, &r.tick);
        else
            m->reports_index = 0; /* look again when it is answered, or sealed */
    }
    mk_arena_done(&arena);
}

static void driver_changed(struct mk_driver *d)
{
    struct price_oracle_member *m = MEMBER_OF(d, driver);

    if (m->child.host == NULL || !mk_host_founded(m->host) ||
        !mk_roster_has(mk_host_roster(m->host), mk_host_peer(m->host)))
        return;
    driver_close_if_due(m);
    if (m->machine->content.evm.some)
        driver_vouch_for_new_reports(m);
}

/* --- starting --- */

/* The host chooses mr_config_id, so it proves a content only if the guest refuses to run another.
 */
bool price_oracle_launched_for_other(const struct mk_id *content_fp, const uint8_t config_id[48])
{
    static const uint8_t zeros[48];
    size_t n = sizeof content_fp->b;

    return memcmp(config_id + n, zeros, sizeof zeros - n) == 0 &&
           memcmp(config_id, zeros, n) != 0 && memcmp(config_id, content_fp->b, n) != 0;
}

static void driver_quoted(struct mk_quoting *q, int status, struct mk_bytes bytes,
                          const struct mk_fault *fault)
{
    struct price_oracle_member *m = MEMBER_OF(q, quoting);
    struct mk_env *e = mk_host_loop(m->host);
    struct mk_quote quote;

    if (status != 0 || mk_quote_parse(&quote, bytes, NULL) != 0) {
        mk_host_log(m->host, "waiting for this guest's own quote: %s",
                    status != 0 ? fault->text : "it is malformed");
        mk_timer_start(e, &m->quote_again, mk_now(e) + QUOTE_RETRY_NS);
    } else if (price_oracle_launched_for_other(&m->content_fp, quote.td.mr_config_id)) {
        mk_host_log(
            m->host,
            "no source is read: launch this guest with an mr_config_id of %s and 16 zero bytes",
            MK_HEX(&m->content_fp));
    } else {
        sources_child_start(&m->child, m->host);
    }
}

static void driver_check_launch(struct mk_timer *t)
{
    static const uint8_t data[64] = "oracle.launch.v1";
    struct price_oracle_member *m = MEMBER_OF(t, quote_again);

    m->quoting.cb = driver_quoted;
    m->attested = mk_host_quote(m->host, &m->quoting, data) != MK_ENOTSUP;
    if (!m->attested)
        sources_child_start(&m->child, m->host);
}

static int driver_start(struct mk_driver *d, struct mk_host *h, struct mk_fault *reterr)
{
    struct price_oracle_member *m = MEMBER_OF(d, driver);

    (void)reterr;
    m->host = h;
    mk_host_report_health(h, price_oracle_health);
    m->quote_again.cb = driver_check_launch;
    price_oracle_peers_start(m);
    driver_check_launch(&m->quote_again);
    return 0;
}

static void driver_status(const struct mk_driver *d, struct mk_buf *json)
{
    const struct price_oracle_member *m = MEMBER_OF(d, driver);

    mk_buf_printf(json, "\"round\":%llu,\"late\":%llu,",
                  (unsigned long long)m->machine->progress.closed, (unsigned long long)m->late);
    sources_child_status(&m->child, json);
}

static void driver_stop(struct mk_driver *d)
{
    struct price_oracle_member *m = MEMBER_OF(d, driver);

    mk_timer_stop(&m->quote_again);
    mk_timer_stop(&m->grace);
    price_oracle_peers_stop(m);
    sources_child_done(&m->child);
    mk_arena_done(&m->arena);
    mk_free(m);
}

int price_oracle_driver_new(struct mk_driver **ret, const struct coa_start *s,
                            struct mk_fault *reterr)
{
    static const struct mk_driver_ops ops = {.start = driver_start,
                                             .changed = driver_changed,
                                             .status = driver_status,
                                             .stop = driver_stop,
                                             .metrics = price_oracle_put_metrics};
    struct price_oracle_member *m;

    if (!s->member)
        return 0;
    m = mk_alloc(sizeof *m);
    m->driver.ops = &ops;
    m->machine = mk_container_of(s->machine, struct price_oracle_machine, machine);
    m->deployment = s->deployment;
    m->content_fp = mk_hash(s->encoded);
    m->quoted_ms = mk_arena_take(&m->arena, m->machine->catalog.n * sizeof *m->quoted_ms);
    m->child.line = driver_line;
    if (sources_child_init(&m->child, s, "oracle read", m->machine->catalog.n, reterr) != 0) {
        driver_stop(&m->driver);
        return MK_EINVALID;
    }
    *ret = &m->driver;
    return 0;
}
