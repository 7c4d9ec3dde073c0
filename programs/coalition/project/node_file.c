/* node_file.c - writes the key `program` of node files (project.h). */
#include "known_services.h"
#include "present.h"
#include "project.h"
#include "self.h"
#include "target.h"
#include "toml_out.h"

#include <internal/cleanup.h>
#include <internal/code_key.h>
#include <internal/node_program.h>
#include <mosaik/text.h>

#include <errno.h>

bool project_read(struct coa_node_program *ret, const char *config, struct mk_bytes text,
                  struct mk_arena *a)
{
    if (!coa_node_program_read(ret, text, a))
        return false;
    for (const char **word = ret->words; *word != NULL; word++)
        *word = project_locate(a, config, *word);
    return true;
}

static void node_put_words(struct mk_buf *out, const char *const *words, size_t n)
{
    for (size_t i = 0; i < n; i++)
        coa_toml_put(out, "%s\"%s\"", i == 0 ? "program = [" : ", ", words[i]);
    mk_buf_put_str(out, "]\n");
}

int project_put_program(struct mk_buf *out, const char *config)
{
    const char *const *words;

    if (*coa_added_services() == NULL)
        return 0;
    MK_TRY(project_copy_and_try(&words, config));
    node_put_words(out, words, words_count(words));
    return 0;
}

const char *project_of_node(struct mk_arena *a, const char *config)
{
    struct coa_node_program program;
    struct mk_buf out = {0};
    struct mk_bytes text;
    const char *file;

    if (*coa_added_services() != NULL || load_kept(a, config, &text, NULL) != 0 ||
        !project_read(&program, config, text, a) || program.words[0] == NULL)
        return NULL;
    file = mk_files_beside(a, config, mk_str_of(program.words[0]));
    mk_buf_printf(&out, "%s%s", file[0] == '/' ? "" : "./", target_fill("@", file));
    for (size_t i = 1; program.words[i] != NULL; i++)
        mk_buf_put_str(&out, target_fill(" @", program.words[i]));
    return mk_arena_keep(a, &out).p;
}

static bool node_is_gone(const char *path)
{
    return !path_exists(path) && errno == ENOENT;
}

const char *project_missing(struct mk_arena *a, const char *config)
{
    struct coa_node_program program;
    struct mk_bytes text;
    const char *file;

    if (*coa_added_services() != NULL || load_kept(a, config, &text, NULL) != 0 ||
        !project_read(&program, config, text, a) || program.words[0] == NULL)
        return NULL;
    file = mk_files_beside(a, config, mk_str_of(program.words[0]));
    for (const char **word = program.words + 1;
         !node_is_gone(file) && *word != NULL && project_is_script(*word); word++)
        file = *word;
    if (!node_is_gone(file))
        return NULL;
    return mk_arena_printf(
        a,
        "cannot run %s, the node's program: it was moved or deleted; put it "
        "back, or name its new path with `coalition host start %s --program NEW`%s",
        file, target_fill("@", target_directory(config)),
        words_count(program.words) > 2 && project_is_script(program.words[2])
            ? ", and repeat --program for its other scripts"
            : "");
}

/** out, which is taken, has what comes before the remaining lines. */
static void node_drop_lines(struct mk_buf *io_text, struct mk_buf out, unsigned first,
                            unsigned last)
{
    struct mk_str rest = mk_bytes_str(mk_without_bom(mk_buf_bytes(io_text)));

    for (unsigned number = 1; rest.n > 0; number++) {
        const struct mk_str line = mk_str_cut(&rest, '\n');

        if (number < first || number > last)
            mk_buf_printf(&out, "%.*s\n", (int)line.n, line.p);
    }
    mk_buf_done(io_text);
    *io_text = out;
}

/* The new line comes first, so an old key that survived would be a duplicate, and an error. */
static void node_replace_program(struct mk_buf *io_text, const struct coa_node_program *old)
{
    struct mk_buf out = {0};

    node_put_words(&out, self_command(), words_count(self_command()));
    node_drop_lines(io_text, out, old->first_line, old->last_line);
}

