/* home.c - see home.h. */
#include "searcher/home.h"
#include "threshold/threshold.h"
#include "credentials/credentials.h"

#include <coalition/retirement.h>
#include <mosaik/deployment.h>
#include <mosaik/files.h>
#include <mosaik/text.h>

#include <string.h>

struct evm_address searcher_setting_address(struct mk_str text)
{
    struct evm_address a = {{0}};

    if (text.n > 0)
        (void)evm_address_parse(&a, text, NULL); /* the settings were checked when they were read */
    return a;
}

/* --- single files ----------------------------------------------------------------------------- */

int searcher_file_open(struct mk_env *e, struct coa_coalition_file *ret, const char *path,
                       struct mk_fault *reterr)
{
    struct coa_disk_loader l = coa_disk_loader(e);

    return coa_file_open(ret, path, &l.base.loader, reterr);
}

int searcher_key_read(struct mk_env *e, struct mk_key *ret, const char *path,
                      struct mk_fault *reterr)
{
    const int rv = credentials_key_load(e, ret, path, reterr);

    if (rv == MK_EMALFORMED)
        return mk_fault(reterr, rv, "%s is no key; `coalition key new` makes one", path);
    return rv;
}

int searcher_file_bond(struct mk_env *e, struct mk_network *n, struct mk_bond **ret,
                       const char *path, const char *component, struct mk_fault *reterr)
{
    struct coa_coalition_file f;
    struct coa_component c;
    int rv = searcher_file_open(e, &f, path, reterr);

    if (rv == 0)
        rv = coa_file_component(&c, &f, f.alone != NULL ? NULL : component, &f.arena, reterr);
    for (size_t i = 0; rv == 0 && i < f.peers.n; i++)
        rv = mk_network_hint(n, f.peers.v[i].address, reterr);
    if (rv == 0)
        rv = mk_bond_open(n, ret, &c.reference, reterr);
    coa_coalition_file_done(&f);
    return rv;
}

struct lattice_source searcher_source_of(const struct coa_organism_file *f)
{
    const struct mk_opt_peer owner = f->notes.operator;
    struct coa_organism_ids ids;

    coa_organism_file_ids(f, &ids);
    return (struct lattice_source){ids.stable_id, ids.organism_id, owner.v};
}

static bool home_runs(const struct coa_organism_file *f, const struct lattice_source *named)
{
    const struct lattice_source found = searcher_source_of(f);

    return mk_id_eq(&found.deployment, &named->deployment);
}

bool searcher_lattice_is_whole(const struct coa_lattice_file *l)
{
    for (unsigned o = 0; l != NULL && o < COA_LATTICE_ORGANISMS; o++) {
        if (l->organisms[o]->content == NULL ||
            !mk_str_is(l->organisms[o]->content_type, COA_LATTICE_ORGANISM_NAMES[o]))
            return false;
    }
    return l != NULL;
}

int searcher_find_lattice(const struct coa_lattice_file **ret, const struct coa_coalition_file *f,
                          const struct searcher_content *c, struct mk_fault *reterr)
{
    for (size_t i = 0; f != NULL && f->lattices != NULL && i < f->config.lattices.n; i++) {
        const struct coa_lattice_file *l = f->lattices[i].lattice;

        if (!mk_id_eq(&f->config.lattices.v[i].stable_id, &c->lattice) ||
            !searcher_lattice_is_whole(l))
            continue;
        if (!home_runs(l->organisms[LATTICE_UNSEAL], &c->unseal) ||
            !home_runs(l->organisms[LATTICE_OFFER], &c->offer) ||
            !home_runs(l->organisms[LATTICE_TALLY], &c->tally) || l->config.chain_id != c->chain_id)
            return mk_fault(reterr, MK_EINVALID,
                            "the lattice has changed since this searcher was made; make another "
                            "with `coalition searcher new --contract`");
        *ret = l;
        return 0;
    }
    return mk_fault(reterr, MK_EINVALID,
                    "a searcher's node file needs `coalition`, a file whose [[lattice]] has the "
                    "`config` of its lattice");
}

/* --- a bot's files ---------------------------------------------------------------------------- */

static const char *home_folder_of(struct mk_arena *a, const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash != NULL ? mk_arena_printf(a, "%.*s", (int)(slash - path), path) : ".";
}

static int home_read_organism(struct mk_env *e, struct searcher_home *h, struct mk_fault *reterr)
{
    const char *path = mk_files_join(&h->arena, h->folder, h->component->file);
    struct mk_bytes text;
    int rv = coa_disk_read(e, &text, path, COA_FILE_MAX, &h->arena, reterr);

    if (rv == 0)
        rv = coa_disk_parse(&h->organism, path, text, reterr);
    if (rv != 0)
        return rv;
    h->content = h->organism.content;
    if (h->organism.service != &searcher_service || h->content == NULL)
        return mk_fault(reterr, MK_EINVALID, "%s: its component %s is no searcher", h->path, path);
    coa_organism_file_ids(&h->organism, &h->ids);
    return 0;
}

