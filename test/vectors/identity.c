/* identity.c - the sections of identity.json: the derivations of spec/identity.md. */
#include "layouts.h"

#include "collections/certificate.h"
#include "collections/surface.h"
#include "collections/trie.h"

#include <coalition/config.h>
#include <stdio.h>
#include <string.h>

#define IDENTITY_ITEMS_MAX 1000000u /* of a map that is given as a range */

/* --- ids ------------------------------------------------------------------------------------- */

static void identity_id(struct judge *j, json_t *c)
{
    judge_same_id(j, c, "id", mk_id_of_text(judge_text(j, c, "string")));
}

static void identity_derive(struct judge *j, json_t *c)
{
    struct mk_id id = *judge_id(j, c, "id");
    json_t *path = judge_list(j, c, "path");

    for (size_t i = 0; i < json_array_size(path); i++)
        id = mk_derive(&id, judge_text(j, json_array_get(path, i), NULL));
    judge_same_id(j, c, "out", id);
}

static void identity_derive_segment(struct judge *j, json_t *c)
{
    judge_same_id(j, c, "out", mk_derive(judge_id(j, c, "id"), judge_text(j, c, "segment")));
}

static void identity_private_network(struct judge *j, json_t *c)
{
    judge_same_id(j, c, "id", mk_derive(judge_id(j, c, "organism_id"), MK_STR("private")));
}

static void identity_hash_many(struct judge *j, json_t *c)
{
    size_t n;
    const struct mk_bytes *parts = judge_parts(j, c, "parts", &n);

    judge_same_id(j, c, "out", mk_hash_many(parts, n));
}

static void identity_stable_id(struct judge *j, json_t *c)
{
    struct mk_id id = layouts_stable_id(j, c);
    struct mk_member_id member = mk_member_id_of(&id);

    judge_same_bytes(j, c, "member_id", MK_ID_BYTES(&member));
}

static void identity_other_network(struct judge *j, json_t *c)
{
    struct mk_id network = mk_id_of_text(judge_text(j, c, "network_text"));

    judge_same_id(j, c, "network", network);
    judge_same_id(j, c, "stable_id", coa_stable_id(judge_text(j, c, "name"), &network));
}

/* --- ACLs, organisms, lattices, signers ------------------------------------------------------ */

static void identity_acl(struct judge *j, json_t *c)
{
    const struct mk_acl_composition *acl = judge_datum(j, c, "clauses", &mk_acl_composition_type);

    judge_optional(j, c, "name"); /* organisms name it */
    judge_same_encoding(j, c, "encoded", &mk_acl_composition_type, acl);
    judge_same_id(j, c, "acl_fp", coa_acl_fp(acl));
}

static void identity_clause(struct judge *j, json_t *c)
{
    judge_same_encoding(j, c, "encoded", &mk_acl_clause_type,
                        judge_variant(j, judge_text(j, c, "clause").p, c, &mk_acl_clause_type));
}

static struct mk_acl_composition identity_encoded_acl(struct judge *j, json_t *c, const char *key)
{
    return *(struct mk_acl_composition *)judge_decoded(j, c, key, &mk_acl_composition_type);
}

/* Each is a stable id, or [stable id, pin]. names may be NULL: no id folds them. */
static struct coa_lattice_refs identity_lattices(struct judge *j, json_t *c, json_t *names)
{
    json_t *list = judge_list(j, c, "lattices"), *l;
    struct coa_lattice_ref *v = mk_arena_take(judge_arena(j), json_array_size(list) * sizeof *v);

    for (size_t i = 0; (l = json_array_get(list, i)) != NULL; i++) {
        v[i].name = names ? judge_text(j, judge_item(j, names, NULL, i), NULL) : MK_STR("lattice");
        v[i].stable_id = *judge_id(j, l, json_is_array(l) ? "0" : NULL);
        if (judge_optional(j, l, "1") != NULL)
            v[i].content_hash = (struct mk_opt_id){true, *judge_id(j, l, "1")};
    }
    return (struct coa_lattice_refs){v, json_array_size(list)};
}

static struct coa_organism_refs identity_organisms(struct judge *j, json_t *c)
{
    return *(struct coa_organism_refs *)judge_datum(j, c, "organisms", &coa_organism_refs_type);
}