static bool node_names(const struct coa_node_program *p, const char *const *words)
{
    bool same = words_count(words) == words_count(p->words);

    for (size_t i = 0; same && words[i] != NULL; i++)
        same = mk_str_is(mk_str_of(words[i]), p->words[i]);
    return same;
}

bool project_is_self(const struct coa_node_program *p)
{
    return node_names(p, self_command());
}

static struct mk_bytes node_without(struct mk_bytes text, const struct coa_node_program *p,
                                    struct mk_arena *a)
{
    struct mk_buf rest = {};

    mk_buf_put(&rest, text.p, text.n);
    node_drop_lines(&rest, (struct mk_buf){}, p->first_line, p->last_line);
    return mk_arena_keep_bytes(a, &rest);
}

/* A project around the working directory may have chosen this program, and not the user. */
bool project_replaces_settings(struct mk_bytes old, struct mk_bytes text)
{
    struct coa_node_program was, is;
    MK_AUTO_ARENA(a);

    if (*coa_added_services() != NULL && coa_node_program_read(&was, old, &a) &&
        coa_node_program_read(&is, text, &a) && (project_was_named() || project_is_self(&was)))
        return !mk_bytes_eq(node_without(old, &was, &a), node_without(text, &is, &a));
    return !mk_bytes_eq(old, text);
}

/** What some organisms have to do with this program's own services. */
struct node_needs {
    bool program;   /* one of them is such a service */
    bool module;    /* one is a WebAssembly module */
    bool same_type; /* and has the type of such a service */
};

static void node_add_need(struct node_needs *io, const struct coa_organism_file *f)
{
    struct coa_code code;

    if (f != NULL && coa_code_of(&code, f->config.content)) {
        io->module = true;
        io->same_type |= coa_service_of(coa_added_services(), code.type) != NULL;
    } else if (f != NULL && f->service != NULL) {
        io->program |= coa_service_of(coa_added_services(), mk_str_of(f->service->type)) != NULL;
    }
}

static void node_add_needs(struct node_needs *io, const char *path)
{
    struct coa_coalition_file f = {0};

    if (coa_file_open(&f, path, disk_loader(), NULL) == 0) {
        node_add_need(io, f.alone);
        for (size_t i = 0; f.organisms != NULL && i < f.config.organisms.n; i++)
            node_add_need(io, f.organisms[i].organism);
    }
    coa_coalition_file_done(&f);
}

/* Without a file, a program of another type may be for an organism that a rotation will add. */
int project_check_needed(const char *dir, const char *file)
{
    struct node_needs needs = {0};
    struct present p;

    if (!project_was_named() || *coa_added_services() == NULL)
        return 0;
    if (file != NULL)
        node_add_needs(&needs, file);
    (void)present_read(&p, dir, NULL); /* a new host has no node file yet */
    for (size_t i = 0; i < p.n; i++) {
        if (p.v[i].kind == NULL)
            node_add_needs(&needs, p.v[i].file);
    }
    present_done(&p);
    if (needs.program || !(file != NULL ? needs.module : needs.same_type))
        return 0;
    return complain(
        STATUS_USAGE,
        "no organism here needs this program, so nothing was changed; for a WebAssembly "
        "module, give --program the .wasm file that `coalition build` wrote");
}

static int node_check_types(const char *config)
{
    MK_AUTO(present_done) struct present p = {};
    struct mk_fault why = {};
    const char *lacking = NULL;

    if (mk_cause_of(present_read(&p, config, &why), &why) == MK_CAUSE_UNKNOWN_CONTENT)
        lacking = why.text;
    for (const struct present_component *c = p.v; c < p.v + p.n; c++) {
        if (!c->replica && c->organism != NULL && c->organism->published != NULL &&
            !coa_code_of(NULL, c->organism->config.content))
            lacking = c->name;
    }
    return lacking == NULL
               ? 0
               : complain(STATUS_USAGE,
                          "this program lacks an organism of the node, so the node keeps the one "
                          "that it has; give --program for each script that it needs: %s",
                          lacking);
}

