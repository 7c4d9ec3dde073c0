/* against.c - `check organism --against`: will members start this program, and will clients of an
 * earlier handshake understand it? (internal/description.h) */
#include "checker.h"
#include "code.h"
#include "node_keys.h"
#include "target.h"

#include <internal/description.h>
#include <mosaik/loop.h>
#include <mosaik/text.h>

#include <dirent.h>
#include <stdlib.h>
#include <string.h>

#define AGAINST_NEUTRAL "\n# neutral-form: "

struct against {
    const struct mk_machine *machine;
    struct mk_buf warnings;
    struct mk_fault fault;
    struct mk_arena arena;
    unsigned compared;
};

/* --- a handshake ------------------------------------------------------------------------------ */

/* The calls are in a comment of the first file whose content has this type. */
static json_t *against_neutral_form(struct against *a, const json_t *handshake)
{
    const json_t *files = json_object_get(handshake, "files");
    const char *type = mk_arena_printf(&a->arena, "\ntype = \"%s\"\n",
                                       mk_machine_innermost(a->machine)->ops->name);

    for (size_t i = 0; i < json_array_size(files); i++) {
        const char *text = text_at(json_array_get(files, i), "text");
        const char *line = strstr(text, AGAINST_NEUTRAL);

        if (line != NULL && strstr(text, type) != NULL)
            return json_loads(line + strlen(AGAINST_NEUTRAL), JSON_DISABLE_EOF_CHECK, NULL);
    }
    return NULL;
}

static void against_add_calls(struct mk_buf *out, json_t *taken_form)
{
    const json_t *calls = json_object_get(taken_form, "calls");

    for (size_t i = 0; i < json_array_size(calls); i++) {
        const json_t *c = json_array_get(calls, i);
        const char *arguments = text_at(c, "arguments");

        mk_buf_printf(out, "%s\t%s\t\t\t%s\t%s\n", text_at(c, "kind"), text_at(c, "name"),
                      arguments[0] != '\0' ? arguments : "{}", text_at(c, "answer"));
    }
    json_decref(taken_form);
}

/* Handshakes of 0.4.0 have no description, but most of its facts. */
static void against_describe(struct against *a, struct mk_buf *out, const json_t *handshake,
                             const json_t *organism)
{
    const json_t *surfaces = json_object_get(organism, "surfaces");
    const char *stated = text_at(json_object_get(organism, "machine"), "layouts");

    mk_buf_put_str(out, stated[0] != '\0' ? stated : "revision\t?\n");
    if (stated[0] != '\0')
        return;
    for (size_t i = 0; i < json_array_size(surfaces); i++) {
        const json_t *s = json_array_get(surfaces, i);

        mk_buf_printf(out, "%s\t%s\t\t\t%s\t\n", text_at(s, "kind"), text_at(s, "name"),
                      text_at(s, "layout"));
    }
    against_add_calls(out, against_neutral_form(a, handshake));
    mk_buf_put_str(&a->warnings, "that handshake states no revisions or sources, so those were not "
                                 "compared; publish it again with this release\n");
}

static int against_organism(struct against *a, const json_t *handshake, const json_t *organism)
{
    struct mk_buf was = {0}, is = {0};
    unsigned revision;
    int rv;

    against_describe(a, &was, handshake, organism);
    mk_description_of(&is, a->machine, MK_REVISION_ANY);
    revision = mk_description_revision(mk_buf_str(&was));
    if (revision > mk_description_revision(mk_buf_str(&is)))
        rv = mk_fault(&a->fault, MK_ENOTSUP, "it has revision %u, which this program lacks",
                      revision);
    else
        rv = mk_description_compare(mk_buf_str(&was), mk_buf_str(&is), &a->warnings, &a->fault);
    a->compared++;
    mk_buf_done(&was);
    mk_buf_done(&is);
    return rv;
}

static int against_handshake(struct against *a, const char *path)
{
    const json_t *organisms;
    struct mk_bytes text;
    json_t *handshake;
    int rv = load_kept(&a->arena, path, &text, &a->fault);

    if (rv != 0)
        return rv;
    handshake = json_loadb((const char *)text.p, text.n, 0, NULL);
    organisms = json_object_get(handshake, "organisms");
    for (size_t i = 0; i < json_array_size(organisms) && rv == 0; i++) {
        const json_t *o = json_array_get(organisms, i);

        if (strcmp(text_at(json_object_get(o, "machine"), "name"), a->machine->ops->name) == 0)
            rv = against_organism(a, handshake, o);
    }
    json_decref(handshake);
    return rv;
}

