/* handshake_service.c - the facts of a handshake that come from a component's service: its
 * parameters in readable form, and the signature of the machine that this build would run. */
#include "coalition/handshake.h"

#include <coalition/service.h>
#include <internal/description.h>
#include <mosaik/retention.h>

json_t *coa_handshake_datum(const struct mk_type *t, const void *value)
{
    struct mk_buf text = {0};
    json_t *o;

    mk_print_json(&text, t, value);
    o = json_loadb((const char *)text.p, text.n, JSON_DECODE_ANY, NULL);
    mk_buf_done(&text);
    return o;
}

/** What every member keeps of each surface, whatever else its operator promises. */
static json_t *handshake_retention(const struct mk_machine_ops *ops)
{
    struct mk_buf text = {0};
    struct mk_retention kept;
    json_t *o;

    for (unsigned i = 0; i < ops->n_surfaces; i++) {
        mk_retention_declared(&ops->surfaces[i], &kept);
        mk_buf_printf(&text, "%s%s: %llu commits, within %g MiB", i > 0 ? "; " : "",
                      ops->surfaces[i].name, (unsigned long long)kept.commits,
                      (double)kept.bytes / (1 << 20));
    }
    o = json_stringn((const char *)text.p, text.n);
    mk_buf_done(&text);
    return o;
}

/* A service may be missing from this build, or refuse an unfinished content. */
static void handshake_machine(json_t *o, const struct coa_service *service,
                              const struct coa_start *s)
{
    struct mk_fault ignored;
    struct mk_machine *m;
    struct mk_buf layouts = {0};
    struct mk_id signature;

    if (service == NULL || service->machine == NULL || service->machine(&m, s, &ignored) != 0)
        return;
    signature = mk_machine_signature(m->ops);
    json_object_set_new(o, "machine",
                        json_pack("{s:s, s:I, s:o}", "name", m->ops->name, "version",
                                  (json_int_t)m->ops->version, "signature", json_id(&signature)));
    if (mk_description_of(&layouts, m, MK_REVISION_ANY))
        json_object_set_new(json_object_get(o, "machine"), "layouts",
                            json_text(mk_buf_str(&layouts)));
    mk_buf_done(&layouts);
    json_object_set_new(o, "retention", handshake_retention(m->ops));
    m->ops->free(m);
}

void coa_handshake_organism_service(json_t *o, const struct coa_organism_file *f)
{
    struct coa_start s = {.folder = ".", .member = true};

    if (f->service == NULL)
        return;
    if (f->content != NULL && f->config.content.n > 0)
        json_object_set_new(o, "parameters",
                            coa_handshake_datum(f->service->content.type, f->content));
    coa_organism_start(&s, f);
    handshake_machine(o, f->service, &s);
}

/* The catalogue is all that Atlas's content says, and it stands above. */
static void handshake_module_parameters(json_t *o, enum coa_module_kind kind,
                                        struct mk_bytes content)
{
    struct mk_arena arena = {0};
    const struct mk_type *t = coa_module_content_type(kind);
    void *value = mk_arena_take(&arena, t->size);

    if (kind != COA_ATLAS && mk_decode(value, t, content, &arena, NULL) == 0)
        json_object_set_new(o, "parameters", coa_handshake_datum(t, value));
    if (kind == COA_CHRONICLE) {
        const struct coa_chronicle_content *c = value;

        json_object_set_new(o, "external_anchor", json_boolean(!mk_str_is(c->anchor, "none")));
    }
    mk_arena_done(&arena);
}

void coa_handshake_module_service(const struct handshake *h, json_t *o,
                                  const struct coa_coalition_config *c, enum coa_module_kind kind)
{
    struct coa_start s = {.folder = ".", .member = true};
    struct mk_arena arena = {0};

    handshake_module_parameters(o, kind, coa_module_body(c, kind)->content);
    if (coa_module_start(&s, c, kind, &arena, NULL) == 0)
        handshake_machine(o, coa_service_of(h->services, mk_str_of(coa_module_name(kind))), &s);
    mk_arena_done(&arena);
}
