/* xml.h - as much XML as EC2's answers have: nested elements and text. Results are lent from the
 * input; entities other than the five predefined ones are never expanded. */
#ifndef ORGANISMS_BRIDGE_XML_H
#define ORGANISMS_BRIDGE_XML_H

#include <mosaik/bytes.h>

/** Takes the next element off *io. False: there is none, or it is not closed. */
bool bridge_xml_next(struct mk_str *io, struct mk_str *ret_name, struct mk_str *ret_content);
/** The content of the first element at a path such as "instanceState/name", where "*" is any name;
 * empty without one. */
struct mk_str bridge_xml_at(struct mk_str xml, const char *path);
/** Appends a content with its entities replaced. */
void bridge_xml_text(struct mk_buf *out, struct mk_str content);

#endif
