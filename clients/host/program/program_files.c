/* program_files.c - the terms of the kind `program`, and what a node stores of it (program.h). */
#include "host/program/program.h"

#include <internal/libc.h>
#include <internal/node_program.h>
#include <mosaik/text.h>

#include <string.h>

#define FILES_NAME_MAX 200u
#define FILES_RECORD_MAX (1u << 20)

MK_STRUCT_DEFINE(program_terms, "ProgramTerms", PROGRAM_TERMS_TABLE)
MK_BLOB_DEFINE(program_text, MK_PROPOSAL_CONTENT_MAX)
MK_STRUCT_DEFINE(program_file, "ProgramFile", PROGRAM_FILE_TABLE)
MK_SEQ_DEFINE(program_source, program_file, PROGRAM_FILES_MAX, 0)
MK_SEQ_DEFINE(program_words, mk_text, COA_PROGRAM_WORDS_MAX, 0)
MK_STRUCT_DEFINE(program_copy, "ProgramCopy", PROGRAM_COPY_TABLE)
MK_SEQ_DEFINE(program_copies, program_copy, PROGRAM_FILES_MAX, 0)
MK_STRUCT_DEFINE(program_consent, "ProgramConsent", PROGRAM_CONSENT_TABLE)
MK_STRUCT_DEFINE(program_switch, "ProgramSwitch", PROGRAM_SWITCH_TABLE)

/* --- what travels ----------------------------------------------------------------------------- */

int program_terms_read(struct program_terms *ret, const struct mk_proposal_header *h,
                       struct mk_fault *reterr)
{
    struct program_terms t;

    if (!mk_str_is(h->kind, program_kind.name) || h->committees.n != 1 ||
        mk_decode(&t, &program_terms_type, h->body, NULL, NULL) != 0 || mk_id_is_zero(&t.digest))
        return mk_fault(reterr, MK_EMALFORMED,
                        "a new program names one committee, a revision and a digest");
    if ((h->content.size > 0) != (t.source.n > 0) ||
        (h->content.size > 0 && !mk_id_eq(&t.digest, &h->content.hash)))
        return mk_fault(reterr, MK_EMALFORMED, "the digest is not that of the proposed source");
    *ret = t;
    return 0;
}

static bool files_is_script(struct mk_str path)
{
    return path.n > 3 && memcmp(path.p + path.n - 3, ".py", 3) == 0;
}

/* No part may begin with a dot, which rules out ".." and files that an owner would not see. */
static bool files_is_plain_name(struct mk_str name)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./";

    for (size_t i = 0; i < name.n; i++) {
        const bool begins = i == 0 || name.p[i - 1] == '/';

        if (memchr(allowed, name.p[i], sizeof allowed - 1) == NULL ||
            (begins && (name.p[i] == '.' || name.p[i] == '/' || name.p[i] == '-')))
            return false;
    }
    return name.n <= FILES_NAME_MAX && files_is_script(name);
}

int program_source_read(struct program_source *ret, struct mk_bytes content, struct mk_arena *a,
                        struct mk_fault *reterr)
{
    struct program_source s;

    if (mk_decode(&s, &program_source_type, content, a, NULL) != 0 || s.n == 0)
        return mk_fault(reterr, MK_EMALFORMED, "the source is not a list of 1 to %u files",
                        PROGRAM_FILES_MAX);
    for (size_t i = 0; i < s.n; i++) {
        bool fits = files_is_plain_name(s.v[i].name);

        for (size_t k = 0; k < i; k++)
            fits = fits && !mk_str_eq(s.v[k].name, s.v[i].name);
        if (!fits)
            return mk_fault(reterr, MK_EMALFORMED,
                            "file %zu of the source needs a distinct relative name of ASCII "
                            "letters, digits, _ and -, that ends with .py",
                            i + 1);
    }
    *ret = s;
    return 0;
}

/* --- consent ---------------------------------------------------------------------------------- */

/* The proposer chooses the files, and could find two sets whose digests begin alike. */
const char *program_folder(struct mk_arena *a, const char *config, const struct mk_id *digest)
{
    return mk_files_beside(a, config,
                           mk_str_of(mk_arena_printf(a, PROGRAM_FOLDER "/%s", MK_HEX(digest))));
}

static const char *files_mark(struct mk_arena *a, const char *config, const struct mk_id *digest,
                              const char *extension)
{
    return mk_arena_printf(a, "%s.%s", program_folder(a, config, digest), extension);
}

static bool files_load(struct host_io *io, void *ret, const struct mk_type *type, const char *path,
                       struct mk_arena *a)
{
    struct mk_buf file = {0};
    const bool ok = mk_files_read(io->files, &file, path, 0, FILES_RECORD_MAX, NULL) == 0 &&
                    mk_decode(ret, type, mk_arena_bytes(a, mk_buf_bytes(&file)), a, NULL) == 0;

    mk_buf_done(&file);
    return ok;
}

