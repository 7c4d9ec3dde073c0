/* markdown.c - see markdown.h.
 *
 * Other members write these texts, and the packaged releases of cmark-gfm need quadratic time or
 * memory for some inputs. So a child process parses each text, and is ended at a limit on both. */
#include "gateway/commands/markdown.h"

#include <internal/os.h>

#include <cmark-gfm-core-extensions.h>
#include <cmark-gfm.h>

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#define CPU_US 500000
#define ALLOCATED_MAX (64u << 20)
#define TREE_BYTES_MAX (1u << 20)
#define DEPTH_MAX 40u

/* --- the tree --------------------------------------------------------------------------------- */

static bool markdown_is(cmark_node *node, const char *type)
{
    return strcmp(cmark_node_get_type_string(node), type) == 0;
}

static json_t *markdown_link(cmark_node *node)
{
    static const char *const schemes[] = {"https://", "http://", "mailto:"};
    const char *url = cmark_node_get_url(node);
    const char *prefix = markdown_is(node, "image") ? "[image] " : "";

    for (size_t i = 0; i < MK_COUNT(schemes); i++) {
        if (strncasecmp(url, schemes[i], strlen(schemes[i])) == 0)
            return json_pack("[s,{s:o},s]", "a", "href", mk_json_string(url), prefix);
    }
    return json_pack("[s,{s:o},s]", "span", "title", mk_json_string(url), prefix);
}

static const char *markdown_tag(cmark_node *node)
{
    static const char *const tags[][2] = {
        {"document", "div"}, {"paragraph", "p"},     {"block_quote", "blockquote"},
        {"list", "ul"},      {"item", "li"},         {"thematic_break", "hr"},
        {"heading", "h4"},   {"code_block", "pre"},  {"html_block", "pre"},
        {"code", "code"},    {"softbreak", "br"},    {"linebreak", "br"},
        {"emph", "em"},      {"strong", "strong"},   {"strikethrough", "del"},
        {"table", "table"},  {"table_header", "tr"}, {"table_row", "tr"}};

    if (markdown_is(node, "table_cell"))
        return markdown_is(cmark_node_parent(node), "table_header") ? "th" : "td";
    for (size_t i = 0; i < MK_COUNT(tags); i++) {
        if (markdown_is(node, tags[i][0]))
            return tags[i][1];
    }
    return "span";
}

/* Without its children. */
static json_t *markdown_node(cmark_node *node)
{
    const char *literal = cmark_node_get_literal(node);

    if (markdown_is(node, "text") || markdown_is(node, "html_inline"))
        return mk_json_string(literal);
    if (markdown_is(node, "link") || markdown_is(node, "image"))
        return markdown_link(node);
    if (markdown_is(node, "tasklist"))
        return json_pack("[s,{s:s}]", "li", "class",
                         cmark_gfm_extensions_get_tasklist_item_checked(node) ? "checked"
                                                                              : "unchecked");
    if (cmark_node_get_list_type(node) == CMARK_ORDERED_LIST)
        return json_pack("[s,{s:i}]", "ol", "start", cmark_node_get_list_start(node));
    return json_pack("[s,{},o*]", markdown_tag(node),
                     literal != NULL ? mk_json_string(literal) : NULL);
}

/* NOLINTNEXTLINE(misc-no-recursion): DEPTH_MAX bounds it */
static json_t *markdown_tree(cmark_node *node, unsigned depth)
{
    json_t *tree = markdown_node(node);

    if (depth > DEPTH_MAX)
        _exit(1);
    for (cmark_node *c = cmark_node_first_child(node); c != NULL; c = cmark_node_next(c))
        json_array_append_new(tree, markdown_tree(c, depth + 1));
    return tree;
}

/* --- the child process ------------------------------------------------------------------------ */

static void *markdown_realloc(void *old, size_t bytes)
{
    static size_t allocated;
    void *p;

    allocated += mk_min(bytes, ALLOCATED_MAX);
    p = allocated < ALLOCATED_MAX ? realloc(old, bytes + 1) : NULL; /* tidy: ok, cmark's memory */
    if (p == NULL)
        _exit(1);
    return p;
}

static void *markdown_calloc(size_t n, size_t size)
{
    return memset(markdown_realloc(NULL, n * size), 0, n * size);
}

static _Noreturn void markdown_parse_and_exit(struct mk_str text, int fd)
{
    static const char *const extensions[] = {"table", "strikethrough", "autolink", "tasklist"};
    cmark_mem memory = {markdown_calloc, markdown_realloc, free};
    struct mk_buf tree = {0};
    cmark_parser *parser;

    (void)signal(SIGPROF, SIG_DFL);
    setitimer(ITIMER_PROF, &(struct itimerval){.it_value.tv_usec = CPU_US}, NULL);
    cmark_gfm_core_extensions_ensure_registered();
    parser = cmark_parser_new_with_mem(CMARK_OPT_STRIKETHROUGH_DOUBLE_TILDE, &memory);
    for (size_t i = 0; i < MK_COUNT(extensions); i++)
        cmark_parser_attach_syntax_extension(parser, cmark_find_syntax_extension(extensions[i]));
    cmark_parser_feed(parser, text.n > 0 ? text.p : "", text.n);
    web_put(&tree, markdown_tree(cmark_parser_finish(parser), 0));
    _exit(tree.n > TREE_BYTES_MAX || write(fd, tree.p, tree.n) < 0);
}

json_t *door_markdown(struct mk_str text)
{
    struct mk_buf output = {0};
    char chunk[4096];
    json_t *tree;
    int ends[2];
    pid_t child;
    ssize_t n;

    if (mk_os_pipe(ends) != 0)
        return NULL;
    child = fork();
    if (child == 0) {
        close(ends[0]);
        markdown_parse_and_exit(text, ends[1]);
    }
    close(ends[1]);
    while ((n = read(ends[0], chunk, sizeof chunk)) > 0 || (n < 0 && errno == EINTR))
        mk_buf_put(&output, chunk, n > 0 ? (size_t)n : 0);
    close(ends[0]);
    while (child > 0 && waitpid(child, NULL, 0) < 0 && errno == EINTR)
        continue;
    tree = output.n > 0 ? web_parse(mk_buf_bytes(&output), NULL) : NULL; /* a part is not JSON */
    mk_buf_done(&output);
    return tree;
}
