/* choices.h - what a component's owners have chosen: who reads, who writes, and how many hosts may
 * lie (docs/reference/files.md). It is not installed. All is pure.
 *
 * A key that a file omits keeps the meaning that stored committees rely on, which is the least safe
 * one. So the program writes safe keys into each new file, and founds no committee from a file that
 * omits one which matters. */
#ifndef INTERNAL_CHOICES_H
#define INTERNAL_CHOICES_H

#include <internal/tolerance.h>

struct coa_choices;
struct coa_coalition_file;
struct coa_module_config;
struct coa_notes;
struct coa_organism_file;
struct coa_service;
struct coa_warnings;
struct mk_acl_composition;
struct mk_peer_list;

/** A component, as its file describes it. All is borrowed. */
struct coa_chooser {
    const struct coa_notes *notes;
    const struct mk_acl_composition *acl;
    bool can_refuse_hosts;                    /* see coa_service */
    bool is_issuer;                           /* its writers get tickets, and it has no readers */
    const struct coa_warnings *warnings;      /* of its file */
    const struct coa_service *service;        /* NULL: unknown */
    const struct coa_organism_file *organism; /* NULL: it is none */
    const struct coa_module_config *module;   /* likewise */
    uint32_t omitted_keys;                    /* see coa_organism_file */
};
/** Of the organism, or if that is NULL, of the module that f ships. kind is its enum
 * coa_module_kind, and its service is sought in `services`, which may be NULL. */
struct coa_chooser coa_chooser_of(const struct coa_organism_file *organism,
                                  const struct coa_coalition_file *f, unsigned kind,
                                  const struct coa_service *const *services);
/** Short for the first case. */
struct coa_chooser coa_chooser_of_organism(const struct coa_organism_file *f);
struct coa_chooser coa_chooser_of_issuer(const struct coa_coalition_file *f);

/** The trust of a new committee of so many members: the safest that its file does not decline. */
struct mk_trust coa_choices_new_trust(const struct coa_notes *n, size_t members);
/** The rule under which a running committee goes from `now` to so many members. It is raised where
 * the change would otherwise tolerate fewer liars than it could, unless the file declines that. */
enum mk_trust_rule coa_choices_next_rule(const struct coa_choices *c,
                                         const struct mk_tolerance *now, size_t members);

/** The keys of the clause `peers`, lent from acl; NULL if it has none, or several. */
const struct mk_peer_list *coa_choices_only_peers(const struct mk_acl_composition *acl);

/** Can only this machine reach the component? listen is a node's HOST:PORT, or NULL. */
bool coa_choices_are_local(const struct coa_chooser *c, const char *listen);

/* Each is MK_EINVALID if the file leaves that to an omission; reterr then says what to state. */
[[nodiscard]] int coa_choices_check_trust(const struct coa_choices *c, const struct mk_tolerance *t,
                                          struct mk_fault *reterr);
[[nodiscard]] int coa_choices_check_writers(const struct coa_chooser *c, struct mk_fault *reterr);
[[nodiscard]] int coa_choices_check_readers(const struct coa_chooser *c, struct mk_fault *reterr);
/** The same for TDX pins that admit other programs, and for its service's `check_exposed`. */
[[nodiscard]] int coa_choices_check_content(const struct coa_chooser *c, struct mk_fault *reterr);
/** The last three, which matter once another machine can reach the component. */
[[nodiscard]] int coa_choices_check_access(const struct coa_chooser *c, struct mk_fault *reterr);
/** All four, and its service's `needed_keys`, before a committee is founded; a local one needs only
 * its trust. reterr begins with `name`. */
[[nodiscard]] int coa_choices_check_new(const struct coa_chooser *c, struct mk_str name,
                                        const char *listen, struct mk_fault *reterr);

/** Append a phrase such as "only the listed keys and the hosts". */
void coa_choices_put_readers(struct mk_buf *out, const struct coa_chooser *c);
void coa_choices_put_writers(struct mk_buf *out, const struct coa_chooser *c);
/** The same for what the file alone says is kept, which is all but whether a host has a journal. */
void coa_choices_put_kept(struct mk_buf *out, const struct coa_chooser *c);

/** Appends the lines that state c for a committee with that trust; mk_trust_put_toml() has the
 * others. */
void coa_choices_put_toml(struct mk_buf *out, const struct coa_choices *c,
                          const struct mk_trust *trust);

#endif
