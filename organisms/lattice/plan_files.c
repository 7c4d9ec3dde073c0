/* plan_files.c - a plan as the files that `coalition up` and `host start` run (plan.h). */
#include "lattice/plan.h"
#include "disk.h"
#include "lattice/owners.h"
#include "toml_out.h"

#include <internal/choices.h>
#include <internal/contacts.h>
#include <mosaik/deployment.h>
#include <mosaik/files.h>
#include <mosaik/text.h>

#include <inttypes.h>

static void files_put_members(const struct lattice_plan *p, struct mk_buf *out, const char *key)
{
    struct mk_arena arena = {0};

    if (p->owners == NULL) {
        coa_toml_loopback(out, key, p->peers, LATTICE_PLAN_MEMBERS, p->port);
        return;
    }
    coa_toml_put(out, "%s = [\n", key);
    for (size_t i = 0; i < p->owners->hosts.n; i++)
        coa_toml_put(out, "    \"%s\",\n", coa_contact_text(&p->owners->hosts.v[i], &arena));
    coa_toml_put(out, "]\n");
    mk_arena_done(&arena);
}

void lattice_plan_print_committee(const struct lattice_plan *p, struct mk_buf *out)
{
    files_put_members(p, out, "committee");
    mk_trust_put_toml(out, &p->trust);
    coa_choices_put_toml(out, &p->stated.choices, &p->trust);
}

static void files_put_access(const struct lattice_plan *p, struct mk_buf *out,
                             enum lattice_organism o)
{
    if (o == LATTICE_UNSEAL && p->pool_readers.n > 0) {
        coa_toml_put(out, "acl = [{ require = \"listed\", peers = [\n");
        for (size_t i = 0; i < p->pool_readers.n; i++)
            coa_toml_put(out, "    \"%s\",\n", MK_HEX(&p->pool_readers.v[i]));
        coa_toml_put(out, "] }, { require = \"readers\" }]\n");
    } else if (p->configs[o].acl.clauses.n > 0) {
        coa_toml_writers(out, &p->operator_.peer, 1);
    }
    coa_toml_public(out, p->open[o]);
}

void lattice_plan_print(const struct lattice_plan *p, struct mk_buf *out, enum lattice_organism o)
{
    const struct coa_form form = lattice_content_form(o);

    coa_toml_head(out, "organism", p->configs[o].name, &p->operator_.peer);
    lattice_plan_print_committee(p, out);
    files_put_access(p, out, o);
    coa_toml_content(out, COA_LATTICE_ORGANISM_NAMES[o], &form, p->contents[o]);
}

static void files_save_keys(struct coa_disk_writer *w, struct lattice_plan *p, const char *role,
                            const struct mk_key *keys, unsigned n)
{
    for (unsigned i = 0; i < n; i++)
        coa_disk_save_key(w, &keys[i], mk_arena_printf(&p->arena, "seats/%s-%u.key", role, i + 1));
}

static void files_save_seats(struct coa_disk_writer *w, struct lattice_plan *p,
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
}

void lattice_plan_save_deployment(struct lattice_plan *p, struct coa_disk_writer *w,
                                  struct mk_str name, const struct coa_organism_ids *ids,
                                  struct coa_contacts hosts)
{
    struct mk_peer peers[MK_ROSTER_MAX];
    struct mk_str addresses[MK_ROSTER_MAX];
    struct mk_deployment d = {.stable_id = ids->stable_id,
                              .deployment = ids->organism_id,
                              .content_hash = ids->content_hash,
                              .version = 1,
                              .roster = {ids->organism_id, 1, .peers = {peers, hosts.n}},
                              .addresses = {addresses, hosts.n}};

    for (size_t i = 0; i < hosts.n; i++) {
        peers[i] = hosts.v[i].peer;
        addresses[i] = hosts.v[i].address;
    }
    if (hosts.n >= MK_TRUST_MEMBERS_MIN)
        mk_deployment_state_trust(&d, &p->trust, &p->arena);
    mk_deployment_sign(&d, &p->operator_);
    mk_encode(&w->text, &mk_deployment_type, &d);
    coa_disk_save(w, 0, mk_arena_printf(&p->arena, "%s.deployment", name.p));
}

static void files_save_organism(struct coa_disk_writer *w, struct lattice_plan *p,
                                enum lattice_organism o)
{
    if (p->owners != NULL)
        lattice_plan_save_deployment(p, w, p->configs[o].name, &p->ids[o], p->owners->hosts);
    else
        files_save_seats(w, p, o);
    lattice_plan_print(p, &w->text, o);
    coa_disk_save(w, 0, mk_arena_printf(&p->arena, "%s.toml", COA_LATTICE_ORGANISM_NAMES[o]));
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
    files_put_members(p, &w->text, "peers");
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

static void files_save_secrets(struct coa_disk_writer *w, struct lattice_plan *p)
{
    files_save_keys(w, p, "operator", &p->operator_, 1);
    files_save_keys(w, p, "member", p->members, LATTICE_PLAN_MEMBERS);
    files_save_keys(w, p, "aggregator", &p->aggregator, 1);
    files_save_keys(w, p, "cover", p->covers, LATTICE_PLAN_COVERS);
    if (p->atelier.payer) {
        mk_buf_put_hex(&w->text, p->payer.key, sizeof p->payer.key);
        coa_disk_save(w, MK_FILES_SECRET, "seats/" LATTICE_PLAN_PAYER);
    }
}

static void files_save_all(struct coa_disk_writer *w, struct lattice_plan *p)
{
    if (p->owners != NULL) {
        coa_print_toml(&w->text, &(struct coa_form){&lattice_all_deals_type},
                       &(struct lattice_all_deals){p->creation, p->owners->deals});
        coa_disk_save(w, 0, LATTICE_OWNERS_FILE);
    } else {
        files_save_secrets(w, p);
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
