/* read_coalition.c - the coalition file, or its serialised form, into a config.
 *
 * The tables are read in the order of the file; what needs all of them (duplicates,
 * the Atlas catalogue, referenced organism files) comes after. */
#include <coalition/changes.h>

#include "coalition/duplicates.h"
#include "coalition/published.h"
#include "coalition/read_module.h"
#include "coalition/referenced.h"
#include "coalition/serialise.h"
#include "coalition/unpinned.h"

#include <ctype.h>
#include <string.h>

/* A stable id and its position in the file. */
struct placed_id {
    struct mk_id id;
    struct toml_place at;
};

struct member_input {
    struct mk_str role; /* of a lattice: its name */
    struct placed_id stable_id;
    struct mk_opt_id content_hash;
    struct coa_notes notes;
    struct toml_place config_at;
};

struct issuer_input {
    bool shipped;
    struct mk_str name;
    struct mk_acl_composition acl;
    struct coa_notes notes;
};

struct member_inputs {
    struct member_input *v;
    size_t n;
};

struct coalition_input {
    struct mk_str instance_name;
    enum coa_retirement_policy policy;
    struct mk_opt_peer operator;
    struct coa_contacts peers;
    struct member_inputs lattices;
    struct member_inputs organisms;
    struct module_input modules[COA_MODULE_KINDS];
    struct issuer_input issuer;
    struct coa_publish publish;
    struct coa_names spent_names;
};

/* --- reading --------------------------------------------------------------------- */

static int coalition_read_placed_id(struct reader *r, const struct coa_tree *n,
                                    const struct field *f, void *ret)
{
    struct placed_id *id = ret;

    id->at = n->at;
    return coa_read_id(r, n, f, &id->id);
}

static int coalition_read_config(struct reader *r, const struct coa_tree *n, const struct field *f,
                                 void *ret)
{
    static const struct field path = {.min = 1, .max = 4096};
    struct member_input *o = ret;

    (void)f;
    o->config_at = n->at;
    return coa_read_text(r, n, &path, &o->notes.config);
}

static const struct field lattice_fields[] = {
    {"name", coa_read_name, offsetof(struct member_input, role), true},
    {"stable_id", coalition_read_placed_id, offsetof(struct member_input, stable_id), true},
    {"content_hash", coa_read_opt_id, offsetof(struct member_input, content_hash), false},
    {"config", coalition_read_config, 0, false},
    {"config_optional", coa_read_bool, offsetof(struct member_input, notes.config_optional), false},
    NOTES_FIELDS(struct member_input),
};
static const struct rows lattice_rows = {"[[lattice]]", sizeof(struct member_input),
                                         FIELDS(lattice_fields)};

static const struct field organism_fields[] = {
    {"role", coa_read_name, offsetof(struct member_input, role), true},
    {"stable_id", coalition_read_placed_id, offsetof(struct member_input, stable_id), true},
    {"content_hash", coa_read_opt_id, offsetof(struct member_input, content_hash), false},
    {"config", coalition_read_config, 0, false},
    {"config_optional", coa_read_bool, offsetof(struct member_input, notes.config_optional), false},
    NOTES_FIELDS(struct member_input),
};
static const struct rows organism_rows = {"[[organism]]", sizeof(struct member_input),
                                          FIELDS(organism_fields)};

static int coalition_read_one_module(struct reader *r, const struct coa_tree *n,
                                     const struct field *f, void *ret)
{
    return coa_read_module(r, n, (enum coa_module_kind)f->min, ret);
}

static int coalition_read_issuer(struct reader *r, const struct coa_tree *n, const struct field *f,
                                 void *ret)
{
    static const struct field fields[] = {
        {"name", coa_read_name, offsetof(struct issuer_input, name), true},
        {"acl", coa_read_acl, offsetof(struct issuer_input, acl), false},
        NOTES_FIELDS(struct issuer_input),
        PUBLIC_FIELD(struct issuer_input),
    };
    struct issuer_input *issuer = ret;

    (void)f;
    issuer->shipped = true;
    r->own = COA_OWN_ISSUER;
    return coa_read_table(r, n, "[ticket_issuer]", FIELDS(fields), issuer);
}

