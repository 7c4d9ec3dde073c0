/* cmd_new.c - `coalition new organism NAME`: a service's folder from the templates of starter/, and
 * its line in all.c. */
#include "program.h"

#include <mosaik/text.h>

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define NEW_NAME_MAX 32u

extern const char *const starter_files[][2]; /* made by tools/embed */

/** A template's placeholders for "vote-board", "vote_board", "VOTE_BOARD" and "VoteBoard". */
enum { AS_TYPE, AS_SYMBOL, AS_MACRO, AS_CAMEL, SPELLINGS };
static const char *const marks[SPELLINGS] = {"%type%", "%name%", "%NAME%", "%Name%"};

struct starter {
    struct words words;
    const char *parent, *folder;
    char name[SPELLINGS][NEW_NAME_MAX + 1];
    struct mk_arena arena;
};

static void new_spell(struct starter *s, const char *name)
{
    size_t n = strlen(name), camel = 0;
    enum coa_module_kind kind;

    if (!islower((unsigned char)name[0]) || n > NEW_NAME_MAX || name[n - 1] == '-' ||
        strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-") != n)
        wrong_usage("NAME has up to %u lower-case letters, digits and inner hyphens, and begins "
                    "with a letter",
                    NEW_NAME_MAX);
    if (coa_module_kind_of(&kind, mk_str_of(name)) == 0 || strcmp(name, "mk") == 0 ||
        strcmp(name, "coa") == 0 || strcmp(name, "test") == 0 || strcmp(name, "example") == 0)
        wrong_usage("the name \"%s\" is reserved; choose another", name);
    for (size_t i = 0; i < n; i++) {
        s->name[AS_TYPE][i] = name[i];
        s->name[AS_SYMBOL][i] = name[i] == '-' ? '_' : name[i];
        s->name[AS_MACRO][i] = (char)toupper(s->name[AS_SYMBOL][i]);
        if (name[i] != '-')
            s->name[AS_CAMEL][camel++] =
                i == 0 || name[i - 1] == '-' ? s->name[AS_MACRO][i] : name[i];
    }
}

static void new_parse(struct starter *s, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"output", 'o', "DIR", "The directory that holds all.c (default: organisms)",
         .text = &s->parent},
        {0},
    };
    const struct syntax syntax = {
        .usage = "organism NAME",
        .options = options,
        .json = JSON_ONE,
        .verbs = (const char *const[]){"organism", NULL},
        .least = 2,
        .most = 2,
    };

    parse_command(&s->words, &syntax, argc, argv);
    new_spell(s, s->words.v[1]);
}

static const char *new_fill(struct starter *s, const char *text)
{
    struct mk_buf out = {0};

    while (*text != '\0') {
        unsigned k = 0;

        while (k < SPELLINGS && strncmp(text, marks[k], strlen(marks[k])) != 0)
            k++;
        if (k < SPELLINGS)
            mk_buf_put_str(&out, s->name[k]);
        else
            mk_buf_put(&out, text, 1);
        text += k < SPELLINGS ? strlen(marks[k]) : 1;
    }
    return mk_arena_keep(&s->arena, &out).p;
}

static int new_write(const char *path, const char *text, struct mk_fault *reterr)
{
    return write_file(path, MK_BYTES(text, strlen(text)), 0666, reterr);
}

static int new_folder(struct starter *s, struct mk_fault *reterr)
{
    int rv = 0;

    if (mkdir(s->folder, 0777) != 0 ||
        mkdir(mk_arena_printf(&s->arena, "%s/test", s->folder), 0777) != 0)
        return mk_fault(reterr, MK_EIO, "%s: %s", s->folder,
                        errno == EEXIST ? "it already exists; choose another name"
                                        : strerror(errno));
    for (size_t i = 0; rv == 0 && starter_files[i][0] != NULL; i++) {
        const char *name = starter_files[i][0];

        if (strcmp(name, "name.h.in") == 0)
            name = new_fill(s, "%name%.h.in");
        rv = new_write(mk_arena_printf(&s->arena, "%s/%.*s", s->folder,
                                       (int)(strlen(name) - strlen(".in")), name),
                       new_fill(s, starter_files[i][1]), reterr);
    }
    return rv;
}

/** The text of all.c with the new line at its place in the alphabet. */
static int new_list(struct starter *s, const char *path, const char **ret, struct mk_fault *reterr)
{
    static const char entry[] = "\n    ADD(";
    const char *text, *at, *line = new_fill(s, "\n    ADD(%name%)");
    struct mk_buf b = {0};
    int width, rv = read_file(path, &b, NULL);

    text = mk_arena_keep(&s->arena, &b).p;
    at = strstr(text, entry);
    if (rv != 0 || at == NULL)
        return mk_fault(reterr, MK_EINVALID,
                        "%s: no list of services; run this at the top of the source tree, or name "
                        "its organisms folder with -o",
                        path);
    if (strstr(text, line) != NULL)
        return mk_fault(reterr, MK_EEXISTS, "%s: it has %s already; choose another name", path,
                        s->name[AS_TYPE]);
    width = (int)strcspn(at, "\\") - 1;
    while (strncmp(at, entry, strlen(entry)) == 0 && strcmp(at, line) < 0)
        at = strchrnul(at + 1, '\n');
    *ret = mk_arena_printf(&s->arena, "%.*s%-*s \\%s", (int)(at - text), text, width, line, at);
    return 0;
}

int cmd_new(int argc, char **argv)
{
    struct starter s = {.parent = "organisms"};
    struct mk_fault fault = {{0}};
    const char *all, *list = "";
    int rv;

    new_parse(&s, argc, argv);
    all = mk_arena_printf(&s.arena, "%s/all.c", s.parent);
    s.folder = mk_arena_printf(&s.arena, "%s/%s", s.parent, s.name[AS_TYPE]);
    rv = new_list(&s, all, &list, &fault);
    if (rv == 0)
        rv = new_folder(&s, &fault);
    if (rv == 0)
        rv = new_write(all, list, &fault);
    if (rv == 0 && s.words.json)
        print_json(json_pack("{s:s, s:s}", "folder", s.folder, "list", all));
    else if (rv == 0)
        printf("Made %s and added a line to %s. Next:\n\n  make format build\n"
               "  build/programs/coalition/coalition up %s/example.toml\n",
               s.folder, all, s.folder);
    mk_arena_done(&s.arena);
    return complain_of(rv, &fault);
}
