/* published.h - a handshake in the place of the file that it was made from.
 *
 * A handshake's JSON carries that file and all that it names, under plain names. A parser that is
 * given one reads the first of them, and loads the others from the handshake alone. */
#ifndef COALITION_PUBLISHED_H
#define COALITION_PUBLISHED_H

#include <internal/json.h>

#include <coalition/service.h>

struct published {
    struct coa_service_loader base;
    json_t *facts; /* NULL: the bytes were no handshake */
};

/** If *io_bytes is a handshake, replaces it with its first file and *io_loader (may be NULL) with
 * one of its files; both are lent until coa_published_close(). Other bytes are left alone.
 * MK_EMALFORMED: JSON without files, a web page, UTF-16, gzip, or an empty .json file. */
int coa_published_open(struct published *ret, const char *name, struct mk_bytes *io_bytes,
                       struct coa_loader **io_loader, struct mk_fault *reterr);
/** MK_EMALFORMED: a handshake states another id under that key than its files give. */
[[nodiscard]] int coa_published_check(const struct published *p, const char *name, const char *key,
                                      const struct mk_id *id, struct mk_fault *reterr);
/** The handshake whose files a loader (may be NULL) gives, or NULL. */
const struct published *coa_published_of(struct coa_loader *l);
/** What it states as that deployment's ancestry, or nothing. Lent from arena. */
struct mk_bytes coa_published_ancestry(const struct published *p, const struct mk_id *deployment,
                                       struct mk_arena *arena);
void coa_published_close(struct published *p);

/** Appends {name, text} of the file at path, and then of each that it names, to the array `files`.
 * The errors are those of the loader. */
int coa_published_gather(json_t *files, const char *path, struct coa_loader *loader,
                         struct mk_fault *reterr);

#endif