static int coalition_read_policy(struct reader *r, const struct coa_tree *n, const struct field *f,
                                 void *ret)
{
    int rv = coa_read_expect(r, n, TOML_TEXT);

    (void)f;
    if (rv != 0)
        return rv;
    if (mk_str_is(n->text, "conservative"))
        *(enum coa_retirement_policy *)ret = COA_CONSERVATIVE;
    else if (mk_str_is(n->text, "lenient"))
        *(enum coa_retirement_policy *)ret = COA_LENIENT;
    else
        return coa_reader_fail(r, n->at,
                               "retirement_policy is \"%s\"; it must be \"conservative\" or "
                               "\"lenient\"",
                               n->text.p);
    return 0;
}

static int coalition_read_kind(struct reader *r, const struct coa_tree *n, const struct field *f,
                               void *ret)
{
    int rv = coa_read_expect(r, n, TOML_TEXT);

    (void)f;
    (void)ret;
    if (rv != 0 || mk_str_is(n->text, "coalition"))
        return rv;
    if (!mk_str_is(n->text, "organism") && !mk_str_is(n->text, "lattice"))
        return coa_reader_fail(
            r, n->at,
            "kind is \"%s\"; expected \"organism\", \"lattice\" or, in a coalition file, none",
            n->text.p);
    return coa_reader_fail(
        r, n->at, "this is %s %s file; a coalition file, which has no kind, is expected here",
        n->text.p[0] == 'o' ? "an" : "a", n->text.p);
}

static int coalition_read_names(struct reader *r, const struct coa_tree *n, const struct field *f,
                                void *ret)
{
    struct mk_str *v = mk_arena_take(r->arena, (n->n + 1) * sizeof *v);
    int rv = coa_read_expect(r, n, TOML_ARRAY);

    for (size_t i = 0; rv == 0 && i < n->n; i++)
        rv = coa_read_name(r, &n->children[i], f, &v[i]);
    if (rv == 0)
        *(struct coa_names *)ret = (struct coa_names){v, n->n};
    return rv;
}

#define MODULE(kind, name)                               \
    {                                                    \
        name,                                            \
        coalition_read_one_module,                       \
        offsetof(struct coalition_input, modules[kind]), \
        false,                                           \
        kind,                                            \
        kind}

/* Early texts of the design use these words. */
static int coalition_refuse_old_word(struct reader *r, const struct coa_tree *root)
{
    static const char *const words[][2] = {
        {"confluence", "a composite organism is listed as [[organism]], and a module as [atlas]"},
        {"citizen", "a member is listed as [[lattice]] or [[organism]]"}};

    for (size_t i = 0; i < root->n; i++) {
        const struct coa_tree *n = &root->children[i];

        for (size_t k = 0; k < MK_COUNT(words); k++) {
            if (strncmp(n->key.p, words[k][0], strlen(words[k][0])) == 0)
                return coa_reader_fail(r, n->key_at, "unknown key \"%s\" in the coalition file; %s",
                                       n->key.p, words[k][1]);
        }
    }
    return 0;
}

static const struct field top_fields[] = {
    {"schema_version", coa_read_schema_version, 0, true},
    {"kind", coalition_read_kind, 0, false},
    {"instance_name", coa_read_name, offsetof(struct coalition_input, instance_name), true},
    {"retirement_policy", coalition_read_policy, offsetof(struct coalition_input, policy), false},
    {"operator", coa_read_opt_peer, offsetof(struct coalition_input, operator), false},
    {"peers", coa_read_contacts, offsetof(struct coalition_input, peers), false},
    {"lattice", coa_read_rows, offsetof(struct coalition_input, lattices), .max = COA_MEMBERS_MAX,
     .rows = &lattice_rows},
    {"organism", coa_read_rows, offsetof(struct coalition_input, organisms), .max = COA_MEMBERS_MAX,
     .rows = &organism_rows},
    MODULE(COA_ATLAS, "atlas"),
    MODULE(COA_ALMANAC, "almanac"),
    MODULE(COA_CHRONICLE, "chronicle"),
    MODULE(COA_COMPUTE, "compute"),
    MODULE(COA_RANDOMNESS, "randomness"),
    {"ticket_issuer", coalition_read_issuer, offsetof(struct coalition_input, issuer), false},
    {"publish", coa_read_publish, offsetof(struct coalition_input, publish), false},
    {"partial_pins", coa_read_partial_pins, 0, false},
    {"spent_names", coalition_read_names, offsetof(struct coalition_input, spent_names), false},
};