static void identity_organism(struct judge *j, json_t *c)
{
    json_t *acl = judge_lookup(j, "acl", "name", judge_text(j, c, "acl"));
    const struct coa_organism_config o = {
        .name = judge_text(j, c, "name"),
        .lattices = identity_lattices(j, c, NULL),
        .organisms = identity_organisms(j, c),
        .content = judge_bytes(j, c, "content"),
        .acl =
            *(struct mk_acl_composition *)judge_datum(j, acl, "clauses", &mk_acl_composition_type),
    };
    struct coa_organism_ids ids;

    coa_organism_derive(&o, &ids, NULL);
    judge_same_id(j, c, "stable_id", coa_organism_stable_id(&o));
    judge_same_id(j, c, "organism_id", coa_organism_id(&o));
    judge_same_id(j, c, "content_hash", coa_organism_content_hash(&o));
    judge_same_id(j, c, "committee", ids.committee);
}

static void identity_lattice(struct judge *j, json_t *c)
{
    struct coa_lattice_config l = {.name = judge_text(j, c, "name"),
                                   .chain_id = judge_unsigned(j, c, "chain_id", UINT64_MAX)};
    struct mk_id *six[] = {&l.zipnet, &l.unseal, &l.offer, &l.atelier, &l.relay, &l.tally};

    if (json_array_size(judge_list(j, c, "organism_ids")) != 6)
        judge_stop(j, c, "organism_ids", "a lattice has six organisms");
    for (size_t i = 0; i < 6; i++)
        *six[i] = *judge_id(j, judge_item(j, c, "organism_ids", i), NULL);
    judge_same_id(j, c, "lattice_id", coa_lattice_id(&l));
}

static void identity_signer(struct judge *j, json_t *c)
{
    const struct coa_signer_config s = {
        .name = judge_text(j, c, "name"),
        .type_tag = judge_text(j, c, "type_tag"),
        .scheme = judge_unsigned(j, c, "scheme", COA_LAGRANGE_BLS),
        .threshold = judge_unsigned(j, c, "threshold", UINT16_MAX),
        .committee_size = judge_unsigned(j, c, "committee_size", UINT16_MAX),
        .level = judge_unsigned(j, c, "level", COA_TDX_PLUS_REPRODUCIBLE_BUILD),
        .committee_key_digest = *judge_id(j, c, "committee_pk_digest"),
    };

    judge_same_id(j, c, "signer_id", coa_signer_id(&s));
}

/* --- coalitions ------------------------------------------------------------------------------ */

static json_t *identity_module_of(struct judge *j, json_t *c, enum coa_module_kind kind)
{
    return judge_optional(j, judge_object(j, c, "modules"), coa_module_name(kind));
}

/* The config of any kind of module, each of which is a body alone; NULL: not shipped. */
static const void *identity_module(struct judge *j, json_t *c, enum coa_module_kind kind)
{
    json_t *m = identity_module_of(j, c, kind);
    struct coa_module_config body;

    if (m == NULL)
        return NULL;
    body.instance = judge_text(j, m, "instance");
    body.content = judge_bytes(j, m, "content");
    body.acl = identity_encoded_acl(j, m, "acl");
    return mk_arena_copy(judge_arena(j), &body, sizeof body);
}

static struct coa_coalition_config identity_config(struct judge *j, json_t *c, json_t *names)
{
    json_t *issuer = judge_optional(j, c, "ticket_issuer");
    struct coa_coalition_config config = {
        .schema_version = COA_SCHEMA_VERSION,
        .seed = COA_ROOT_SEED,
        .instance_name = judge_text(j, c, "instance_name"),
        .lattices = identity_lattices(j, c, names),
        .organisms = identity_organisms(j, c),
        .atlas = identity_module(j, c, COA_ATLAS),
        .almanac = identity_module(j, c, COA_ALMANAC),
        .chronicle = identity_module(j, c, COA_CHRONICLE),
        .compute = identity_module(j, c, COA_COMPUTE),
        .randomness = identity_module(j, c, COA_RANDOMNESS),
    };

    if (issuer != NULL) {
        struct coa_ticket_issuer_config t = {judge_text(j, issuer, "name"),
                                             identity_encoded_acl(j, issuer, "acl")};

        config.ticket_issuer = mk_arena_copy(judge_arena(j), &t, sizeof t);
    }
    return config;
}

