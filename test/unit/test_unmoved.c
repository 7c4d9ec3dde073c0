/* What the first three services are, as literal values: contents, ids, surfaces, signatures of
 * their machines. Committees run on them, so no build may come to others. */
#include "atlas/atlas.h"
#include "oracle/oracle.h"
#include "price-feed/price_feed.h"
#include <coalition/file.h>

#include "unit.h"

#include <stdio.h>
#include <string.h>

#define SOURCE_A "b1c75a6ba0b4eb03f6ff6ca9c9bd0c7fb2b1b5e3f0a4b21be0c29a51a7e2bb01"
#define SOURCE_B "0fc75a6ba0b4eb03f6ff6ca9c9bd0c7fb2b1b5e3f0a4b21be0c29a51a7e2bb01"
#define OPERATOR "13aad82f1b006d9fa6cce864a1ebd63f2b82a001a8e36c6f0763f0b107ae5824"

static const char feed_file[] =
    "schema_version = 1\nkind = \"organism\"\nname = \"price-feed.eur\"\nacl = []\n[content]\n"
    "type = \"price-feed\"\npairs = [{ base = \"GBP\", quote = \"USD\", scale = 8 },\n"
    "  { base = \"EUR\", quote = \"USD\", scale = 5 }, { base = \"EUR\", quote = \"GBP\", scale = "
    "0 "
    "}]\n";

static const char oracle_file[] =
    "schema_version = 1\nkind = \"organism\"\nname = \"oracle.eur\"\nnetwork = \"testnet\"\n"
    "acl = [{ require = \"readers\" }]\n[content]\ntype = \"oracle\"\n"
    "pairs = [{ base = \"GBP\", quote = \"USD\", scale = 8 }, { base = \"EUR\", quote = \"USD\", "
    "scale = 5 }]\n"
    "sources = [{ stable_id = \"" SOURCE_A "\", operator = \"" OPERATOR "\" },\n"
    "  { stable_id = \"" SOURCE_B "\", operator = \"" OPERATOR "\" }]\n"
    "[[span.organism]]\nrole = \"feed\"\nstable_id = \"" SOURCE_A "\"\n"
    "[[span.organism]]\nrole = \"feed\"\nstable_id = \"" SOURCE_B "\"\n";

static const char coalition_file[] =
    "schema_version = 1\ninstance_name = \"unmoved\"\n[[lattice]]\nname = \"l\"\nstable_id = "
    "\"" SOURCE_A "\"\n[[organism]]\nrole = \"oracle\"\nstable_id = \"" SOURCE_B "\"\n"
    "[atlas]\ninstance = \"default\"\nacl = [{ require = \"own-issuer\" }]\n"
    "[ticket_issuer]\nname = \"t\"\nacl = []\n";

static void same_hex(const char *what, struct mk_bytes is, const char *must)
{
    char *hex = mk_alloc(2 * is.n + 1);

    mk_hex(hex, is.p, is.n);
    if (strcmp(hex, must) != 0)
        fail_msg("%s is\n%s\nand was\n%s", what, hex, must);
    mk_free(hex);
}

static void same_id(const char *what, const struct mk_id *is, const char *must)
{
    same_hex(what, MK_ID_BYTES(is), must);
}

struct unmoved {
    const char *content, *stable_id, *content_hash, *organism_id, *machine;
    const char *surfaces[4]; /* "kind name id" */
};

static void same_surfaces(const struct mk_machine_ops *ops, const struct mk_id *stable_id,
                          const struct unmoved *must)
{
    for (unsigned i = 0; i < ops->n_surfaces && ops->surfaces[i].since == 0; i++) {
        struct mk_id id = mk_surface_id(&ops->surfaces[i], stable_id);
        char hex[MK_ID_HEX], line[256];

        snprintf(line, sizeof line, "%s %s %s", mk_surface_kind_name(ops->surfaces[i].kind),
                 ops->surfaces[i].name, mk_id_hex(&id, hex));
        assert_true(i < sizeof must->surfaces / sizeof must->surfaces[0]);
        assert_non_null(must->surfaces[i]);
        assert_string_equal(line, must->surfaces[i]);
    }
}

