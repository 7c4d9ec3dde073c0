/* referenced.c - see referenced.h. A path in a file is relative to that file's folder. */
#include "coalition/referenced.h"
#include "coalition/unpinned.h"

#include <coalition/service.h>
#include <mosaik/files.h>

#include <string.h>

int coa_referenced_load(struct reader *r, struct toml_place at, struct mk_str path,
                        const struct coa_organism_file **ret)
{
    const char *full = mk_files_beside(r->arena, r->file, path);
    struct coa_organism_file *f;
    struct mk_buf bytes = {0};
    struct mk_fault why = {{0}};
    int rv;

    rv = r->loader->load(r->loader, full, &bytes, &why);
    if (rv != 0) {
        mk_buf_done(&bytes);
        return coa_reader_fail(r, at,
                               "cannot read %s: %s; name an organism file relative to this one",
                               full, why.text);
    }
    f = mk_alloc(sizeof *f);
    rv = coa_organism_file_read(f, full, mk_buf_bytes(&bytes), r->loader, r->reterr);
    mk_buf_done(&bytes);
    if (rv != 0) {
        mk_free(f);
        return rv;
    }
    coa_warn_unpinned_again(r, f->warnings);
    *ret = f;
    return 0;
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
            unknown = strstr(why.text, COA_UNKNOWN_CONTENT) != NULL;
    }
    mk_buf_done(&bytes);
    return rv == MK_ENOTFOUND || unknown;
}

int coa_referenced_organism(struct reader *r, struct toml_place at, struct mk_str path,
                            bool optional, const struct coa_organism_ref *ref,
                            const struct coa_organism_file **ret)
{
    const struct coa_organism_file *f;
    struct coa_organism_ids ids;
    int rv;

    if (optional && referenced_is_out_of_reach(r, path))
        return 0;
    rv = coa_referenced_load(r, at, path, &f);
    if (rv != 0)
        return rv;
    coa_organism_file_ids(f, &ids);
    rv = referenced_check(r, at, path, &ids, &ref->stable_id, &ref->content_hash);
    if (rv != 0)
        coa_referenced_done(f);
    else
        *ret = f;
    return rv;
}

void coa_referenced_done(const struct coa_organism_file *f)
{
    if (f == NULL)
        return;
    coa_organism_file_done((struct coa_organism_file *)(uintptr_t)f);
    mk_free((void *)(uintptr_t)f);
}

int coa_referenced_lattice(struct reader *r, struct toml_place at, struct mk_str path,
                           bool optional, const struct coa_lattice_ref *ref,
                           const struct coa_lattice_file **ret)
{
    const char *full = mk_files_beside(r->arena, r->file, path);
    struct coa_lattice_file *f;
    struct coa_organism_ids ids;
    struct mk_buf bytes = {0};
    struct mk_fault why = {{0}};
    int rv = r->loader->load(r->loader, full, &bytes, &why);

    if (rv == MK_ENOTFOUND && optional) {
        mk_buf_done(&bytes);
        return 0;
    }
    *ret = f = mk_alloc(sizeof *f);
    if (rv != 0)
        rv = coa_reader_fail(r, at, "cannot read %s: %s; name a lattice file relative to this one",
                             full, why.text);
    else
        rv = coa_lattice_file_parse(f, full, mk_buf_bytes(&bytes), r->loader, r->reterr);
    mk_buf_done(&bytes);
    if (rv != 0)
        return rv;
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
