/* against.c - `check organism --against`: will members start this program, and will clients of an
 * earlier handshake understand it? (internal/description.h) */
#include "checker.h"
#include "code.h"
#include "node_keys.h"
#include "target.h"

#include <coalition/bind.h>
#include <internal/description.h>
#include <mosaik/loop.h>
#include <mosaik/text.h>

#include <dirent.h>
#include <stdlib.h>
#include <string.h>

#define AGAINST_NEUTRAL "\n# neutral-form: "

struct against {
    const struct coa_service *service;
    const struct mk_machine *machine;
    struct mk_buf warnings;
    struct mk_fault fault;
    struct mk_arena arena;
    unsigned compared;
    bool is_named; /* by a file, which need not state its layouts */
};

/* --- a handshake ------------------------------------------------------------------------------ */

/* Of an organism file's text, if its content has this program's type; given. */
static json_t *against_neutral_form(struct against *a, const char *text)
{
    const char *type = mk_arena_printf(&a->arena, "\ntype = \"%s\"\n",
                                       mk_machine_innermost(a->machine)->ops->name);
    const char *line = strstr(text, AGAINST_NEUTRAL);

    if (line == NULL || strstr(text, type) == NULL)
        return NULL;
    return json_loads(line + strlen(AGAINST_NEUTRAL), JSON_DISABLE_EOF_CHECK, NULL);
}

static const char *against_layout(const json_t *o, const char *grown, const char *first)
{
    return text_at(o, json_object_get(o, grown) != NULL ? grown : first);
}

/* An organism file, and a handshake of 0.4.0, have no description, but most of its facts. */
static void against_describe(struct against *a, struct mk_buf *out, const json_t *surfaces,
                             const json_t *calls)
{
    mk_buf_put_str(out, "revision\t?\n");
    for (size_t i = 0; i < json_array_size(surfaces); i++) {
        const json_t *s = json_array_get(surfaces, i);

        mk_buf_printf(out, "%s\t%s\t\t\t%s\t\n", text_at(s, "kind"), text_at(s, "name"),
                      against_layout(s, "grown", "layout"));
    }
    for (size_t i = 0; i < json_array_size(calls); i++) {
        const json_t *c = json_array_get(calls, i);
        const char *arguments = against_layout(c, "grown_arguments", "arguments");

        mk_buf_printf(out, "%s\t%s\t\t\t%s\t%s\n", text_at(c, "kind"), text_at(c, "name"),
                      arguments[0] != '\0' ? arguments : "{}",
                      against_layout(c, "grown_answer", "answer"));
    }
    mk_buf_put_str(&a->warnings, "that file states no revisions or sources, so those were not "
                                 "compared; a handshake of this release has them\n");
}

static int against_description(struct against *a, struct mk_str was)
{
    const unsigned revision = mk_description_revision(was);
    struct mk_buf is = {0};
    int rv;

    mk_description_of(&is, a->machine, MK_REVISION_ANY);
    if (revision > mk_description_revision(mk_buf_str(&is)))
        rv = mk_fault(&a->fault, MK_ENOTSUP, "it has revision %u, which this program lacks",
                      revision);
    else
        rv = mk_description_compare(was, mk_buf_str(&is), &a->warnings, &a->fault);
    a->compared++;
    mk_buf_done(&is);
    return rv;
}

static int against_organism(struct against *a, const json_t *handshake, const json_t *organism)
{
    const json_t *machine = json_object_get(organism, "machine");
    const json_t *files = json_object_get(handshake, "files");
    struct mk_buf was = {0};
    json_t *form = NULL;
    int rv;

    if (strcmp(text_at(machine, "name"), a->machine->ops->name) != 0)
        return 0;
    if (text_at(machine, "layouts")[0] != '\0')
        return against_description(a, mk_str_of(text_at(machine, "layouts")));
    for (size_t i = 0; i < json_array_size(files) && form == NULL; i++)
        form = against_neutral_form(a, text_at(json_array_get(files, i), "text"));
    against_describe(a, &was, json_object_get(organism, "surfaces"),
                     json_object_get(form, "calls"));
    rv = against_description(a, mk_buf_str(&was));
    json_decref(form);
    mk_buf_done(&was);
    return rv;
}

/* That of a single organism has its facts at the top. */
static int against_handshake(struct against *a, const json_t *handshake)
{
    const json_t *organisms = json_object_get(handshake, "organisms");
    int rv = against_organism(a, handshake, handshake);

    for (size_t i = 0; i < json_array_size(organisms) && rv == 0; i++)
        rv = against_organism(a, handshake, json_array_get(organisms, i));
    return rv;
}

