/* proxy.c - see proxy.h. */
#include "gateway/directory/proxy.h"
#include "gateway/directory/roots.h"

#include "web/json.h"

#include <internal/reach.h>
#include <mosaik/files.h>
#include <mosaik/reach.h>

#define FILE_MAX 65536u

int door_proxy_remember(struct mk_env *loop, const char *home, struct mk_fault *reterr)
{
    const char *no_proxy, *url = mk_proxy_variables(&no_proxy);
    struct mk_buf text = {0};
    struct mk_arena a = {0};
    const char *path;
    int rv;

    if (url == NULL)
        return 0;
    path = mk_files_join(&a, home, MK_STR(DOOR_PROXY_FILE));
    web_put(&text, json_pack("{s:o, s:o, s:o*}", "proxy", mk_json_string(url), "no_proxy",
                             mk_json_string(no_proxy != NULL ? no_proxy : ""), "fallback",
                             mk_proxy_fallback_is_forbidden(loop) ? json_false() : NULL));
    mk_buf_put_u8(&text, '\n');
    mk_files_remove(loop, path, 0);
    rv = mk_files_write(loop, path, MK_FILES_SECRET | MK_FILES_NEW, mk_buf_bytes(&text), reterr);
    mk_buf_wipe(&text);
    mk_arena_done(&a);
    return rv;
}

int door_proxy_inherit(struct mk_env *loop, const char *home, const char *from,
                       struct mk_fault *reterr)
{
    const struct mk_str names[] = {MK_STR(DOOR_PROXY_FILE), MK_STR(DOOR_ROOTS_FILE)};
    struct mk_arena a = {0};
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < MK_COUNT(names); i++) {
        struct mk_buf text = {0};

        rv = mk_files_read(loop, &text, mk_files_join(&a, from, names[i]), 0, FILE_MAX, reterr);
        if (rv == 0)
            rv = mk_files_write(loop, mk_files_join(&a, home, names[i]),
                                MK_FILES_SECRET | MK_FILES_NEW, mk_buf_bytes(&text), reterr);
        if (rv == MK_ENOTFOUND || rv == MK_EEXISTS)
            rv = 0;
        mk_buf_wipe(&text);
    }
    mk_arena_done(&a);
    return rv;
}

int door_proxy_and_roots_recall(struct mk_env *loop, const char *home, struct mk_fault *reterr)
{
    struct mk_buf text = {0};
    struct mk_arena a = {0};
    const char *no_proxy, *path = mk_files_join(&a, home, MK_STR(DOOR_PROXY_FILE));
    int rv = mk_proxy_variables(&no_proxy) != NULL
                 ? MK_ENOTFOUND
                 : mk_files_read(loop, &text, path, MK_FILES_SECRET, FILE_MAX, reterr);
    json_t *stored = rv == 0 ? web_parse(mk_buf_bytes(&text), NULL) : NULL;

    if (json_is_false(json_object_get(stored, "fallback")))
        mk_proxy_forbid_fallback(loop);
    if (web_get_str(stored, "proxy").n > 0)
        mk_loop_default_proxy(loop, DOOR_PROXY_FILE, web_get_text(stored, "proxy"),
                              no_proxy != NULL ? no_proxy : web_get_text(stored, "no_proxy"));
    else if (rv == 0)
        rv = mk_fault(reterr, MK_EINVALID,
                      "%s: expected {\"proxy\": \"URL\"}; correct the file, or delete it", path);
    json_decref(stored);
    mk_buf_wipe(&text);
    mk_arena_done(&a);
    return rv == 0 || rv == MK_ENOTFOUND ? door_roots_recall(loop, home, reterr) : rv;
}
