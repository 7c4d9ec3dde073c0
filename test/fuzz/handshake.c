/* handshake.c - what another operator publishes: a file with those that it names, or a handshake
 * that carries them.
 *
 * An input is a folder: the texts of a.toml, b.toml and so on, with zeros between. If a.toml is
 * accepted, it is made into a handshake, which must give the same ids and read no other file. */
#include "targets.h"

#include "coalition/published.h"
#include "example.h"

#include <coalition/bind.h>
#include <coalition/members.h>
#include <internal/interfaces.h>

#include <string.h>

#define HANDSHAKE_FIRST "a.toml"

struct handshake_folder {
    struct coa_service_loader base;
    struct mk_str texts;
    unsigned loads;
};

static int handshake_load(struct coa_loader *l, const char *path, struct mk_buf *ret,
                          struct mk_fault *reterr)
{
    struct handshake_folder *f = mk_container_of(l, struct handshake_folder, base.loader);
    struct mk_str rest = f->texts;

    f->loads++;
    for (char name[] = HANDSHAKE_FIRST; rest.p != NULL && name[0] <= 'z'; name[0]++) {
        const struct mk_str text = mk_str_cut(&rest, '\0');

        if (strcmp(path, name) == 0) {
            mk_buf_put(ret, text.p, text.n);
            return 0;
        }
    }
    return mk_fault(reterr, MK_ENOTFOUND, "no such file");
}

static struct handshake_folder handshake_folder_of(struct mk_bytes texts)
{
    return (struct handshake_folder){COA_SERVICE_LOADER(handshake_load, coa_services),
                                     mk_bytes_str(texts)};
}

static void handshake_check_openapi(const struct coa_coalition_file *f)
{
    struct mk_buf text = {0};

    coa_openapi_put(&text, f, NULL, &(struct coa_openapi_options){.is_3_1 = false});
    coa_openapi_put(&text, f, NULL, &(struct coa_openapi_options){.is_3_1 = true});
    FUZZ_CHECK(strstr(mk_buf_text(&text), "\"paths\"") != NULL &&
               strstr(mk_buf_text(&text), "*/") == NULL);
    mk_buf_done(&text);
}

/** The ids that a handshake of this file states; given. */
static json_t *handshake_ids(const struct coa_coalition_file *f)
{
    struct coa_organism_ids alone = {0};
    const struct mk_id lattice =
        f->lattice != NULL ? coa_lattice_id(&f->lattice->config) : MK_ZERO_ID;
    struct coa_coalition_ids ids;
    struct mk_arena arena = {0};
    struct coa_component *components;
    struct coa_named *names;
    struct mk_id anchors;
    size_t n;

    handshake_check_openapi(f);
    coa_coalition_derive(&f->config, &ids, NULL);
    anchors = coa_file_anchors_digest(f, &ids, NULL);
    if (f->alone != NULL)
        coa_organism_file_ids(f->alone, &alone);
    n = coa_file_components(f, &ids, &components, &arena) + coa_file_names(f, &names, &arena);
    mk_arena_done(&arena);
    return json_pack("{sisIsosososo}", "format", 1, "named", (json_int_t)n, "coalition_id",
                     json_id(&ids.coalition_id), "anchors_digest", json_id(&anchors), "organism_id",
                     json_id(&alone.organism_id), "content_hash", json_id(&lattice));
}

/** The ids of the folder's first file; given. NULL: it is refused. */
static json_t *handshake_open(struct handshake_folder *folder)
{
    struct mk_fault fault = {{0}};
    struct coa_coalition_file f;
    json_t *ids = NULL;

    if (coa_file_open(&f, HANDSHAKE_FIRST, &folder->base.loader, &fault) == 0)
        ids = handshake_ids(&f);
    FUZZ_CHECK(ids != NULL || fault.text[0] != '\0');
    FUZZ_CHECK(ids == NULL || coa_file_check_pin(&f, MK_HEX(&MK_ZERO_ID), NULL) == MK_EIDENTITY);
    coa_coalition_file_done(&f);
    return ids;
}

/** Appends the folder's handshake, and returns its ids as handshake_open() does. */
static json_t *handshake_publish(struct mk_buf *out, struct mk_bytes texts)
{
    struct handshake_folder folder = handshake_folder_of(texts);
    json_t *ids = handshake_open(&folder), *handshake = json_copy(ids);

    if (ids == NULL)
        return NULL;
    json_object_set_new(handshake, "files", json_array());
    FUZZ_CHECK(coa_published_gather(json_object_get(handshake, "files"), HANDSHAKE_FIRST,
                                    &folder.base.loader, NULL) == 0);
    mk_json_write(out, handshake);
    return ids;
}

bool fuzz_handshake(const uint8_t *p, size_t n)
{
    struct mk_buf text = {0};
    json_t *ids = handshake_publish(&text, MK_BYTES(p, n)), *again;
    struct handshake_folder alone = handshake_folder_of(mk_buf_bytes(&text));

    if (ids == NULL)
        return false;
    again = handshake_open(&alone);
    FUZZ_CHECK(json_equal(ids, again) && alone.loads == 1);
    json_decref(again);
    json_decref(ids);
    mk_buf_done(&text);
    return true;
}

static void handshake_put_example(struct fuzz_random *r, struct mk_buf *out)
{
    size_t n = 1;
    struct coa_example e;

    while (coa_services[n] != NULL)
        n++;
    while (coa_example_open(&e, coa_services[fuzz_below(r, n)], NULL, NULL) != 0)
        coa_example_done(&e); /* a service of commands alone has none */
    if (e.organism.config.name.n > 0 && fuzz_below(r, 2) == 0) {
        const struct mk_id id = coa_organism_stable_id(&e.organism.config);

        mk_buf_printf(out,
                      "schema_version = 1\ninstance_name = \"a\"\n[[organism]]\nrole = \"b\"\n"
                      "stable_id = \"%s\"\nconfig = \"b.toml\"\n%c",
                      MK_HEX(&id), 0);
    }
    mk_buf_put_str(out, e.text);
    coa_example_done(&e);
}

static void handshake_put_lattice(struct mk_buf *out)
{
    mk_buf_put_str(out, "schema_version = 1\nkind = \"lattice\"\nname = \"a\"\nchain_id = 1\n"
                        "trust = \"majority\"\n");
    for (unsigned i = 0; i < COA_LATTICE_ORGANISMS; i++)
        mk_buf_printf(out, "%s = \"%c.toml\"\n", COA_LATTICE_ORGANISM_NAMES[i], 'b' + i);
    for (unsigned i = 0; i < COA_LATTICE_ORGANISMS; i++)
        mk_buf_printf(out,
                      "%cschema_version = 1\nkind = \"organism\"\nname = \"a.%s\"\n"
                      "trust = \"majority\"\n[content]\nhex = \"00\"\n",
                      0, COA_LATTICE_ORGANISM_NAMES[i]);
}

void fuzz_make_handshake(struct fuzz_random *r, struct mk_buf *out)
{
    struct mk_buf texts = {0};

    if (fuzz_below(r, 8) == 0)
        handshake_put_lattice(&texts);
    else
        handshake_put_example(r, &texts);
    if (fuzz_below(r, 3) == 0)
        json_decref(handshake_publish(out, mk_buf_bytes(&texts)));
    else
        mk_buf_put(out, texts.p, texts.n);
    mk_buf_done(&texts);
}