/** The file's ids and content, and the surfaces that it shows, whatever their order. */
static void same_file(const struct coa_organism_file *f, const struct unmoved *must,
                      struct mk_id *ret_stable_id)
{
    struct coa_organism_ids ids;

    coa_organism_derive(&f->config, &ids, NULL);
    same_hex("content", f->config.content, must->content);
    same_id("stable_id", &ids.stable_id, must->stable_id);
    same_id("content_hash", &ids.content_hash, must->content_hash);
    same_id("organism_id", &ids.organism_id, must->organism_id);
    for (size_t i = 0; i < f->surfaces.n; i++) {
        struct mk_id id = coa_surface_id_of(&f->surfaces.v[i], &ids.stable_id);
        char hex[MK_ID_HEX], line[256];
        bool there = false;

        snprintf(line, sizeof line, "%.*s %.*s %s", (int)f->surfaces.v[i].kind.n,
                 f->surfaces.v[i].kind.p, (int)f->surfaces.v[i].name.n, f->surfaces.v[i].name.p,
                 mk_id_hex(&id, hex));
        for (size_t k = 0; k < 4 && must->surfaces[k] != NULL; k++)
            there |= strcmp(must->surfaces[k], line) == 0;
        if (!there)
            fail_msg("a new surface: %s", line);
    }
    *ret_stable_id = ids.stable_id;
}

static void same_machine(struct mk_machine *m, const struct mk_id *stable_id,
                         const struct unmoved *must)
{
    struct mk_id signature = mk_machine_signature(m->ops);

    same_surfaces(m->ops, stable_id, must);
    same_id("machine", &signature, must->machine);
    m->ops->free(m);
}

static void test_price_feed(void **state)
{
    static const struct unmoved must = {
        .content = "03034555520347425000034555520355534405034742500355534408",
        .stable_id = "3fec36213c5196c06109ad480c9d6cc989aa2e45913c919d51b1e85ed7caf8c7",
        .content_hash = "5622251fd1319e0db0f91ecb95ae21e0407ccea2f838ecc3495123c9139555fe",
        .organism_id = "b2ff35252f064bf48f76d9ef8f9dc664e213a28ae8de3b8442940f7ef85cda09",
        .machine = "149f154951aeecc4f817e495fadf7c9e9f68a8478fc5ffc9d23b04d5c695011d",
        .surfaces =
            {"stream EUR/GBP ed99134e53e452c17d50e5989bf042bea4f131d1b7e206a00277736f84f45f81",
             "stream EUR/USD 5b9256311022e3546cc184d4d4bfbd718270dc670df1f7926b6a9990e6139a64",
             "stream GBP/USD f2be96dd93bbd402d656b25f5b316fe3816c36559756468c6dcd668ee4cb87be"},
    };
    struct coa_organism_file f;
    struct mk_machine *m;
    struct mk_id stable_id;

    (void)state;
    assert_int_equal(
        coa_organism_file_parse(&f, "f", MK_BYTES(feed_file, sizeof feed_file - 1), NULL), 0);
    same_file(&f, &must, &stable_id);
    assert_int_equal(f.surfaces.n, 3);
    assert_int_equal(price_feed_machine_new(&m, f.config.content, &stable_id, NULL), 0);
    same_machine(m, &stable_id, &must);
    coa_organism_file_done(&f);
}

