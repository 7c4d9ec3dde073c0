/* declared.h - builds a definition from names and layouts, for rules that are not compiled with it:
 * those in other languages, and WebAssembly modules. bindings/ffi/organism.h has the meaning of the
 * arguments, which are copied. A mistake is reported by organism_declared_finish(). */
#ifndef ORGANISM_DECLARED_H
#define ORGANISM_DECLARED_H

#include "organism/definition.h"

struct organism_declared {
    struct coa_organism author;
    coa_rule *rule;                                  /* for every kind */
    struct mk_buf specs, commands, queries, sources; /* arrays, while they grow */
    struct mk_buf reports;                           /* likewise; empty, or ending with a zero */
    bool is_used;                                    /* any further change is a mistake */
    struct mk_fault mistake;
    struct mk_arena arena;
};

void organism_declared_init(struct organism_declared *o, const char *type, const char *about,
                            uint16_t revision, coa_rule *rule);
void organism_declared_done(struct organism_declared *o);

/** A form for o->author, lent from o. `name` says which, for a mistake. */
struct coa_form organism_declare_form(struct organism_declared *o, const char *name,
                                      const char *layout, const char *defaults);
void organism_declare_surface(struct organism_declared *o, const char *name, const char *layout,
                              uint16_t since);
/** A command or a query. */
void organism_declare_handler(struct organism_declared *o, enum organism_kind kind,
                              const char *name, const char *input, const char *answer,
                              uint16_t since);
void organism_declare_source(struct organism_declared *o, const char *role, const char *name,
                             const char *layout, uint16_t since);
void organism_declare_adoption(struct organism_declared *o, uint16_t source_revision,
                               uint16_t since);
void organism_declare_ordered(struct organism_declared *o, bool is_source);
void organism_declare_closed(struct organism_declared *o, uint32_t closure, uint16_t since);
void organism_declare_report(struct organism_declared *o, const char *command, uint16_t since);

/** Completes o->author for coa_organism_define(). MK_EINVALID with the last mistake. */
int organism_declared_finish(struct organism_declared *o, struct mk_fault *reterr);

#endif
