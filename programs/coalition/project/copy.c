/* copy.c - a node's own copy of its program (project.h).
 *
 * A node that ran the user's file would take up an edit at its next restart, alone, and stop at the
 * first result that differs. Each copy has a folder in PROGRAM_FOLDER, as a proposed program does.
 * A record beside that folder has the paths and hashes of the originals. */
#include "native.h"
#include "node/host.h"
#include "operate/backup.h"
#include "project.h"
#include "self.h"
#include "target.h"

#include "supervisor/supervisor.h"

#include <internal/assert.h>
#include <internal/cleanup.h>
#include <internal/libc.h>
#include <internal/node_program.h>
#include <mosaik/text.h>

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

struct own_file {
    const char *name; /* in its folder */
    struct mk_bytes bytes;
};

/** A script with its modules, or an executable. */
struct own_part {
    struct own_file *files; /* the first one is started */
    struct program_copy *originals;
    size_t n;
    const char *folder; /* relative to the node's directory */
};

/** The node's directory without links, as a process sees its own executable. */
static const char *own_directory(struct mk_arena *a, const char *config)
{
    const char *dir = mk_files_beside(a, config, MK_STR("."));
    char path[PATH_MAX];

    return realpath(dir, path) != NULL ? mk_arena_printf(a, "%s", path) : host_absolute(a, dir);
}

const char *project_locate(struct mk_arena *a, const char *config, const char *word)
{
    return mk_str_starts(mk_str_of(word), PROGRAM_FOLDER "/")
               ? host_path(a, own_directory(a, config), word)
               : word;
}

static bool own_is_copy(struct mk_arena *a, const char *dir, const char *path)
{
    return mk_str_starts(mk_str_of(path), mk_arena_printf(a, "%s/" PROGRAM_FOLDER "/", dir));
}

/** Where the files begin among a command's words. False: it runs something that is installed, as
 * `python3 -m` does, or another interpreter. */
static bool own_find_files(size_t *ret_first, const char *const *words)
{
    *ret_first = words[0] != NULL && words[1] != NULL;
    for (size_t i = 1; *ret_first > 0 && words[i] != NULL; i++) {
        if (!project_is_script(words[i]))
            return false;
    }
    return words[0] != NULL;
}

/* --- copying ---------------------------------------------------------------------------------- */

/** names: of the script's files; NULL for an executable. */
static int own_read(struct own_part *ret, const char *path, const json_t *names, struct mk_arena *a)
{
    const size_t n = names != NULL ? json_array_size(names) : 1;
    struct own_part p = {mk_arena_take(a, n * sizeof *p.files),
                         mk_arena_take(a, n * sizeof *p.originals), n};
    MK_AUTO_BUF(listing);
    struct mk_fault why = {};
    struct mk_id digest;

    if (n > PROGRAM_FILES_MAX)
        return complain(STATUS_CHECK,
                        "%s has more than %u modules in its folder; move some into a package, and "
                        "install that",
                        path, PROGRAM_FILES_MAX);
    for (size_t i = 0; i < n; i++) {
        const struct mk_str name =
            mk_arena_str(a, mk_str_of(names != NULL ? json_string_value(json_array_get(names, i))
                                                    : mk_file_name(path)));
        const char *original = mk_files_beside(a, path, name);
        MK_AUTO_BUF(file);

        MK_TRY(complain_of(
            mk_files_read(program_io()->files, &file, original, 0, PROGRAM_BYTES_MAX, &why), &why));
        p.files[i] = (struct own_file){name.p, mk_arena_bytes(a, mk_buf_bytes(&file))};
        p.originals[i] = (struct program_copy){mk_str_of(original), mk_hash(p.files[i].bytes)};
        mk_encode(&listing, &program_copy_type, &(struct program_copy){name, p.originals[i].hash});
    }
    digest = mk_hash(mk_buf_bytes(&listing));
    p.folder = mk_arena_printf(a, PROGRAM_FOLDER "/%s", MK_HEX(&digest));
    *ret = p;
    return 0;
}

/** python: NULL for an executable. */
static int own_gather(struct own_part *ret, const char *python, const char *word,
                      struct mk_arena *a)
{
    char path[PATH_MAX];
    json_t *names = NULL;
    int status;

    if (realpath(word, path) == NULL)
        return complain(STATUS_USAGE, "%s: %s", word, strerror(errno));
    if (python != NULL && (names = native_list_source(python, path)) == NULL)
        return complain(STATUS_CHECK, "%s does not run by itself; correct the error above", word);
    status = own_read(ret, path, names, a);
    json_decref(names);
    return status;
}

static const char *own_path(const struct own_part *p, const char *dir, size_t i, struct mk_arena *a)
{
    return mk_arena_printf(a, "%s/%s/%s", dir, p->folder, p->files[i].name);
}

static bool own_is_intact(const struct own_part *p, const char *dir, struct mk_arena *a)
{
    struct program_copy *copies = mk_arena_take(a, p->n * sizeof *copies);

    for (size_t i = 0; i < p->n; i++)
        copies[i] = (struct program_copy){mk_str_of(own_path(p, dir, i, a)), p->originals[i].hash};
    return program_consent_verify(program_io(), &(struct program_consent){{copies, p->n}}, NULL) ==
           0;
}

