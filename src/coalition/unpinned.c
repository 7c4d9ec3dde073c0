/* unpinned.c - see unpinned.h. */
#include "coalition/unpinned.h"

#include <coalition/modules.h>
#include <mosaik/pins.h>

int coa_read_partial_pins(struct reader *r, const struct coa_tree *n, const struct field *f,
                          void *ret)
{
    (void)ret;
    return coa_read_bool(r, n, f, &r->accepts_partial_pins);
}

void coa_warn_unpinned(struct reader *r, struct toml_place at, const struct mk_measurements *pins,
                       size_t n)
{
    coa_reader_warn_unpinned(r, at, mk_measurements_any_unpinned(pins, n));
}

/* The params of tdx-attested begin with Measurements: mr_td, then the options in this order. */
void coa_warn_unpinned_source(struct reader *r, struct toml_place at, const struct coa_source *s)
{
    struct mk_reader params = {s->params.p, s->params.n, !mk_str_is(s->scheme, "tdx-attested")};
    struct mk_measurements pins = {0};
    struct mk_opt_b48 *const options[] = {&pins.mr_config_id, &pins.mr_owner, &pins.mr_owner_config,
                                          &pins.rtmr0,        &pins.rtmr1,    &pins.rtmr2};

    mk_read_bytes(&params, sizeof pins.mr_td);
    for (size_t i = 0; i < MK_COUNT(options); i++) {
        options[i]->some = mk_read_u8(&params) != 0;
        mk_read_bytes(&params, options[i]->some ? sizeof options[i]->v : 0);
    }
    if (!params.failed)
        coa_warn_unpinned(r, at, &pins, 1);
}

void coa_warn_unpinned_config(struct reader *r, const struct coa_coalition_config *c)
{
    const struct toml_place at = {.line = 1, .column = 1};
    const struct coa_module_config *module;
    struct coa_randomness_content randomness;

    for (unsigned kind = 0; kind < COA_MODULE_KINDS; kind++) {
        module = coa_module_body(c, kind);
        if (module != NULL)
            coa_reader_warn_unpinned(r, at, mk_acl_unpinned(&module->acl));
    }
    if (c->ticket_issuer != NULL)
        coa_reader_warn_unpinned(r, at, mk_acl_unpinned(&c->ticket_issuer->acl));
    module = coa_module_body(c, COA_RANDOMNESS);
    if (module == NULL || mk_decode(&randomness, coa_module_content_type(COA_RANDOMNESS),
                                    module->content, r->arena, NULL) != 0)
        return;
    for (size_t i = 0; i < randomness.sources.n; i++)
        coa_warn_unpinned_source(r, at, &randomness.sources.v[i]);
}

void coa_warn_unpinned_again(struct reader *r, struct coa_warnings referenced)
{
    for (size_t i = 0; i < referenced.n; i++) {
        struct reader_warning copy = {.is_unpinned = true};

        if (!coa_warning_is_unpinned(&referenced, i))
            continue;
        copy.line = mk_arena_str(r->arena, referenced.v[i]);
        mk_buf_put(&r->warnings, &copy, sizeof copy);
    }
}