static void identity_coalition(struct judge *j, json_t *c)
{
    struct coa_coalition_config config = identity_config(j, c, NULL);
    struct coa_coalition_ids ids;

    judge_same_id(j, c, "coalition_id", coa_coalition_id(&config));
    judge_same_id(j, c, "tickets_root", coa_tickets_root(&config));
    coa_coalition_derive(&config, &ids, NULL);
    for (unsigned kind = 0; kind < COA_MODULE_KINDS; kind++) {
        json_t *m = identity_module_of(j, c, kind);

        if (m == NULL)
            continue;
        judge_same_id(j, m, "module_fp", ids.modules[kind].module_fp);
        judge_same_id(j, m, "module_root", ids.modules[kind].module_root);
        judge_same_id(j, m, "module_id", ids.modules[kind].module_id);
        judge_same_id(j, m, "committee", ids.modules[kind].committee);
    }
}

static void identity_serialised(struct judge *j, json_t *c)
{
    json_t *of = judge_lookup(j, "coalition", "instance_name", judge_text(j, c, "coalition"));
    struct coa_coalition_config config = identity_config(j, of, judge_list(j, c, "lattice_names"));
    struct mk_buf *encoded = judge_buf(j);

    config.retirement_policy = judge_unsigned(j, c, "retirement_policy", COA_LENIENT);
    coa_coalition_encode(&config, encoded);
    judge_same_bytes(j, c, "hex", mk_buf_bytes(encoded));
}

static void identity_roster(struct judge *j, json_t *c)
{
    const struct mk_roster first = {
        .deployment = *judge_id(j, c, "deployment"),
        .epoch = 1,
        .peers = *(struct mk_peers *)judge_datum(j, c, "peers", &mk_peers_type),
    };

    judge_optional(j, c, "of"); /* a label */
    judge_same_encoding(j, c, "encoded", &mk_roster_type, &first);
    judge_same_id(j, c, "id", mk_roster_id(&first));
}

static void identity_anchors(struct judge *j, json_t *c)
{
    struct coa_anchors a = {
        *(struct mk_opt_peer *)judge_datum(j, c, "operator", &mk_opt_peer_type)};

    if (judge_optional(j, c, "atlas_roster") != NULL)
        a.rosters[COA_ATLAS] = judge_decoded(j, c, "atlas_roster", &mk_roster_type);
    if (judge_optional(j, c, "others") != NULL)
        judge_stop(j, c, "others", "it must be null");
    judge_same_id(j, c, "anchors_digest",
                  coa_anchors_digest(judge_id(j, c, "coalition_id"), &a, NULL));
}

/* --- surfaces -------------------------------------------------------------------------------- */

/* The code does not show the bytes that it signs, so its signature is checked against the file's.
 */
static void identity_head(struct judge *j, json_t *c, struct mk_head *head)
{
    json_t *fields = judge_at(j, c, "head");
    struct mk_signature signature;
    struct mk_key key;

    head->epoch = judge_unsigned(j, fields, "epoch", UINT64_MAX);
    head->index = judge_unsigned(j, fields, "index", UINT64_MAX);
    head->state = *judge_id(j, fields, "state");
    head->time_ms = judge_unsigned(j, fields, "time_ms", UINT64_MAX);
    mk_key_from_seed(&key, MK_ZERO_ID.b);
    mk_head_sign(&key, head, &signature);
    if (mk_verify(&key.peer, judge_bytes(j, c, "head_signed_bytes"), &signature) != 0)
        judge_differs(j, c, "head_signed_bytes", "the code signs other bytes");
}

static void identity_surface(struct judge *j, json_t *c)
{
    struct mk_head head = {.deployment = *judge_id(j, c, "deployment"),
                           .surface = layouts_surface_id(j, c, judge_id(j, c, "stable_id"))};
    json_t *commits = judge_list(j, c, "commits"), *commit;

    head.commit = mk_commit_first(&head.surface, &head.deployment);
    judge_same_id(j, c, "first_previous", head.commit);
    for (size_t i = 0; (commit = json_array_get(commits, i)) != NULL; i++) {
        struct mk_id payload = mk_hash(judge_bytes(j, commit, "payload"));

        head.commit = mk_commit_hash(&head.commit, judge_unsigned(j, commit, "index", UINT64_MAX),
                                     judge_id(j, c, "schema_digest"), &payload);
        judge_same_id(j, commit, "commit", head.commit);
    }
    identity_head(j, c, &head);
}

