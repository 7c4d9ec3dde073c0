/* judge.h - what a section of a file of vectors is judged with.
 *
 * A section is one function and one line, in any source of the judge (a service adds
 * its own to organisms_vectors). The function gets one case, reads its
 * inputs, runs the product's code, and compares:
 *
 *     static void identity_id(struct judge *j, json_t *c)
 *     {
 *         judge_same_id(j, c, "id", mk_id_of_text(judge_text(j, c, "string")));
 *     }
 *     JUDGE_SECTION("id", NULL, identity_id)
 *
 * A value is named by (v, key): a member of the object v, an item of the list v ("0", "1"), or v
 * itself (NULL). A value that is missing or of the wrong form ends the case there, as one that
 * differs, so a section checks no results of these calls; it frees through judge_defer(). Members
 * that it never asks for are reported as not judged. Results are lent until the case ends. */
#ifndef VECTORS_JUDGE_H
#define VECTORS_JUDGE_H

#include <jansson.h>
#include <mosaik/datum.h>

struct judge;

struct judge_section {
    const char *path; /* from the top of a file, with dots; of a list there, each item is a case */
    const char *mark; /* a member of its cases, where files use one path for two things; or NULL */
    void (*run)(struct judge *j, json_t *c);
    struct judge_section *next;
};
/** Several functions may judge parts of one section: a case agrees if it does for all of them. */
void judge_register(struct judge_section *s);
#define JUDGE_SECTION(path, mark, function)                                 \
    __attribute__((constructor)) static void function##_register(void)      \
    {                                                                       \
        static struct judge_section section = {path, mark, function, NULL}; \
        judge_register(&section);                                           \
    }

/* --- inputs ---------------------------------------------------------------------------------- */

/** The whole file, for a section whose inputs stand in another. */
json_t *judge_root(struct judge *j);
json_t *judge_at(struct judge *j, json_t *v, const char *key);
/** NULL where it is missing or null. */
json_t *judge_optional(struct judge *j, json_t *v, const char *key);
json_t *judge_list(struct judge *j, json_t *v, const char *key);
json_t *judge_object(struct judge *j, json_t *v, const char *key);
/** Item i of the list (v, key). */
json_t *judge_item(struct judge *j, json_t *v, const char *key, size_t i);
/** Terminated. */
struct mk_str judge_text(struct judge *j, json_t *v, const char *key);
/** A number, or decimal text. */
mk_i128_d judge_integer(struct judge *j, json_t *v, const char *key);
uint64_t judge_unsigned(struct judge *j, json_t *v, const char *key, uint64_t max);
/** Hex: of any length, of n bytes, of 32 bytes. */
struct mk_bytes judge_bytes(struct judge *j, json_t *v, const char *key);
const uint8_t *judge_fixed(struct judge *j, json_t *v, const char *key, size_t n);
const struct mk_id *judge_id(struct judge *j, json_t *v, const char *key);
/** A list of hex texts. */
const struct mk_bytes *judge_parts(struct judge *j, json_t *v, const char *key, size_t *ret_n);
/** A value of a datum type: from the hex of its encoding; from JSON, where a struct is an object or
 * a list of its fields (or its only field), and an enum is "Variant" or {"Variant": payload}. */
void *judge_decoded(struct judge *j, json_t *v, const char *key, const struct mk_type *t);
void *judge_datum(struct judge *j, json_t *v, const char *key, const struct mk_type *t);
/** An enum whose variant is named apart from its payload. */
void *judge_variant(struct judge *j, const char *name, json_t *payload, const struct mk_type *t);
/** The case of another section whose `key` is `name`: of this file, else of pinned.json. */
json_t *judge_lookup(struct judge *j, const char *section, const char *key, struct mk_str name);

/* --- comparing ------------------------------------------------------------------------------- */

void judge_same_bytes(struct judge *j, json_t *v, const char *key, struct mk_bytes got);
void judge_same_id(struct judge *j, json_t *v, const char *key, struct mk_id got);
void judge_same_text(struct judge *j, json_t *v, const char *key, struct mk_str got);
void judge_same_integer(struct judge *j, json_t *v, const char *key, mk_i128_d got);
void judge_same_encoding(struct judge *j, json_t *v, const char *key, const struct mk_type *t,
                         const void *got);
/** got is taken. */
void judge_same_json(struct judge *j, json_t *v, const char *key, json_t *got);
/** The case differs at (v, key), for the reason given; judge_stop() also ends it. */
void judge_differs(struct judge *j, json_t *v, const char *key, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
#define judge_stop(j, ...) (judge_differs(j, __VA_ARGS__), judge_leave(j, NULL))
/** Ends the case. With a reason it is not judged: this build lacks what it needs. */
_Noreturn void judge_leave(struct judge *j, const char *unjudged);

/* --- memory that goes when the case ends ----------------------------------------------------- */

struct mk_arena *judge_arena(struct judge *j);
struct mk_buf *judge_buf(struct judge *j); /* a new, empty one */
void judge_defer(struct judge *j, void (*release)(void *p), void *p);

/* --- for main.c ------------------------------------------------------------------------------ */

struct judge_count {
    size_t cases, agreeing;
};
/** Judges each section of root, prints what differs and what is not judged, adds to *count. */
void judge_file(struct judge_count *count, const char *name, json_t *root, json_t *pinned);

#endif
