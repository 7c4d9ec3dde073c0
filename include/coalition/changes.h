/* changes.h - two versions of a file side by side, and edits that keep a file's layout. This is
 * what `coalition diff` and `coalition rotate` plan from. Nothing here does I/O. */
#ifndef COALITION_CHANGES_H
#define COALITION_CHANGES_H

#include <coalition/bind.h>

#ifdef __cplusplus
extern "C" {
#endif

/** A lattice, an organism or a module, as one file has it. */
struct coa_part {
    const struct coa_coalition_file *file;
    const struct coa_notes *notes; /* empty for a serialised config */
    /** A lattice has only a label, a stable id and an operator in its reference. */
    struct coa_component component;
    struct mk_component_ref ref;       /* how a marker or a Chronicle entry names it */
    size_t index;                      /* among those of its kind */
    struct mk_opt_id content;          /* its content hash, from its own file or from a pin */
    struct mk_opt_id ticket_root;      /* as stated, or else the issuer that its ACL names */
    struct mk_measurements_set images; /* those that are stated, and those that its ACL names */
};

/** One of the two is NULL where a part is added or removed. */
struct coa_change {
    const struct coa_part *before, *after;
};
struct coa_changes {
    const struct coa_change *v;
    size_t n;
};

/** Pairs all parts of two files, changed or not: by stable id, and what is left by name or role.
 * They come in the order of `after`, followed by the removed ones. after NULL: all are removed.
 * Lent from the files and from arena. */
struct coa_changes coa_file_changes(const struct coa_coalition_file *before,
                                    const struct coa_coalition_file *after, struct mk_arena *arena);

/** Is the part in both files, with the same stable id? */
bool coa_change_stays(const struct coa_change *p);
/** Is the part in both files, with a different content hash? With a different ticket root? */
bool coa_change_moves_content(const struct coa_change *p);
bool coa_change_moves_root(const struct coa_change *p);

enum coa_staging {
    COA_IMAGES_SAME,
    COA_IMAGES_ADDED,    /* the first stage: the old ones are still admitted */
    COA_IMAGES_REMOVED,  /* the second stage */
    COA_IMAGES_REPLACED, /* both at once */
};
/** How its TDX measurements change. */
enum coa_staging coa_change_staging(const struct coa_change *p);

/** Does the ACL admit by tickets of that root? With `own`, so does the clause `own-issuer`. acl may
 * be NULL. */
bool coa_acl_names_issuer(const struct mk_acl_composition *acl, const struct mk_id *root, bool own);
/** Is the name among the file's `spent_names`? */
bool coa_name_is_spent(const struct coa_coalition_file *f, struct mk_str name);

/** Sets one key of a TOML text and leaves the rest as it is, comments included. path is as
 * "organism.0.config", and value is TOML. The result is not checked. MK_EMALFORMED: text is no
 * TOML; MK_ENOTFOUND: the key's table is missing or empty; MK_EINVALID: the key is a table. */
int coa_text_set(struct mk_buf *text, const char *path, const char *value, struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* COALITION_CHANGES_H */
