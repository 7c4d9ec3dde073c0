/* plan_files.c - a plan as the files that `coalition up` and `coalition node` run (plan.h). */
#include "lattice/plan.h"
#include "disk.h"
#include "toml_out.h"

#include <mosaik/files.h>
#include <mosaik/text.h>

#include <inttypes.h>

void lattice_plan_print(const struct lattice_plan *p, struct mk_buf *out, enum lattice_organism o)
{
    const struct coa_form form = lattice_content_form(o);

    coa_toml_head(out, "organism", p->configs[o].name, &p->operator_.peer);
    coa_toml_loopback(out, "committee", p->peers, LATTICE_PLAN_MEMBERS, p->port);
    coa_toml_content(out, COA_LATTICE_ORGANISM_NAMES[o], &form, p->contents[o]);
}

static void files_save_keys(struct coa_disk_writer *w, struct lattice_plan *p, const char *role,
                            const struct mk_key *keys, unsigned n)
{
    for (unsigned i = 0; i < n; i++)
        coa_disk_save_key(w, &keys[i], mk_arena_printf(&p->arena, "seats/%s-%u.key", role, i + 1));
}

static void files_save_organism(struct coa_disk_writer *w, struct lattice_plan *p,
                                enum lattice_organism o)
{
    const char *name = COA_LATTICE_ORGANISM_NAMES[o];

    for (unsigned i = 0; i < LATTICE_PLAN_MEMBERS; i++) {
        const char *stem = mk_arena_printf(&p->arena, "member-%u.%s", i + 1, name);

        if (p->seats[o][i].number != 0) {
            lattice_seat_format(&w->text, &p->seats[o][i], name);
            coa_disk_save(w, MK_FILES_SECRET, mk_arena_printf(&p->arena, "seats/%s.seat", stem));
            coa_toml_put(&w->text, "seat = \"%s.seat\"\n", stem);
        }
        if (p->settings[o] != NULL)
            mk_buf_put_str(&w->text, p->settings[o]);
        if (o == LATTICE_RELAY && i == 0 && p->listen != NULL)
            coa_toml_put(&w->text, "listen = \"%s\"\n", p->listen);
        /* The URL of a chain's node often has a token in it. */
        coa_disk_save(w, MK_FILES_SECRET,
                      mk_arena_printf(&p->arena, "seats/%s.settings.toml", stem));
    }
    lattice_plan_print(p, &w->text, o);
    coa_disk_save(w, 0, mk_arena_printf(&p->arena, "%s.toml", name));
}

static void files_save_lattice(struct coa_disk_writer *w, struct lattice_plan *p)
{
    coa_toml_head(&w->text, "lattice", mk_str_of(p->name), &p->operator_.peer);
    coa_toml_put(&w->text, "chain_id = %" PRIu64 "\n\n", p->atelier.chain_id);
    for (unsigned o = 0; o < COA_LATTICE_ORGANISMS; o++)
        coa_toml_put(&w->text, "%s = \"%s.toml\"\n", COA_LATTICE_ORGANISM_NAMES[o],
                     COA_LATTICE_ORGANISM_NAMES[o]);
    coa_disk_save(w, 0, "lattice.toml");
}

static void files_save_coalition(struct coa_disk_writer *w, struct lattice_plan *p)
{
    coa_toml_head(&w->text, NULL, mk_str_of(p->name), &p->operator_.peer);
    coa_toml_loopback(&w->text, "peers", p->peers, LATTICE_PLAN_MEMBERS, p->port);
    for (unsigned o = 0; o < p->n; o++)
        coa_toml_organism(&w->text, "organism", mk_str_of(COA_LATTICE_ORGANISM_NAMES[o]),
                          &p->ids[o].stable_id, &p->ids[o].content_hash,
                          mk_arena_printf(&p->arena, "%s.toml", COA_LATTICE_ORGANISM_NAMES[o]));
    coa_disk_save(w, 0, "coalition.toml");
}

int lattice_plan_check_dir(struct mk_env *e, const char *dir, struct mk_fault *reterr)
{
    static const char *const names[] = {"lattice.toml", "coalition.toml", "zipnet.toml",
                                        "seats/operator-1.key", "seats/member-1.key"};
    struct mk_arena arena = {0};
    struct mk_buf nothing = {0};
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < MK_COUNT(names); i++) {
        const char *path = mk_files_join(&arena, dir, mk_str_of(names[i]));

        rv = mk_files_read(e, &nothing, path, 0, 0, reterr);
        if (rv == 0 || rv == MK_ELIMIT)
            rv = mk_fault(reterr, MK_EEXISTS, "%s exists; choose another directory", path);
        if (rv == MK_ENOTFOUND)
            rv = 0;
    }
    mk_buf_done(&nothing);
    mk_arena_done(&arena);
    return rv;
}

static void files_save_all(struct coa_disk_writer *w, struct lattice_plan *p)
{
    files_save_keys(w, p, "operator", &p->operator_, 1);
    files_save_keys(w, p, "member", p->members, LATTICE_PLAN_MEMBERS);
    files_save_keys(w, p, "aggregator", &p->aggregator, 1);
    files_save_keys(w, p, "cover", p->covers, LATTICE_PLAN_COVERS);
    if (p->atelier.payer) {
        mk_buf_put_hex(&w->text, p->payer.key, sizeof p->payer.key);
        coa_disk_save(w, MK_FILES_SECRET, "seats/" LATTICE_PLAN_PAYER);
    }
    for (unsigned o = 0; o < p->n; o++)
        files_save_organism(w, p, o);
    if (p->n == COA_LATTICE_ORGANISMS)
        files_save_lattice(w, p);
    else
        files_save_coalition(w, p);
}

int lattice_plan_write(struct lattice_plan *p, struct mk_env *e, const char *dir,
                       struct mk_fault *reterr)
{
    struct coa_disk_writer w = {e, dir, reterr, .error = lattice_plan_check_dir(e, dir, reterr),
                                .dry_run = true};

    files_save_all(&w, p);
    w.dry_run = false;
    files_save_all(&w, p);
    return w.error;
}
