/* page.c - the paths of the operators' page, and its login.
 *
 * The static files are the same on every node and need no token. The token travels in the
 * Authorization field and not in a cookie, since browsers share cookies among all ports of a host.
 */
#include "node/page.h"

#include <mosaik/page.h>

#define POLICY                                                                  \
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; " \
    "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

extern const char *const mk_page_files[][2]; /* {name, text} of page/, by tools/embed */

static void page_send(struct mk_http_asked *a, unsigned status, const char *type,
                      struct mk_bytes body)
{
    const struct mk_http_field fields[] = {
        {MK_STR("Content-Type"), mk_str_of(type)},
        {MK_STR("Cache-Control"), MK_STR("no-store")},
        {MK_STR("X-Content-Type-Options"), MK_STR("nosniff")},
        {MK_STR("Content-Security-Policy"), MK_STR(POLICY)},
        {MK_STR("WWW-Authenticate"), MK_STR("Bearer realm=\"coalition\"")},
    };
    const struct mk_http_message answer = {
        .status = status, .fields = fields, .n_fields = MK_COUNT(fields), .body = body};

    mk_http_answer(a, &answer, /* more= */ false);
}

static void page_send_json(struct mk_http_asked *a, unsigned status, json_t *taken)
{
    struct mk_buf text = {0};

    mk_json_write(&text, taken);
    page_send(a, status, "application/json", mk_buf_bytes(&text));
    mk_buf_done(&text);
}

static bool page_send_file(struct mk_http_asked *a, struct mk_str name)
{
    for (size_t i = 0; mk_page_files[i][0] != NULL; i++) {
        if (mk_str_is(name, mk_page_files[i][0])) {
            struct mk_str text = mk_str_of(mk_page_files[i][1]);

            page_send(a, 200, mk_path_media_type(name), MK_BYTES(text.p, text.n));
            return true;
        }
    }
    return false;
}

/** Why the request may not read; NULL: it may. */
static const char *page_refusal(const struct mk_node *n, const struct mk_http_message *m)
{
    struct mk_str token = mk_http_value(m, "Authorization");

    if (!mk_path_take(&token, MK_STR("Bearer ")))
        return "A token is needed. `coalition page` prints one.";
    switch (mk_page_token_check(&n->network->key, token, mk_wall_ms(n->env) / 1000)) {
    case 0:
        return NULL;
    case MK_ESTALE:
        return "The token has expired. Make a new one.";
    case MK_ESIGNATURE:
        return "The token was not made for this node.";
    default:
        return "That is not a token. A token has 64 hex digits.";
    }
}

static json_t *page_data(struct mk_node *n, struct mk_str path)
{
    if (mk_path_take(&path, MK_STR("history/")))
        return mk_page_history_json(n->history, path);
    if (mk_path_take(&path, MK_STR("commits/")))
        return mk_page_commits(n, path);
    if (mk_str_is(path, "coalition"))
        return mk_page_coalition(n);
    return mk_str_is(path, "overview") ? mk_page_overview(n) : NULL;
}

bool mk_page_answer(struct mk_node *n, struct mk_http_asked *a, const struct mk_http_message *m,
                    struct mk_str path)
{
    const char *refusal;
    json_t *data;

    if (mk_str_is(path, "/"))
        return page_send_file(a, MK_STR("index.html"));
    /* No service's type begins with an underscore, so this hides no driver's page. */
    if (!mk_path_take(&path, MK_STR("/_page/")))
        return false;
    if (page_send_file(a, path))
        return true;
    refusal = page_refusal(n, m);
    if (refusal != NULL) {
        page_send_json(a, 401, json_pack("{s:s}", "error", refusal));
        return true;
    }
    data = page_data(n, path);
    if (data == NULL)
        return false;
    page_send_json(a, 200, data);
    return true;
}
