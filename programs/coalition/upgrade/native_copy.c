/* native_copy.c - copies a program into a node's directory, and tries it there (native.h). */
#include "native.h"
#include "node/host.h"
#include "project.h"
#include "self.h"
#include "target.h"

#include <internal/libc.h>
#include <internal/node_program.h>
#include <internal/os.h>
#include <mosaik/text.h>

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define COPY_OUTPUT_MAX (16u << 20)

struct program_words native_words_of_node(const char *config, struct mk_arena *a)
{
    struct mk_str *v = mk_arena_take(a, COA_PROGRAM_WORDS_MAX * sizeof *v);
    struct coa_node_program p;
    struct mk_bytes text;
    size_t n = 0;

    if (load_kept(a, config, &text, NULL) != 0 || !project_read(&p, config, text, a))
        return (struct program_words){0};
    for (; p.words[n] != NULL; n++)
        v[n] = mk_str_of(p.words[n]);
    if (n > 0)
        v[0] = mk_str_of(host_absolute(a, mk_files_beside(a, config, v[0])));
    return (struct program_words){v, n};
}

const char *const *native_argv(struct program_words command, const char *const *arguments,
                               struct mk_arena *a)
{
    const char **v = mk_arena_take(a, (command.n + 2) * sizeof *v);

    v[0] = project_python();
    for (size_t i = 0; i < command.n; i++)
        v[i + 1] = mk_arena_str(a, command.v[i]).p;
    v[command.n + 1] = NULL;
    return words_join(a, project_is_script(v[1]) ? v : v + 1, arguments);
}

/* Its errors go to the user. *ret is given: the JSON on its last line, or NULL. True: it succeeded.
 */
static bool copy_run(json_t **ret, const char *const *argv)
{
    struct mk_buf out = {0};
    struct mk_str rest, line = {0};
    char chunk[4096];
    int ends[2], error, ended = -1;
    pid_t child;

    *ret = NULL;
    if (mk_os_pipe(ends) != 0)
        return false;
    flush_output();
    project_pin_children();
    error = mk_os_spawn(&child, argv, (const int[]){MK_OS_DEV_NULL, ends[1], STDERR_FILENO});
    project_unpin_children();
    close(ends[1]);
    for (ssize_t n; error == 0 && out.n < COPY_OUTPUT_MAX &&
                    (n = mk_os_read(ends[0], chunk, sizeof chunk)) > 0;)
        mk_buf_put(&out, chunk, (size_t)n);
    close(ends[0]);
    if (error == 0)
        ended = mk_os_wait(child);
    else
        complain(STATUS_CHECK, "cannot run %s: %s", argv[0], strerror(error));
    for (rest = mk_buf_str(&out); rest.n > 0;)
        line = mk_str_cut(&rest, '\n');
    *ret = line.n > 0 ? json_loadb(line.p, line.n, JSON_ALLOW_NUL, NULL) : NULL;
    mk_buf_done(&out);
    return ended == 0;
}

json_t *native_list_source(const char *python, const char *script)
{
    json_t *names;

    if (copy_run(&names, (const char *const[]){python, script, "--list-source", NULL}) &&
        json_array_size(names) > 0)
        return names;
    json_decref(names);
    return NULL;
}

bool native_succeeds(const char *const *argv)
{
    json_t *unused;
    const bool succeeds = copy_run(&unused, argv);

    json_decref(unused);
    return succeeds;
}

/* --- copying ---------------------------------------------------------------------------------- */

static int copy_read_source(struct mk_bytes *ret, const char *script, const json_t *names,
                            struct mk_arena *a)
{
    const size_t n = json_array_size(names);
    struct program_file *v = mk_arena_take(a, n * sizeof *v);
    struct mk_fault why = {{0}};
    size_t bytes = 0;

    for (size_t i = 0; i < n; i++) {
        const char *name = json_string_value(json_array_get(names, i));

        v[i].name = mk_arena_str(a, mk_str_of(name != NULL ? name : ""));
        if (load_kept(a, mk_files_beside(a, script, v[i].name), &v[i].text, &why) != 0)
            return complain_from(STATUS_USAGE, &why, "%s", why.text);
        bytes += v[i].name.n + v[i].text.n + 2 * sizeof(uint32_t);
    }
    if (n > PROGRAM_FILES_MAX || bytes >= MK_PROPOSAL_CONTENT_MAX)
        return complain(STATUS_CHECK,
                        "%s and its modules exceed %u files or %u MiB; move some into a package "
                        "that each owner installs",
                        script, PROGRAM_FILES_MAX, MK_PROPOSAL_CONTENT_MAX >> 20);
    *ret = mk_encode_in(a, &program_source_type, &(struct program_source){v, n});
    return 0;
}

