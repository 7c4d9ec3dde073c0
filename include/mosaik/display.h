/* display.h - other people's text, made safe to show on a terminal, on a page or to a model.
 *
 * A character is unsafe if a terminal obeys it, if it reorders the text around it, or if it cannot
 * be seen: C0 and C1 controls other than tab and line feed, direction marks and overrides, zero
 * width characters, fillers, tags and private use. Escaped text is also valid in XML 1.0, once
 * its markup characters are escaped. */
#ifndef MOSAIK_DISPLAY_H
#define MOSAIK_DISPLAY_H

#include <mosaik/bytes.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Is this code point unsafe to show? */
bool mk_display_is_unsafe(uint32_t c);

enum mk_display_notation {
    MK_DISPLAY_BRACES, /* \u{202e}, for people and models */
    MK_DISPLAY_JSON    /* \u202e, with which a JSON text keeps its value */
};

/** Appends text with its unsafe characters escaped, and each byte that is not UTF-8 as an escaped
 * U+FFFD. One joiner (U+200C, U+200D, U+FE0F) after a safe character stays, since emoji and several
 * scripts need it. */
void mk_display_put(struct mk_buf *out, struct mk_str text, enum mk_display_notation notation);
/** The same with MK_DISPLAY_BRACES, terminated; lent from a. */
struct mk_str mk_display_text(struct mk_arena *a, struct mk_str text);

/** Appends a JavaScript regular expression that matches each character that mk_display_put()
 * escapes, for pages that decode text themselves. */
void mk_display_put_regexp(struct mk_buf *out);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_DISPLAY_H */
