/* report.h - documents that follow from files alone: the output of `coalition diff`,
 * `coalition handshake` and `coalition freeze --c`. The same files always give the same bytes. */
#ifndef COALITION_REPORT_H
#define COALITION_REPORT_H

#include <coalition/file.h>

#ifdef __cplusplus
extern "C" {
#endif

enum coa_diff {
    COA_DIFF_STANDS,   /* the fingerprint stays the same */
    COA_DIFF_ROTATION, /* it changes */
    COA_DIFF_STOP,     /* a first roster was edited, or a spent name is used */
};
/** Compares two coalition files, or two organism files of coa_file_open(), and appends the object
 * of `coalition diff --json` (docs/reference/cli.md).
 */
enum coa_diff coa_file_diff(struct mk_buf *json, const struct coa_coalition_file *before,
                            const struct coa_coalition_file *after);

/** Appends a C header that defines the config as a static constant, named after the instance in
 * capitals. */
void coa_print_header(struct mk_buf *out, const struct coa_coalition_config *c);

/** The copy of a handshake's JSON by which its folder is opened (coa_file_open()). */
#define COA_HANDSHAKE_ENTRY "handshake.json"

/** What an operator publishes about a coalition, an organism or a lattice. Texts are terminated.
 * The JSON carries the file and all that it names, and every parser takes it in the file's place.
 */
struct coa_handshake {
    struct mk_str name; /* safe as a file name; the page links to NAME.json */
    struct mk_str json;
    struct mk_str page;           /* HTML that has no script and loads nothing */
    const struct mk_str *missing; /* keys that the file should state, as "atlas.description" */
    size_t n_missing;
    struct coa_warnings warnings; /* about the file */
    struct mk_arena arena;        /* holds all of it */
    /** What clients expect (coa_file_check_pin()); none if the file states no keys. */
    struct mk_opt_id pin;
};
/** Reads a file of any of the three kinds through the loader. ret is given: coa_handshake_done().
 * The errors are those of the loader and of the file's parser. */
int coa_handshake_make(struct coa_handshake *ret, const char *path, struct coa_loader *loader,
                       struct mk_fault *reterr);
/** May h replace that text as a folder's COA_HANDSHAKE_ENTRY? A coalition's replaces any handshake,
 * and any other only one of its own kind and name. */
bool coa_handshake_supersedes(const struct coa_handshake *h, struct mk_bytes old);
/** Frees it; a zeroed one is fine. */
void coa_handshake_done(struct coa_handshake *h);

#ifdef __cplusplus
}
#endif

#endif
