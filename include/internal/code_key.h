/* code_key.h - an organism whose [content] names a WebAssembly module with the key `code`
 * (docs/spec/identity.md, "Content that names a module"). It is not installed.
 *
 * The parser presents such a file as it does that of an unknown program: `published` has its
 * layouts, and `service`, `content` and `content_type` are NULL. So readers need no module, and
 * nothing runs one by accident. A command that needs the rules calls coa_code_attach(). */
#ifndef INTERNAL_CODE_KEY_H
#define INTERNAL_CODE_KEY_H

#include <internal/filestore.h>

struct coa_organism_file;
struct coa_service;

/** The type of such a service is this prefix and the author's name for it, as in "wasm:poll". No
 * native organism's type has a colon, so code that compares types cannot confuse the two. */
#define COA_CODE_TYPE_PREFIX "wasm:"

/** What the bytes of such a content hold. The content hash covers all of it. */
struct coa_code {
    struct mk_file_id module; /* the first one; upgrades do not change it */
    struct mk_str type;       /* without the prefix; not terminated */
    struct mk_bytes fields;   /* the author's keys, as coa_form_encode() gives them */
};
/** content is `config.content` of an organism, from which ret borrows. False: it names no module.
 * ret may be NULL. */
bool coa_code_of(struct coa_code *ret, struct mk_bytes content);
/** Appends the bytes of a content. */
void coa_code_encode(struct mk_buf *out, const struct coa_code *c);

/** Gives such a file its `service`, `content` and `surfaces`, and clears `published`. `first` is
 * the service of the module that the content names, and `newest` that of the whole chain; both are
 * borrowed. MK_EMALFORMED: [content] does not give the file's bytes with either of them. */
int coa_code_attach(struct coa_organism_file *io, const char *name, const struct coa_service *first,
                    const struct coa_service *newest, struct mk_fault *reterr);

/** Begins the reason of a parser that needs a module, and lacks it or cannot use it. */
#define COA_CODE_PHRASE_UNREAD "cannot read its WebAssembly module: "

/** How the parser gets the layouts of modules. name is that of the file, and services are lent
 * until the process ends. */
struct coa_code_finder {
    /** Asked only about a file without a valid neutral form, such as a hand-written one.
     * MK_ENOTFOUND: there is no such module; any other error: it is unusable. */
    int (*first)(const struct coa_service **ret, uint64_t *ret_size, const char *name,
                 const struct mk_id *hash, struct mk_fault *reterr);
    /** The service after the upgrades that are known here; NULL: the file's own layouts count. */
    const struct coa_service *(*later)(const char *name, const struct coa_organism_file *f);
};
/** Call it once, before any thread starts; finder is borrowed. Without one, only files with a
 * neutral form can be read. */
void coa_code_set_finder(const struct coa_code_finder *finder);

#endif