static bool own_runs(const char *python, const char *path)
{
    json_t *names;
    bool runs;

    if (python == NULL)
        return native_succeeds((const char *const[]){path, "--version", NULL});
    names = native_list_source(python, path);
    runs = names != NULL;
    json_decref(names);
    return runs;
}

/* The folder may have come with somebody else's directory or backup, and Python would import any
 * further file in it. So it is made anew. */
static int own_write(const struct own_part *p, const char *dir, const char *python,
                     struct mk_arena *a)
{
    const char *folder = host_path(a, dir, p->folder), *entry = own_path(p, dir, 0, a);
    struct mk_fault why = {};

    backup_discard(folder);
    if (path_exists(folder))
        return complain(STATUS_CHECK, "%s is in the way; remove it", folder);
    for (size_t i = 0; i < p->n; i++)
        MK_TRY(complain_of(
            mk_files_write(program_io()->files, own_path(p, dir, i, a), 0, p->files[i].bytes, &why),
            &why));
    if (python == NULL && chmod(entry, 0700) != 0)
        return complain(STATUS_CHECK, "%s: %s", entry, strerror(errno));
    if (own_runs(python, entry))
        return 0;
    return complain(STATUS_CHECK,
                    "the node's copy of %s does not run, so the node keeps its program; install "
                    "what it needs from its folder, or name that by an absolute path",
                    p->originals[0].path.p);
}

static int own_record(const struct own_part *p, const char *dir, struct mk_arena *a)
{
    const struct program_copies originals = {p->originals, p->n};

    return save_file(mk_arena_printf(a, "%s/%s" PROJECT_ORIGINALS, dir, p->folder),
                     mk_encode_in(a, &program_copies_type, &originals), 0600);
}

static int own_copy(const char **io_words, const char *config, struct mk_arena *kept)
{
    MK_AUTO_ARENA(a);
    const char *dir = own_directory(&a, config), *located[COA_PROGRAM_WORDS_MAX + 1] = {};
    struct own_part parts[COA_PROGRAM_WORDS_MAX] = {};
    const size_t n = words_count(io_words);
    const char *python;
    bool is_trusted;
    size_t first;

    if (!own_find_files(&first, io_words) || n > COA_PROGRAM_WORDS_MAX)
        return 0;
    python = first > 0 ? io_words[0] : NULL;
    for (size_t i = 0; i < n; i++) {
        if (i >= first && own_is_copy(&a, dir, io_words[i])) {
            io_words[i] += strlen(dir) + 1;
        } else if (i >= first) {
            MK_TRY(own_gather(&parts[i], python, io_words[i], &a));
            MK_ASSERT(parts[i].files != NULL);
            io_words[i] = mk_arena_printf(kept, "%s/%s", parts[i].folder, parts[i].files[0].name);
        }
        located[i] = project_locate(&a, config, io_words[i]);
    }
    is_trusted = project_is_node_recorded(dir, located);
    for (const struct own_part *p = parts; p < parts + n; p++) {
        if (p->n > 0 && !(is_trusted && own_is_intact(p, dir, &a)))
            MK_TRY(own_write(p, dir, python, &a));
        if (p->n > 0)
            MK_TRY(own_record(p, dir, &a));
    }
    return 0;
}

/* A command that drafts a node file and then saves it asks twice. */
int project_copy(const char *const **ret, const char *config)
{
    static struct mk_arena kept;
    static const char *copied_to;
    static const char **words;
    const char *dir = own_directory(&kept, config);

    if (copied_to == NULL || strcmp(copied_to, dir) != 0) {
        copied_to = NULL;
        words = mk_arena_copy(&kept, (const void *)self_command(),
                              (words_count(self_command()) + 1) * sizeof *words);
        MK_TRY(own_copy(words, config, &kept));
        copied_to = dir;
    }
    *ret = words;
    return 0;
}

/* --- trying ----------------------------------------------------------------------------------- */

static bool own_is_among(const char *word, const char *const *words)
{
    while (*words != NULL && strcmp(*words, word) != 0)
        words++;
    return *words != NULL;
}

/* project_prune() goes by these times, and keeps the newest copies. */
static void own_date_copies(const char *const *words, const char *const *except, const char *config,
                            const struct timespec *times, struct mk_arena *a)
{
    for (; *words != NULL; words++) {
        const char *folder = mk_files_beside(a, *words, MK_STR("."));

        if (!own_is_copy(a, own_directory(a, config), *words) || own_is_among(*words, except))
            continue;
        /* Without them, a copy is only deleted earlier or later. */
        (void)utimensat(AT_FDCWD, folder, times, 0);
        (void)utimensat(AT_FDCWD,
                        mk_arena_printf(a, "%.*s" PROJECT_ORIGINALS,
                                        (int)(mk_file_name(*words) - *words) - 1, *words),
                        times, 0);
    }
}

