/* cause.c - see mosaik/cause.h and internal/cause.h.
 *
 * Bindings pass a bare array of MK_FAULT_MAX bytes as a fault, so the struct cannot grow. The cause
 * is a trailer in its last bytes. Any code may overwrite the text, so a checksum ties the trailer
 * to the text that it was written for. */
#include <internal/cause.h>

#include "base/utf8.h"

#include <stdio.h>
#include <string.h>

#define CAUSE_CARRIED 1u
#define CAUSE_GATED 2u
#define CAUSE_TAG_FLAGS (CAUSE_CARRIED | CAUSE_GATED) /* those that a tag has too */
#define CAUSE_EFFECT_SHIFT 2u /* of a trailer's effect plus one; 0: the cause's usual one */

struct cause_trailer {
    uint8_t cause, flags;
    uint16_t words_at, words_n; /* a rule's words, or else what mk_fault_mark() marked */
};
#define CAUSE_TRAILER_AT (MK_FAULT_MAX - sizeof(struct cause_trailer) - sizeof(uint32_t))

static const struct {
    const char *name, *meaning;
    enum mk_effect effect;
} cause_table[] = {
#define CAUSE_ROW(constant, name, effect, meaning) {name, meaning, MK_EFFECT_##effect},
    MK_CAUSE_MAP(CAUSE_ROW)};
#define CAUSE_COUNT (sizeof cause_table / sizeof cause_table[0])
_Static_assert(CAUSE_COUNT <= UINT8_MAX, "a cause travels as one byte");

/* --- the trailer ------------------------------------------------------------------------------ */

/* FNV-1a. It only has to notice an accident. */
static uint32_t cause_mix(uint32_t sum, const void *bytes, size_t n)
{
    for (size_t i = 0; i < n; i++)
        sum = (uint32_t)((uint64_t)(sum ^ ((const uint8_t *)bytes)[i]) * 16777619u);
    return sum;
}

static uint32_t cause_checksum(const struct mk_fault *f, const struct cause_trailer *t)
{
    return cause_mix(cause_mix(2166136261u, f->text, strlen(f->text)), t, sizeof *t);
}

/* All zero if the fault has none. */
static struct cause_trailer cause_load(const struct mk_fault *f)
{
    struct cause_trailer t;
    uint32_t checksum;
    const size_t n = f != NULL ? strnlen(f->text, CAUSE_TRAILER_AT) : CAUSE_TRAILER_AT;

    if (n == CAUSE_TRAILER_AT)
        return (struct cause_trailer){0};
    memcpy(&t, f->text + CAUSE_TRAILER_AT, sizeof t);
    memcpy(&checksum, f->text + CAUSE_TRAILER_AT + sizeof t, sizeof checksum);
    if (checksum != cause_checksum(f, &t) || t.cause >= CAUSE_COUNT ||
        (size_t)t.words_at + t.words_n > n)
        return (struct cause_trailer){0};
    return t;
}

static void cause_store(struct mk_fault *f, struct cause_trailer t)
{
    size_t n = strnlen(f->text, CAUSE_TRAILER_AT - 1);
    uint32_t checksum;

    if (t.cause == MK_CAUSE_NONE && t.flags == 0) {
        if (strlen(f->text) < CAUSE_TRAILER_AT)
            memset(f->text + CAUSE_TRAILER_AT, 0, MK_FAULT_MAX - CAUSE_TRAILER_AT);
        return;
    }
    while (!mk_utf8_valid(f->text, n))
        n--;
    f->text[n] = '\0';
    t.words_at = (uint16_t)(t.words_at < n ? t.words_at : n);
    t.words_n = (uint16_t)(t.words_n < n - t.words_at ? t.words_n : n - t.words_at);
    checksum = cause_checksum(f, &t);
    memcpy(f->text + CAUSE_TRAILER_AT, &t, sizeof t);
    memcpy(f->text + CAUSE_TRAILER_AT + sizeof t, &checksum, sizeof checksum);
}

/* --- writing ---------------------------------------------------------------------------------- */

/* The arguments may point into f. */
__attribute__((format(printf, 2, 0))) static void cause_print(struct mk_fault *f, const char *fmt,
                                                              va_list ap)
{
    char text[MK_FAULT_MAX];

    (void)vsnprintf(text, sizeof text, fmt, ap);
    mk_fault(f, 0, "%s", text);
}

static void cause_begin(struct mk_fault *f, enum mk_cause cause, uint8_t flags)
{
    const size_t words_n = cause == MK_CAUSE_RULE ? strlen(f->text) : 0;

    cause_store(f, (struct cause_trailer){(uint8_t)cause, flags, 0, (uint16_t)words_n});
}

int mk_fault_for(struct mk_fault *f, int err, enum mk_cause cause, const char *fmt, ...)
{
    va_list ap;

    if (f == NULL)
        return err;
    va_start(ap, fmt);
    cause_print(f, fmt, ap);
    va_end(ap);
    cause_begin(f, cause, 0);
    return err;
}

