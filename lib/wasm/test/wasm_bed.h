/* wasm_bed.h - modules from WebAssembly text, and one replica of them, for the tests here. */
#ifndef WASM_BED_H
#define WASM_BED_H

#include "organism/testing.h"
#include "wasm/module.h"

/* The surfaces and commands of bed_manifest(). Each command answers a u8. */
enum { BED_PLAIN, BED_SORTED, BED_ITEMS }; /* u8>u8, ordered u64>u8, and a stream of bytes */
enum { BED_PUT, BED_TRY };                 /* the query Try has the same number */

/** Finds the engine, and gives this process a cache of its own. False: there is no engine. */
bool bed_find_engine(void);
/** The same, and without one it prints that the test is skipped. */
bool bed_begin(void);
const char *bed_cache(void);

struct wasm_manifest bed_manifest(void);
/** The whole text, lent until the next call. It imports each function that `body` calls as $NAME.
 * Put sets the key 0 to 1. Try and timers run `body`, and Try answers the byte
 * at address 0. `more` declares the memory and anything else; NULL: one page. */
const char *bed_text(const char *more, const char *body);
/** Appends the binary form. */
void bed_assemble(struct mk_buf *out, const char *text);
/** Returns the error of sealing it. */
int bed_seal(struct wasm_module **ret, const char *text, const struct wasm_manifest *manifest);

/** Starts a replica, and takes the module. */
struct coa_test *bed_start(struct wasm_module *m);
/** The same from bed_text(). */
struct coa_test *bed_open(const char *more, const char *body);
void bed_close(struct coa_test *t);

/** The answer of a command, or a negative error with bed_fault. */
int bed_run(struct coa_test *t, unsigned command);
extern struct mk_fault bed_fault;
#define BED_SAYS(part)                                               \
    do {                                                             \
        if (strstr(bed_fault.text, (part)) == NULL)                  \
            fail_msg("\"%s\" lacks \"%s\"", bed_fault.text, (part)); \
    } while (0)

#endif