/* --- from tables to the config ------------------------------------------------------ */

static int coalition_check_duplicates(struct reader *r, const struct coalition_input *in)
{
    size_t n_lattices = in->lattices.n, n = n_lattices + in->organisms.n;
    struct placed_id *all = mk_alloc(n * sizeof *all);
    struct mk_id *ids = mk_alloc(n * sizeof *ids);
    size_t earlier, later;
    int rv = 0;

    for (size_t i = 0; i < n_lattices; i++)
        all[i] = in->lattices.v[i].stable_id;
    for (size_t i = 0; i < in->organisms.n; i++)
        all[n_lattices + i] = in->organisms.v[i].stable_id;
    for (size_t i = 0; i < n; i++)
        ids[i] = all[i].id;
    if (coa_duplicates_find(ids, n, &earlier, &later)) {
        if (mk_id_eq(&ids[earlier], &ids[later]))
            rv = coa_reader_fail(
                r, all[later].at,
                "this stable_id appears twice, also in line %u; list each member once",
                all[earlier].at.line);
        else
            rv = coa_reader_fail(r, all[later].at,
                                 "this stable_id has the member id (first 40 digits) "
                                 "of the one in line %u; member ids are distinct",
                                 all[earlier].at.line);
    }
    mk_free(all);
    mk_free(ids);
    return rv;
}

static int coalition_take_members(struct reader *r, const struct coalition_input *in,
                                  struct coa_coalition_file *f)
{
    size_t n_lattices = in->lattices.n, n_organisms = in->organisms.n;
    struct coa_lattice_ref *lattices = mk_arena_take(r->arena, n_lattices * sizeof *lattices);
    struct coa_organism_ref *organisms = mk_arena_take(r->arena, n_organisms * sizeof *organisms);
    struct coa_notes *lattice_notes = mk_arena_take(r->arena, n_lattices * sizeof *lattice_notes);
    struct coa_notes *notes = mk_arena_take(r->arena, n_organisms * sizeof *notes);
    int rv;

    f->config.lattices = (struct coa_lattice_refs){lattices, n_lattices};
    f->config.organisms = (struct coa_organism_refs){organisms, n_organisms};
    f->lattices = lattice_notes;
    f->organisms = notes;
    for (size_t i = 0; i < n_lattices; i++) {
        const struct member_input *l = &in->lattices.v[i];

        lattices[i] = (struct coa_lattice_ref){l->role, l->stable_id.id, l->content_hash};
        lattice_notes[i] = l->notes;
        if (l->notes.config.p == NULL || r->loader == NULL)
            continue;
        rv = coa_referenced_lattice(r, l->config_at, &lattices[i], &lattice_notes[i]);
        for (unsigned k = 0;
             rv == 0 && lattice_notes[i].lattice != NULL && k < COA_LATTICE_ORGANISMS; k++)
            rv = coa_reader_check_trust(r, l->config_at, lattice_notes[i].lattice->paths[k],
                                        &l->notes.trust,
                                        &lattice_notes[i].lattice->organisms[k]->notes);
        if (rv != 0)
            return rv;
    }
    for (size_t i = 0; i < n_organisms; i++) {
        const struct member_input *o = &in->organisms.v[i];

        organisms[i] = (struct coa_organism_ref){o->role, o->stable_id.id, o->content_hash};
        notes[i] = o->notes;
        if (o->notes.config.p == NULL || r->loader == NULL)
            continue;
        rv = coa_referenced_organism(r, o->config_at, &organisms[i], &notes[i]);
        if (rv == 0 && notes[i].organism != NULL)
            rv = coa_reader_check_trust(r, o->config_at, o->notes.config, &o->notes.trust,
                                        &notes[i].organism->notes);
        if (rv == 0 && notes[i].organism != NULL)
            coa_reader_warn_unverified(r, o->config_at, notes[i].organism);
        if (rv != 0)
            return rv;
    }
    return 0;
}

