/* cmd_new.c - `coalition new organism NAME`: a project from the templates of projects/, or in the
 * source tree a service's folder from those of starter/, and its line in all.c. */
#include "program.h"
#include "project.h"
#include "self.h"
#include "target.h"
#include "toml_out.h"

#include <mosaik/text.h>
#include <mosaik/version.h>

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#define NEW_NAME_MAX 32u

extern const char *const starter_files[][2], *const project_files[][2]; /* made by tools/embed */

/** The spellings "vote-board", "vote_board", "VOTE_BOARD" and "VoteBoard". */
enum { AS_TYPE, AS_SYMBOL, AS_MACRO, AS_CAMEL, SPELLINGS };

struct starter {
    struct words words;
    const char *parent, *folder, *language;
    const char *crate; /* the folder of the Rust crate, quoted for TOML */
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
        s->name[AS_SYMBOL][i] = (char)(name[i] == '-' ? '_' : name[i]);
        s->name[AS_MACRO][i] = (char)toupper(s->name[AS_SYMBOL][i]);
        if (name[i] != '-')
            s->name[AS_CAMEL][camel++] =
                s->name[i == 0 || name[i - 1] == '-' ? AS_MACRO : AS_TYPE][i];
    }
}

static void new_parse(struct starter *s, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"lang", 'l', "LANGUAGE", "c (default), python or rust", .text = &s->language},
        {"output", 'o', "DIR",
         "With --lang, where to create the project; otherwise the source tree's folder with all.c",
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
    const char *const marks[][2] = {{"%type%", s->name[AS_TYPE]},  {"%name%", s->name[AS_SYMBOL]},
                                    {"%NAME%", s->name[AS_MACRO]}, {"%Name%", s->name[AS_CAMEL]},
                                    {"%version%", MK_RELEASE},     {"%crate%", s->crate}};
    struct mk_buf out = {0};

    while (*text != '\0') {
        unsigned k = 0;

        while (k < MK_COUNT(marks) && strncmp(text, marks[k][0], strlen(marks[k][0])) != 0)
            k++;
        if (k < MK_COUNT(marks))
            mk_buf_put_str(&out, marks[k][1]);
        else
            mk_buf_put(&out, text, 1);
        text += k < MK_COUNT(marks) ? strlen(marks[k][0]) : 1;
    }
    return mk_arena_keep(&s->arena, &out).p;
}

static int new_write(const char *path, const char *text, struct mk_fault *reterr)
{
    return write_file(path, MK_BYTES(text, strlen(text)), 0666, reterr);
}

static int new_folder(struct starter *s, struct mk_fault *reterr)
{
    if (mkdir(s->folder, 0777) == 0)
        return 0;
    return mk_fault(reterr, MK_EIO, "%s: %s", s->folder,
                    errno == EEXIST ? "it already exists; choose another name" : strerror(errno));
}

/** The path for a template: without ".in", and with the organism's name for "name". */
static const char *new_path(struct starter *s, const char *template)
{
    const char *file =
        mk_arena_printf(&s->arena, "%.*s", (int)(strlen(template) - strlen(".in")), template);
    const char *name = strstr(file, "name.");

    if (strcmp(file, "gitignore") == 0)
        file = ".gitignore";
    else if (name != NULL)
        file = mk_arena_printf(&s->arena, "%.*s%s%s", (int)(name - file), file, s->name[AS_SYMBOL],
                               name + strlen("name"));
    return mk_files_join(&s->arena, s->folder, mk_str_of(file));
}

/** Writes the templates whose paths begin with prefix. */
static int new_write_templates(struct starter *s, const char *const templates[][2],
                               const char *prefix, struct mk_fault *reterr)
{
    int rv = 0;

    for (size_t i = 0; rv == 0 && templates[i][0] != NULL; i++) {
        struct mk_str name = mk_str_of(templates[i][0]);
        const char *path, *folder;

        if (!mk_str_skip(&name, prefix))
            continue;
        path = new_path(s, name.p);
        folder = mk_arena_printf(&s->arena, "%.*s", (int)(strrchr(path, '/') - path), path);
        (void)mkdir(folder, 0777); /* it may exist, and writing reports any other failure */
        rv = new_write(path, new_fill(s, templates[i][1]), reterr);
    }
    return rv;
}

