/* outline.c - an answer as people read it (commands.h).
 *
 * Each line of a longer text stands behind a bar, so that others' words cannot pass for a member.
 */
#include "gateway/commands/commands.h"
#include "gateway/daemon/share.h"

#include <string.h>

#define INDENT 2

static bool outline_is_nested(const json_t *v)
{
    return json_object_size(v) > 0 || json_array_size(v) > 0;
}

static void outline_put(struct mk_buf *out, json_t *v, int depth, bool begun);

/* A value after its key, or after the dash of a list. */
static void outline_put_value(struct mk_buf *out, json_t *v, int depth)
{
    struct mk_str text = web_str(v);

    if (outline_is_nested(v)) {
        mk_buf_put_u8(out, '\n');
        outline_put(out, v, depth, false);
    } else if (text.n > 0 && memchr(text.p, '\n', text.n) != NULL) {
        mk_buf_put_u8(out, '\n');
        while (text.n > 0) {
            struct mk_str line = mk_str_cut(&text, '\n');

            mk_buf_printf(out, "%*s| %.*s\n", depth, "", (int)line.n, line.p);
        }
    } else if (text.n > 0) {
        mk_buf_printf(out, " %s\n", text.p);
    } else {
        mk_buf_put_u8(out, ' ');
        web_dump(out, v, 0);
        mk_buf_put_u8(out, '\n');
    }
}

/* begun: the first line has its indentation already. */
static void outline_put(struct mk_buf *out, json_t *v, int depth, bool begun)
{
    const char *key;
    json_t *member;

    json_object_foreach(v, key, member)
    {
        mk_buf_printf(out, "%*s%.*s:", begun ? 0 : depth, "", (int)strcspn(key, "\n"), key);
        outline_put_value(out, member, depth + INDENT);
        begun = false;
    }
    for (size_t i = 0; i < json_array_size(v); i++) {
        member = json_array_get(v, i);
        mk_buf_printf(out, "%*s-", depth, "");
        if (json_object_size(member) > 0) {
            mk_buf_put_u8(out, ' ');
            outline_put(out, member, depth + INDENT, true);
        } else {
            outline_put_value(out, member, depth + INDENT);
        }
    }
}

void door_outline(struct coa_tool *t, json_t *value)
{
    struct mk_buf text = {0};

    if (t->json)
        web_dump(&text, value, 0);
    else
        outline_put(&text, value, 0, false);
    if (text.n > 0)
        coa_tool_print_buf(t, &text);
}