static void identity_atlas_cards(struct judge *j, json_t *c)
{
    const struct coa_surface *cards = coa_module_surfaces(COA_ATLAS).v;
    struct mk_id modules = mk_derive(judge_id(j, c, "coalition_id"), MK_STR("module"));
    struct mk_id root = mk_derive(&modules, mk_str_of(coa_module_name(COA_ATLAS)));

    judge_same_id(j, c, "module_root", root);
    judge_same_text(j, c, "layout", cards->layout);
    layouts_digest(j, c, "schema_digest");
    judge_same_id(j, c, "surface_id", coa_surface_id_of(cards, &root));
}

/* A large map is given as "k0..kN -> v0..vN (ASCII)". */
static void identity_fill_range(struct judge *j, json_t *c, struct mk_trie *map)
{
    struct mk_str text = judge_text(j, c, "items");
    char whole[64], key[16], value[16];
    unsigned last = 0;

    for (size_t i = strlen("k0..k"); i < text.n && text.p[i] >= '0' && text.p[i] <= '9'; i++)
        last = (last * 10 + (unsigned)(text.p[i] - '0')) % IDENTITY_ITEMS_MAX;
    snprintf(whole, sizeof whole, "k0..k%u -> v0..v%u (ASCII)", last, last);
    if (!mk_str_is(text, whole))
        judge_stop(j, c, "items", "it must be an object, or \"k0..kN -> v0..vN (ASCII)\", N < %u",
                   IDENTITY_ITEMS_MAX);
    for (unsigned i = 0; i <= last; i++) {
        snprintf(key, sizeof key, "k%u", i);
        snprintf(value, sizeof value, "v%u", i);
        mk_trie_set(map, MK_BYTES(key, strlen(key)), MK_BYTES(value, strlen(value)));
    }
}

static void identity_map_release(void *map)
{
    mk_trie_done(map);
}

static void identity_map_root(struct judge *j, json_t *c)
{
    struct mk_trie *map = mk_arena_take(judge_arena(j), sizeof *map);
    json_t *items = judge_at(j, c, "items"), *value;
    const char *hex;

    judge_defer(j, identity_map_release, map);
    if (!json_is_object(items))
        identity_fill_range(j, c, map);
    json_object_foreach(items, hex, value)
    {
        size_t n = strlen(hex) / 2;
        uint8_t *key = mk_arena_take(judge_arena(j), n + 1);

        if (mk_unhex(key, n, hex, strlen(hex)) != 0)
            judge_stop(j, items, hex, "a key must be hex, two digits per byte");
        mk_trie_set(map, MK_BYTES(key, n), judge_bytes(j, items, hex));
    }
    judge_same_id(j, c, "root", mk_trie_root(map));
}

JUDGE_SECTION("id", NULL, identity_id)
JUDGE_SECTION("derive", NULL, identity_derive)
JUDGE_SECTION("hash_many", NULL, identity_hash_many)
JUDGE_SECTION("stable_id", NULL, identity_stable_id)
JUDGE_SECTION("acl", NULL, identity_acl)
JUDGE_SECTION("organism", NULL, identity_organism)
JUDGE_SECTION("coalition", NULL, identity_coalition)
JUDGE_SECTION("signer", NULL, identity_signer)
JUDGE_SECTION("surface", NULL, identity_surface)
JUDGE_SECTION("atlas_cards", NULL, identity_atlas_cards)
JUDGE_SECTION("roster", NULL, identity_roster)
JUDGE_SECTION("anchors", NULL, identity_anchors)
JUDGE_SECTION("serialised", NULL, identity_serialised)
JUDGE_SECTION("lattice", NULL, identity_lattice)
JUDGE_SECTION("other.stable_id", NULL, identity_other_network)
JUDGE_SECTION("other.private_network", NULL, identity_private_network)
JUDGE_SECTION("other.derive_text_of_64_digits", NULL, identity_derive_segment)
JUDGE_SECTION("other.clauses", NULL, identity_clause)
JUDGE_SECTION("map_root", NULL, identity_map_root)
