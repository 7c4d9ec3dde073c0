/* session.h - a command's connection to its agent's gateway. Functions return an exit status. */
#ifndef IMPORT_SESSION_H
#define IMPORT_SESSION_H

#include "gateway/daemon/share.h"

struct import_session {
    struct coa_tool *tool;
    json_t *hello;
    struct door_link link;
    json_t *value; /* of the last call; lent until the next */
    uint64_t shown_ns;
    uint32_t timeout_ms;
    /* While a command only reads. With `patience_ms`, it gives up that soon on hosts that are
     * away. With `from_copy` the last copy then answers, and `age_s` is that of the oldest part. */
    uint32_t patience_ms;
    bool from_copy, used_copy, awaits_hosts;
    uint64_t age_s;
    const char *if_away; /* continues "the hosts do not answer, "; may be NULL */
};

/** Reads HOME, --file and --timeout. The gateway is found or started at the first call. Close the
 * session even after a failure. */
int import_session_open(struct import_session *ret, struct coa_tool *t);
void import_session_close(struct import_session *s);
/** Sets `patience_ms` to --timeout if that was given, or else to a few seconds. */
void import_session_limit_patience(struct import_session *s);
/** Says after a few seconds that the hosts are away, and then waits as for any other answer. */
void import_session_await_hosts(struct import_session *s);
/** Calls a tool, with arguments that are taken. A call that gets no answer is repeated, so it must
 * be idempotent. If the mandate wants a person's consent, `question` is asked on the terminal. */
int import_session_call(struct import_session *s, const char *tool, json_t *arguments,
                        const char *question);
/** Decodes a member of s->value that is a datum in base64; lent from a. */
[[nodiscard]] int import_session_decode(struct import_session *s, void *ret,
                                        const struct mk_type *type, const char *key,
                                        struct mk_arena *a);
/** The message of the last call's error; lent until the next. NULL: it has none. */
const char *import_session_refusal(const struct import_session *s);
/** Has the last call failed because the gateway is too old to have the tool? */
bool import_session_lacks_tool(const struct import_session *s);
/** import_session_call() without a question, which leaves an error to the caller, unreported. */
int import_session_try(struct import_session *s, const char *tool, json_t *arguments);
/** Reports the last call's error, if it has one. */
int import_session_report(const struct import_session *s);
/** True every two seconds, from two seconds after the session began: time to show progress. */
bool import_session_is_due(struct import_session *s);
/** Asks on the terminal, also if standard input had data. It fails with one of the two messages. */
int import_confirm(struct coa_tool *t, const char *question, const char *unasked,
                   const char *declined);

#endif