int program_consent_write(struct host_io *io, const char *config, const struct mk_id *digest,
                          const struct program_consent *c, struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    const int rv = mk_files_write(io->files, files_mark(&a, config, digest, "consent"), 0,
                                  mk_encode_in(&a, &program_consent_type, c), reterr);

    if (rv == 0)
        mk_files_remove(io->files, files_mark(&a, config, digest, "failed"), 0);
    mk_arena_done(&a);
    return rv;
}

int program_consent_read(struct host_io *io, struct program_consent *ret, const char *config,
                         const struct mk_id *digest, struct mk_arena *a)
{
    if (io_has(io, files_mark(a, config, digest, "failed")))
        return MK_EREFUSED;
    return files_load(io, ret, &program_consent_type, files_mark(a, config, digest, "consent"),
                      a) &&
                   ret->copies.n > 0
               ? 0
               : MK_ENOTFOUND;
}

int program_consent_verify(struct host_io *io, const struct program_consent *c,
                           struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < c->copies.n; i++) {
        const char *path = mk_arena_str(&a, c->copies.v[i].path).p;
        struct mk_buf file = {0};
        const int read = mk_files_read(io->files, &file, path, 0, PROGRAM_BYTES_MAX, NULL);
        const struct mk_id hash = mk_hash(mk_buf_bytes(&file));

        if (read != 0 || !mk_id_eq(&hash, &c->copies.v[i].hash))
            rv = mk_fault(reterr, MK_ECORRUPT,
                          "this node's copy of %s has changed; its owner must agree again",
                          mk_file_name(path));
        mk_buf_done(&file);
    }
    mk_arena_done(&a);
    return rv;
}

int program_command(struct program_words *ret, struct program_words present, struct mk_str entry,
                    struct mk_arena *a, struct mk_fault *reterr)
{
    const char *name = mk_file_name(mk_arena_str(a, entry).p);
    struct mk_str *v = mk_arena_take(a, (present.n + 1) * sizeof *v);
    size_t n_scripts = 0, n_named = 0, last = 0, named = 0;

    for (size_t i = 0; i < present.n; i++) {
        v[i] = present.v[i];
        if (!files_is_script(v[i]))
            continue;
        n_scripts++;
        last = i;
        if (strcmp(mk_file_name(mk_arena_str(a, v[i]).p), name) == 0) {
            n_named++;
            named = i;
        }
    }
    if (n_scripts > 1 && n_named != 1)
        return mk_fault(reterr, MK_EINVALID,
                        "the node runs several scripts, and exactly one of them must be called %s; "
                        "rename the one that this replaces, or restart the node by hand",
                        name);
    if (n_scripts == 0 || !files_is_script(entry)) {
        present.n = 1;
        last = 0;
    }
    v[n_scripts > 1 ? named : last] = entry;
    *ret = (struct program_words){v, present.n};
    return 0;
}

bool program_words_run(struct program_words own, struct program_words words)
{
    bool same = words.n <= own.n;

    for (size_t i = 1; same && i <= words.n; i++) {
        const struct mk_str word = words.v[words.n - i];

        same =
            mk_str_eq(word, own.v[own.n - i]) || (i == words.n && i > 1 && !files_is_script(word));
    }
    return same;
}

/* --- the switch ------------------------------------------------------------------------------- */

bool program_switch_read(struct host_io *io, struct program_switch *ret, const char *config,
                         struct mk_arena *a)
{
    return files_load(io, ret, &program_switch_type,
                      mk_files_beside(a, config, MK_STR(PROGRAM_SWITCH)), a) &&
           ret->command.n > 0 && ret->previous.n > 0;
}

int program_switch_write(struct host_io *io, const char *config, const struct program_switch *s,
                         struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    const int rv = mk_files_write(io->files, mk_files_beside(&a, config, MK_STR(PROGRAM_SWITCH)), 0,
                                  mk_encode_in(&a, &program_switch_type, s), reterr);

    mk_arena_done(&a);
    return rv;
}

const struct program_words *program_switch_trial(const struct program_switch *s)
{
    return s->stage == PROGRAM_TRYING      ? &s->command
           : s->stage == PROGRAM_RETURNING ? &s->previous
                                           : NULL;
}

struct program_words program_switch_undo(struct host_io *io, const char *config,
                                         struct program_switch s)
{
    const bool returned = s.stage == PROGRAM_RETURNING;
    struct mk_arena a = {0};

    s.stage = PROGRAM_STAYS;
    /* The switch ends even without this mark. */
    if (!returned)
        (void)mk_files_write(io->files, files_mark(&a, config, &s.digest, "failed"), 0,
                             MK_BYTES("", 0), NULL);
    if (!returned || program_switch_write(io, config, &s, NULL) != 0)
        mk_files_remove(io->files, mk_files_beside(&a, config, MK_STR(PROGRAM_SWITCH)), 0);
    mk_arena_done(&a);
    return returned ? s.command : s.previous;
}
