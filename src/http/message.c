/* message.c - looking into messages, and writing their heads.
 *
 * A caller's text may come from a stranger. So each method, target, name and value is checked
 * against the grammar of RFC 9110 before it is written, and the fields that say where a message
 * ends are written here alone: no text can add a field or a second message. */
#include "http/message.h"

#include <openssl/crypto.h>
#include <string.h>

static int message_lower(char c)
{
    return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c;
}

bool mk_http_is(struct mk_str text, const char *word)
{
    if (text.n != strlen(word))
        return false;
    for (size_t i = 0; i < text.n; i++) {
        if (message_lower(text.p[i]) != message_lower(word[i]))
            return false;
    }
    return true;
}

/* Printable ASCII without the blank, and without the characters of but. */
static bool message_is_visible(struct mk_str text, const char *but)
{
    for (size_t i = 0; i < text.n; i++) {
        uint8_t c = (uint8_t)text.p[i];

        if (c <= ' ' || c > '~' || strchr(but, c) != NULL)
            return false;
    }
    return true;
}

bool mk_http_is_token(struct mk_str text)
{
    return text.n > 0 && message_is_visible(text, "\"(),/:;<=>?@[\\]{}");
}

bool mk_http_is_target(struct mk_str text)
{
    return message_is_visible(text, "#");
}

bool mk_http_is_control(uint8_t c)
{
    return (c < ' ' && c != '\t') || c == 0x7f;
}

bool mk_http_status_has_body(unsigned status)
{
    return status >= 200 && status != 204 && status != 304;
}

struct mk_str mk_http_value(const struct mk_http_message *m, const char *name)
{
    for (size_t i = 0; i < m->n_fields; i++) {
        if (mk_http_is(m->fields[i].name, name))
            return m->fields[i].value.n > 0 ? m->fields[i].value : MK_STR("");
    }
    return (struct mk_str){0};
}

struct mk_str mk_http_path(const struct mk_http_message *m, struct mk_arena *a)
{
    struct mk_str t = mk_arena_str(a, m->target);
    char *path = mk_arena_take(a, t.n + 1);
    struct mk_url absolute;
    size_t n = 0;

    if (mk_url_parse(&absolute, t.p, NULL) == 0)
        t = absolute.target;
    for (size_t i = 0; i < t.n && t.p[i] != '?'; i++, n++) {
        if (t.p[i] == '%' && i + 2 < t.n && mk_unhex(&path[n], 1, &t.p[i + 1], 2) == 0)
            i += 2;
        else
            path[n] = t.p[i];
    }
    return n > 0 ? (struct mk_str){path, n} : MK_STR("/");
}

/* --- fields ----------------------------------------------------------------------------------- */

static int message_check_fields(const struct mk_http_message *m, struct mk_fault *reterr)
{
    for (size_t i = 0; i < m->n_fields; i++) {
        const struct mk_http_field *f = &m->fields[i];

        if (!mk_http_is_token(f->name))
            return mk_fault(reterr, MK_EINVALID, "the name of field %zu is not one word", i + 1);
        for (size_t k = 0; k < f->value.n; k++) {
            if (mk_http_is_control((uint8_t)f->value.p[k]))
                return mk_fault(reterr, MK_EINVALID,
                                "the value of %.*s has a line break or another control character",
                                (int)f->name.n, f->name.p);
        }
    }
    return 0;
}

/* The caller's fields, and the end of the head. */
static void message_put_fields(struct mk_buf *out, const struct mk_http_message *m)
{
    for (size_t i = 0; i < m->n_fields; i++) {
        const struct mk_http_field *f = &m->fields[i];

        if (mk_http_is(f->name, "content-length") || mk_http_is(f->name, "transfer-encoding") ||
            mk_http_is(f->name, "connection"))
            continue;
        mk_buf_put(out, f->name.p, f->name.n);
        mk_buf_put_str(out, ": ");
        mk_buf_put(out, f->value.p, f->value.n);
        mk_buf_put_str(out, "\r\n");
    }
    mk_buf_put_str(out, "\r\n");
}

/* --- requests --------------------------------------------------------------------------------- */

