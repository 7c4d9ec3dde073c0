/* credentials.h - reads the files by which a peer shows who it is: its key, and the keys of
 * [attest] (docs/attestation.md). Nodes, commands and the door share this.
 *
 * Each function fails with MK_EINVALID where a file is missing or wrong; the fault names it. */
#ifndef ORGANISMS_CREDENTIALS_H
#define ORGANISMS_CREDENTIALS_H

#include <coalition/file.h>
#include <mosaik/witness.h>

struct mk_env;

/** Reads a file of `coalition key new`, which others must not be able to read. */
[[nodiscard]] int credentials_key_read(struct mk_env *loop, struct mk_key *ret, const char *path,
                                       struct mk_fault *reterr);
/** The same with the errors of mk_files_read(), and MK_EMALFORMED, whose fault has no path. */
[[nodiscard]] int credentials_key_load(struct mk_env *loop, struct mk_key *ret, const char *path,
                                       struct mk_fault *reterr);
/** Makes a fresh key. */
void credentials_key_draw(struct mk_env *loop, struct mk_key *ret);

/** What stands behind mk_witness_options; in place as long as they are used. */
struct credentials_attest {
    struct mk_witness_options options;
    struct mk_env *loop;
    const char *file;       /* read again with the collateral, since its policy may change */
    const char *collateral; /* a directory, or NULL */
    bool of_node;           /* the file is a node file; else it has the keys of [attest] alone */
    struct coa_warnings warnings; /* about its `published` files, for the caller to show */
    struct mk_arena arena;
};
/** Fills a->options from a file. End with credentials_attest_done(), also after a failure. */
[[nodiscard]] int credentials_attest_read(struct credentials_attest *a, struct mk_env *loop,
                                          const char *file, bool of_node, struct mk_fault *reterr);
/** Call it after closing the network that has the options. All zero is fine. */
void credentials_attest_done(struct credentials_attest *a);

/** What the emulator in that directory measures. */
int credentials_emulator_measured(struct mk_env *loop, struct mk_measurements *ret, const char *dir,
                                  struct mk_fault *reterr);

#endif
