/* xml.h - EC2's answers, read by expat into a tree of jansson's values. Any node may be NULL. */
#ifndef ORGANISMS_BRIDGE_XML_H
#define ORGANISMS_BRIDGE_XML_H

#include "web/json.h"

#define BRIDGE_XML_DEPTH_MAX 32u

/** A node whose one child is the root element; given. NULL: the text is not well-formed, is nested
 * too deeply, or has a DTD, and so could declare entities. Control characters read as spaces. */
[[nodiscard]] json_t *bridge_xml_parse(struct mk_bytes text);
/** The first element at a path such as "instanceState/name", where "*" is any name, or NULL. */
const json_t *bridge_xml_at(const json_t *node, const char *path);
/** The i-th element directly inside, or NULL. */
const json_t *bridge_xml_child(const json_t *node, size_t i);
/** An element's name, and the text of one without children; lent, or "". */
const char *bridge_xml_name(const json_t *node);
const char *bridge_xml_text(const json_t *node, const char *path);

#endif
