/* json_stream.c - see json_stream.h. This file reads the punctuation and plain ASCII strings.
 * jansson checks and decodes every other token. */
#include "signer/ethereum/json_stream.h"
#include "web/json.h"

#include <string.h>

#define STREAM_END (-1)
#define STREAM_TOKEN_MAX (1u << 20)
#define STREAM_DEPTH_MAX 64u

static void stream_fail(struct signer_json *s, const char *why)
{
    if (!s->failed)
        mk_fault(&s->fault, 0, "no JSON: line %zu: %s", s->newlines + 1, why);
    s->failed = true;
}

static int stream_peek(struct signer_json *s)
{
    if (!s->failed && s->rest.n == 0 && s->refill != NULL) {
        s->failed = s->refill(s, &s->fault) != 0;
        if (s->rest.n == 0)
            s->refill = NULL;
    }
    return s->failed || s->rest.n == 0 ? STREAM_END : s->rest.p[0];
}

static void stream_advance(struct signer_json *s, size_t n)
{
    s->rest = MK_BYTES(s->rest.p + n, s->rest.n - n);
}

static bool stream_accept(struct signer_json *s, int c)
{
    if (stream_peek(s) != c)
        return false;
    stream_advance(s, 1);
    return true;
}

/* Returns the byte after the spaces. */
static int stream_skip_spaces(struct signer_json *s)
{
    int c;

    while ((c = stream_peek(s)) == ' ' || c == '\n' || c == '\r' || c == '\t') {
        s->newlines += c == '\n';
        stream_advance(s, 1);
    }
    return c;
}

static void stream_unexpected(struct signer_json *s, const char *why)
{
    stream_fail(s, stream_peek(s) == STREAM_END ? "the text is cut off" : why);
}

static void stream_expect(struct signer_json *s, int c, const char *why)
{
    stream_skip_spaces(s);
    if (!stream_accept(s, c))
        stream_unexpected(s, why);
}

/* --- scalars ---------------------------------------------------------------------------------- */

static void stream_keep(struct signer_json *s, size_t n)
{
    if (s->token.n + n > STREAM_TOKEN_MAX)
        stream_fail(s, "a value is longer than 1 MiB");
    else
        mk_buf_put(&s->token, s->rest.p, n);
    stream_advance(s, n);
}

static struct mk_str stream_decode(struct signer_json *s)
{
    json_error_t error;
    json_t *v;

    if (s->failed)
        return MK_STR("");
    v = json_loadb((const char *)s->token.p, s->token.n, JSON_DECODE_ANY, &error);
    if (v == NULL) {
        stream_fail(s, error.text);
    } else if (json_is_string(v)) {
        mk_buf_clear(&s->token);
        mk_buf_put(&s->token, json_string_value(v), json_string_length(v));
    }
    json_decref(v);
    return mk_buf_str(&s->token);
}

static size_t stream_plain_length(struct mk_bytes b)
{
    size_t n = 0;

    while (n < b.n && b.p[n] >= ' ' && b.p[n] <= '~' && b.p[n] != '"' && b.p[n] != '\\')
        n++;
    return n;
}

static struct mk_str stream_string(struct signer_json *s)
{
    bool plain = true;
    int c;

    stream_expect(s, '"', "expected a name in quotes");
    mk_buf_clear(&s->token);
    mk_buf_put_u8(&s->token, '"');
    while ((c = stream_peek(s)) != STREAM_END && c != '"') {
        const size_t n = stream_plain_length(s->rest);

        plain &= n > 0;
        stream_keep(s, mk_max(n, 1));
        if (c == '\\' && stream_peek(s) != STREAM_END)
            stream_keep(s, 1);
    }
    stream_expect(s, '"', "expected a closing quote");
    mk_buf_put_u8(&s->token, '"');
    return plain ? mk_bytes_str(MK_BYTES(s->token.p + 1, s->token.n - 2)) : stream_decode(s);
}

static struct mk_str stream_literal(struct signer_json *s)
{
    int c;

    mk_buf_clear(&s->token);
    while ((c = stream_peek(s)) > ' ' && strchr(",]}", c) == NULL)
        stream_keep(s, 1);
    if (s->token.n == 0)
        stream_unexpected(s, "expected a value");
    return stream_decode(s);
}

/* --- containers ------------------------------------------------------------------------------- */

static bool stream_next(struct signer_json *s, int closing)
{
    const bool first = s->at_first;

    s->at_first = false;
    stream_skip_spaces(s);
    if (stream_accept(s, closing))
        return false;
    if (!first)
        stream_expect(s, ',', "expected a comma or a closing bracket");
    return !s->failed;
}

bool signer_json_item(struct signer_json *s)
{
    return stream_next(s, ']');
}

bool signer_json_member(struct signer_json *s, struct mk_str *ret_name)
{
    if (!stream_next(s, '}'))
        return false;
    *ret_name = stream_string(s);
    stream_expect(s, ':', "expected a colon");
    return !s->failed;
}

static struct mk_str stream_value(struct signer_json *s, unsigned depth)
{
    const int c = stream_skip_spaces(s);
    struct mk_str name;

    if (c != '{' && c != '[')
        return c == '"' ? stream_string(s) : stream_literal(s);
    if (depth == STREAM_DEPTH_MAX)
        stream_fail(s, "it is nested too deeply");
    s->at_first = stream_accept(s, c);
    while (c == '{' ? signer_json_member(s, &name) : signer_json_item(s))
        stream_value(s, depth + 1);
    return MK_STR("");
}

struct mk_str signer_json_value(struct signer_json *s)
{
    return stream_value(s, 0);
}

bool signer_json_enter(struct signer_json *s, char bracket)
{
    stream_skip_spaces(s);
    s->at_first = stream_accept(s, bracket);
    if (s->at_first)
        return true;
    signer_json_value(s);
    return false;
}

void signer_json_begin(struct signer_json *s)
{
    const int c = stream_peek(s);

    if (c >= 0xfe || c == 0 || (s->rest.n > 1 && s->rest.p[1] == 0))
        stream_fail(s, "it looks like UTF-16; save it as UTF-8");
    if (stream_accept(s, 0xef) && !(stream_accept(s, 0xbb) && stream_accept(s, 0xbf)))
        stream_fail(s, "expected a value");
    if (stream_skip_spaces(s) == STREAM_END)
        stream_fail(s, "it is empty");
}

int signer_json_end(struct signer_json *s, struct mk_fault *reterr)
{
    if (stream_skip_spaces(s) != STREAM_END)
        stream_fail(s, "more text follows the end");
    mk_buf_done(&s->token);
    return s->failed ? mk_fault_from(reterr, MK_EMALFORMED, &s->fault, "%s", s->fault.text) : 0;
}
