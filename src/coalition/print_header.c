/* print_header.c - a coalition's or an organism's config as a C header. */
#include "coalition/handshake.h"

#include <coalition/service.h>

#include <ctype.h>

/* A value's initialiser, indented like its surroundings. */
static void print_value(struct mk_buf *out, const struct mk_type *t, const void *value, int depth)
{
    struct mk_buf text = {0};

    coa_print_c(&text, t, value, NULL);
    for (size_t i = 0; i < text.n; i++) {
        mk_buf_put_u8(out, text.p[i]);
        for (int k = 0; text.p[i] == '\n' && k < depth; k++)
            mk_buf_put_str(out, "    ");
    }
    mk_buf_done(&text);
}

static void print_module(struct mk_buf *out, enum coa_module_kind kind,
                         const struct coa_module_config *m)
{
    const char *name = coa_module_name(kind);

    mk_buf_printf(out, "    .%s = &(const struct coa_%s_config){.body = {\n", name, name);
    mk_buf_put_str(out, "        .instance = ");
    print_value(out, &mk_name_type, &m->instance, 2);
    mk_buf_put_str(out, ",\n        .content = ");
    print_value(out, &coa_content_type, &m->content, 2);
    mk_buf_put_str(out, ",\n        .acl = ");
    print_value(out, &mk_acl_composition_type, &m->acl, 2);
    mk_buf_put_str(out, ",\n    }},\n");
}

/* A C identifier in capitals; out is empty. Of a name without an ASCII letter or digit nothing
 * would be left to tell it from another, so its bytes follow in hex. */
static void print_identifier(struct mk_buf *out, struct mk_str name)
{
    bool spelled = false;

    if (name.p[0] < 'A' || name.p[0] > 'z')
        mk_buf_put_str(out, "C_");
    for (size_t i = 0; i < name.n; i++) {
        unsigned char c = (unsigned char)name.p[i];

        spelled |= c < 0x80 && isalnum(c);
        if (c < 0x80 && isalnum(c))
            mk_buf_put_u8(out, (uint8_t)toupper(c));
        else if (out->n == 0 || out->p[out->n - 1] != '_')
            mk_buf_put_u8(out, '_'); /* one for a run */
    }
    for (size_t i = 0; !spelled && i < name.n; i++)
        mk_buf_printf(out, "%02X", (unsigned char)name.p[i]);
}

void coa_print_header(struct mk_buf *out, const struct coa_coalition_config *c)
{
    struct mk_id id = coa_coalition_id(c);
    struct mk_buf name = {0};

    print_identifier(&name, c->instance_name);
    mk_buf_printf(out,
                  "/* Printed by `coalition freeze --c`. Fingerprint (coalition_id):\n * %s */\n"
                  "#ifndef COALITION_%s_H\n#define COALITION_%s_H\n\n"
                  "#include <coalition/config.h>\n\n"
                  "static const struct coa_coalition_config %s = {\n",
                  MK_HEX(&id), mk_buf_text(&name), mk_buf_text(&name), mk_buf_text(&name));
    mk_buf_put_str(out, "    .schema_version = COA_SCHEMA_VERSION,\n"
                        "    .seed = COA_ROOT_SEED_INIT,\n    .instance_name = ");
    print_value(out, &mk_name_type, &c->instance_name, 1);
    mk_buf_put_str(out, ",\n    .lattices = ");
    print_value(out, &coa_lattice_refs_type, &c->lattices, 1);
    mk_buf_put_str(out, ",\n    .organisms = ");
    print_value(out, &coa_organism_refs_type, &c->organisms, 1);
    mk_buf_put_str(out, ",\n");
    for (unsigned i = 0; i < COA_MODULE_KINDS; i++) {
        const struct coa_module_config *m = coa_module_body(c, (enum coa_module_kind)i);

        if (m != NULL)
            print_module(out, (enum coa_module_kind)i, m);
    }
    if (c->ticket_issuer != NULL) {
        mk_buf_put_str(out, "    .ticket_issuer = &(const struct coa_ticket_issuer_config)");
        print_value(out, &coa_ticket_issuer_config_type, c->ticket_issuer, 1);
        mk_buf_put_str(out, ",\n");
    }
    mk_buf_printf(out, "    .retirement_policy = %s,\n};\n\n#endif\n",
                  c->retirement_policy == COA_LENIENT ? "COA_LENIENT" : "COA_CONSERVATIVE");
    mk_buf_done(&name);
}

void coa_print_organism_header(struct mk_buf *out, const struct coa_organism_config *c)
{
    struct mk_buf name = {0};

    print_identifier(&name, c->name);
    mk_buf_printf(out,
                  "#ifndef ORGANISM_%s_H\n#define ORGANISM_%s_H\n\n"
                  "#include <coalition/config.h>\n\n"
                  "static const struct coa_organism_config %s = {\n    .name = ",
                  mk_buf_text(&name), mk_buf_text(&name), mk_buf_text(&name));
    print_value(out, &mk_name_type, &c->name, 1);
    if (c->network != NULL) {
        mk_buf_put_str(out, ",\n    .network = &(const struct mk_id)");
        print_value(out, &mk_id_type, c->network, 1);
    }
    mk_buf_put_str(out, ",\n    .lattices = ");
    print_value(out, &coa_lattice_refs_type, &c->lattices, 1);
    mk_buf_put_str(out, ",\n    .organisms = ");
    print_value(out, &coa_organism_refs_type, &c->organisms, 1);
    mk_buf_put_str(out, ",\n    .content = ");
    print_value(out, &coa_content_type, &c->content, 1);
    mk_buf_put_str(out, ",\n    .acl = ");
    print_value(out, &mk_acl_composition_type, &c->acl, 1);
    mk_buf_put_str(out, ",\n};\n\n#endif\n");
    mk_buf_done(&name);
}