/* --- a folder of the source tree -------------------------------------------------------------- */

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
                        "%s: no list of services; add --lang for a project of its own, or name "
                        "the source tree's organisms folder with -o",
                        path);
    if (strstr(text, line) != NULL)
        return mk_fault(reterr, MK_EEXISTS, "%s: it has %s already; choose another name", path,
                        s->name[AS_TYPE]);
    width = (int)strcspn(at, "\\") - 1;
    while (strncmp(at, entry, strlen(entry)) == 0 && strcmp(at, line) < 0)
        at += 1 + strcspn(at + 1, "\n");
    *ret = mk_arena_printf(&s->arena, "%.*s%-*s \\%s", (int)(at - text), text, width, line, at);
    return 0;
}

static int new_in_tree(struct starter *s, struct mk_fault *reterr)
{
    const char *parent = s->parent != NULL ? s->parent : "organisms";
    const char *all = mk_arena_printf(&s->arena, "%s/all.c", parent), *list = "";
    int rv = new_list(s, all, &list, reterr);

    s->folder = mk_arena_printf(&s->arena, "%s/%s", parent, s->name[AS_TYPE]);
    if (rv == 0)
        rv = new_folder(s, reterr);
    if (rv == 0)
        rv = new_write_templates(s, starter_files, "", reterr);
    if (rv == 0)
        rv = new_write(all, list, reterr);
    if (rv == 0 && s->words.json)
        print_json(json_pack("{s:s, s:s}", "folder", s->folder, "list", all));
    else if (rv == 0)
        printf("Made %s and added a line to %s. Next:\n\n  make format build\n"
               "  build/programs/coalition/coalition up %s/example.toml\n",
               s->folder, all, s->folder);
    return rv;
}

/* --- a project of its own --------------------------------------------------------------------- */

static int new_find_crate(struct starter *s, struct mk_fault *reterr)
{
    const char *path = self_rust_crate(&s->arena);
    struct mk_buf quoted = {0};

    if (path == NULL)
        return mk_fault(reterr, MK_ENOTFOUND,
                        "this installation lacks the Rust crate; install the development package, "
                        "or use `make install` (docs/how-to/install.md)");
    coa_toml_put(&quoted, "\"%s\"", path);
    s->crate = mk_arena_keep(&s->arena, &quoted).p;
    return 0;
}

/* NAME.py would hide a module of the standard library, also from the library itself. */
static const char new_python_names[] =
    " abc added and argparse array as assert ast async asyncio atexit await base64 bdb binascii "
    "bisect break builtins bz2 calendar class cmath cmd code codecs codeop collections colorsys "
    "compileall compression concurrent configparser contextlib contextvars continue copy copyreg "
    "cprofile csv ctypes curses dataclasses datetime dbm decimal def del difflib dis doctest "
    "elif else email encodings ensurepip enum errno except false faulthandler fcntl filecmp "
    "fileinput finally fnmatch for fractions from ftplib functools gc genericpath getopt getpass "
    "gettext glob global graphlib grp gzip hashlib heapq hmac html http if imaplib import "
    "importlib in inspect io ipaddress is itertools json keyword lambda linecache locale logging "
    "lzma mailbox map marshal math mimetypes mmap modulefinder msvcrt multiprocessing netrc none "
    "nonlocal not nt ntpath nturl2path numbers opcode operator optparse or organism os pass path "
    "pathlib pdb pickle pickletools pkgutil platform plistlib poplib posix posixpath pprint "
    "profile pstats pty pwd pyclbr pydoc pyexpat queue quopri raise random re readline refusal "
    "replica reprlib resource return rlcompleter runpy sched secrets select selectors shelve "
    "shlex shutil signal site smtplib socket socketserver sqlite3 ssl stat statistics stream "
    "string stringprep struct subprocess symtable sys sysconfig syslog tabnanny tarfile tempfile "
    "termios textwrap threading time timeit tkinter token tokenize tomllib trace traceback "
    "tracemalloc true try tty turtle types typing unicodedata unittest urllib uuid venv warnings "
    "wave weakref webbrowser while winreg with wsgiref xml xmlrpc yield zipapp zipfile zipimport "
    "zlib zoneinfo ";

