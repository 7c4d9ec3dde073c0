/* xml.c - see xml.h. */
#include "bridge/xml.h"
#include "bridge/backend.h"

#include <string.h>

bool bridge_xml_next(struct mk_str *io, struct mk_str *ret_name, struct mk_str *ret_content)
{
    const char *at = io->p, *end = io->p + io->n, *tag, *content = NULL;
    size_t depth = 0;

    while ((tag = memchr(at, '<', (size_t)(end - at))) != NULL) {
        const char *last = memchr(tag, '>', (size_t)(end - tag));

        if (last == NULL || (tag[1] == '/' && depth == 0))
            return false;
        at = last + 1;
        if (tag[1] == '?' || tag[1] == '!')
            continue;
        if (depth == 0) {
            *ret_name = (struct mk_str){tag + 1, 0};
            while (strchr(" \t\r\n/>", ret_name->p[ret_name->n]) == NULL)
                ret_name->n++;
            content = at;
        }
        if (tag[1] == '/')
            depth--;
        else if (last[-1] != '/')
            depth++;
        if (depth == 0) {
            *ret_content = (struct mk_str){content, tag > content ? (size_t)(tag - content) : 0};
            *io = (struct mk_str){at, (size_t)(end - at)};
            return true;
        }
    }
    return false;
}

struct mk_str bridge_xml_at(struct mk_str xml, const char *path)
{
    const struct mk_str first = {path, strcspn(path, "/")};
    struct mk_str name, content;

    while (bridge_xml_next(&xml, &name, &content))
        if (mk_str_eq(name, first) || mk_str_is(first, "*"))
            return path[first.n] == '\0' ? content : bridge_xml_at(content, path + first.n + 1);
    return MK_STR("");
}

void bridge_xml_text(struct mk_buf *out, struct mk_str content)
{
    static const char *const entities[] = {"&amp;", "&lt;", "&gt;", "&quot;", "&apos;"};
    static const char characters[] = "&<>\"'";

    while (content.n > 0) {
        char c = content.p[0];
        size_t n = 1;

        for (size_t i = 0; content.p[0] == '&' && i < MK_COUNT(entities); i++) {
            if (mk_str_starts(content, entities[i])) {
                c = characters[i];
                n = strlen(entities[i]);
            }
        }
        mk_buf_put_u8(out, (uint8_t)c);
        content = (struct mk_str){content.p + n, content.n - n};
    }
}