/* Where the new text has those words. A text that has cut them has none. */
static void cause_find_words(struct cause_trailer *io, const char *text, const char *words)
{
    const size_t n = strlen(text);

    for (size_t at = 0; at + io->words_n <= n; at++) {
        if (memcmp(text + at, words, io->words_n) == 0) {
            io->words_at = (uint16_t)at;
            return;
        }
    }
    io->words_at = io->words_n = 0;
}

int mk_fault_from(struct mk_fault *f, int err, const struct mk_fault *inner, const char *fmt, ...)
{
    struct cause_trailer t = cause_load(inner);
    char words[MK_FAULT_MAX] = "";
    va_list ap;

    if (f == NULL)
        return err;
    if (t.words_n > 0)
        memcpy(words, inner->text + t.words_at, t.words_n);
    va_start(ap, fmt);
    cause_print(f, fmt, ap);
    va_end(ap);
    cause_find_words(&t, f->text, words);
    cause_store(f, t);
    return err;
}

void mk_fault_set_cause(struct mk_fault *f, enum mk_cause cause)
{
    if (f != NULL)
        cause_begin(f, cause, cause_load(f).flags);
}

void mk_fault_set_effect(struct mk_fault *f, enum mk_effect effect)
{
    struct cause_trailer t = cause_load(f);

    t.flags = (uint8_t)((t.flags & CAUSE_TAG_FLAGS) | ((unsigned)effect + 1) << CAUSE_EFFECT_SHIFT);
    if (f != NULL)
        cause_store(f, t);
}

static void cause_set_flag(struct mk_fault *f, uint8_t flag)
{
    struct cause_trailer t = cause_load(f);

    t.flags |= flag;
    if (f != NULL)
        cause_store(f, t);
}

void mk_fault_set_carried(struct mk_fault *f)
{
    cause_set_flag(f, CAUSE_CARRIED);
}

void mk_fault_set_gated(struct mk_fault *f)
{
    cause_set_flag(f, CAUSE_GATED);
}

void mk_fault_add_suffix(struct mk_fault *io, const char *suffix)
{
    size_t n = strnlen(io->text, CAUSE_TRAILER_AT - 1 - strnlen(suffix, CAUSE_TRAILER_AT - 1));

    while (!mk_utf8_valid(io->text, n))
        n--;
    mk_fault_from(io, 0, io, "%.*s%s", (int)n, io->text, suffix);
}

void mk_fault_mark(struct mk_fault *io, size_t at, size_t n)
{
    struct cause_trailer t = cause_load(io);

    if (io == NULL || t.cause == MK_CAUSE_RULE || at + n > strlen(io->text))
        return;
    t.words_at = (uint16_t)at;
    t.words_n = (uint16_t)n;
    cause_store(io, t);
}

void mk_fault_reword_denial(struct mk_fault *io)
{
    const struct cause_trailer t = cause_load(io);

    if (t.cause != MK_CAUSE_RULE && t.cause != MK_CAUSE_LACKS_CODE && t.words_n > 0)
        mk_fault_from(io, 0, io, "%.*saccess denied: member %s", (int)t.words_at, io->text,
                      io->text + t.words_at + t.words_n);
}

/* --- reading ---------------------------------------------------------------------------------- */

enum mk_cause mk_fault_cause(const struct mk_fault *f)
{
    return (enum mk_cause)cause_load(f).cause;
}

bool mk_fault_is_carried(const struct mk_fault *f)
{
    return (cause_load(f).flags & CAUSE_CARRIED) != 0;
}

bool mk_fault_is_gated(const struct mk_fault *f)
{
    return (cause_load(f).flags & CAUSE_GATED) != 0;
}

static enum mk_cause cause_of_code(enum mk_err err)
{
    switch (err) {
    case MK_EINVALID:
    case MK_EMALFORMED:
        return MK_CAUSE_INVALID;
    case MK_ELIMIT:
        return MK_CAUSE_LIMIT;
    case MK_ENOTFOUND:
        return MK_CAUSE_NOT_FOUND;
    case MK_EEXISTS:
    case MK_EINUSE:
        return MK_CAUSE_EXISTS;
    case MK_ENOTSUP:
        return MK_CAUSE_UNSUPPORTED;
    case MK_ETIMEDOUT:
        return MK_CAUSE_TIMEOUT;
    case MK_ECANCELED:
    case MK_ECLOSED:
        return MK_CAUSE_CANCELED;
    case MK_EUNREACHABLE:
        return MK_CAUSE_UNREACHABLE;
    case MK_ENOTLEADER:
    case MK_ENOMAJORITY:
        return MK_CAUSE_NO_MAJORITY;
    case MK_EUNKNOWN:
        return MK_CAUSE_OUTCOME_UNKNOWN;
    case MK_EFULL:
        return MK_CAUSE_BUSY;
    case MK_ESTALE:
        return MK_CAUSE_STALE;
    case MK_ESIGNATURE:
        return MK_CAUSE_BAD_SIGNATURE;
    case MK_ECONFLICT:
        return MK_CAUSE_CONFLICT;
    case MK_EIDENTITY:
        return MK_CAUSE_IDENTITY;
    case MK_EIO:
    case MK_ENOSPACE:
    case MK_ECORRUPT:
    case MK_ELOSTDISK:
        return MK_CAUSE_STORAGE;
    case MK_EREFUSED:
        return MK_CAUSE_REFUSED;
    case MK_ERETIRED:
        return MK_CAUSE_RETIRED;
    case MK_ENOMEM:
    case MK_EPROTOCOL:
        break;
    }
    return MK_CAUSE_OTHER;
}

