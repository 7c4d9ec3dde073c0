/* anchoring.c - a member's duty to anchor. Each attempt goes on from what the file or the contract
 * has, so no restart, failure or change of the leader skips or repeats an anchor. */
#include "chronicle/anchor.h"
#include "chronicle/member.h"
#include "evm/txmgr.h"

#include <mosaik/files.h>

#define ANCHORING_PACE_NS MK_S
#define ANCHORING_FILE_BATCH 1024u
#define ANCHORING_READ_BYTES (8u << 20) /* of dropped bundles, for one batch */
#define ANCHORING_NS_PER_BYTE 1000u     /* of the file, which is written whole */
#define ANCHORING_CALL_MS 10000u
#define ANCHORING_SEND_MS 120000u
#define ANCHORING_STANDBY_NS (30 * MK_S) /* without progress, before a follower steps in */

/** Anchors that the published checkpoint covers and that are not made yet, up to max. */
static size_t anchoring_missing(const struct chronicle_duty *d, size_t max)
{
    return mk_min(mk_sub_sat(d->machine->published.size, d->entries) / d->every, max);
}

static bool anchoring_due(const struct chronicle_duty *d)
{
    return anchoring_missing(d, 1) > 0;
}

/** Cuts the next *io anchors short where their bundles would take long to read back, and stores
 * them in ret, which may be NULL. Fails as chronicle_log_load() if there is not even one. */
static int anchoring_prepare(const struct chronicle_duty *d, struct coa_continuation *ret,
                             size_t *io, struct mk_fault *reterr)
{
    const struct chronicle_log *l = &d->machine->log;
    uint64_t last = CHRONICLE_NOWHERE, bytes = 0, bundles = 0;
    size_t n = 0;
    int rv = 0;

    for (; n < *io; n++) {
        uint64_t size = d->entries + (n + 1) * d->every, number = size / TLOG_WIDTH;

        if (number < l->dropped && number != last && size % TLOG_WIDTH != 0) {
            /* Without ret the caller reads them again, so they must stay in the cache. */
            if (ret != NULL ? bytes >= ANCHORING_READ_BYTES : ++bundles > CHRONICLE_CACHED)
                break;
            rv = chronicle_log_load(l, size, reterr);
            if (rv != 0)
                break;
            bytes += chronicle_log_tile(l, (struct tlog_tile){TLOG_ENTRIES, number, TLOG_WIDTH}).n;
            last = number;
        }
        if (ret != NULL)
            ret[n] = chronicle_log_state(l, size);
    }
    *io = n;
    return n > 0 ? 0 : rv;
}

/* --- to a file -------------------------------------------------------------------------------- */

struct anchoring_file {
    struct chronicle_duty duty;
    struct mk_work work; /* owns the fields below while it runs */
    struct mk_env *loop;
    const char *path;
    unsigned flags;
    bool looked; /* the duty's `entries` come from the file */
    struct mk_id module;
    size_t bytes;
    struct coa_continuation batch[ANCHORING_FILE_BATCH];
    size_t n;
    uint64_t last_seq; /* that the file has of this log */
    int status;
    struct mk_fault fault;
};

/** Adds those of the batch that follow the file's last anchor without a gap. */
static void anchoring_file_extend(struct anchoring_file *f, struct mk_buf *file,
                                  const struct mk_buf *anchors)
{
    const struct coa_continuation *v = (const void *)anchors->p;

    for (size_t i = 0; i < anchors->n / sizeof *v; i++) {
        if (mk_id_eq(&v[i].module, &f->module) && v[i].size == f->last_seq + f->duty.every)
            f->last_seq = v[i].size;
    }
    if (file->n > 0 && file->p[file->n - 1] != '\n')
        mk_buf_put_u8(file, '\n');
    for (size_t i = 0; i < f->n; i++) {
        if (f->batch[i].size == f->last_seq + f->duty.every) {
            chronicle_anchor_put(file, &f->batch[i]);
            f->last_seq = f->batch[i].size;
        }
    }
}

static void anchoring_file_run(struct mk_work *w)
{
    struct anchoring_file *f = mk_container_of(w, struct anchoring_file, work);
    struct mk_buf file = {0}, anchors = {0};
    int rv = mk_files_read(f->loop, &file, f->path, f->flags, CHRONICLE_ANCHOR_FILE_MAX, &f->fault);
    size_t before = file.n;

    if (rv == 0 || rv == MK_ENOTFOUND)
        rv = chronicle_anchors_parse(&anchors, f->path, mk_buf_bytes(&file), &f->fault);
    if (rv == 0)
        anchoring_file_extend(f, &file, &anchors);
    if (file.n > before)
        rv = mk_files_write(f->loop, f->path, f->flags, mk_buf_bytes(&file), &f->fault);
    f->status = rv;
    f->bytes = file.n;
    mk_buf_done(&file);
    mk_buf_done(&anchors);
}