static int home_read_settings(struct mk_env *e, struct searcher_home *h, struct mk_fault *reterr)
{
    const struct coa_node_component *c = h->component;
    const struct coa_form *form = &searcher_service.settings;
    int rv = 0;

    if (c->settings_table != NULL) {
        rv = coa_read_tree(&h->settings, form, c->settings_table, &h->arena, reterr);
    } else if (c->settings.p != NULL) {
        const char *path = mk_files_join(&h->arena, h->folder, c->settings);

        h->folder = home_folder_of(&h->arena, path);
        rv = coa_disk_read_form(e, &h->settings, form, path, &h->arena, reterr);
    }
    if (rv == 0 && h->settings.rpc_url.n == 0)
        return mk_fault(reterr, MK_EINVALID, "%s: the searcher needs the setting rpc_url", h->path);
    return rv;
}

int searcher_home_read(struct mk_env *e, struct searcher_home *ret, const char *path,
                       struct mk_fault *reterr)
{
    return searcher_home_read_at(e, ret, path, 0, reterr);
}

int searcher_home_read_at(struct mk_env *e, struct searcher_home *ret, const char *path, size_t i,
                          struct mk_fault *reterr)
{
    struct mk_bytes text;
    int rv = 0;

    *ret = (struct searcher_home){0};
    ret->path = mk_files_join(&ret->arena, path, MK_STR("node.toml"));
    if (coa_disk_read(e, &text, ret->path, COA_FILE_MAX, &ret->arena, NULL) != 0) {
        ret->path = mk_arena_str(&ret->arena, mk_str_of(path)).p;
        rv = coa_disk_read(e, &text, path, COA_FILE_MAX, &ret->arena, reterr);
    }
    ret->folder = home_folder_of(&ret->arena, ret->path);
    if (rv == 0)
        rv = coa_node_file_parse(&ret->node, ret->path, text, reterr);
    if (rv == 0 && (ret->node.n_components <= i || ret->node.components[i].coalition.p == NULL))
        rv = mk_fault(reterr, MK_EINVALID, "%s needs `components` and `coalition`", ret->path);
    if (rv == 0) {
        ret->component = &ret->node.components[i];
        ret->coalition_path = mk_files_join(&ret->arena, ret->folder, ret->component->coalition);
        rv = searcher_file_open(e, &ret->coalition, ret->coalition_path, reterr);
    }
    if (rv == 0)
        rv = home_read_organism(e, ret, reterr);
    if (rv == 0)
        rv = home_read_settings(e, ret, reterr);
    return rv == MK_ENOTFOUND ? MK_EINVALID : rv;
}

void searcher_home_done(struct searcher_home *h)
{
    coa_node_file_done(&h->node);
    coa_organism_file_done(&h->organism);
    coa_coalition_file_done(&h->coalition);
    mk_arena_done(&h->arena);
    *h = (struct searcher_home){0};
}

/* --- Deployments ------------------------------------------------------------------------------ */

struct mk_deployment searcher_record_of(const struct coa_organism_file *f, struct mk_arena *a)
{
    const struct coa_contacts committee = f->notes.committee;
    const struct mk_opt_peer owner = f->notes.operator;
    struct mk_str *addresses = mk_arena_take(a, committee.n * sizeof *addresses);
    struct mk_roster roster = {0};
    struct coa_organism_ids ids;

    coa_organism_file_ids(f, &ids);
    coa_organism_first_roster(f, &ids.organism_id, &roster, a);
    for (size_t i = 0; i < committee.n; i++)
        addresses[i] = committee.v[i].address;
    return (struct mk_deployment){ids.stable_id, ids.organism_id,          ids.content_hash, 1,
                                  roster,        {addresses, committee.n}, owner.v};
}

int searcher_record_read(struct mk_env *e, struct mk_deployment *ret, const char *path,
                         struct mk_arena *a, struct mk_fault *reterr)
{
    struct mk_bytes bytes;
    const int rv = coa_disk_read(e, &bytes, path, COA_FILE_MAX, a, reterr);

    if (rv == 0 && (mk_decode(ret, &mk_deployment_type, bytes, a, NULL) != 0 ||
                    mk_deployment_verify(ret) != 0))
        return mk_fault(reterr, MK_EMALFORMED, "%s is no signed Deployment", path);
    return rv;
}

int searcher_record_write(struct mk_env *e, struct mk_deployment *io, const struct mk_key *key,
                          const char *path, struct mk_fault *reterr)
{
    struct mk_buf encoded = {0};
    int rv;

    if (!mk_peer_eq(&key->peer, &io->operator))
        return mk_fault(reterr, MK_EINVALID, "the key is not that of this searcher's operator");
    mk_deployment_sign(io, key);
    mk_encode(&encoded, &mk_deployment_type, io);
    rv = mk_files_write(e, path, 0, mk_buf_bytes(&encoded), reterr);
    mk_buf_done(&encoded);
    return rv;
}

void searcher_record_advance(struct mk_deployment *io, struct mk_str name,
                             const struct searcher_home *candidate)
{
    struct coa_organism_config config = candidate->organism.config;

    config.name = name;
    io->deployment = io->roster.deployment = coa_organism_id(&config);
    io->content_hash = coa_organism_content_hash(&config);
    io->version++;
}

struct mk_retirement_marker searcher_record_rotation(const struct mk_deployment *next)
{
    const struct mk_peer owner = next->operator;
    const struct mk_component_ref replacement = {MK_COMPONENT_ORGANISM,
                                                 MK_STR("searcher"),
                                                 next->stable_id,
                                                 {true, next->content_hash},
                                                 {true, next->deployment},
                                                 {false},
                                                 {true, owner}};

    return coa_rotation(coa_at_sequence(0), replacement);
}