int native_gather(struct mk_bytes *ret, const char *script, struct mk_arena *a)
{
    char path[PATH_MAX];
    json_t *names;
    int status;

    if (realpath(script, path) == NULL)
        return complain(STATUS_USAGE, "%s: %s", script, strerror(errno));
    names = native_list_source(project_python(), path);
    if (names != NULL)
        status = copy_read_source(ret, path, names, a);
    else
        status = complain(STATUS_CHECK,
                          "%s does not run, so nothing was proposed; name a script that calls its "
                          "organism's main()",
                          script);
    json_decref(names);
    return status;
}

/* A file that is right is left alone, since the node may be running it. */
static int copy_store(struct program_copy *ret, const char *path, struct mk_bytes bytes,
                      struct mk_fault *reterr)
{
    const struct program_copy copy = {mk_str_of(path), mk_hash(bytes)};

    *ret = copy;
    if (program_consent_verify(program_io(), &(struct program_consent){{&copy, 1}}, NULL) == 0)
        return 0;
    return mk_files_write(program_io()->files, path, 0, bytes, reterr);
}

static const char *copy_folder(const char *config, const struct mk_id *digest, struct mk_arena *a)
{
    char dir[PATH_MAX];

    if (realpath(target_directory(config), dir) != NULL)
        config = host_path(a, dir, HOST_CONFIG);
    return host_absolute(a, program_folder(a, config, digest));
}

int native_copy_source(struct native_copy *ret, const char *config, struct mk_bytes content,
                       struct mk_arena *a, struct mk_fault *reterr)
{
    const struct mk_id digest = mk_proposal_content_of(content).hash;
    const char *folder = copy_folder(config, &digest, a);
    struct program_source source = {0};
    int rv = program_source_read(&source, content, a, reterr);
    struct program_copy *v = mk_arena_take(a, (source.n + 1) * sizeof *v);

    for (size_t i = 0; rv == 0 && i < source.n; i++)
        rv =
            copy_store(&v[i], mk_files_join(a, folder, source.v[i].name), source.v[i].text, reterr);
    if (rv == 0)
        *ret = (struct native_copy){digest, {{v, source.n}}};
    return rv;
}

int native_copy_executable(struct native_copy *ret, const char *config, const char *path,
                           struct mk_arena *a)
{
    struct program_copy *copy = mk_arena_take(a, sizeof *copy);
    struct mk_fault why = {{0}};
    struct mk_buf file = {0};
    int rv = mk_files_read(program_io()->files, &file, path, 0, PROGRAM_BYTES_MAX, &why);
    const struct mk_id digest = mk_hash(mk_buf_bytes(&file));
    const char *to = host_path(a, copy_folder(config, &digest, a), mk_file_name(path));

    if (rv == 0)
        rv = copy_store(copy, to, mk_buf_bytes(&file), &why);
    if (rv == 0 && chmod(to, 0700) != 0)
        rv = mk_fault(&why, MK_EIO, "%s: %s", to, strerror(errno));
    if (rv == 0)
        *ret = (struct native_copy){digest, {{copy, 1}}};
    mk_buf_done(&file);
    return complain_of(rv, &why);
}

/* --- trying ----------------------------------------------------------------------------------- */

int native_try(struct native_copy *io, struct host_owner *o)
{
    struct mk_arena *a = &o->arena;
    const char *const arguments[] = {"check", "upgrade", target_directory(o->site.config), "--json",
                                     NULL};
    struct mk_fault why = {{0}};
    struct program_words command;

    if (program_command(&command, native_words_of_node(o->site.config, a),
                        io->consent.copies.v[0].path, a, &why) != 0)
        return complain_from(STATUS_CHECK, &why, "%s", why.text);
    if (!copy_run(&io->report, native_argv(command, arguments, a)) || !flag_at(io->report, "ok"))
        return complain(STATUS_CHECK, "the program fails `check upgrade` on your node's data, so "
                                      "nothing was stored, and your node keeps its program");
    if (json_object_get(io->report, "source") == NULL)
        return complain(STATUS_CHECK, "the program was built with an earlier release of coalition, "
                                      "which has no such proposals; build it with this one");
    io->source = text_at(io->report, "source");
    return 0;
}

unsigned native_revision_of(const struct native_copy *c, const char *component)
{
    const json_t *all = json_object_get(c->report, "upgrades");
    unsigned revision = 0;

    for (size_t i = 0; i < json_array_size(all); i++) {
        if (strcmp(text_at(json_array_get(all, i), "component"), component) == 0)
            revision = (unsigned)number_of(json_array_get(all, i), "revision");
    }
    return revision;
}
