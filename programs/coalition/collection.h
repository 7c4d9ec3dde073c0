/* collection.h - a collection's keys and values as words of a command line, and its writes. */
#ifndef PROGRAMS_COLLECTION_H
#define PROGRAMS_COLLECTION_H

#include "program.h"

#include <mosaik/collection.h>

/** pc(T) of a text: str verbatim; numbers in decimal; true or false; bytes and ids as hex; an
 * enum's variant by its name; anything else as JSON, a struct also as the hex of its encoding.
 * Given from the arena. A status, after a complaint that names `what`. */
[[nodiscard]] int datum_parse(struct mk_bytes *ret, const struct mk_type *t, const char *text,
                              const char *what, struct mk_arena *arena);
/** As JSON; the bytes in hex when they are no such datum. */
json_t *datum_json(const struct mk_type *t, struct mk_bytes b);
/** As datum_parse() takes it; terminated, given from the arena. */
struct mk_str datum_word(const struct mk_type *t, struct mk_bytes b, struct mk_arena *arena);

/** The write that words mean, words[0] its name. A status, after a complaint. */
[[nodiscard]] int op_parse(struct mk_op *ret, const struct mk_surface_spec *spec,
                           const char *const *words, unsigned n, struct mk_arena *arena);

/** What options say of a surface that no file declares, and of a write to it. */
struct surface_words {
    const char *key, *value; /* types; NULL: str */
    uint64_t capacity, lease;
};
/* clang-format off */
#define OPTIONS_TYPES(w) \
    {"key-type", 0, "TYPE", "The type of a map's or queue's keys (default: str)", \
     .text = &(w)->key, .take = surface_check_type}, \
    {"type", 0, "TYPE", "The type of the values (default: str)", \
     .text = &(w)->value, .take = surface_check_type}
#define OPTION_LEASE(id) \
    {"lease", 0, "ID", "Remove the written entries when this lease ends", \
     .take = surface_take_lease, .to = (id)}
/* clang-format on */
void surface_check_type(const struct cli_option *o, const char *value);
void surface_take_lease(const struct cli_option *o, const char *value);
/** A lease's id, or the end of the program as of wrong_usage(). */
uint64_t parse_lease(const char *word);
struct component;
/** The component's own surface of the SHAPE and NAME that are the first two words, or else the one
 * that w declares. A status, after a complaint. */
int surface_declare(struct mk_surface_spec *ret, const struct component *c,
                    const char *const *words, const struct surface_words *w);
/** A status: refuses a component whose file shows that it would read a write as a command of its
 * own. */
[[nodiscard]] int surface_check_writable(const struct component *c);
/** A certified write, under a lease unless that is 0; as mk_collection_write_wait(). */
[[nodiscard]] int write_leased(struct mk_bond *b, const struct mk_surface_spec *spec,
                               const struct mk_op *op, uint64_t lease, uint32_t timeout_ms,
                               struct mk_written *ret, struct mk_fault *reterr);

/** An entry of any shape. Its bytes are lent. */
struct collection_entry {
    struct mk_bytes key; /* of a map or a queue */
    struct mk_bytes value;
    uint64_t number; /* a vec's index, or a queue's priority */
};
/** All zero at first. */
struct collection_cursor {
    struct mk_id hash;
    uint64_t rank;
};
/** Iterates over a vec by index, a queue by priority, and others by hash. False at the end. */
bool collection_next(const struct mk_view *v, struct collection_cursor *io,
                     struct collection_entry *ret);
/** The entry of a proven look-up, whose stored value may begin with a priority. */
struct collection_entry collection_entry_of(const struct mk_surface_spec *spec, struct mk_bytes key,
                                            struct mk_bytes stored);
/** The element of a vec. MK_ENOTFOUND. */
int collection_entry_at(const struct mk_view *v, uint64_t index, struct collection_entry *ret,
                        struct mk_fault *reterr);
/** Given. */
json_t *collection_entry_json(const struct mk_surface_spec *spec, const struct collection_entry *e);
/** Is it a cell or a once, which has one value and no key? */
bool collection_is_single(enum mk_surface_kind kind);
/** What a look-up takes for a word: a key, or a set's element. As datum_parse(). A cell or a once
 * ignores the word. */
[[nodiscard]] int collection_key_parse(struct mk_bytes *ret, const struct mk_surface_spec *spec,
                                       const char *word, struct mk_arena *arena);

/* Subcommands of `collection`. */
int cmd_collection_txn(int argc, char **argv);
int cmd_collection_lease(int argc, char **argv);
int cmd_collection_lock(int argc, char **argv);

#endif