/* --- an organism or coalition file ------------------------------------------------------------ */

static int against_organism_file(struct against *a, const struct coa_organism_file *f)
{
    const char *text = mk_arena_str(&a->arena, mk_bytes_str(f->text)).p;
    const char *line = strstr(text, AGAINST_NEUTRAL);
    struct mk_buf was = {0};
    json_t *form;
    int rv;

    if (f->service != a->service)
        return 0;
    a->is_named = true;
    if (line == NULL)
        return 0;
    form = json_loads(line + strlen(AGAINST_NEUTRAL), JSON_DISABLE_EOF_CHECK, NULL);
    against_describe(a, &was, json_object_get(form, "surfaces"), json_object_get(form, "calls"));
    rv = form != NULL ? against_description(a, mk_buf_str(&was))
                      : mk_fault(&a->fault, MK_EMALFORMED, "its neutral form is damaged");
    json_decref(form);
    mk_buf_done(&was);
    return rv;
}

static int against_toml(struct against *a, const char *path)
{
    struct coa_coalition_file f;
    int rv = coa_file_open(&f, path, disk_loader(), &a->fault);

    if (rv != 0)
        return rv;
    for (size_t i = 0; f.organisms != NULL && i < f.config.organisms.n && rv == 0; i++) {
        if (f.organisms[i].organism != NULL)
            rv = against_organism_file(a, f.organisms[i].organism);
    }
    coa_coalition_file_done(&f);
    return rv;
}

/* --- stored data ------------------------------------------------------------------------------ */

static int against_data(struct against *a, const char *data)
{
    struct mk_env *loop;
    int rv = mk_loop_open(&loop, data, &a->fault);

    if (rv == 0) {
        rv = mk_description_check_logs(loop, &a->compared, a->machine, &a->warnings, &a->fault);
        mk_loop_free(loop);
    }
    return rv;
}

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

/* --- any of them ------------------------------------------------------------------------------ */

static int against_file(struct against *a, const char *path)
{
    struct coa_node_file node = {0};
    struct mk_bytes text;
    json_t *handshake;
    int rv = load_kept(&a->arena, path, &text, &a->fault);

    if (rv != 0)
        return rv;
    handshake = json_loadb((const char *)text.p, text.n, 0, NULL);
    if (handshake != NULL)
        rv = against_handshake(a, handshake);
    else
        rv = load_node(&node, path, NULL) == 0 ? against_node(a, path) : against_toml(a, path);
    coa_node_file_done(&node);
    json_decref(handshake);
    return rv;
}

static int against_path(struct against *a, const char *path)
{
    const enum target_kind kind = target_kind_of(path);
    int rv;

    if (kind == TARGET_BACKUP)
        return target_has(path, "data") ? against_data(a, file_in_folder(path, "data"))
                                        : against_nodes_below(a, file_in_folder(path, "files"));
    if (kind == TARGET_DATA)
        return against_data(a, path);
    if (kind == TARGET_FILE || kind == TARGET_HANDSHAKE)
        return against_file(a, file_in_folder(path, "handshake.json"));
    rv = target_has(path, "node.toml") ? against_node(a, file_in_folder(path, "node.toml"))
                                       : against_nodes_below(a, path);
    if (rv == 0 && a->compared == 0 && strcmp(target_file(path), path) != 0)
        rv = against_file(a, target_file(path));
    return rv;
}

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
    struct against a = {f->service};
    struct mk_machine *m;
    int rv;

    coa_organism_start(&start, f);
    if (f->service->machine(&m, &start, &a.fault) != 0)
        return complain_from(STATUS_USAGE, &a.fault, "%s", a.fault.text);
    a.machine = m;
    rv = against_path(&a, path);
    if (rv == 0 && a.compared == 0 && code_is_type(f->service->type))
        rv = mk_fault(&a.fault, MK_EINVALID,
                      "nothing was compared, because it has no stored layouts of this module's "
                      "type, and a handshake never has them; use `coalition check upgrade NODE "
                      "--program MODULE`");
    else if (rv == 0 && a.compared == 0 && a.is_named)
        rv = mk_fault(&a.fault, MK_EINVALID,
                      "it names the organism, but states none of its layouts; name its handshake, "
                      "or the directory of a node that has run it");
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
                   : complain_from(rv == MK_ENOTSUP ? STATUS_CHECK : STATUS_USAGE, &a.fault,
                                   "%s: %s", path, a.fault.text);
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
        complain_from(STATUS_DONE, &warning, "warning: %s", warning.text);
    m->ops->free(m);
}
