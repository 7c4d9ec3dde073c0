/* completion.c - a model server's answer, of which only a text that a worker may seal is accepted,
 * and the setting that names the server. */
#include "targets.h"

#include "broker/endpoint.h"
#include "broker/prompt.h"
#include "http/url.h"

#include <string.h>

bool fuzz_completion(const uint8_t *p, size_t n)
{
    const size_t room = sizeof BROKER_TRUNCATED + n % 16;
    struct mk_buf text = {0};

    if (broker_endpoint_read(&text, &(struct mk_http_message){200, .body = {p, n}}, room, NULL) !=
        0)
        return false;
    FUZZ_CHECK(broker_text_check(broker_text_of(&text), room, NULL) == 0);
    FUZZ_CHECK(mk_str_trim(broker_text_of(&text)).n > 0);
    mk_buf_done(&text);
    return true;
}

void fuzz_make_completion(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const pieces[] = {"a", " ", "\\n", "\\u00e9", "\\u20ac", "\\ud83d\\ude00"};

    mk_buf_put_str(out, "{\"choices\":[{\"message\":{\"content\":\"");
    mk_buf_put_str(out, fuzz_below(r, 4) == 0 ? "<think>b</think> a" : "a");
    for (uint64_t i = fuzz_below(r, 12); i > 0; i--)
        mk_buf_put_str(out, pieces[fuzz_below(r, MK_COUNT(pieces))]);
    mk_buf_put_str(out, "\"}}]}");
}

/* The check at the start and the worker agree, and no setting leads away from its URL's host. */
bool fuzz_model_setting(const uint8_t *p, size_t n)
{
    struct mk_buf setting = {0};
    struct broker_endpoint e = {0};
    struct mk_url given, used;
    bool accepted;

    mk_buf_put_str(&setting, BROKER_ENDPOINT);
    mk_buf_put(&setting, p, n);
    accepted = broker_endpoint_init(&e, mk_buf_str(&setting), NULL) == 0;
    FUZZ_CHECK(accepted == (broker_endpoint_check(mk_buf_str(&setting), NULL) == 0));
    if (accepted) {
        const char *url = mk_buf_text(&setting) + strlen(BROKER_ENDPOINT) + e.model.n + 1;

        if (mk_url_parse(&given, url, NULL) == 0)
            FUZZ_CHECK(mk_url_parse(&used, mk_buf_text(&e.url), NULL) == 0 &&
                       strcmp(given.address, used.address) == 0 && given.tls == used.tls);
    }
    broker_endpoint_done(&e);
    mk_buf_done(&setting);
    return accepted;
}

void fuzz_make_model_setting(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const hosts[] = {"http://127.0.0.1:11434", "https://a.example",
                                        "http://[::1]", "http://chat"};
    static const char *const paths[] = {"", "/v1/", "/v1/chat/completions", "/v1?version=1"};

    mk_buf_printf(out, "a@b:1@%s", hosts[fuzz_below(r, MK_COUNT(hosts))]);
    mk_buf_put_str(out, paths[fuzz_below(r, MK_COUNT(paths))]);
}
