/* completion.c - a model server's answer: what is accepted is a text that a worker may seal. */
#include "targets.h"

#include "broker/endpoint.h"
#include "broker/prompt.h"

bool fuzz_completion(const uint8_t *p, size_t n)
{
    const size_t room = n % 16;
    struct mk_buf text = {0};

    if (broker_endpoint_read(&text, &(struct mk_http_message){200, .body = {p, n}}, room, NULL) !=
        0)
        return false;
    FUZZ_CHECK(broker_text_check(broker_text_of(&text), room, NULL) == 0);
    mk_buf_done(&text);
    return true;
}

void fuzz_make_completion(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const pieces[] = {"a", " ", "\\n", "\\u00e9", "\\u20ac", "\\ud83d\\ude00"};

    mk_buf_put_str(out, "{\"choices\":[{\"message\":{\"content\":\"");
    for (uint64_t i = fuzz_below(r, 12); i > 0; i--)
        mk_buf_put_str(out, pieces[fuzz_below(r, MK_COUNT(pieces))]);
    mk_buf_put_str(out, "\"}}]}");
}
