/* host.h - the functions that a guest imports (abi.h), on a memory that is a plain buffer.
 *
 * One table gives the parameters of each. wasm_host_call() checks every pointer against the memory
 * and charges the fuel before a function runs, so no function sees an offset. */
#ifndef WASM_HOST_H
#define WASM_HOST_H

#include "wasm/abi.h"
#include "wasm/module.h"

#include "organism/run.h"

enum { WASM_F64 = 0x7c, WASM_I64 = 0x7e, WASM_I32 = 0x7f }; /* as the binary format has them */
#define WASM_PARAMETERS_MAX 12u
#define WASM_LOG_TAIL 120u

/** Why the guest must not go on. */
enum wasm_stop {
    WASM_GOES_ON,
    WASM_STOP_DECIDED, /* it has been refused or has failed, equally on every host */
    WASM_STOP_FUEL,
    WASM_STOP_GUARD, /* the node's limit of time or memory */
};

/** What `coalition build` collects from a guest. All zero but `build` is an empty one. */
struct wasm_recording {
    const struct wasm_build *build;
    struct wasm_definition definition; /* without its lists */
    struct mk_buf surfaces, commands, queries, sources;
    struct mk_str descriptions; /* for WASM_DESCRIPTIONS_SECTION */
    struct mk_fault mistake;    /* the first */
    struct mk_arena arena;
};

/** The host's side of one instance. It has a run or a recording, and the rest may start as zero. */
struct wasm_host {
    struct organism_run *run;
    struct wasm_recording *recording;
    uint8_t *memory;
    size_t n_memory;
    uint64_t fuel;   /* that is left */
    uint64_t earned; /* by scanning, without the factor */
    uint32_t factor; /* for what it earns */
    bool fixed_fuel; /* it earns nothing */
    enum wasm_stop stop;
    struct mk_bytes slots[WASM_SLOT_ERROR + 1];
    struct mk_buf value, answer;
    struct mk_fault error;
    char log[WASM_LOG_TAIL]; /* its end */
    size_t n_log;
};

/** A number in n, or n bytes of the guest's memory at p. */
struct wasm_argument {
    uint8_t *p;
    uint64_t n;
};

enum wasm_phase { WASM_ALWAYS, WASM_IN_RULE, WASM_AT_BUILD };

struct wasm_import {
    const char *name;
    /** A letter for each argument:
     *   i, I     a number of 32 or 64 bits
     *   b        a pointer and a length, whose bytes cost fuel
     *   o        the same for a buffer that the function fills
     *   others   a pointer to a fixed size (host.c) */
    const char *arguments;
    uint8_t result; /* its type, or 0 */
    enum wasm_phase phase;
    uint32_t fuel, fuel_per_byte;
    uint64_t (*call)(struct wasm_host *h, const struct wasm_argument *a);
};
/** NULL after the last. */
const struct wasm_import *wasm_import_at(size_t i);
const struct wasm_import *wasm_import_named(struct mk_str name);

struct wasm_signature {
    uint8_t parameters[WASM_PARAMETERS_MAX];
    size_t n;
    uint8_t result;
};
struct wasm_signature wasm_import_signature(const struct wasm_import *import);

/** Calls an import with any values for its parameters. The guest must then stop if h->stop says so.
 */
uint64_t wasm_host_call(struct wasm_host *h, const struct wasm_import *import,
                        const uint64_t *parameters);
/** Makes the run or the build fail. The text is escaped for a log. */
void wasm_host_fail(struct wasm_host *h, struct mk_str why);
/** Gives the run its answer, and frees the rest. */
void wasm_host_done(struct wasm_host *h);

/** As mk_fault(), for a text with parts that a module has supplied. */
int wasm_fault(struct mk_fault *reterr, int code, struct mk_str text);

/* --- for the files that implement imports ----------------------------------------------------- */

/** The most bytes of a value, a key or a proof that the host examines. */
#define WASM_ARGUMENT_MAX (256u << 10)

static inline struct mk_bytes wasm_bytes(struct wasm_argument a)
{
    return MK_BYTES(a.p, a.n);
}

static inline struct mk_str wasm_text(struct wasm_argument a)
{
    return (struct mk_str){(const char *)a.p, a.n};
}

/** False: the fuel has run out. */
bool wasm_host_charge(struct wasm_host *h, uint64_t fuel);

/* Each list ends with a zero. */
extern const struct wasm_import wasm_state_imports[], wasm_crypto_imports[], wasm_define_imports[];

/** Sets the lists of r->definition, which are lent from r. */
void wasm_recording_finish(struct wasm_recording *r);
void wasm_recording_done(struct wasm_recording *r);

#endif