int mk_http_put_request(struct mk_buf *out, const struct mk_url *url,
                        const struct mk_http_message *m, struct mk_fault *reterr)
{
    struct mk_str method = m->method.n > 0 ? m->method : mk_str_of(m->body.n > 0 ? "POST" : "GET");
    struct mk_str target = m->target.n > 0 ? m->target : url->target;

    if (!mk_http_is_token(method))
        return mk_fault(reterr, MK_EINVALID, "the method is not one word");
    if (!mk_http_is_target(target))
        return mk_fault(reterr, MK_EINVALID, "%s", MK_HTTP_BAD_TARGET);
    if (message_check_fields(m, reterr) != 0)
        return MK_EINVALID;
    mk_buf_printf(out, "%.*s %s%.*s HTTP/1.1\r\n", (int)method.n, method.p,
                  target.n > 0 && target.p[0] == '/' ? "" : "/", (int)target.n, target.p);
    if (mk_http_value(m, "host").p == NULL)
        mk_buf_printf(out, "Host: %.*s\r\n", (int)url->authority.n, url->authority.p);
    if (mk_http_value(m, "user-agent").p == NULL)
        mk_buf_put_str(out, "User-Agent: coalition\r\n");
    mk_buf_printf(out, "Connection: %s\r\n",
                  mk_http_value(m, "upgrade").p != NULL ? "Upgrade" : "close");
    if (m->body.n > 0 || !(mk_str_is(method, "GET") || mk_str_is(method, "HEAD")))
        mk_buf_printf(out, "Content-Length: %zu\r\n", m->body.n);
    message_put_fields(out, m);
    mk_buf_put(out, m->body.p, m->body.n);
    return 0;
}

/* --- answers ---------------------------------------------------------------------------------- */

/* For people who read along; the phrase may be empty. */
static const char *message_reason(unsigned status)
{
    static const struct {
        unsigned status;
        const char *text;
    } reasons[] = {
        {200, "OK"},
        {201, "Created"},
        {202, "Accepted"},
        {204, "No Content"},
        {302, "Found"},
        {303, "See Other"},
        {304, "Not Modified"},
        {400, "Bad Request"},
        {401, "Unauthorized"},
        {403, "Forbidden"},
        {404, "Not Found"},
        {405, "Method Not Allowed"},
        {408, "Request Timeout"},
        {409, "Conflict"},
        {412, "Precondition Failed"},
        {413, "Content Too Large"},
        {429, "Too Many Requests"},
        {431, "Request Header Fields Too Large"},
        {500, "Internal Server Error"},
        {503, "Service Unavailable"},
    };

    for (size_t i = 0; i < MK_COUNT(reasons); i++) {
        if (reasons[i].status == status)
            return reasons[i].text;
    }
    return "";
}

/* Not by strftime(), whose names follow the locale. */
static void message_put_date(struct mk_buf *out, uint64_t wall_ms)
{
    static const char days[] = "SunMonTueWedThuFriSat";
    static const char months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
    time_t seconds = (time_t)(wall_ms / 1000);
    struct tm t;

    if (OPENSSL_gmtime(&seconds, &t) != NULL)
        mk_buf_printf(out, "Date: %.3s, %02d %.3s %d %02d:%02d:%02d GMT\r\n", &days[3 * t.tm_wday],
                      t.tm_mday, &months[3 * t.tm_mon], 1900 + t.tm_year, t.tm_hour, t.tm_min,
                      t.tm_sec);
}

bool mk_http_answer_is_valid(const struct mk_http_message *m)
{
    return m->status >= 200 && m->status <= 599 && message_check_fields(m, NULL) == 0;
}

int mk_http_put_upgrade(struct mk_buf *out, const struct mk_http_field *fields, size_t n_fields)
{
    const struct mk_http_message m = {.fields = fields, .n_fields = n_fields};

    if (message_check_fields(&m, NULL) != 0)
        return MK_EINVALID;
    mk_buf_put_str(out, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\n");
    message_put_fields(out, &m);
    return 0;
}

void mk_http_put_answer_head(struct mk_buf *out, const struct mk_http_message *m,
                             struct mk_http_framing framing, uint64_t wall_ms)
{
    mk_buf_printf(out, "HTTP/1.1 %u %s\r\n", m->status, message_reason(m->status));
    if (mk_http_value(m, "date").p == NULL)
        message_put_date(out, wall_ms);
    if (framing.close)
        mk_buf_put_str(out, "Connection: close\r\n");
    if (mk_http_status_has_body(m->status) && framing.chunked)
        mk_buf_put_str(out, "Transfer-Encoding: chunked\r\n");
    if (mk_http_status_has_body(m->status) && !framing.streamed)
        mk_buf_printf(out, "Content-Length: %zu\r\n", m->body.n);
    message_put_fields(out, m);
}