/* --- stored data ------------------------------------------------------------------------------ */

static int against_node(struct against *a, const char *config)
{
    struct coa_node_file f;
    struct mk_env *loop;
    const char *data;
    int rv = load_node(&f, config, &a->fault);

    if (rv != 0)
        return rv;
    data = mk_files_beside(&a->arena, config, f.dir);
    if (path_exists(data)) { /* opening would create it */
        rv = store_loop_of_node(&loop, data, config, &f, &a->fault);
        if (rv == 0) {
            rv = mk_description_check_logs(loop, &a->compared, a->machine, &a->warnings, &a->fault);
            mk_loop_free(loop);
        }
    }
    coa_node_file_done(&f);
    return rv;
}

static int against_nodes_below(struct against *a, const char *dir)
{
    struct dirent **names = NULL;
    const int n = scandir(dir, &names, NULL, alphasort);
    int rv = 0;

    for (int i = 0; i < n; i++) {
        const char *config = mk_arena_printf(&a->arena, "%s/%s/node.toml", dir, names[i]->d_name);

        if (rv == 0 && names[i]->d_name[0] != '.' && path_exists(config))
            rv = against_node(a, config);
        free(names[i]);
    }
    free((void *)names);
    return rv;
}

/* --- either ----------------------------------------------------------------------------------- */

/* The members of one directory all give the same warnings. */
static void against_warn(struct against *a)
{
    const char *all = mk_buf_text(&a->warnings);

    for (struct mk_str rest = mk_buf_str(&a->warnings); rest.n > 0;) {
        const struct mk_str line = mk_str_cut(&rest, '\n');
        const char *text = mk_arena_str(&a->arena, line).p;

        if (strstr(all, text) == line.p)
            complain(STATUS_DONE, "warning: %s", text);
    }
}

int against_check(const struct coa_organism_file *f, const char *path)
{
    struct coa_start start = {.folder = ".", .member = true};
    struct against a = {0};
    struct mk_machine *m;
    int rv;

    coa_organism_start(&start, f);
    if (f->service->machine(&m, &start, &a.fault) != 0)
        return complain(STATUS_USAGE, "%s", a.fault.text);
    a.machine = m;
    if (target_has(path, "node.toml"))
        rv = against_node(&a, file_in_folder(path, "node.toml"));
    else if (target_kind_of(path) == TARGET_FILE || target_kind_of(path) == TARGET_HANDSHAKE)
        rv = against_handshake(&a, file_in_folder(path, "handshake.json"));
    else
        rv = against_nodes_below(&a, path);
    if (rv == 0 && a.compared == 0 && code_is_type(f->service->type))
        rv = mk_fault(&a.fault, MK_EINVALID,
                      "nothing was compared, because it has no stored layouts of this module's "
                      "type, and a handshake never has them; use `coalition check upgrade NODE "
                      "--program MODULE`");
    else if (rv == 0 && a.compared == 0)
        rv = mk_fault(&a.fault, MK_EINVALID,
                      "it has no organism of the type %s; name a handshake, a node's directory or "
                      "one of `up`",
                      f->service->type);
    against_warn(&a);
    m->ops->free(m);
    mk_buf_done(&a.warnings);
    mk_arena_done(&a.arena);
    return rv == 0 ? STATUS_DONE
                   : complain(rv == MK_ENOTSUP ? STATUS_CHECK : STATUS_USAGE, "%s: %s", path,
                              a.fault.text);
}

void against_warn_if_too_long(const struct coa_organism_file *f)
{
    struct coa_start start = {.folder = ".", .member = true};
    struct mk_fault warning;
    struct mk_machine *m;

    coa_organism_start(&start, f);
    if (f->service->machine(&m, &start, &warning) != 0)
        return; /* the replicas report that */
    if (mk_description_is_too_long(m, &warning))
        complain(STATUS_DONE, "warning: %s", warning.text);
    m->ops->free(m);
}
