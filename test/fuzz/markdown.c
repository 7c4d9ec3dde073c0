/* markdown.c - other members' texts on the owner's page. No text may give a tag, an attribute or a
 * link that runs or loads anything. A child process parses it, so a fuzzer is guided only by the
 * tree that comes back. */
#include "targets.h"

#include "gateway/commands/markdown.h"

#include <string.h>
#include <strings.h>

#define TAGS " a blockquote br code del div em h4 hr li ol p pre span strong table td th tr ul "
#define ATTRIBUTES " class href start title "

static void markdown_check(const json_t *node, struct mk_arena *a)
{
    const char *name;
    json_t *value;

    if (json_is_string(node))
        return;
    FUZZ_CHECK(strstr(TAGS, mk_arena_printf(a, " %s ", web_str(json_array_get(node, 0)).p)) !=
               NULL);
    json_object_foreach(json_array_get(node, 1), name, value)
    {
        const char *url = web_str(value).p;

        FUZZ_CHECK(strstr(ATTRIBUTES, mk_arena_printf(a, " %s ", name)) != NULL);
        FUZZ_CHECK(strcmp(name, "href") != 0 || strncasecmp(url, "http:", 5) == 0 ||
                   strncasecmp(url, "https:", 6) == 0 || strncasecmp(url, "mailto:", 7) == 0);
    }
    for (size_t i = 2; i < json_array_size(node); i++)
        markdown_check(json_array_get(node, i), a);
}

bool fuzz_markdown(const uint8_t *p, size_t n)
{
    json_t *tree = mk_utf8_valid(p, n) ? door_markdown(mk_bytes_str(MK_BYTES(p, n))) : NULL;
    struct mk_arena arena = {0};

    if (tree == NULL)
        return false;
    markdown_check(tree, &arena);
    mk_arena_done(&arena);
    json_decref(tree);
    return true;
}

void fuzz_make_markdown(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const blocks[] = {"# *a* **b** ~~c~~ `d`",
                                         "> 3. [a](javascript:b)\n> - [x] www.a.example",
                                         "![a](HTTPS://a.example/b) <data:c> a@b.example",
                                         "| a |\n| - |\n| [b][c] |\n\n[c]: &#106;avascript:d",
                                         "<script>a</script>\n\n---\n```\nb\n```"};

    for (uint64_t left = 1 + fuzz_below(r, 6); left > 0; left--)
        mk_buf_printf(out, "%s\n\n", blocks[fuzz_below(r, MK_COUNT(blocks))]);
}
