/* read_lattice.c - the lattice file: a name, a chain, six organism files. */
#include <coalition/file.h>

#include "coalition/published.h"
#include "coalition/referenced.h"

const char *const COA_LATTICE_ORGANISM_NAMES[COA_LATTICE_ORGANISMS] = {
    "zipnet", "unseal", "offer", "atelier", "relay", "tally"};

struct path_input {
    struct mk_str path;
    struct toml_place at;
};
struct lattice_input {
    struct mk_str name;
    uint64_t chain_id;
    struct path_input paths[COA_LATTICE_ORGANISMS];
    struct coa_notes notes;
    struct coa_publish publish;
};

static int lattice_read_path(struct reader *r, const struct coa_tree *n, const struct field *f,
                             void *ret)
{
    struct path_input *p = ret;

    p->at = n->at;
    return coa_read_text(r, n, f, &p->path);
}

#define ORGANISM(i, name) \
    {name, lattice_read_path, offsetof(struct lattice_input, paths[i]), true, 1, 4096}

static const struct field lattice_top_fields[] = {
    {"schema_version", coa_read_schema_version, 0, true},
    {"kind", coa_read_kind, 0, true, COA_FILE_LATTICE},
    {"name", coa_read_name, offsetof(struct lattice_input, name), true},
    {"chain_id", coa_read_u64, offsetof(struct lattice_input, chain_id), true, 0, INT64_MAX},
    ORGANISM(0, "zipnet"),
    ORGANISM(1, "unseal"),
    ORGANISM(2, "offer"),
    ORGANISM(3, "atelier"),
    ORGANISM(4, "relay"),
    ORGANISM(5, "tally"),
    {"publish", coa_read_publish, offsetof(struct lattice_input, publish), false},
    NOTES_FIELDS(struct lattice_input),
};

void coa_lattice_take_ids(struct coa_lattice_file *f)
{
    struct mk_id *ids[COA_LATTICE_ORGANISMS] = {&f->config.zipnet, &f->config.unseal,
                                                &f->config.offer,  &f->config.atelier,
                                                &f->config.relay,  &f->config.tally};
    struct coa_organism_ids derived;

    for (unsigned i = 0; i < COA_LATTICE_ORGANISMS; i++) {
        coa_organism_file_ids(f->organisms[i], &derived);
        *ids[i] = derived.organism_id;
    }
}

static int lattice_take_all(struct reader *r, const struct lattice_input *in,
                            struct coa_lattice_file *f)
{
    int rv;

    f->config.name = in->name;
    f->config.chain_id = in->chain_id;
    f->notes = in->notes;
    f->publish = in->publish;
    for (unsigned i = 0; i < COA_LATTICE_ORGANISMS; i++) {
        f->paths[i] = in->paths[i].path;
        rv = coa_referenced_load(r, in->paths[i].at, in->paths[i].path, &f->organisms[i]);
        if (rv == 0)
            rv = coa_reader_check_trust(r, in->paths[i].at, in->paths[i].path, &in->notes.trust,
                                        &f->organisms[i]->notes);
        if (rv != 0)
            return rv;
    }
    coa_lattice_take_ids(f);
    return 0;
}

int coa_lattice_file_parse(struct coa_lattice_file *ret, const char *name, struct mk_bytes bytes,
                           struct coa_loader *loader, struct mk_fault *reterr)
{
    struct reader r = {.file = name, .loader = loader, .reterr = reterr};
    struct published handshake;
    struct coa_tree root;
    struct lattice_input *in;
    int rv;

    *ret = (struct coa_lattice_file){0};
    r.arena = &ret->arena;
    in = mk_arena_take(r.arena, sizeof *in);
    rv = coa_published_open(&handshake, name, &bytes, &r.loader, reterr);
    if (rv == 0)
        rv = coa_toml_parse(&root, name, bytes, r.arena, reterr);
    if (rv == 0)
        rv = coa_reader_no_coalition(&r, &root, "lattice");
    if (rv == 0)
        rv = coa_read_table(&r, &root, "the lattice file", FIELDS(lattice_top_fields), in);
    if (rv == 0)
        rv = lattice_take_all(&r, in, ret);
    if (rv == 0) {
        const struct mk_id id = coa_lattice_id(&ret->config);

        rv = coa_published_check(&handshake, name, "content_hash", &id, reterr);
    }
    coa_published_close(&handshake);
    coa_reader_done(&r, &ret->warnings, NULL);
    if (rv != 0)
        coa_lattice_file_done(ret);
    return rv;
}

void coa_lattice_file_done(struct coa_lattice_file *f)
{
    for (unsigned i = 0; i < COA_LATTICE_ORGANISMS; i++)
        coa_referenced_done(f->organisms[i]);
    mk_arena_done(&f->arena);
    *f = (struct coa_lattice_file){0};
}
