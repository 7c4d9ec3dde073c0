/* reader.c - `feed read`: prints a FeedCommand in JSON whenever the source has changed. */
#include "feed/book.h"
#include "feed/chain.h"
#include "feed/internal.h"

#include "sources/fetch.h"
#include "sources/link.h"

#include <mosaik/files.h>
#include <mosaik/loop.h>

#define READER_OF(p, field) mk_container_of(p, struct reader, field)
#define COINBASE_MESSAGE_MAX (8u << 20) /* its snapshot is the whole book */
#define BINANCE_STREAM_HOST "stream."

struct reader {
    struct sources_program program;
    struct feed_content content;
    struct sources_source source;
    struct mk_timer interval, give_up;
    bool printed;
    struct mk_id last_evidence;
    /* records */
    struct sources_fetch fetch;
    struct feed_archive archive;
    const char *path, *signature_header;
    unsigned last_status;
    /* books */
    struct sources_link link;
    struct feed_book book;
    struct mk_http_call snapshot;
    bool fetching;
    uint64_t updated_ms;
    struct feed_chain chain;
};

static void reader_print(struct reader *r, const struct feed_command *c)
{
    struct mk_buf line = {0};

    if (r->program.once && r->printed)
        return;
    mk_print_json(&line, &feed_command_type, c);
    coa_tool_print_buf(r->program.tool, &line);
    r->printed = true;
    if (r->program.once)
        mk_loop_stop(r->program.reader.env);
}

/* --- records --- */

static void reader_record(struct sources_fetch *f, const struct mk_http_message *m)
{
    struct reader *r = READER_OF(f, fetch);
    struct sources_reader *shared = &r->program.reader;
    struct feed_record record = {sources_now_ms(shared), (uint16_t)m->status, mk_hash(m->body)};
    struct mk_str signature =
        r->signature_header != NULL ? mk_http_value(m, r->signature_header) : MK_STR("");
    struct mk_fault fault;

    if (signature.n > FEED_SIGNATURE_MAX) {
        sources_refuse(&r->source, "signature: longer than 4096 bytes");
        return;
    }
    sources_set_state(&r->source, SOURCES_FRESH, "");
    if (m->status == r->last_status && mk_id_eq(&record.evidence, &r->last_evidence)) {
        shared->ignored++;
        return;
    }
    shared->quotes++;
    r->last_status = m->status;
    r->last_evidence = record.evidence;
    record.body = (struct feed_opt_body){r->content.datum.u.record.keep_body, m->body};
    record.upstream_signature =
        (struct feed_opt_signature){signature.n > 0, mk_str_bytes(signature)};
    if (record.body.some && m->body.n > FEED_BODY_MAX) {
        record.body.some = false;
        shared->warn(shared, "a body has more than 60000 bytes, so its record holds only the hash");
    }
    if (r->archive.folder != NULL &&
        feed_archive_put(&r->archive, shared->env, m->body, &fault) != 0)
        shared->warn(shared, fault.text);
    reader_print(r, &(struct feed_command){feed_command_Record, .u.record = record});
}

static void reader_poll_file(struct mk_timer *t)
{
    struct reader *r = READER_OF(t, interval);
    struct mk_buf body = {0};
    struct mk_fault fault;

    if (mk_files_read(r->program.reader.env, &body, r->path, 0, SOURCES_ANSWER_MAX, &fault) == 0)
        reader_record(&r->fetch, &(struct mk_http_message){.body = mk_buf_bytes(&body)});
    else
        sources_set_state(&r->source, SOURCES_CONNECTING, fault.text);
    mk_buf_done(&body);
    sources_wake_in(&r->program.reader, t, r->content.interval_ms * MK_MS);
}