static int coalition_take_modules(struct reader *r, const struct coalition_input *in,
                                  struct coa_coalition_file *f)
{
    struct coa_atlas_members members = {0};
    int rv;

    if (in->modules[COA_ATLAS].shipped)
        members = coa_atlas_catalogue(&f->config.lattices, &f->config.organisms, r->arena);
    for (unsigned i = 0; i < COA_MODULE_KINDS; i++) {
        struct coa_module_config body;

        if (!in->modules[i].shipped)
            continue;
        rv = coa_module_encode(r, &in->modules[i], (enum coa_module_kind)i, members, &body);
        if (rv != 0)
            return rv;
        coa_config_set_module(&f->config, i, &body, r->arena);
        f->modules[i] = in->modules[i].notes;
    }
    return 0;
}

static int coalition_take_all(struct reader *r, const struct coalition_input *in,
                              struct coa_coalition_file *f)
{
    int rv;

    f->config.schema_version = COA_SCHEMA_VERSION;
    f->config.seed = COA_ROOT_SEED;
    f->config.instance_name = in->instance_name;
    f->config.retirement_policy = in->policy;
    f->operator = in->operator;
    f->peers = in->peers;
    f->publish = in->publish;
    f->spent_names = in->spent_names;
    rv = coalition_check_duplicates(r, in);
    if (rv == 0)
        rv = coalition_take_members(r, in, f);
    if (rv == 0)
        rv = coalition_take_modules(r, in, f);
    if (rv == 0 && in->issuer.shipped) {
        struct coa_ticket_issuer_config issuer = {in->issuer.name, in->issuer.acl};

        f->config.ticket_issuer = mk_arena_copy(r->arena, &issuer, sizeof issuer);
        f->issuer = in->issuer.notes;
    }
    return rv;
}

/* --- the two forms --------------------------------------------------------------------- */

static int coalition_parse_toml(struct coa_coalition_file *f, const char *name,
                                struct mk_bytes bytes, struct coa_loader *loader,
                                struct mk_fault *reterr)
{
    struct reader r = {.file = name, .arena = &f->arena, .loader = loader, .reterr = reterr};
    struct coalition_input *in = mk_arena_take(&f->arena, sizeof *in);
    struct coa_tree root;
    int rv;

    rv = coa_toml_parse(&root, name, bytes, &f->arena, reterr);
    if (rv == 0)
        rv = coalition_refuse_old_word(&r, &root);
    if (rv == 0)
        rv = coa_read_table(&r, &root, "the coalition file", FIELDS(top_fields), in);
    if (rv == 0)
        rv = coalition_take_all(&r, in, f);
    if (rv == 0 && coa_name_is_spent(f, in->instance_name))
        rv = coa_reader_fail(&r, coa_tree_key(&root, MK_STR("instance_name"))->at,
                             "\"%s\" is among spent_names; a retired name is never used again, so "
                             "choose another, such as one with a version",
                             in->instance_name.p);
    coa_reader_done(&r, &f->warnings, &f->foreign);
    return rv;
}

/* The bytes without white space around, when they are hex digits alone. */
static bool coalition_hex_only(struct mk_bytes bytes, struct mk_str *ret)
{
    *ret = mk_str_trim(mk_bytes_str(bytes));
    for (size_t i = 0; i < ret->n; i++) {
        if (!isxdigit((unsigned char)ret->p[i]))
            return false;
    }
    return ret->n > 0;
}

static int coalition_parse_hex(struct coa_coalition_file *f, const char *name, struct mk_str digits,
                               struct mk_fault *reterr)
{
    uint8_t *raw = mk_arena_take(&f->arena, digits.n / 2);
    struct reader r = {.file = name, .arena = &f->arena};
    struct mk_fault inner;
    int rv;

    f->serialised = true;
    if (mk_unhex(raw, digits.n / 2, digits.p, digits.n) != 0)
        return mk_fault(reterr, MK_EMALFORMED,
                        "%s:1:1: a serialised config is pairs of hex "
                        "digits; there is an odd number",
                        name);
    rv = coa_coalition_decode(&f->config, MK_BYTES(raw, digits.n / 2), &f->arena, &inner);
    if (rv != 0)
        return mk_fault_from(reterr, rv, &inner, "%s:1:1: not a serialised config: %s", name,
                             inner.text);
    coa_warn_unpinned_config(&r, &f->config);
    coa_reader_done(&r, &f->warnings, NULL);
    return 0;
}

