/* exposure.c - see exposure.h. */
#include "host/exposure.h"
#include "host/present.h"
#include "known_services.h"

#include <coalition/modules.h>
#include <internal/choices.h>
#include <internal/cleanup.h>
#include <mosaik/files.h>
#include <mosaik/http_guard.h>

const char *exposure_address(const struct coa_node_file *f)
{
    for (size_t i = 0; i < f->n_addresses; i++) {
        if (!mk_http_is_loopback(f->addresses[i]))
            return f->addresses[i].p;
    }
    return f->listen.p;
}

static const char *exposure_mark(const char *config, const struct coa_node_file *f,
                                 struct mk_arena *a)
{
    return mk_files_join(a, mk_files_beside(a, config, f->dir), MK_STR(EXPOSURE_MARK));
}

bool exposure_is_marked(struct host_io *io, const char *config, const struct coa_node_file *f)
{
    MK_AUTO_ARENA(a);

    return io_has(io, exposure_mark(config, f, &a));
}

static int exposure_check_component(const struct present_component *c, bool has_relied,
                                    bool is_newcomer, struct mk_fault *reterr)
{
    enum coa_module_kind kind = 0;
    const struct coa_chooser chooser =
        c->organism != NULL || coa_module_kind_of(&kind, mk_str_of(c->name)) == 0
            ? coa_chooser_of(c->organism, c->opened, kind, coa_known_services())
            : coa_chooser_of_issuer(c->opened);
    /* A newcomer would open a committee whose hosts are all on loopback. A replica of any other
     * committee shows only what its hosts do. */
    const bool is_opened = coa_choices_are_local(&chooser, NULL) ? has_relied || is_newcomer
                                                                 : has_relied && !c->replica;
    struct mk_fault why;

    if (!is_opened || coa_choices_check_access(&chooser, &why) == 0)
        return 0;
    return mk_fault_from(reterr, MK_EINVALID, &why,
                         "%s has run only on loopback, and at another address %s. `coalition "
                         "rotate` changes `acl`, and `public` goes into %s",
                         c->name, why.text, c->file);
}

int exposure_check(struct host_io *io, const char *config, struct mk_fault *reterr)
{
    MK_AUTO(present_done) struct present p = {};

    if (present_load(io, &p, config, NULL) != 0 && p.n == 0)
        return 0; /* such a node runs nothing, and its start says why */
    if (!exposure_is_marked(io, config, &p.generations.node))
        return 0;
    for (size_t i = 0; i < p.n; i++)
        MK_TRY(exposure_check_component(&p.v[i], true, false, reterr));
    return 0;
}

int exposure_start(struct host_io *io, const char *config, const struct coa_node_file *f,
                   bool is_newcomer, struct mk_fault *reterr)
{
    MK_AUTO(present_done) struct present p = {};
    MK_AUTO_ARENA(a);
    const char *mark = exposure_mark(config, f, &a);
    const bool has_relied = io_has(io, mark);
    struct mk_fault why;
    bool knows_all;

    if (mk_http_is_loopback(mk_str_of(exposure_address(f)))) {
        /* A full disk must not keep a node from serving what it has. */
        if (!has_relied && mk_files_write(io->files, mark, 0, MK_BYTES("", 0), &why) != 0)
            io_log_warning(io, "access", "run `coalition doctor` before you change `listen`",
                           why.text);
        return 0;
    }
    if (!has_relied && !is_newcomer)
        return 0;
    knows_all = present_load(io, &p, config, NULL) == 0;
    for (size_t i = 0; i < p.n; i++)
        MK_TRY(exposure_check_component(&p.v[i], has_relied, is_newcomer, reterr));
    if (has_relied && knows_all)
        mk_files_remove(io->files, mark, 0);
    return 0;
}
