/* handshake.h - what an operator publishes about a coalition, an organism or a lattice:
 * one JSON object, and the same as one page. */
#ifndef COALITION_HANDSHAKE_H
#define COALITION_HANDSHAKE_H

#include <internal/json.h>
#include <internal/present_hosts.h>

#include <coalition/report.h>

/** facts: keys in the order of the page. A key whose value is null should be stated and is not;
 * then missing (texts) holds its place in the file, as "atlas.description" or
 * "lattice[0].handshake". What need not be stated and is not has no key. Both are given. */
struct handshake {
    json_t *facts;
    json_t *missing;
    json_t *files;                             /* of coa_published_gather() */
    json_t *ancestry;                          /* hex by deployment; NULL: there is none */
    const struct coa_service *const *services; /* set by the caller; may be NULL */
    const struct coa_present_hosts *present;   /* likewise */
    size_t n_present;
    const struct coa_coalition_file *opened; /* the file as clients open it; may be NULL */
    struct coa_contacts contacts; /* all of the file's, for the hosts' names and addresses */
};

void coa_handshake_coalition(struct handshake *ret, const struct coa_coalition_file *f);
void coa_handshake_organism(struct handshake *ret, const struct coa_organism_file *f);
void coa_handshake_lattice(struct handshake *ret, const struct coa_lattice_file *f);

/** Adds the hosts of a committee to the roll call: the present ones, if they are known. */
void coa_handshake_enlist_hosts(struct handshake *h, const struct mk_id *stable_id,
                                struct coa_contacts first_roster, const char *role);

/** A value as JSON; given. */
json_t *coa_handshake_datum(const struct mk_type *t, const void *value);
/** These add `parameters` and `machine` to a component's object, where its service is known. */
void coa_handshake_organism_service(json_t *o, const struct coa_organism_file *f);
void coa_handshake_module_service(const struct handshake *h, json_t *o,
                                  const struct coa_coalition_config *c, enum coa_module_kind kind);

/** Appends a C header that defines an organism's config, as coa_print_header() does. */
void coa_print_organism_header(struct mk_buf *out, const struct coa_organism_config *c);

/** A list of {role, about?, rows: [{kind, name, types, about?, example}]}, organisms first; given.
 * name is the file name of the JSON. */
json_t *coa_handshake_usage(const struct handshake *h, const char *name);

/** Appends the page: self-contained, no script, nothing loaded from elsewhere. name is the file
 * name of the JSON, for a link. */
void coa_handshake_page(struct mk_buf *out, const struct handshake *h, const char *name);

#endif
