/* amend.c - the edits of internal/present_hosts.h. */
#include "coalition/published.h"
#include "coalition/toml.h"

#include <coalition/changes.h>
#include <internal/contacts.h>
#include <internal/present_hosts.h>
#include <mosaik/text.h>

/** A text that is being edited. Of a handshake, that is the first file that it carries. */
struct amending {
    struct published handshake;
    struct mk_buf toml;
    struct mk_arena arena;
};

static int amend_begin(struct amending *ret, const struct mk_buf *text, struct mk_fault *reterr)
{
    struct mk_bytes bytes = mk_buf_bytes(text);
    struct coa_loader *unused = NULL;
    int rv;

    *ret = (struct amending){0};
    rv = coa_published_open(&ret->handshake, "the file", &bytes, &unused, reterr);
    if (rv == 0)
        mk_buf_put(&ret->toml, bytes.p, bytes.n);
    return rv;
}

static json_t *amend_carried_files(const struct amending *x)
{
    return json_object_get(x->handshake.facts, "files");
}

/** Stores the result unless rv is an error, and returns rv. */
static int amend_end(struct amending *x, struct mk_buf *io_text, int rv)
{
    if (rv == 0)
        mk_buf_clear(io_text);
    if (rv == 0 && x->handshake.facts != NULL) {
        json_object_set_new(json_array_get(amend_carried_files(x), 0), "text",
                            json_text(mk_buf_str(&x->toml)));
        mk_json_dump(io_text, x->handshake.facts, JSON_COMPACT);
    } else if (rv == 0) {
        mk_buf_put(io_text, x->toml.p, x->toml.n);
    }
    coa_published_close(&x->handshake);
    mk_buf_done(&x->toml);
    mk_arena_done(&x->arena);
    return rv;
}

/** value is taken. JSON writes texts and lists of texts as TOML does. */
static int amend_set(struct amending *x, const char *key, json_t *value, struct mk_fault *reterr)
{
    struct mk_buf text = {0};

    mk_json_dump(&text, value, JSON_ENCODE_ANY | JSON_INDENT(4));
    json_decref(value);
    return coa_text_set(&x->toml, key, mk_arena_keep(&x->arena, &text).p, reterr);
}

static json_t *amend_contacts(struct amending *x, struct coa_contacts contacts)
{
    json_t *list = json_array();

    for (size_t i = 0; i < contacts.n; i++)
        json_array_append_new(list, json_string(coa_contact_text(&contacts.v[i], &x->arena)));
    return list;
}

int coa_amend_peers(struct mk_buf *io_text, struct coa_contacts peers, struct mk_fault *reterr)
{
    struct amending x;
    int rv = amend_begin(&x, io_text, reterr);

    if (rv == 0)
        rv = amend_set(&x, "peers", amend_contacts(&x, peers), reterr);
    return amend_end(&x, io_text, rv);
}

static bool amend_states(struct amending *x, const char *key)
{
    struct coa_tree root;
    struct mk_fault ignored;

    return coa_toml_parse(&root, key, mk_buf_bytes(&x->toml), &x->arena, &ignored) == 0 &&
           coa_tree_at(&root, key) != NULL;
}

static int amend_member(struct amending *x, const struct coa_amended_member *m,
                        struct mk_fault *reterr)
{
    const char *committee = mk_arena_printf(&x->arena, "organism.%zu.committee", m->index);
    const char *config = mk_arena_printf(&x->arena, "organism.%zu.config", m->index);
    const char *path = m->path;
    int rv;

    if (x->handshake.facts != NULL) {
        path =
            mk_arena_printf(&x->arena, "rotated-%zu.toml", json_array_size(amend_carried_files(x)));
        json_array_append_new(amend_carried_files(x), json_pack("{s:s, s:o}", "name", path, "text",
                                                                json_text(mk_bytes_str(m->text))));
    }
    rv = amend_set(x, config, json_string(path), reterr);
    /* A committee beside the reference overrides that of the member's file. */
    if (rv == 0 && amend_states(x, committee))
        rv = amend_set(x, committee, amend_contacts(x, *m->committee), reterr);
    return rv;
}

int coa_amend_member(struct mk_buf *io_text, const struct coa_amended_member *m,
                     struct mk_fault *reterr)
{
    struct amending x;
    int rv = amend_begin(&x, io_text, reterr);

    if (rv == 0)
        rv = amend_member(&x, m, reterr);
    return amend_end(&x, io_text, rv);
}