int coa_coalition_file_parse(struct coa_coalition_file *ret, const char *name,
                             struct mk_bytes bytes, struct coa_loader *loader,
                             struct mk_fault *reterr)
{
    struct published handshake;
    struct mk_str digits;
    int rv = coa_published_open(&handshake, name, &bytes, &loader, reterr);

    *ret = (struct coa_coalition_file){0};
    if (rv == 0 && bytes.n <= COA_SERIALISED_MAX && coalition_hex_only(bytes, &digits))
        rv = coalition_parse_hex(ret, name, digits, reterr);
    else if (rv == 0)
        rv = coalition_parse_toml(ret, name, bytes, loader, reterr);
    if (rv == 0 && handshake.facts != NULL) {
        const struct mk_id id = coa_coalition_id(&ret->config);

        rv = coa_published_check(&handshake, name, "coalition_id", &id, reterr);
    }
    if (rv == 0 && handshake.facts != NULL && !ret->serialised) {
        struct coa_coalition_ids ids;
        struct mk_id anchors;

        coa_coalition_derive(&ret->config, &ids, NULL);
        anchors = coa_file_anchors_digest(ret, &ids, NULL);
        rv = coa_published_check(&handshake, name, "anchors_digest", &anchors, reterr);
    }
    coa_published_close(&handshake);
    if (rv != 0)
        coa_coalition_file_done(ret);
    return rv;
}

static void coalition_done_notes(const struct coa_notes *notes, size_t n)
{
    for (size_t i = 0; notes != NULL && i < n; i++)
        coa_referenced_done(notes[i].organism);
}

void coa_coalition_file_done(struct coa_coalition_file *f)
{
    for (size_t i = 0; f->lattices != NULL && i < f->config.lattices.n; i++)
        coa_referenced_lattice_done(f->lattices[i].lattice);
    if (f->lattice != NULL)
        coa_referenced_lattice_done(f->lattice); /* which owns the organisms */
    else
        coalition_done_notes(f->organisms, f->organisms == NULL ? 0 : f->config.organisms.n);
    mk_arena_done(&f->arena);
    *f = (struct coa_coalition_file){0};
}

/* --- rosters ----------------------------------------------------------------------------- */

bool coa_roster_of(const struct coa_contacts *committee, const struct mk_id *deployment,
                   struct mk_roster *ret, struct mk_arena *arena)
{
    struct mk_peer *peers;

    if (committee->n == 0)
        return false;
    peers = mk_arena_take(arena, committee->n * sizeof *peers);
    for (size_t i = 0; i < committee->n; i++)
        peers[i] = committee->v[i].peer;
    *ret =
        (struct mk_roster){.deployment = *deployment, .epoch = 1, .peers = {peers, committee->n}};
    return true;
}

bool coa_first_roster(const struct coa_coalition_file *f, const struct coa_coalition_ids *ids,
                      unsigned component, struct mk_roster *ret, struct mk_arena *arena)
{
    if (component == COA_ANCHOR_ISSUER)
        return coa_roster_of(&f->issuer.committee, &ids->issuer_deployment, ret, arena);
    if (component >= COA_MODULE_KINDS)
        return false;
    return coa_roster_of(&f->modules[component].committee, &ids->modules[component].module_id, ret,
                         arena);
}

struct mk_id coa_file_anchors_digest(const struct coa_coalition_file *f,
                                     const struct coa_coalition_ids *ids, struct coa_explain *x)
{
    struct coa_anchors anchors = {.operator = f->operator};
    struct mk_roster rosters[COA_ANCHORS];
    struct mk_arena arena = {0};
    struct mk_id digest;

    for (unsigned i = 0; i < COA_ANCHORS; i++) {
        if (coa_first_roster(f, ids, i, &rosters[i], &arena))
            anchors.rosters[i] = &rosters[i];
        anchors.trusts[i] = i == COA_ANCHOR_ISSUER ? f->issuer.trust : f->modules[i].trust;
    }
    digest = coa_anchors_digest(&ids->coalition_id, &anchors, x);
    mk_arena_done(&arena);
    return digest;
}