static int reader_start_records(struct reader *r, struct mk_fault *reterr)
{
    struct sources_opt_text archive = r->program.reader.settings.archive,
                            header = r->content.datum.u.record.signature;
    struct mk_arena *arena = &r->program.tool->arena;

    if (archive.some && feed_archive_parse(&r->archive, archive.v, arena, reterr) != 0)
        return MK_EMALFORMED;
    if (header.some)
        r->signature_header = mk_arena_str(arena, header.v).p;
    r->fetch = (struct sources_fetch){&r->source, reader_record};
    if (r->content.from.tag != sources_from_File)
        return sources_fetch_start(&r->fetch, reterr);
    r->path = mk_arena_str(arena, r->content.from.u.file.path).p;
    r->interval.cb = reader_poll_file;
    sources_wake_in(&r->program.reader, &r->interval, 0);
    return 0;
}

/* --- books --- */

static void reader_forget_book(struct sources_link *l)
{
    struct reader *r = READER_OF(l, link);

    mk_http_cancel(&r->snapshot);
    r->fetching = false;
    feed_book_clear(&r->book);
}

static void reader_link_lost(struct sources_link *l, const char *why)
{
    reader_forget_book(l);
    sources_set_state(&READER_OF(l, link)->source, SOURCES_CONNECTING, why);
}

static void reader_refuse_book(struct reader *r, const char *rule)
{
    sources_count_refusal(&r->program.reader, rule);
    sources_link_fail(&r->link, 0, rule);
}

static void reader_book_updated(struct reader *r)
{
    r->program.reader.quotes++;
    r->updated_ms = sources_now_ms(&r->program.reader);
    sources_link_delivered(&r->link);
}

static void reader_snapshot_came(struct mk_http_call *c, int status,
                                 const struct mk_http_message *answer, const struct mk_fault *fault)
{
    struct reader *r = READER_OF(c, snapshot);
    const char *rule;

    r->fetching = false;
    if (status != 0)
        sources_link_fail(&r->link, 0, fault->text);
    else if (answer->status != 200)
        sources_link_fail(&r->link, answer->status, "the venue refused the request for a snapshot");
    else if ((rule = feed_book_snapshot(&r->book, answer->body)) != NULL)
        reader_refuse_book(r, rule);
    else
        reader_book_updated(r);
}

/* The snapshots of stream.DOMAIN are at api.DOMAIN. Any other host serves its own. */
static void reader_fetch_snapshot(struct reader *r)
{
    struct sources_endpoint rest = r->link.cex->endpoint;
    struct sources_url stream = sources_url_split(rest.url);
    struct mk_buf url = {0};
    struct mk_fault fault;

    mk_buf_put_str(&url, stream.tls ? "https://" : "http://");
    if (mk_str_skip(&stream.host, BINANCE_STREAM_HOST))
        mk_buf_printf(&url, "api.%.*s", (int)stream.host.n, stream.host.p);
    else
        mk_buf_printf(&url, "%.*s:%.*s", (int)stream.host.n, stream.host.p, (int)stream.port.n,
                      stream.port.p);
    mk_buf_put_str(&url, "/api/v3/depth?symbol=");
    sources_put_symbol(&url, r->link.cex->symbol, /* lower= */ false);
    mk_buf_put_str(&url, "&limit=5000");
    rest.url = mk_str_of(mk_buf_text(&url));
    r->snapshot.done = reader_snapshot_came;
    r->fetching = true;
    if (sources_send(&r->program.reader, &r->snapshot, &rest, rest.url.p, NULL, &fault) != 0)
        sources_link_fail(&r->link, 0, fault.text);
    mk_buf_done(&url);
}

static void reader_book_message(struct sources_link *l, const struct sources_message *m)
{
    struct reader *r = READER_OF(l, link);
    struct mk_id before = r->book.evidence;
    const char *rule = feed_book_message(&r->book, m);

    if (rule != NULL)
        reader_refuse_book(r, rule);
    else if (m->kind == SOURCES_OFFLINE)
        sources_set_state(&r->source, SOURCES_STALE, m->status.p);
    else if (!mk_id_eq(&before, &r->book.evidence))
        reader_book_updated(r);
    else if (r->book.waiting.n == 0)
        l->reader->ignored++;
    else if (!r->fetching)
        reader_fetch_snapshot(r);
}

