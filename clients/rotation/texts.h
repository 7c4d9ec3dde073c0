/* texts.h - the files of a rotation, held in memory: a draft before it is saved, and a proposal.
 *
 * They have the form of a handshake's files: plain names, with the main file first. So they name
 * nothing outside themselves, and a program can read them without an organism's code. */
#ifndef ROTATION_TEXTS_H
#define ROTATION_TEXTS_H

#include <coalition/service.h>

MK_TEXT_DECLARE(rotation_toml)
#define ROTATION_TEXT_TABLE(F, S) \
    F(S, mk_name, name)           \
    F(S, rotation_toml, text)
MK_STRUCT_DECLARE(rotation_text, ROTATION_TEXT_TABLE)
MK_SEQ_DECLARE(rotation_texts, rotation_text)

/** Reads a file or a handshake, and all that it names; lent from a. Fails as the parser does. */
int rotation_texts_gather(struct rotation_texts *ret, const char *path, struct coa_loader *loader,
                          struct mk_arena *a, struct mk_fault *reterr);
/** NULL: there is none of that name. */
const struct rotation_text *rotation_texts_find(struct rotation_texts all, struct mk_str name);
/** Replaces the text of that name, or adds it; the list is lent from a, and text is borrowed. */
void rotation_texts_put(struct rotation_texts *io, struct rotation_text text, struct mk_arena *a);

enum rotation_set { ROTATION_OLD, ROTATION_NEW, ROTATION_HOME, ROTATION_SETS };

/** A loader of FOLDER/old/NAME, FOLDER/new/NAME and FOLDER/coalition/NAME that never reads the
 * disk. All is borrowed. */
struct rotation_bundle {
    struct coa_service_loader base;
    const char *folder;
    struct rotation_texts texts[ROTATION_SETS];
};
struct rotation_bundle rotation_bundle_of(const char *folder);
/** The path of a main file, or NULL if there is none; lent from a. */
const char *rotation_bundle_path(const struct rotation_bundle *b, enum rotation_set which,
                                 struct mk_arena *a);
/** Writes every file to its path. Fails as mk_files_write(). */
[[nodiscard]] int rotation_bundle_save(const struct rotation_bundle *b, struct mk_env *loop,
                                       struct mk_fault *reterr);

#endif