static void anchoring_file_done(struct mk_work *w)
{
    struct anchoring_file *f = mk_container_of(w, struct anchoring_file, work);

    if (f->status == 0)
        f->duty.entries = f->last_seq - f->duty.machine->log.before.size;
    f->looked = f->status == 0;
    f->duty.pace_ns = mk_max(ANCHORING_PACE_NS, f->bytes * ANCHORING_NS_PER_BYTE);
    chronicle_duty_end(&f->duty, f->status, &f->fault);
}

static void anchoring_file_attempt(struct chronicle_duty *d)
{
    struct anchoring_file *f = mk_container_of(d, struct anchoring_file, duty);
    const struct chronicle_log *l = &d->machine->log;
    int rv;

    f->loop = mk_host_loop(d->host);
    f->module = l->module;
    f->last_seq = l->before.size;
    f->n = f->looked || l->dropped == 0 ? anchoring_missing(d, ANCHORING_FILE_BATCH) : 0;
    rv = anchoring_prepare(d, f->batch, &f->n, &f->fault);
    if (rv == 0)
        mk_work_start(f->loop, &f->work);
    else
        chronicle_duty_end(d, rv, &f->fault);
}

static void anchoring_file_cancel(struct chronicle_duty *d)
{
    mk_work_cancel(&mk_container_of(d, struct anchoring_file, duty)->work);
}

struct chronicle_duty *chronicle_file_anchoring_new(uint32_t every, const char *path,
                                                    unsigned flags)
{
    struct anchoring_file *f = mk_alloc(sizeof *f);

    f->duty = (struct chronicle_duty){"anchoring", ANCHORING_PACE_NS, anchoring_due,
                                      anchoring_file_attempt, anchoring_file_cancel};
    f->work = (struct mk_work){anchoring_file_run, anchoring_file_done};
    f->duty.every = every;
    f->path = path;
    f->flags = flags;
    return &f->duty;
}

/* --- to a contract ---------------------------------------------------------------------------- */

struct anchoring_evm {
    struct chronicle_duty duty;
    struct chronicle_contract contract;
    const char *url, *account_path;
    char name[MK_ID_HEX];
    struct evm_account account;
    uint64_t standby_ns; /* when a follower sends too; 0: nothing is missing */
    bool following;      /* the journal, which may be from before a restart */
    struct evm_rpc count, sent;
    struct evm_txmgr sender;
};

/* Only the next attempt's count marks the anchors as made. */
static void anchoring_evm_sent(struct evm_txmgr *m, int status, const struct mk_fault *fault)
{
    evm_txmgr_acknowledge(m);
    chronicle_duty_end(&mk_container_of(m, struct anchoring_evm, sender)->duty, status, fault);
}

static void anchoring_evm_note(struct evm_txmgr *m, const char *text)
{
    mk_host_log(mk_container_of(m, struct anchoring_evm, sender)->duty.host, "anchoring: %s", text);
}

/* A log's batches share a name, so a longer batch replaces a pending one. */
static struct evm_request anchoring_evm_request(struct anchoring_evm *e, struct mk_bytes data)
{
    mk_id_hex(&e->duty.machine->log.module, e->name);
    return (struct evm_request){{e->url, &e->account, e->contract.chain_id, &e->contract.address,
                                 .data = data, .replace = e->duty.status == MK_ETIMEDOUT,
                                 .timeout_ms = ANCHORING_SEND_MS},
                                e->account_path,
                                e->name};
}

static void anchoring_evm_send(struct anchoring_evm *e)
{
    struct chronicle_duty *d = &e->duty;
    size_t n = anchoring_missing(d, CHRONICLE_ANCHOR_BATCH);
    struct mk_buf data = {0};
    struct evm_request request;
    struct mk_fault fault;
    int rv = anchoring_prepare(d, NULL, &n, &fault);

    if (rv != 0) {
        chronicle_duty_end(d, rv, &fault);
        return;
    }
    chronicle_contract_append(&data, &d->machine->log, e->duty.every, d->entries / e->duty.every,
                              n);
    request = anchoring_evm_request(e, mk_buf_bytes(&data));
    evm_txmgr_send(mk_host_loop(d->host), &e->sender, &request);
    mk_buf_done(&data);
}