static int node_install(const char *config, bool checks)
{
    struct coa_node_program p;
    const char *const *words;
    struct mk_bytes text;
    MK_AUTO_ARENA(a);

    /* The node reports a file that it cannot read. */
    if (*coa_added_services() == NULL || load_kept(&a, config, &text, NULL) != 0 ||
        !coa_node_program_read(&p, text, &a))
        return 0;
    MK_TRY(project_copy(&words, config));
    if (!node_names(&p, words)) {
        if (checks) {
            MK_TRY(node_check_types(config));
            MK_TRY(project_copy_and_try(&words, config));
        }
        MK_TRY(project_set_program(config, words, words_count(words)));
    }
    if (load_kept(&a, config, &text, NULL) == 0 && project_read(&p, config, text, &a))
        project_record_node(target_directory(config), p.words);
    return 0;
}

int project_install(const char *config)
{
    return node_install(config, /* checks= */ true);
}

int project_install_first(const char *config)
{
    return node_install(config, /* checks= */ false);
}

int project_update_node_file(const char *path)
{
    struct coa_node_program old;
    struct mk_arena a = {0};
    struct mk_buf text = {0};
    int status = 0;

    if (*coa_added_services() != NULL && read_file(path, &text, NULL) == 0 &&
        coa_node_program_read(&old, mk_buf_bytes(&text), &a) && !project_is_self(&old)) {
        node_replace_program(&text, &old);
        status = save_file(path, mk_buf_bytes(&text), 0600);
    }
    mk_buf_done(&text);
    mk_arena_done(&a);
    return status;
}

int project_set_program(const char *path, const char *const *words, size_t n)
{
    struct coa_node_program old;
    struct mk_arena a = {0};
    struct mk_buf text = {0}, line = {0};
    int status;

    if (read_file(path, &text, NULL) == 0 && coa_node_program_read(&old, mk_buf_bytes(&text), &a)) {
        node_put_words(&line, words, n);
        node_drop_lines(&text, line, old.first_line, old.last_line);
        status = save_file(path, mk_buf_bytes(&text), 0600);
    } else {
        status = complain(STATUS_CHECK, "%s is not a valid node file; correct it", path);
    }
    mk_buf_done(&text);
    mk_arena_done(&a);
    return status;
}

static int node_drop_engine(struct mk_buf *io_text, const char *path, struct mk_arena *a,
                            struct mk_fault *reterr)
{
    struct coa_node_program p;

    if (!coa_node_program_read(&p, mk_buf_bytes(io_text), a) || p.engine == NULL)
        return 0;
    node_drop_lines(io_text, (struct mk_buf){0}, p.engine_first_line, p.engine_last_line);
    if (!coa_node_program_read(&p, mk_buf_bytes(io_text), a) || p.engine != NULL)
        return mk_fault(reterr, MK_EINVALID, "%s has a key `wasmtime` that cannot be removed",
                        path);
    complain(STATUS_DONE,
             "warning: %s: the key `wasmtime` is left out, because a backup may not "
             "choose a library; add it again if the node needs it",
             path);
    return 0;
}

int project_adopt_node_file(struct mk_buf *io_text, const char *path, struct mk_fault *reterr)
{
    struct coa_node_program old;
    struct mk_arena a = {0};
    const bool names_one =
        coa_node_program_read(&old, mk_buf_bytes(io_text), &a) && old.words[0] != NULL;
    int rv = 0;

    if (names_one && *coa_added_services() == NULL)
        rv = mk_fault(reterr, MK_EINVALID,
                      "%s needs an organism's program, which a backup may not choose; name one "
                      "that you trust with --program",
                      path);
    else if (names_one && !project_is_self(&old))
        node_replace_program(io_text, &old);
    if (rv == 0)
        rv = node_drop_engine(io_text, path, &a, reterr);
    mk_arena_done(&a);
    return rv;
}
