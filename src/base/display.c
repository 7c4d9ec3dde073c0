/* display.c - see mosaik/display.h. */
#include <mosaik/display.h>

#include "base/utf8.h"

#include <mosaik/text.h>

#include <inttypes.h>

#define REPLACEMENT 0xfffdu

/* In ascending order. */
static const uint32_t unsafe[][2] = {
    {0x0, 0x8},         /* controls, but tab and line feed */
    {0xb, 0x1f},        /* controls */
    {0x7f, 0x9f},       /* controls */
    {0xad, 0xad},       /* soft hyphen */
    {0x34f, 0x34f},     /* grapheme joiner */
    {0x61c, 0x61c},     /* Arabic letter mark */
    {0x115f, 0x1160},   /* Hangul fillers */
    {0x17b4, 0x17b5},   /* Khmer inherent vowels */
    {0x180b, 0x180f},   /* Mongolian selectors */
    {0x200b, 0x200f},   /* zero width, direction marks */
    {0x2028, 0x202e},   /* separators, direction overrides */
    {0x2060, 0x206f},   /* invisible operators, isolates */
    {0x3164, 0x3164},   /* Hangul filler */
    {0xd800, 0xf8ff},   /* surrogates, private use */
    {0xfe00, 0xfe0f},   /* variation selectors */
    {0xfeff, 0xfeff},   /* byte order mark */
    {0xffa0, 0xffa0},   /* Hangul filler */
    {0xfff0, 0xfffb},   /* annotations */
    {0xfffe, 0xffff},   /* no characters */
    {0x1bca0, 0x1bca3}, /* shorthand formats */
    {0x1d173, 0x1d17a}, /* musical formats */
    {0xe0000, 0x10ffff} /* tags, private use */
};
static const uint32_t joiners[] = {0x200c, 0x200d, 0xfe0f};

bool mk_display_is_unsafe(uint32_t c)
{
    for (size_t i = 0; i < MK_COUNT(unsafe) && c >= unsafe[i][0]; i++) {
        if (c <= unsafe[i][1])
            return true;
    }
    return false;
}

static bool display_is_joiner(uint32_t c)
{
    for (size_t i = 0; i < MK_COUNT(joiners); i++) {
        if (c == joiners[i])
            return true;
    }
    return false;
}

/** The code point of a well-formed sequence of n bytes. */
static uint32_t display_decode(const uint8_t *p, size_t n)
{
    uint32_t c = n == 1 ? p[0] : p[0] & (0x7fu >> n);

    for (size_t i = 1; i < n; i++)
        c = c << 6 | (p[i] & 0x3f);
    return c;
}

static void display_escape(struct mk_buf *out, uint32_t c, enum mk_display_notation notation)
{
    if (notation == MK_DISPLAY_BRACES)
        mk_buf_printf(out, "\\u{%" PRIx32 "}", c);
    else if (c <= 0xffff)
        mk_buf_printf(out, "\\u%04" PRIx32, c);
    else /* a surrogate pair */
        mk_buf_printf(out, "\\u%04" PRIx32 "\\u%04" PRIx32, 0xd800 + ((c - 0x10000) >> 10),
                      0xdc00 + (c & 0x3ff));
}

void mk_display_put(struct mk_buf *out, struct mk_str text, enum mk_display_notation notation)
{
    const uint8_t *p = (const uint8_t *)text.p;
    bool after_safe = false;
    size_t copied = 0;

    for (size_t i = 0; i < text.n;) {
        const size_t n = mk_utf8_sequence(p + i, text.n - i), next = i + (n > 0 ? n : 1);
        const uint32_t c = n > 0 ? display_decode(p + i, n) : REPLACEMENT;
        const bool safe = n > 0 && !mk_display_is_unsafe(c);

        if (!safe && !(after_safe && display_is_joiner(c))) {
            mk_buf_put(out, p + copied, i - copied);
            display_escape(out, c, notation);
            copied = next;
        }
        after_safe = safe;
        i = next;
    }
    if (copied < text.n)
        mk_buf_put(out, p + copied, text.n - copied);
}

struct mk_str mk_display_text(struct mk_arena *a, struct mk_str text)
{
    struct mk_buf out = {0};

    mk_display_put(&out, text, MK_DISPLAY_BRACES);
    return mk_arena_keep(a, &out);
}

static void display_put_ranges(struct mk_buf *out)
{
    for (size_t i = 0; i < MK_COUNT(unsafe); i++)
        mk_buf_printf(out, "\\u{%" PRIx32 "}-\\u{%" PRIx32 "}", unsafe[i][0], unsafe[i][1]);
}

/* An unsafe character, unless it is a joiner that follows a safe one. */
void mk_display_put_regexp(struct mk_buf *out)
{
    mk_buf_put_str(out, "/(?!(?<=[^");
    display_put_ranges(out);
    mk_buf_put_str(out, "])[");
    for (size_t i = 0; i < MK_COUNT(joiners); i++)
        display_escape(out, joiners[i], MK_DISPLAY_BRACES);
    mk_buf_put_str(out, "])[");
    display_put_ranges(out);
    mk_buf_put_str(out, "]/gu");
}