static void reader_publish_book(struct mk_timer *t)
{
    struct reader *r = READER_OF(t, interval);
    struct feed_command c = {feed_command_Depth};
    struct mk_arena arena = {0};
    const char *rule;

    sources_wake_in(&r->program.reader, t,
                    (r->printed ? r->content.interval_ms : FEED_INTERVAL_MIN_MS) * MK_MS);
    if (!r->book.ready || r->link.paused ||
        (r->source.state == SOURCES_FRESH && mk_id_eq(&r->book.evidence, &r->last_evidence)))
        return;
    c.u.depth = feed_book_top(&r->book, &arena);
    c.u.depth.timestamp_ms = r->updated_ms;
    rule = feed_depth_rule(&c.u.depth, r->book.market);
    if (rule != NULL) {
        reader_refuse_book(r, rule);
    } else {
        r->last_evidence = r->book.evidence;
        sources_set_state(&r->source, SOURCES_FRESH, "");
        reader_print(r, &c);
    }
    mk_arena_done(&arena);
}

static void reader_start_book(struct reader *r)
{
    const struct sources_cex *cex = &r->content.from.u.cex;
    size_t message_max =
        cex->venue.tag == sources_venue_Coinbase ? COINBASE_MESSAGE_MAX : SOURCES_MESSAGE_MAX;

    r->book = (struct feed_book){cex, &r->content.datum.u.depth};
    r->link = (struct sources_link){&r->program.reader,  cex,
                                    message_max,         reader_forget_book,
                                    reader_book_message, reader_link_lost};
    sources_link_start(&r->link, json_pack("[s%]", cex->symbol.p, cex->symbol.n),
                       r->book.market->levels);
    r->interval.cb = reader_publish_book;
    sources_wake_in(&r->program.reader, &r->interval, 0);
}

/* --- chains --- */

static void reader_chain_found(struct feed_chain *c, const struct feed_command *command)
{
    struct reader *r = READER_OF(c, chain);

    /* Only the machine has a use for a block without logs. */
    if (r->program.driven || command->tag != feed_command_Logs || command->u.logs.logs.n > 0)
        reader_print(r, command);
}

/* --- the command --- */

static void reader_give_up(struct mk_timer *t)
{
    mk_loop_stop(READER_OF(t, give_up)->program.reader.env);
}

int feed_read(struct coa_tool *t)
{
    struct reader r = {.give_up.cb = reader_give_up};
    struct mk_fault fault;
    int status = sources_program_open(&r.program, &r.content, t, &feed_service);

    if (status != 0)
        return status;
    r.source = (struct sources_source){&r.program.reader, &r.content.from};
    r.chain = (struct feed_chain){&r.source, &r.content, reader_chain_found};
    r.program.first = &r.source;
    if (r.content.datum.tag == feed_datum_Depth)
        reader_start_book(&r);
    else if (r.content.datum.tag != feed_datum_Record)
        feed_chain_start(&r.chain, &t->arena);
    else
        status = coa_tool_fail(t, reader_start_records(&r, &fault), &fault);
    if (r.program.once)
        sources_wake_in(&r.program.reader, &r.give_up, 2 * SOURCES_TIMEOUT_MS * MK_MS);
    if (status == 0)
        sources_program_run(&r.program);
    mk_timer_stop(&r.give_up);
    mk_timer_stop(&r.interval);
    sources_fetch_stop(&r.fetch);
    feed_chain_stop(&r.chain);
    sources_link_stop(&r.link);
    reader_forget_book(&r.link);
    return status == 0 && r.program.once && !r.printed
               ? coa_tool_error(t, MK_ETIMEDOUT, "the source gave nothing")
               : status;
}
