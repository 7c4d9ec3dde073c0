/* calls.h - any component's commands and queries, by name and as JSON (docs/reference/calls.md).
 * It is not installed. */
#ifndef INTERNAL_CALLS_H
#define INTERNAL_CALLS_H

#include <internal/json.h>
#include <mosaik/datum.h>

struct coa_coalition_file;
struct coa_organism_file;
struct coa_service;

#define COA_CALLS_MAX 256u    /* of a component; also fields of a struct, and variants of an enum */
#define COA_CALL_NAME_MAX 64u /* bytes of any of their names */

/** One command or query. */
struct coa_call {
    const char *name; /* an ASCII identifier */
    bool is_query;
    bool evidenced;                  /* it is wrapped in an Evidenced without evidence */
    int64_t tag;                     /* of its variant; -1: it is not a variant */
    int64_t outer_tag;               /* of the variant that carries it as bytes; -1: none does */
    const struct mk_type *arguments; /* NULL: none */
    const struct mk_type *answer;    /* NULL: not stated */
    uint16_t withheld; /* arguments added in this revision or later cannot be given; 0: all can */
    bool first_answer; /* it does not ask for the fields that the answer has gained */
    const char *about; /* one line (about.h); NULL: none */
    const char *defaults;   /* JSON, as below; NULL: none */
    bool defaults_unpinned; /* the client's pin does not cover them, so none is sent */
};
struct coa_calls {
    const struct coa_call *v;
    size_t n;
};

/* --- what can be called (calls.c); calls beyond the limits above are left out ----------------- */

/** s may be NULL. Lent from s and a. */
struct coa_calls coa_service_calls(const struct coa_service *s, struct mk_arena *a);
/** The same for a module; kind is an enum coa_module_kind. */
struct coa_calls coa_module_calls(const struct coa_service *const *services, unsigned kind,
                                  struct mk_arena *a);
/** From a list of coa_calls_json(), which may be a stranger's. Lent from a. */
struct coa_calls coa_calls_parse(const json_t *list, struct mk_arena *a);
/** A list of {kind, name, arguments?, answer?, tag?, outer_tag?, evidenced?, grown_arguments?,
 * grown_answer?, about?, defaults?, defaults_unpinned?}; given. Only the grown ones have what
 * revisions added. */
json_t *coa_calls_json(struct coa_calls calls);

/** Are two names equal, apart from case, '-' and '_'? */
bool coa_call_name_matches(const char *a, const char *b);
/** "add_bird" for "AddBird", which is published for a Python method add_bird; lent from a. */
const char *coa_call_snake_case(const struct coa_call *c, struct mk_arena *a);
/** The first call with exactly that name, else the first that matches; NULL: none. */
const struct coa_call *coa_call_find(struct coa_calls calls, const char *name, bool only_queries);
/** A hash of the component, the call's name, and everything that decides which bytes it sends. */
struct mk_id coa_call_pin(const struct coa_call *c, const struct mk_id *stable_id);
/** Is `pin` that of the call, now or before it gained arguments? Those are then withheld, since
 * whoever made the pin has not seen them. */
bool coa_call_take_pin(struct coa_call *io, const struct mk_id *stable_id, const struct mk_id *pin);
/** "Add {name:str,amount:u64} -> u64", for people to read; lent from a. */
const char *coa_call_signature(const struct coa_call *c, struct mk_arena *a);

/* --- the defaults of a call's fields (call_defaults.c) -----------------------------------------
 */
/* They are a JSON object. Each key is a path: the names of the fields and variants that lead to a
 * field, joined by dots. Its value is what a client sends if that field is omitted. */

/** Given. NULL: the call has none, or they are not an object. */
json_t *coa_defaults_of(const struct coa_call *c);
/** The value {} says that the author has a default which clients cannot know. */
bool coa_default_is_unknown(const json_t *value);
/** Is it the false or the empty list that a field of this type gets without any default? */
bool coa_default_is_zero(const json_t *value, const struct mk_type *t);
/** The type of the field at a path; NULL: there is none. */
const struct mk_type *coa_defaults_type_at(const struct coa_call *c, const char *path);
/** Is there such a field, and does the value fit it? MK_EMALFORMED, MK_ELIMIT. */
[[nodiscard]] int coa_defaults_check(const struct coa_call *c, const char *path,
                                     const json_t *value, struct mk_fault *reterr);
/** coa_read_json() of the call's arguments, with its defaults. */
[[nodiscard]] int coa_call_read_arguments(const struct coa_call *c, void *ret, struct mk_str text,
                                          struct mk_arena *a, struct mk_fault *reterr);

/* --- making a call (call_values.c) ------------------------------------------------------------ */

/** The bytes to send, lent from a. Blank arguments mean {}. MK_EMALFORMED, MK_ELIMIT; the reason
 * may quote names from the layout. */
int coa_call_encode(const struct coa_call *c, struct mk_bytes *ret, struct mk_str arguments,
                    struct mk_arena *a, struct mk_fault *reterr);
/** Did the committee refuse the call because its answer has not gained its fields yet? Then nothing
 * was applied, and *io is changed so that it can be encoded and sent again. */
bool coa_call_fall_back(struct coa_call *io, int status, const struct mk_fault *fault);
/** An answer as JSON text, lent from a: null if it is empty, and {"hex": ...} if its type is not
 * stated, does not fit, or would give more than about 8 MiB. An unknown variant adds "error". */
struct mk_str coa_call_answer(const struct coa_call *c, struct mk_bytes answer, struct mk_arena *a);
/** The same in the form of exact_json.h. */
struct mk_str coa_call_answer_exact(const struct coa_call *c, struct mk_bytes answer,
                                    struct mk_arena *a);

/** The reverse of coa_call_encode(), for a command or query in a proof. *ret suits
 * coa_call_answer(), and the arguments are JSON text, lent from a. The exhibits of an Evidenced are
 * skipped. False: the bytes are not exactly one of the calls of that kind. */
[[nodiscard]] bool coa_call_of_bytes(struct coa_call *ret, struct mk_str *ret_arguments,
                                     struct coa_calls calls, struct mk_bytes bytes, bool is_query,
                                     struct mk_arena *a);
/** The encoded arguments within bytes, for which coa_call_of_bytes() has found c. */
struct mk_bytes coa_call_argument_bytes(const struct coa_call *c, struct mk_bytes bytes);

/* --- the neutral form of an organism file (neutral.c) ----------------------------------------- */

/** The file's service, or what its neutral form says of it; NULL: neither, or f is NULL. */
const struct coa_service *coa_organism_interface(const struct coa_organism_file *f);
/** f may be NULL. Lent from f and a. */
struct coa_calls coa_organism_calls(const struct coa_organism_file *f, struct mk_arena *a);
/** Adds or replaces the neutral form in io_text, the TOML of f. Does nothing if f has no typed
 * content and names no module, if its ids need its service's code, or if the text would exceed
 * `most` bytes. */
void coa_neutral_put(struct mk_buf *io_text, const struct coa_organism_file *f, size_t most);
/** Takes the descriptions out of the neutral form at the end of a text, if it has one. */
void coa_neutral_drop_descriptions(struct mk_buf *io_text);

/** MK_EMALFORMED with the reason if that member of f is disabled by an unreadable config. */
[[nodiscard]] int coa_member_check_readable(const struct coa_coalition_file *f,
                                            const struct mk_id *stable_id, struct mk_fault *reterr);

#endif
