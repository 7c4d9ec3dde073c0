/* emit.h - a coalition file and an organism file written back as TOML, with other anchors. */
#ifndef HOST_EMIT_H
#define HOST_EMIT_H

#include <coalition/file.h>

/** What is not folded, for one component. */
struct emit_component {
    const char *operator_;          /* peer hex; NULL: none */
    const struct mk_str *committee; /* "<peer hex>@host:port" */
    size_t n_committee;
    const char
        *config; /* organisms: path of the organism file, relative to the coalition file; NULL */
    struct mk_trust trust;
    bool config_optional;
    struct coa_foreign_issuers issuers; /* whose rosters its `issuer` clauses state */
};

struct emit_coalition {
    const struct coa_coalition_config *config;
    const struct coa_coalition_file *source; /* whose texts for the handshake are kept */
    const char *operator_;
    const struct mk_str *peers; /* cold-start hints */
    size_t n_peers;
    const struct emit_component *organisms; /* as config->organisms; NULL: none */
    const struct emit_component *lattices;  /* the same of config->lattices */
    struct emit_component modules[COA_MODULE_KINDS], issuer;
};

/** The line `acl = [...]`. */
void emit_acl(struct mk_buf *out, const struct mk_acl_composition *acl,
              struct coa_foreign_issuers issuers);

void emit_coalition(struct mk_buf *out, const struct emit_coalition *e);

/** An organism file; its content by its fields, or in hex where no service knows them. */
void emit_organism(struct mk_buf *out, const struct coa_organism_file *f,
                   const struct emit_component *anchors);

#endif
