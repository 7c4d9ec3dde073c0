/* disk.h - how services read and write the user's files. The calls block. */
#ifndef ORGANISMS_DISK_H
#define ORGANISMS_DISK_H

#include <coalition/service.h>
#include <mosaik/files.h>

/** mk_files_read() into an arena. */
[[nodiscard]] int coa_disk_read(struct mk_env *e, struct mk_bytes *ret, const char *path,
                                size_t max, struct mk_arena *a, struct mk_fault *reterr);

/** Its `base.loader` knows all services. A file that cannot be read is MK_EINVALID. */
struct coa_disk_loader {
    struct coa_service_loader base;
    struct mk_env *loop;
};
struct coa_disk_loader coa_disk_loader(struct mk_env *e);

/** coa_organism_file_read() with all services, of a text that names no other file. */
[[nodiscard]] int coa_disk_parse(struct coa_organism_file *ret, const char *path,
                                 struct mk_bytes text, struct mk_fault *reterr);

/** A file of settings, as coa_read() reads it; lent from a. */
[[nodiscard]] int coa_disk_read_form(struct mk_env *e, void *ret, const struct coa_form *form,
                                     const char *path, struct mk_arena *a, struct mk_fault *reterr);

/** Fills a new folder, as the `new` commands do. After the first error nothing more is written. */
struct coa_disk_writer {
    struct mk_env *loop;
    const char *folder;
    struct mk_fault *fault;
    int error;
    struct mk_buf text; /* of the next file */
    bool dry_run;       /* nothing is written: a first pass finds the secrets that are in the way */
};
/** Fails with MK_EEXISTS if anything has that name. */
void coa_disk_expect_new(struct coa_disk_writer *w, const char *name);
/** Writes the text under that name, and wipes and frees it. flags are those of mk_files_write().
 * A secret replaces nothing, and nothing replaces a secret. */
void coa_disk_save(struct coa_disk_writer *w, unsigned flags, const char *name);
/** The same of a key file. */
void coa_disk_save_key(struct coa_disk_writer *w, const struct mk_key *key, const char *name);

#endif
