/* build.h - what `coalition build` offers to each language.
 *
 * A language is one file with a struct build_language, listed in project.c. Its `make` compiles the
 * project and ends with build_seal() or build_seal_image(). The same source must give the same
 * bytes in any folder and for any user, so no path, time or variable may reach the module.
 *
 * The source may be a stranger's. Nothing in it may run natively before build_may_run_source().
 *
 * Unless they say otherwise, the functions return an exit status, and have complained if it is not
 * 0. Texts are lent from b->arena. */
#ifndef PROGRAMS_BUILD_H
#define PROGRAMS_BUILD_H

#include "program.h"

#include "wasm/module.h"

#include <mosaik/text.h>

/** The optional file, in the project's folder, that makes everybody's build equal. */
#define BUILD_FILE "coalition-build.toml"

MK_SEQ_DECLARE(build_names, mk_name)
/** BUILD_FILE, after the options have overridden it. 0 and "" stand for the default. */
#define BUILD_SETTINGS_TABLE(F, S)                                           \
    F(S, mk_text, language)                                                  \
    F(S, mk_text, type) /* which organism, if the source defines several */  \
    F(S, mk_u64, fuel)                                                       \
    F(S, mk_bool, fixed_fuel)                                                \
    F(S, mk_u64, memory_mib)                                                 \
    F(S, mk_u64, state_mib)                                                  \
    F(S, mk_u64, stack_kib)                                                  \
    F(S, build_names, sources) /* files, relative to the project's folder */ \
    F(S, build_names, include) /* C: folders with headers */                 \
    F(S, build_names, defines) /* C: NAME or NAME=VALUE */
MK_STRUCT_DECLARE(build_settings, BUILD_SETTINGS_TABLE)

struct build {
    const char *folder;             /* of the project, as the user named it */
    const char *file;               /* the name in it, if the user named a file; else NULL */
    struct build_settings settings; /* its texts are terminated */
    const struct build_language *language;
    const char *cache; /* this user's folder for compilers and libraries; absolute */
    const char *work;  /* an empty folder inside it, which is removed at the end; absolute */
    bool install;      /* --install */
    bool trust_source; /* --trust-source */
    const char *interpreter_file; /* --interpreter, or NULL */
    bool checking;                /* --check */

    struct mk_buf module;            /* the result */
    struct wasm_module *interpreter; /* held, if the module names one */
    const char *prints;              /* Python: a source that calls print() in a block, or NULL */
    struct mk_arena arena;
};

struct build_language {
    const char *name;      /* "c", as in the manifest */
    const char *extension; /* ".c": that of a file which can be built alone; may be NULL */
    /** Is the folder a project of this language? */
    bool (*detect)(struct build *b);
    int (*make)(struct build *b);
    /** Of the guest library. A release raises it if the same source then gives other code. */
    unsigned library_version;
};
extern const struct build_language build_c;
extern const struct build_language build_rust;
extern const struct build_language build_python;

/* --- the project (project.c) ------------------------------------------------------------------ */

/** Sets the folder, the file and the settings from what the user named. */
int build_open_project(struct build *b, const char *path);
/** Sets b->language from the settings, the file's name or the folder's files. */
int build_choose_language(struct build *b);

/* --- files (folders.c) ------------------------------------------------------------------------ */

/** Creates b->cache and b->work. */
int build_open_work(struct build *b);
/** Removes a folder with all that it holds, as far as it can. It follows no links. */
void build_remove(const char *folder);
/** "folder/name". */
const char *build_path(struct build *b, const char *folder, const char *name);
/** Writes a file, and creates its parent folders. It is not synced. */
[[nodiscard]] int build_write(struct build *b, const char *path, struct mk_bytes content);
/** Writes a table of tools/embed below a folder. */
int build_unpack(struct build *b, const char *folder, const char *const (*files)[2]);
/** The hash of such a table, to name what is made from it in the cache. */
struct mk_id build_hash_files(const char *const (*files)[2]);
/** Moves a finished folder from b->work into b->cache, so that no build ever sees a partial one. If
 * another build was faster, its folder stays. */
int build_publish(const char *finished, const char *cached);
/** The paths, relative to b->folder and sorted, of the files with that extension in its subfolder
 * `within` ("" for the folder itself). With `deep` it also searches the folders below. It skips
 * hidden names, and links to folders. */
struct build_names build_list(struct build *b, const char *within, const char *extension,
                              bool deep);

/* --- other programs (run.c) ------------------------------------------------------------------- */

struct build_command {
    const char *doing;       /* "compiling the C library"; NULL: it is quick, and gets no line */
    const char *const *argv; /* ends with NULL; argv[0] is searched in PATH */
    const char *folder;      /* NULL: b->work */
    const char *const *env;  /* "NAME=value" sets and "NAME" removes; ends with NULL; may be NULL */
    bool clean_env;          /* before that, remove all but PATH, HOME and TMPDIR */
    struct mk_buf *output;   /* gets its standard output; NULL: that is shown like its errors */
    bool silent;             /* its errors are dropped, and a failure is not complained of */
};
/** Runs a program without input, and waits for it. It shows its messages, and a line of progress
 * every five seconds. */
int build_run(struct build *b, const struct build_command *c);
/** Prints a line of progress on standard error. */
void build_progress(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
/** May a missing tool be downloaded? Yes with --install, or if the person at the terminal agrees.
 * Otherwise it complains, and names --install and `by_hand`, which completes "or ...". */
int build_may_install(const struct build *b, const char *what, const char *by_hand);
/** May parts of the source, such as "the build script of x", run with the user's rights? Yes with
 * --trust-source, or if the person at the terminal agrees. */
int build_may_run_source(const struct build *b, const char *what);

/* --- the pinned C compiler (zig.c) ------------------------------------------------------------ */

/** Begins the arguments of every compilation and link. They select WebAssembly 2.0 without SIMD. */
#define BUILD_ZIG_CC                \
    "cc", "-target", "wasm32-wasi", \
        "-mcpu=mvp+bulk_memory+mutable_globals+nontrapping_fptoint+sign_ext"

struct build_zig {
    const char *path;       /* absolute, or a name in PATH */
    const char *version;    /* "zig 0.15.2" */
    const char *const *env; /* for a struct build_command with clean_env */
};
/** Finds the pinned version by COALITION_ZIG, in the cache or in PATH, or else installs it. */
int build_find_zig(struct build *b, struct build_zig *ret);

/* --- the result (seal.c) ---------------------------------------------------------------------- */

/** Makes b->module from the file that a compiler wrote. `compiler` has its name and version, to
 * which this adds our own. */
int build_seal(struct build *b, const char *path, const char *compiler);
/** The same with wasm_build_image(). It fills in the limits, the language and the log of `how`, and
 * takes a reference to the interpreter. */
int build_seal_image(struct build *b, struct wasm_module *interpreter, struct wasm_build how);
/** code_read_file(), with a complaint. */
[[nodiscard]] int build_read_file(struct mk_buf *out, const char *path);
/** Reads a module from a file that the user named. It is given. */
[[nodiscard]] int build_read_module(struct wasm_module **ret, const char *path);

/* --- --check (compare.c) ---------------------------------------------------------------------- */

/** Reports whether `built` has that hash, and how it differs from `other`, which is NULL if only
 * the hash is known. */
int build_compare(const struct wasm_module *built, const struct mk_id *hash,
                  const struct wasm_module *other, bool json);

#endif