static int own_try(const char *const *words, const char *config)
{
    static const struct timespec long_ago[2] = {};
    const char *const arguments[] = {"check", "upgrade", config, "--edit", "--json", NULL};
    const size_t n = words_count(words);
    const char *shown = target_fill("@", target_directory(config));
    struct coa_node_program present;
    struct mk_bytes text;
    const char **located;
    MK_AUTO_ARENA(a);
    bool is_same;

    if (load_kept(&a, config, &text, NULL) != 0 || !project_read(&present, config, text, &a))
        return 0;
    located = mk_arena_take(&a, (n + 1) * sizeof *located);
    is_same = n == words_count(present.words);
    for (size_t i = 0; i < n; i++) {
        located[i] = project_locate(&a, config, words[i]);
        is_same = is_same && strcmp(located[i], present.words[i]) == 0;
    }
    if (is_same)
        return 0;
    if (native_succeeds(words_join(&a, located, arguments))) {
        own_date_copies(present.words, located, config, NULL, &a);
        return 0;
    }
    own_date_copies(located, present.words, config, long_ago, &a);
    return complain(STATUS_CHECK,
                    "this program fails on the node's data, so the node keeps the one that it has. "
                    "Name a corrected one; put new rules under a new revision, and propose it with "
                    "`coalition upgrade %s PROGRAM`. `coalition host start %s` starts the node as "
                    "it is",
                    shown, shown);
}

/* As project_copy(), it is asked twice. */
int project_copy_and_try(const char *const **ret, const char *config)
{
    static const char *const *tried;

    MK_TRY(project_copy(ret, config));
    if (tried != *ret)
        MK_TRY(own_try(*ret, config));
    tried = *ret;
    return 0;
}

/* --- comparing -------------------------------------------------------------------------------- */

/* A proposed program has no record. */
static struct program_copies own_originals(const char *copy, struct mk_arena *a)
{
    const int folder = (int)(mk_file_name(copy) - copy) - 1;
    struct program_copies originals;
    struct mk_bytes record;

    if (load_kept(a, mk_arena_printf(a, "%.*s" PROJECT_ORIGINALS, folder, copy), &record, NULL) !=
            0 ||
        mk_decode(&originals, &program_copies_type, record, a, NULL) != 0)
        return (struct program_copies){};
    return originals;
}

/* The node does not need an original that is gone. */
static const char *own_find_edit(struct program_copies originals, struct mk_arena *a)
{
    for (size_t i = 0; i < originals.n; i++) {
        const char *path = mk_arena_str(a, originals.v[i].path).p;
        MK_AUTO_BUF(file);
        struct mk_id hash;
        struct stat st;

        if (stat(path, &st) != 0 || !S_ISREG(st.st_mode) ||
            mk_files_read(program_io()->files, &file, path, 0, PROGRAM_BYTES_MAX, NULL) != 0)
            continue;
        hash = mk_hash(mk_buf_bytes(&file));
        if (!mk_id_eq(&hash, &originals.v[i].hash))
            return path;
    }
    return NULL;
}

bool project_needs_notice(struct project_notice *ret, const char *dir, struct mk_arena *a)
{
    const char *config = host_path(a, dir, HOST_CONFIG), *shown = target_fill("@", dir);
    const char *edited = NULL, *edited_program = NULL, *uncopied = NULL;
    struct coa_node_program program;
    MK_AUTO_BUF(options);
    struct mk_bytes text;
    size_t first;

    if (load_kept(a, config, &text, NULL) != 0 || !project_read(&program, config, text, a) ||
        !own_find_files(&first, program.words))
        return false;
    for (const char *const *word = program.words + first; *word != NULL; word++) {
        const bool is_copy = own_is_copy(a, own_directory(a, config), *word);
        const struct program_copies originals =
            is_copy ? own_originals(*word, a) : (struct program_copies){};
        const char *original = originals.n > 0 ? mk_arena_str(a, originals.v[0].path).p : NULL;

        if (edited == NULL && (edited = own_find_edit(originals, a)) != NULL)
            edited_program = original;
        if (original == NULL || !path_exists(original))
            original = mk_files_beside(a, config, mk_str_of(*word));
        if (!is_copy)
            uncopied = original;
        mk_buf_put_str(&options, target_fill(" --program @", original));
    }
    if (edited != NULL)
        *ret = (struct project_notice){
            mk_arena_printf(a, "%s has changed, and the node keeps its own copy of the earlier one",
                            edited),
            mk_arena_printf(a,
                            "propose new rules with `coalition upgrade %s %s`; apply an edit that "
                            "changes no result with `coalition host start %s%s`",
                            shown, target_fill("@", edited_program), shown, mk_buf_text(&options))};
    else if (uncopied != NULL && supervisor_holder(dir, SUPERVISOR_RUNS) > 0)
        *ret = (struct project_notice){
            mk_arena_printf(a, "the node has no copy of %s, so a restart takes up any edit of it",
                            uncopied),
            mk_arena_printf(a, "give it one with `coalition host start %s%s`", shown,
                            mk_buf_text(&options))};
    else
        return false;
    return true;
}
