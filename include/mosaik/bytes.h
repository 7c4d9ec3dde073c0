/* bytes.h - borrowed slices, a growing buffer, an arena, hex, counts.
 *
 * A failed allocation ends the process with a one-line message (docs/explanation/runtime.md,
 * "Memory"): everything that a stranger can make us hold has a named limit, checked before anything
 * is allocated. */
#ifndef MOSAIK_BYTES_H
#define MOSAIK_BYTES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Marks a function that verifies, decodes or stores. A program in C23 or C++17 can define
 * MK_CHECK_RESULTS, and is then warned wherever it ignores the result of one. */
#ifdef MK_CHECK_RESULTS
#define MK_NODISCARD [[nodiscard]]
#else
#define MK_NODISCARD
#endif

#ifdef __cplusplus
extern "C" {
#endif

/** Borrowed bytes. p may be NULL when n is 0. */
struct mk_bytes {
    const uint8_t *p;
    size_t n;
};

/** Borrowed UTF-8 text, not terminated. */
struct mk_str {
    const char *p;
    size_t n;
};

#define MK_BYTES(ptr, len) ((struct mk_bytes){(const uint8_t *)(ptr), (len)})
#define MK_STR(literal) ((struct mk_str){(literal), sizeof(literal) - 1})
/** For static initialisers (compiled-in configs). */
#define MK_STR_INIT(literal) {(literal), sizeof(literal) - 1}

struct mk_str mk_str_of(const char *terminated); /* borrowed */
/** The same memory as the other kind of slice; nothing is checked. */
struct mk_bytes mk_str_bytes(struct mk_str s);
struct mk_str mk_bytes_str(struct mk_bytes b);
/** Bytewise equality; p is not read when n is 0. */
bool mk_str_eq(struct mk_str a, struct mk_str b);
bool mk_str_is(struct mk_str a, const char *terminated);
bool mk_bytes_eq(struct mk_bytes a, struct mk_bytes b);
/** Bytewise order, the shorter first when one is a prefix: <0, 0, >0. */
int mk_bytes_cmp(struct mk_bytes a, struct mk_bytes b);
/** Does s begin with prefix? mk_str_skip() also removes it from *s. */
bool mk_str_starts(struct mk_str s, const char *prefix);
bool mk_str_skip(struct mk_str *s, const char *prefix);
/** Removes the text up to and including the first separator from *s, and returns it without the
 * separator. If there is none, it returns all of *s and sets s->p to NULL. */
struct mk_str mk_str_cut(struct mk_str *s, char separator);
/** s without the spaces, tabs and line ends at both of its ends. */
struct mk_str mk_str_trim(struct mk_str s);
/** Parses a decimal number. MK_EMALFORMED: no digit, anything but digits, or more than max. */
MK_NODISCARD int mk_str_u64(uint64_t *ret, struct mk_str digits, uint64_t max);

/** A growing buffer. All zero is a valid empty one. */
struct mk_buf {
    uint8_t *p;
    size_t n;   /* used */
    size_t cap; /* allocated */
};

void mk_buf_done(struct mk_buf *b);               /* frees; b is empty again */
void mk_buf_clear(struct mk_buf *b);              /* n = 0, keeps memory */
uint8_t *mk_buf_grow(struct mk_buf *b, size_t n); /* n more bytes, lent until the next call */
void mk_buf_reserve(struct mk_buf *b, size_t n);  /* room for n more */
void mk_buf_put(struct mk_buf *b, const void *p, size_t n);
/** Integers, little endian. */
void mk_buf_put_u8(struct mk_buf *b, uint8_t v);
void mk_buf_put_u32le(struct mk_buf *b, uint32_t v);
void mk_buf_put_u64le(struct mk_buf *b, uint64_t v);
void mk_buf_put_str(struct mk_buf *b, const char *terminated);  /* without the 0 */
void mk_buf_put_hex(struct mk_buf *b, const void *p, size_t n); /* 2n lower-case digits */
void mk_buf_printf(struct mk_buf *b, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/** Removes the first n bytes and moves the rest to the front. */
void mk_buf_drop_front(struct mk_buf *b, size_t n);
struct mk_bytes mk_buf_bytes(const struct mk_buf *b); /* lent */
struct mk_str mk_buf_str(const struct mk_buf *b);     /* lent */
/** The content with a terminator after it, which b->n does not count. Lent until b changes. */
char *mk_buf_text(struct mk_buf *b);

/** A bump allocator: all its allocations are freed together. All zero is valid and empty. Memory is
 * zeroed and aligned for any type. */
struct mk_arena {
    struct mk_arena_chunk *chunks;
    size_t used; /* bytes handed out */
};

/** n bytes, or a copy of them; lent until mk_arena_done(). */
void *mk_arena_take(struct mk_arena *a, size_t n);
void *mk_arena_copy(struct mk_arena *a, const void *p, size_t n);
struct mk_bytes mk_arena_bytes(struct mk_arena *a, struct mk_bytes b);
struct mk_str mk_arena_str(struct mk_arena *a, struct mk_str s); /* terminated copy */
char *mk_arena_hex(struct mk_arena *a, const void *p, size_t n); /* as mk_hex() */
/** A copy of a buffer, which is taken. */
struct mk_bytes mk_arena_keep_bytes(struct mk_arena *a, struct mk_buf *taken);
void mk_arena_done(struct mk_arena *a);

/** malloc family that never return NULL (they end the process). */
void *mk_alloc(size_t n); /* zeroed */
void *mk_realloc(void *p, size_t n);
/** Copies, given: mk_free(). */
void *mk_memdup(const void *p, size_t n);
char *mk_strdup(const char *s);
void mk_free(void *p); /* NULL is fine */

/** out gets 2n lower-case digits and a terminator. Returns out. */
char *mk_hex(char *out, const void *p, size_t n);
/** The digits of an id, a peer or any other struct of bytes `b`, in a compound literal (C only).
 * Pass it as an argument, and do not keep it. */
#define MK_HEX(idp) mk_hex((char[2 *sizeof(idp)->b + 1]){0}, (idp)->b, sizeof(idp)->b)
/** Exactly 2n hex digits of either case. MK_EMALFORMED otherwise. */
MK_NODISCARD int mk_unhex(void *out, size_t n, const char *digits, size_t n_digits);

/** Well-formed, without surrogates and overlong forms. */
MK_NODISCARD bool mk_utf8_valid(const void *p, size_t n);

/** The smaller of two unsigned numbers. */
static inline uint64_t mk_min(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/** The larger of two unsigned numbers. */
static inline uint64_t mk_max(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/** a + b, or UINT64_MAX if that overflows. */
static inline uint64_t mk_add_sat(uint64_t a, uint64_t b)
{
    return a > UINT64_MAX - b ? UINT64_MAX : a + b;
}

/** a - b, or 0 if b is larger. */
static inline uint64_t mk_sub_sat(uint64_t a, uint64_t b)
{
    return a > b ? a - b : 0;
}

#define MK_COUNT(array) (sizeof(array) / sizeof(array)[0])
#define mk_container_of(ptr, type, member) \
    ((type *)(void *)((char *)(ptr) - offsetof(type, member)))

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_BYTES_H */
