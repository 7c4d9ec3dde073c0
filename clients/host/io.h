/* io.h - how this library reaches files and its user. A process has one host_io, and so does
 * each node in the simulator. */
#ifndef HOST_IO_H
#define HOST_IO_H

#include <coalition/file.h>
#include <internal/contacts.h>
#include <internal/folders.h>
#include <mosaik/node.h>

/** What code/ remembers until the process ends. All zero is valid. */
struct code_cache {
    struct service_module *modules;
    struct service_chain *chains;
    struct allowed_named *named;
    bool is_in_use; /* a module has been attached to a file */
    struct mk_arena arena;
};

/** All borrowed. Only the first two fields are required. */
struct host_io {
    struct mk_env *files;
    struct coa_loader *loader; /* reads what a user has named; it may also take pipes */
    const char **modules;      /* the paths of WebAssembly modules that the user has named */
    size_t n_modules;
    const char *(*executable)(void); /* for drivers, as coa_start.program */
    void (*log)(void *io, const struct mk_log_line *line);
    /** Gets warnings about files, also where no node runs. */
    void (*warn)(struct host_io *io, const struct coa_warnings *w);
    /** Is told that the files of this node are parsed next. */
    void (*reads_node)(const char *config);
    /** Gets all hosts that a running node knows, whenever they may have changed; lent. */
    void (*names)(struct coa_contacts hosts);
    /** Named hosts that the node's files do not list, such as a society's; lent from a. May be
     * NULL. */
    struct coa_contacts (*other_hosts)(const char *config, struct mk_arena *a);
    struct code_cache code;
};

/** Appends a file; fails as the loader does. */
[[nodiscard]] int io_read(struct host_io *io, const char *path, struct mk_buf *out,
                          struct mk_fault *reterr);
/** The same, lent from a. Every error is MK_EINVALID. */
[[nodiscard]] int io_load(struct host_io *io, struct mk_arena *a, const char *path,
                          struct mk_bytes *ret, struct mk_fault *reterr);
/** Reads and parses. The caller reports the warnings. */
[[nodiscard]] int io_load_organism(struct host_io *io, struct coa_organism_file *ret,
                                   const char *path, struct mk_fault *reterr);
/** As mk_files_write(), but never over a secret. */
[[nodiscard]] int io_write(struct host_io *io, const char *path, struct mk_bytes content,
                           struct mk_fault *reterr);
bool io_has(struct host_io *io, const char *path);
/** The folder that contains a file; lent from a. */
const char *io_folder_of(struct mk_arena *a, const char *file);

void io_log(struct host_io *io, const struct mk_log_line *line);
/** Logs the warning "WHAT: WHY". */
void io_log_warning(struct host_io *io, const char *event, const char *what, const char *why);
/** These call the hooks `warn` and `reads_node`. */
void io_warn(struct host_io *io, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void io_warn_all(struct host_io *io, const struct coa_warnings *w);
void io_enter_node(struct host_io *io, const char *config);

#endif