static void test_oracle(void **state)
{
    static const struct unmoved must = {
        .content = "02034555520355534405034742500355534408020fc75a6ba0b4eb03f6ff6ca9c9bd0c7fb2b1"
                   "b5e3f0a4b21be0c29a51a7e2bb0113aad82f1b006d9fa6cce864a1ebd63f2b82a001a8e36c6f"
                   "0763f0b107ae5824b1c75a6ba0b4eb03f6ff6ca9c9bd0c7fb2b1b5e3f0a4b21be0c29a51a7e2"
                   "bb0113aad82f1b006d9fa6cce864a1ebd63f2b82a001a8e36c6f0763f0b107ae582402",
        .stable_id = "8534de26bc07feb525d7bbccaa6577f7b50d708891f3fa42461d7be03a0f58c3",
        .content_hash = "6cdefc40607d1222573c36dfc1780778e125651f23857308f2752f39794e8b34",
        .organism_id = "401ad930355d4aa530180074fdc741b32edf6aa267e30ad74fbdf41fc7b8a014",
        .machine = "468dc8fd1c2e87cc6dc38d33ab04b00cab11b641ca3dc435e563d94ad6c3d5ce",
        .surfaces =
            {"stream EUR/USD 8d9468799b5635d8e5bef513bdd3b3ffcf7d9eeb91cfc6d5321565cbb97385de",
             "stream GBP/USD 1bc47a8db9f63d03ecb519e3ad00751cd49cf4d8445f7fb4e4d261bbac961ff5",
             "map latest e906e05e8697a1dfa8c54230ecd60d7f9e01a0632be03b7ade122467c33ac1c9"},
    };
    struct coa_organism_file f;
    struct mk_machine *m;
    struct mk_id stable_id;

    (void)state;
    assert_int_equal(
        coa_organism_file_parse(&f, "o", MK_BYTES(oracle_file, sizeof oracle_file - 1), NULL), 0);
    same_file(&f, &must, &stable_id);
    assert_int_equal(f.surfaces.n, 3);
    assert_int_equal(oracle_machine_new(&m, f.config.content, NULL), 0);
    same_machine(m, &stable_id, &must);
    coa_organism_file_done(&f);
}

static void test_atlas(void **state)
{
    static const struct unmoved must = {
        .content = "02b1c75a6ba0b4eb03f6ff6ca9c9bd0c7fb2b1b5e3f0a4b21be0c29a51a7e2bb0100076c6174"
                   "746963650fc75a6ba0b4eb03f6ff6ca9c9bd0c7fb2b1b5e3f0a4b21be0c29a51a7e2bb010106"
                   "6f7261636c6500",
        .stable_id = "28b786535fde6ae26f6c35669e0be63bb7513b649ee1ba4bb7727906ef30773a",
        .content_hash = "a00d7b57839a9a8c6fd75bb639b1ea06ccb3ae91a82957d57e27e8d60fcb0c9e",
        .organism_id = "2086eafdc9267a84806513ba6ecffe2744f965a704d8ca2d5140a5af6542e90f",
        .machine = "e0fb5b759a755fa7d7ea50e73163ff0852fc572f1c98e651e03f85a067497903",
        .surfaces = {"map cards dd6d1c2fa0ca7d3aaba67a376d952123659bca428c337ec1edbf581fe7429a50"},
    };
    struct coa_coalition_file f;
    struct coa_coalition_ids ids;
    const struct coa_module_ids *a = &ids.modules[COA_ATLAS];
    struct mk_machine *m;

    (void)state;
    assert_int_equal(coa_coalition_file_parse(
                         &f, "c", MK_BYTES(coalition_file, sizeof coalition_file - 1), NULL, NULL),
                     0);
    coa_coalition_derive(&f.config, &ids, NULL);
    same_hex("content", f.config.atlas->body.content, must.content);
    same_id("module_root", &a->module_root, must.stable_id);
    same_id("content_hash", &a->content_hash, must.content_hash);
    same_id("module_id", &a->module_id, must.organism_id);
    assert_int_equal(atlas_machine_new(&m, f.config.atlas->body.content, NULL), 0);
    same_machine(m, &a->module_root, &must);
    coa_coalition_file_done(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_price_feed),
        cmocka_unit_test(test_oracle),
        cmocka_unit_test(test_atlas),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
