/* source.h - a source while it is read, and what each kind of source implements.
 *
 * A kind (exchanges, chains, URLs, lines) is started once with all sources of that kind, so it can
 * share connections among them. It then reports quotes, refusals and lost links until it is
 * stopped. */
#ifndef ORGANISMS_SOURCES_SOURCE_H
#define ORGANISMS_SOURCES_SOURCE_H

#include "sources/ratio.h"
#include "sources/sources.h"
#include <mosaik/http.h>
#include <mosaik/world.h>

#define SOURCES_ANSWER_MAX (4u << 20) /* bytes of an HTTP answer */
#define SOURCES_TIMEOUT_MS 10000u     /* of an HTTP call */
#define SOURCES_AHEAD_MS 5000u        /* by which a message's time may lead the clock */
#define SOURCES_DENIED_NS (60 * MK_S) /* the pause after a refusal */
#define SOURCES_RULES_MAX 32u         /* that are counted separately */
#define SOURCES_NO_TIME UINT64_MAX    /* the message states none, so its arrival counts */

enum sources_state { SOURCES_CONNECTING, SOURCES_STALE, SOURCES_FRESH };

struct sources_source;

/** What the sources of one reader share. The owner sets the first block; the rest starts as zero.
 */
struct sources_reader {
    struct mk_env *env;
    struct sources_settings settings; /* its texts are terminated */
    struct mk_bytes chain;            /* the file that describes a test chain; empty: mainnet */
    /** The state of a source changed, or the reason for it. */
    void (*changed)(struct sources_reader *r, const struct sources_source *s);
    void (*warn)(struct sources_reader *r, const char *text);

    uint64_t light_head_ms; /* unix time of the light client's header; 0: none */
    uint64_t quotes, ignored, connects;
    struct sources_refusals {
        const char *rule;
        uint64_t count;
    } refused[SOURCES_RULES_MAX];
    uint64_t clock_ns, clock_read_ns;
    uint64_t clock_set_ns, clock_step_ns; /* when it took the wall clock whole; will, unless 0 */
    bool clock_confirmed;
};

/** The owner sets the first block; the functions below keep the rest. */
struct sources_source {
    struct sources_reader *reader;
    const struct sources_from *from;
    uint32_t max_age_ms;
    uint8_t scale;
    bool inverse;

    enum sources_state state;
    struct mk_fault why; /* it is not fresh */
    mk_i128_d price;
    uint64_t time_ms;
    struct mk_buf raw; /* the message behind the price; the owner frees it */
};

struct sources_kind {
    /** Starts reading n >= 1 sources, which are borrowed, as is v. It fails only for what retries
     * cannot mend. */
    int (*start)(void **ret, struct sources_source *const *v, size_t n, struct mk_fault *reterr);
    void (*stop)(void *started);
};
/** Exchanges; URLs, commands and files. */
extern const struct sources_kind sources_cex_kind, sources_text_kind;

/** The parts of a URL, lent from it. `host` is empty if it is none; `port` may be the default. */
struct sources_url {
    struct mk_str scheme, host, port;
    bool tls;
};
struct sources_url sources_url_split(struct mk_str text);

/** Unix ms. It follows the wall clock by 100 ms a second. A step of over 5 s that lasts 10 s is
 * taken whole: always if it goes back, and forward until the two have agreed for ten minutes. */
uint64_t sources_now_ms(struct sources_reader *r);
/** The pins of an endpoint, and its `resolve` and `client_cert`; lent from e and the settings. */
struct mk_http_trust sources_trust(const struct sources_reader *r,
                                   const struct sources_endpoint *e);
/** mk_http_send() with that trust, and with the limits above. */
int sources_send(struct sources_reader *r, struct mk_http_call *c, const struct sources_endpoint *e,
                 const char *url, const struct mk_http_message *m, struct mk_fault *reterr);
/** Starts a timer that is due so long from now. */
void sources_wake_in(struct sources_reader *r, struct mk_timer *t, uint64_t ns);
/** The pause after so many failures in a row (from 1): about 1 s, doubling to at most 60 s. */
uint64_t sources_backoff_ns(struct sources_reader *r, unsigned failures);
/** Does an HTTP status tell the client to stay away for SOURCES_DENIED_NS? */
bool sources_status_denies(unsigned status);
/** H(evidence || H(message)). */
struct mk_id sources_fold_evidence(struct mk_id evidence, struct mk_bytes message);
/** NULL, or the rule that a message of this time breaks. */
const char *sources_time_rule(uint64_t time_ms, uint64_t now_ms, uint32_t max_age_ms);

/** Reports a price, before `inverse` and `scale`, and the message (copied) that stated it. False:
 * it was refused for its range or its time. */
bool sources_quote(struct sources_source *s, const struct sources_ratio *price, uint64_t time_ms,
                   struct mk_bytes raw);
/** Counts a message that broke a rule (static: it becomes a metric's label). */
void sources_count_refusal(struct sources_reader *r, const char *rule);
/** The same for one source. Its last quote stays until it is too old. */
void sources_refuse(struct sources_source *s, const char *rule);
/** Says why there is no new quote, without counting it. */
void sources_explain(struct sources_source *s, const char *why);
/** Makes a fresh source stale if its quote is too old. Returns whether it is still fresh. */
bool sources_check_age(struct sources_source *s, uint64_t now_ms);
/** SOURCES_CONNECTING when the link is lost, SOURCES_STALE when the venue pauses. why is copied. */
void sources_set_state(struct sources_source *s, enum sources_state state, const char *why);

#endif /* ORGANISMS_SOURCES_SOURCE_H */