static const struct language {
    const char *name, *templates, *program;
    const char *test; /* @ is the Python interpreter */
    int (*prepare)(struct starter *s, struct mk_fault *reterr);
    const char *reserved; /* keywords, and names that the template or its libraries use */
} languages[] = {
    {"C", "c/", "%type%", "make test", NULL, " clean "},
    {"Python", "python/", "%name%.py",
     "@ -m unittest   # needs coalition's Python package, which is in the wheel", NULL,
     new_python_names},
    {"Rust", "rust/", "target/debug/%type%", "cargo test && cargo build", new_find_crate,
     " add added build context deps examples map organism result self serde stream string total "},
};

static void new_check_project_name(struct starter *s, const struct language *l)
{
    if (coa_service_of(coa_services, mk_str_of(s->name[AS_TYPE])) != NULL)
        wrong_usage("\"%s\" is a built-in service; choose another name", s->name[AS_TYPE]);
    if (strstr(" coalition mosaik main run ", new_fill(s, " %name% ")) != NULL ||
        strstr(l->reserved, new_fill(s, " %name% ")) != NULL)
        wrong_usage("a %s project cannot be named \"%s\"; choose another name, such as my-%s",
                    l->name, s->name[AS_TYPE], s->name[AS_TYPE]);
}

static void new_report_project(struct starter *s, const struct language *l)
{
    const char *program = new_fill(s, l->program);
    struct mk_fault fault = {{0}};

    if (project_record(s->folder, program, &fault) != 0)
        complain_from(STATUS_DONE, &fault, "warning: %s; so commands will need --program %s",
                      fault.text, program);
    if (s->words.json)
        print_json(
            json_pack("{s:o, s:s}", "folder", mk_json_string(s->folder), "program", program));
    else
        printf("Created the project %s. Next:\n\n  %s\n  %s\n"
               "  coalition check organism example.toml\n  coalition up example.toml --dir run\n",
               s->folder, target_fill("cd @", s->folder), target_fill(l->test, project_python()));
}

static int new_project(struct starter *s, struct mk_fault *reterr)
{
    const struct language *l = languages;
    int rv;

    while (s->language != NULL && strcasecmp(l->name, s->language) != 0) {
        if (++l == languages + MK_COUNT(languages))
            wrong_usage("--lang is \"%s\"; it must be c, python or rust", s->language);
    }
    new_check_project_name(s, l);
    s->folder = mk_files_join(&s->arena, s->parent, mk_str_of(s->name[AS_TYPE]));
    rv = l->prepare != NULL ? l->prepare(s, reterr) : 0;
    if (rv == 0)
        rv = new_folder(s, reterr);
    if (rv == 0)
        rv = new_write_templates(s, project_files, "common/", reterr);
    if (rv == 0)
        rv = new_write_templates(s, project_files, l->templates, reterr);
    if (rv == 0)
        new_report_project(s, l);
    return rv;
}

int cmd_new(int argc, char **argv)
{
    struct starter s = {.crate = ""};
    struct mk_fault fault = {{0}};
    int rv;

    new_parse(&s, argc, argv);
    if (s.language == NULL && (s.parent != NULL || path_exists("organisms/all.c")))
        rv = new_in_tree(&s, &fault);
    else
        rv = new_project(&s, &fault);
    mk_arena_done(&s.arena);
    return complain_of(rv, &fault);
}
