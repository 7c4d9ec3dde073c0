/* up_lattices.c - the lattices that a coalition file names by `config`. Their organisms run like
 * those of --with, and DIR gets a lattice file for each. */
#include "host/emit.h"
#include "up.h"
#include "toml_out.h"

#include <mosaik/text.h>

#include <inttypes.h>

static const struct coa_lattice_file *lattices_at(const struct up *u, size_t i)
{
    return u->file.lattices != NULL ? u->file.lattices[i].lattice : NULL;
}

static int lattices_add(struct up *u, const struct coa_lattice_file *l, const char *path)
{
    int status = 0;

    for (unsigned i = 0; status == 0 && i < COA_LATTICE_ORGANISMS; i++)
        status = up_add_organism(u, mk_files_beside(&u->arena, path, l->paths[i]));
    return status;
}

int up_collect_lattices(struct up *u)
{
    int status = u->file.lattice != NULL ? lattices_add(u, u->file.lattice, u->in.file) : 0;

    for (size_t i = 0; status == 0 && i < u->file.config.lattices.n; i++) {
        if (u->file.lattices != NULL && u->file.lattices[i].unreadable.p != NULL)
            status = complain(STATUS_USAGE, "%s", u->file.lattices[i].unreadable.p);
        else if (lattices_at(u, i) != NULL)
            status =
                lattices_add(u, lattices_at(u, i),
                             mk_files_beside(&u->arena, u->in.file, u->file.lattices[i].config));
    }
    return status;
}

static int lattices_write(struct up *u, const struct coa_lattice_file *l, const char *file_name)
{
    struct mk_buf b = {0};

    coa_toml_head(&b, "lattice", l->config.name, NULL);
    coa_toml_put(&b, "chain_id = %" PRIu64 "\n", l->config.chain_id);
    for (unsigned i = 0; i < COA_LATTICE_ORGANISMS; i++) {
        const struct mk_id stable_id = coa_organism_stable_id(&l->organisms[i]->config);

        coa_toml_put(&b, "%s = \"%s\"\n", COA_LATTICE_ORGANISM_NAMES[i],
                     up_part_of(u, &stable_id)->file_name);
    }
    return up_put_file(up_below(u, file_name), &b);
}

int up_write_lattices(struct up *u, struct emit_coalition *io)
{
    const size_t n = u->file.config.lattices.n;
    struct emit_component *v = mk_arena_take(&u->arena, (n + 1) * sizeof *v);
    int status = 0;

    io->lattices = v;
    for (size_t i = 0; status == 0 && i < n; i++) {
        v[i].operator_ = io->operator_;
        if (lattices_at(u, i) == NULL)
            continue;
        v[i].config = mk_arena_printf(&u->arena, "lattice-%zu.toml", i + 1);
        status = lattices_write(u, lattices_at(u, i), v[i].config);
    }
    return status;
}