enum mk_cause mk_cause_of(int err, const struct mk_fault *f)
{
    const enum mk_cause own = err != 0 ? mk_fault_cause(f) : MK_CAUSE_NONE;

    return own != MK_CAUSE_NONE || err == 0 ? own : cause_of_code((enum mk_err)err);
}

/* A timeout may quote why a member put the command off, and the command may still be applied. */
enum mk_effect mk_effect_of(int err, const struct mk_fault *f)
{
    const unsigned stated = err != 0 ? cause_load(f).flags >> CAUSE_EFFECT_SHIFT : 0;
    const enum mk_effect usual = cause_table[mk_cause_of(err, f)].effect;

    if (stated > 0 && stated <= MK_EFFECT_APPLIED + 1)
        return (enum mk_effect)(stated - 1);
    if (usual == MK_EFFECT_NONE && cause_table[mk_cause_of(err, NULL)].effect != MK_EFFECT_NONE)
        return MK_EFFECT_UNKNOWN;
    return usual;
}

struct mk_str mk_fault_marked(const struct mk_fault *f)
{
    const struct cause_trailer t = cause_load(f);

    return (struct mk_str){t.words_n > 0 ? f->text + t.words_at : "", t.words_n};
}

struct mk_str mk_fault_words(const struct mk_fault *f)
{
    return mk_fault_marked(mk_fault_cause(f) == MK_CAUSE_RULE ? f : NULL);
}

bool mk_cause_denies_access(enum mk_cause cause)
{
    return cause == MK_CAUSE_NOT_ADMITTED || cause == MK_CAUSE_NO_TICKET ||
           cause == MK_CAUSE_NOT_LISTED || cause == MK_CAUSE_NOT_WRITER ||
           cause == MK_CAUSE_NOT_ENROLLED || cause == MK_CAUSE_READ_ONLY;
}

bool mk_is_acl_refusal(int err, const struct mk_fault *f)
{
    const enum mk_cause cause = mk_fault_cause(f);

    return err == MK_EREFUSED && (mk_fault_is_gated(f) ||
                                  (mk_cause_denies_access(cause) && cause != MK_CAUSE_NOT_WRITER &&
                                   cause != MK_CAUSE_NOT_ENROLLED));
}

/* --- names ------------------------------------------------------------------------------------ */

const char *mk_cause_name(enum mk_cause cause)
{
    return cause_table[(size_t)cause < CAUSE_COUNT ? cause : MK_CAUSE_OTHER].name;
}

const char *mk_cause_meaning(enum mk_cause cause)
{
    return cause_table[(size_t)cause < CAUSE_COUNT ? cause : MK_CAUSE_OTHER].meaning;
}

const char *mk_effect_name(enum mk_effect effect)
{
    return effect == MK_EFFECT_NONE ? "no" : effect == MK_EFFECT_APPLIED ? "yes" : "maybe";
}

enum mk_cause mk_cause_named(struct mk_str name)
{
    for (size_t i = 0; i < CAUSE_COUNT; i++) {
        if (mk_str_is(name, cause_table[i].name))
            return (enum mk_cause)i;
    }
    return MK_CAUSE_OTHER;
}

/* --- between peers ---------------------------------------------------------------------------- */

struct mk_cause_tag mk_cause_tag_of(const struct mk_fault *f)
{
    const struct cause_trailer t = cause_load(f);

    return (struct mk_cause_tag){{t.cause, t.flags & CAUSE_TAG_FLAGS}};
}

struct mk_fault mk_fault_tagged(const char *text, struct mk_cause_tag tag)
{
    struct mk_fault f;

    mk_fault(&f, 0, "%s", text);
    cause_begin(&f, (enum mk_cause)tag.b[0], tag.b[1] & CAUSE_TAG_FLAGS);
    return f;
}

/* Only a reader's own certificates show a rollback, and only an outcome has a rule's words. */
static enum mk_cause cause_claimed(uint8_t number, enum mk_older_source source)
{
    if (number >= CAUSE_COUNT || number == MK_CAUSE_ROLLBACK ||
        (number == MK_CAUSE_RULE && source != MK_OLDER_OUTCOME))
        return MK_CAUSE_NONE;
    return (enum mk_cause)number;
}

int mk_fault_received(struct mk_fault *ret, int err, enum mk_older_source source,
                      struct mk_str text, struct mk_bytes tag)
{
    if (tag.n < MK_CAUSE_TAG_LEN)
        return mk_fault_from_older(ret, err, source, text);
    if (ret == NULL)
        return err;
    mk_fault(ret, err, "%.*s", (int)text.n, text.n > 0 ? text.p : "");
    cause_begin(ret, cause_claimed(tag.p[0], source), tag.p[1] & CAUSE_TAG_FLAGS);
    return err;
}