/* A contract with a threshold needs every member's anchors. The other kind does not answer, and
 * takes the leader's. */
static void anchoring_evm_decide(struct evm_rpc *r, int status, json_t *result,
                                 const struct mk_fault *fault)
{
    struct anchoring_evm *e = mk_container_of(r, struct anchoring_evm, sent);
    struct chronicle_duty *d = &e->duty;
    const uint64_t due = d->entries / d->every + anchoring_missing(d, CHRONICLE_ANCHOR_BATCH);
    uint64_t sent = 0;
    const bool has_threshold = status == 0 && chronicle_contract_counted(&sent, result, NULL) == 0;
    const bool is_our_turn = has_threshold ? sent < due : mk_host_leads(d->host);

    if (status != 0 && status != MK_EREFUSED)
        chronicle_duty_end(d, status, fault);
    else if (anchoring_due(d) && (is_our_turn || mk_now(mk_host_loop(d->host)) >= e->standby_ns))
        anchoring_evm_send(e);
    else
        chronicle_duty_end(d, 0, NULL);
}

static void anchoring_evm_counted(struct evm_rpc *r, int status, json_t *result,
                                  const struct mk_fault *fault)
{
    struct anchoring_evm *e = mk_container_of(r, struct anchoring_evm, count);
    struct chronicle_duty *d = &e->duty;
    uint64_t count = 0, now = mk_now(mk_host_loop(d->host));
    struct mk_fault why = *fault;

    if (status == 0)
        status = chronicle_contract_counted(&count, result, &why);
    if (status == 0 && d->entries != count * e->duty.every) {
        d->entries = count * e->duty.every;
        e->standby_ns = 0;
    }
    if (status == 0 && anchoring_due(d)) {
        if (e->standby_ns == 0)
            e->standby_ns = now + ANCHORING_STANDBY_NS;
        evm_rpc_start(
            mk_host_loop(d->host), &e->sent, e->url, "eth_call",
            chronicle_contract_sent(&e->contract, &d->machine->log.module, &e->account.address),
            ANCHORING_CALL_MS);
        return;
    }
    chronicle_duty_end(d, status, &why);
}

static void anchoring_evm_attempt(struct chronicle_duty *d)
{
    struct anchoring_evm *e = mk_container_of(d, struct anchoring_evm, duty);
    struct mk_env *loop = mk_host_loop(d->host);
    struct mk_fault fault;
    int rv = e->url != NULL && e->account_path != NULL
                 ? evm_account_load(loop, &e->account, e->account_path, &fault)
                 : mk_fault(&fault, MK_EINVALID, "the settings need `rpc_url` and `account`");

    if (rv == 0 && !e->following) {
        const struct evm_request request = anchoring_evm_request(e, (struct mk_bytes){0});

        e->following = true;
        evm_txmgr_follow(loop, &e->sender, &request);
    }
    if (rv != 0)
        chronicle_duty_end(d, rv, &fault);
    else
        evm_rpc_start(loop, &e->count, e->url, "eth_call",
                      chronicle_contract_count(&e->contract, &d->machine->log.module),
                      ANCHORING_CALL_MS);
}

static void anchoring_evm_cancel(struct chronicle_duty *d)
{
    struct anchoring_evm *e = mk_container_of(d, struct anchoring_evm, duty);

    evm_rpc_cancel(&e->count);
    evm_rpc_cancel(&e->sent);
    evm_txmgr_close(&e->sender);
    mk_wipe(&e->account, sizeof e->account);
}

struct chronicle_duty *chronicle_evm_anchoring_new(uint32_t every,
                                                   const struct chronicle_contract *c,
                                                   const char *url, const char *account)
{
    struct anchoring_evm *e = mk_alloc(sizeof *e);

    e->duty = (struct chronicle_duty){"anchoring", ANCHORING_PACE_NS, anchoring_due,
                                      anchoring_evm_attempt, anchoring_evm_cancel};
    e->duty.every = every;
    e->contract = *c;
    e->url = url;
    e->account_path = account;
    e->count.done = anchoring_evm_counted;
    e->count.retries = true;
    e->sent.done = anchoring_evm_decide;
    e->sent.retries = true;
    e->sender = (struct evm_txmgr){anchoring_evm_sent, anchoring_evm_note};
    return &e->duty;
}
