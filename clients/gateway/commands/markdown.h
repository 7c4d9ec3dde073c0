/* markdown.h - GitHub Flavored Markdown as a tree from which the page builds DOM nodes.
 *
 * A node is a string, or [tag, {attributes}, children...]. HTML in the source stays text, an image
 * becomes a link to it, and only http, https and mailto addresses are linked. */
#ifndef DOOR_COMMANDS_MARKDOWN_H
#define DOOR_COMMANDS_MARKDOWN_H

#include "web/json.h"

/** The tree of a UTF-8 text; given. NULL: it is too deeply nested or too costly to parse, and
 * should be shown as plain text. It blocks for up to half a second of processor time. */
json_t *door_markdown(struct mk_str text);

#endif
