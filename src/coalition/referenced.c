/* referenced.c - see referenced.h. A path in a file is relative to that file's folder. */
#include "coalition/referenced.h"
#include "coalition/neutral.h"
#include "coalition/unpinned.h"

#include <coalition/service.h>
#include <mosaik/files.h>
#include <internal/cause.h>

/** A file that exists but cannot be parsed disables its member, and leaves the others usable. */
static int referenced_disable(struct reader *r, struct toml_place at, struct mk_str role,
                              const struct mk_fault *why, struct coa_notes *io)
{
    io->unreadable = mk_arena_str(r->arena, mk_str_of(why->text));
    io->unreadable_cause = mk_fault_cause(why);
    coa_reader_warn(r, at, "%s is disabled, because its config cannot be read: %s", role.p,
                    why->text);
    return 0;
}

/** If the file exists but cannot be parsed, *ret is NULL and ret_why has the reason. */
static int referenced_try(struct reader *r, struct toml_place at, struct mk_str path,
                          const struct coa_organism_file **ret, struct mk_fault *ret_why)
{
    const char *full = mk_files_beside(r->arena, r->file, path);
    struct coa_organism_file *f = mk_alloc(sizeof *f);
    struct mk_buf bytes = {0};
    struct mk_fault why = {{0}};
    int rv = r->loader->load(r->loader, full, &bytes, &why);

    *ret = NULL;
    if (rv != 0)
        rv =
            coa_reader_fail(r, at, "cannot read %s: %s; name an organism file relative to this one",
                            full, why.text);
    if (rv == 0 && coa_organism_file_read(f, full, mk_buf_bytes(&bytes), r->loader, ret_why) == 0) {
        coa_warn_unpinned_again(r, f->warnings);
        *ret = f;
    } else {
        mk_free(f);
    }
    mk_buf_done(&bytes);
    return rv;
}

int coa_referenced_load(struct reader *r, struct toml_place at, struct mk_str path,
                        const struct coa_organism_file **ret)
{
    const int rv = referenced_try(r, at, path, ret, r->reterr);

    return rv == 0 && *ret == NULL ? MK_EMALFORMED : rv;
}

static int referenced_check(struct reader *r, struct toml_place at, struct mk_str path,
                            const struct coa_organism_ids *ids, const struct mk_id *stable_id,
                            const struct mk_opt_id *pin)
{
    if (!mk_id_eq(&ids->stable_id, stable_id))
        return coa_reader_fail(r, at, "%s has a different stable id than this entry; it is %s",
                               path.p, MK_HEX(&ids->stable_id));
    if (pin->some && !mk_id_eq(&ids->content_hash, &pin->v))
        return coa_reader_fail(r, at,
                               "%s has a different content hash than this entry pins; it is %s",
                               path.p, MK_HEX(&ids->content_hash));
    return 0;
}

/** Is the file absent, or of a service that this program was built without? */
static bool referenced_is_out_of_reach(struct reader *r, struct mk_str path)
{
    const char *full = mk_files_beside(r->arena, r->file, path);
    struct coa_organism_file f;
    struct mk_buf bytes = {0};
    struct mk_fault why = {{0}};
    const int rv = r->loader->load(r->loader, full, &bytes, &why);
    bool unknown = false;

    if (rv == 0 && r->loader->load != coa_service_load) {
        if (coa_organism_file_read(&f, full, mk_buf_bytes(&bytes), r->loader, &why) == 0)
            coa_organism_file_done(&f);
        else
            unknown = mk_fault_cause(&why) == MK_CAUSE_UNKNOWN_CONTENT;
    }
    mk_buf_done(&bytes);
    return rv == MK_ENOTFOUND || unknown;
}

/** The file of a disabled member, if it states what the coalition's pins cover of it; else NULL. */
static const struct coa_organism_file *referenced_for_pins(struct reader *r, struct mk_str path)
{
    const char *full = mk_files_beside(r->arena, r->file, path);
    struct coa_organism_file *f = mk_alloc(sizeof *f);
    struct mk_buf bytes = {0};
    struct mk_fault why = {{0}};

    if (r->loader->load(r->loader, full, &bytes, &why) != 0 ||
        coa_organism_file_read_for_pins(f, full, mk_buf_bytes(&bytes), r->loader, &why) != 0) {
        mk_free(f);
        f = NULL;
    }
    mk_buf_done(&bytes);
    return f;
}

int coa_referenced_organism(struct reader *r, struct toml_place at,
                            const struct coa_organism_ref *ref, struct coa_notes *io)
{
    const struct mk_str path = io->config;
    const struct coa_organism_file *f;
    struct coa_organism_ids ids;
    struct mk_fault why = {{0}};
    int rv;

    if (io->config_optional && referenced_is_out_of_reach(r, path))
        return 0;
    rv = referenced_try(r, at, path, &f, &why);
    if (rv != 0)
        return rv;
    if (f == NULL) {
        io->organism = referenced_for_pins(r, path);
        return referenced_disable(r, at, ref->role, &why, io);
    }
    coa_organism_file_ids(f, &ids);
    rv = referenced_check(r, at, path, &ids, &ref->stable_id, &ref->content_hash);
    if (rv != 0)
        coa_referenced_done(f);
    else
        io->organism = f;
    return rv;
}

void coa_referenced_done(const struct coa_organism_file *f)
{
    if (f == NULL)
        return;
    coa_organism_file_done((struct coa_organism_file *)(uintptr_t)f);
    mk_free((void *)(uintptr_t)f);
}

int coa_referenced_lattice(struct reader *r, struct toml_place at,
                           const struct coa_lattice_ref *ref, struct coa_notes *io)
{
    const struct mk_str path = io->config;
    const char *full = mk_files_beside(r->arena, r->file, path);
    struct coa_lattice_file *f;
    struct coa_organism_ids ids;
    struct mk_buf bytes = {0};
    struct mk_fault why = {{0}};
    int rv = r->loader->load(r->loader, full, &bytes, &why);

    if (rv != 0) {
        mk_buf_done(&bytes);
        if (rv == MK_ENOTFOUND && io->config_optional)
            return 0;
        return coa_reader_fail(
            r, at, "cannot read %s: %s; name a lattice file relative to this one", full, why.text);
    }
    f = mk_alloc(sizeof *f);
    rv = coa_lattice_file_parse(f, full, mk_buf_bytes(&bytes), r->loader, &why);
    mk_buf_done(&bytes);
    if (rv != 0) {
        coa_referenced_lattice_done(f);
        return referenced_disable(r, at, ref->name, &why, io);
    }
    io->lattice = f;
    coa_warn_unpinned_again(r, f->warnings);
    ids = (struct coa_organism_ids){coa_lattice_stable_id(&f->config),
                                    .content_hash = coa_lattice_id(&f->config)};
    return referenced_check(r, at, path, &ids, &ref->stable_id, &ref->content_hash);
}

void coa_referenced_lattice_done(const struct coa_lattice_file *f)
{
    if (f == NULL)
        return;
    coa_lattice_file_done((struct coa_lattice_file *)(uintptr_t)f);
    mk_free((void *)(uintptr_t)f);
}
