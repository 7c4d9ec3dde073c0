/* node_program.h - the keys `program` and `wasmtime` of a node file. They name code to run, so they
 * are kept out of struct coa_node_file, which is also filled from other people's files. */
#ifndef INTERNAL_NODE_PROGRAM_H
#define INTERNAL_NODE_PROGRAM_H

#include <mosaik/bytes.h>

#define COA_PROGRAM_WORDS_MAX 8u

struct coa_node_program {
    const char *words[COA_PROGRAM_WORDS_MAX + 1]; /* ends with NULL; empty without the key */
    unsigned first_line, last_line;               /* from 1; 0 without the key */
    const char *engine;                           /* `wasmtime`; NULL without the key */
    unsigned engine_first_line, engine_last_line;
};

/** Lent from a. False: the text is not a valid node file. */
[[nodiscard]] bool coa_node_program_read(struct coa_node_program *ret, struct mk_bytes text,
                                         struct mk_arena *a);

#endif
