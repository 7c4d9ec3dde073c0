/* xml.c - see xml.h. A node is an array: its name, its text, and then its children. */
#include "bridge/xml.h"

#include <expat.h>
#include <limits.h>

enum { XML_NAME, XML_TEXT, XML_CHILDREN };

struct xml_reader {
    XML_Parser parser;
    json_t *open[BRIDGE_XML_DEPTH_MAX + 1];
    size_t depth;
    struct mk_buf text; /* since the last tag */
};

static void xml_start(void *arg, const char *name, const char **attributes)
{
    struct xml_reader *r = arg;

    (void)attributes;
    mk_buf_clear(&r->text);
    if (++r->depth > BRIDGE_XML_DEPTH_MAX) {
        XML_StopParser(r->parser, XML_FALSE);
        return;
    }
    r->open[r->depth] = json_pack("[s, n]", name);
    json_array_append_new(r->open[r->depth - 1], r->open[r->depth]);
}

static void xml_end(void *arg, const char *name)
{
    struct xml_reader *r = arg;

    (void)name;
    if (r->depth <= BRIDGE_XML_DEPTH_MAX) /* expat ends an empty element even after a stop */
        json_array_set_new(r->open[r->depth--], XML_TEXT, web_json_string(&r->text));
}

static void xml_characters(void *arg, const char *p, int n)
{
    mk_buf_put(&((struct xml_reader *)arg)->text, p, (size_t)n);
}

static void xml_doctype(void *arg, const char *name, const char *system, const char *public,
                        int has_subset)
{
    (void)name, (void)system, (void)public, (void)has_subset;
    XML_StopParser(((struct xml_reader *)arg)->parser, XML_FALSE);
}

/* XML forbids control characters, but an error's message may repeat any that a request had. Its
 * code must still be read, so they become spaces. */
static bool xml_feed(XML_Parser parser, struct mk_bytes text)
{
    uint8_t *copy = XML_GetBuffer(parser, (int)text.n);

    if (copy == NULL)
        return false;
    for (size_t i = 0; i < text.n; i++)
        copy[i] = text.p[i] < ' ' ? ' ' : text.p[i];
    return XML_ParseBuffer(parser, (int)text.n, XML_TRUE) == XML_STATUS_OK;
}

json_t *bridge_xml_parse(struct mk_bytes text)
{
    struct xml_reader r = {XML_ParserCreate("UTF-8"), {json_pack("[n, n]")}};
    bool whole = r.parser != NULL && text.n <= INT_MAX;

    if (whole) {
        XML_SetUserData(r.parser, &r);
        XML_SetElementHandler(r.parser, xml_start, xml_end);
        XML_SetCharacterDataHandler(r.parser, xml_characters);
        XML_SetStartDoctypeDeclHandler(r.parser, xml_doctype);
        whole = xml_feed(r.parser, text);
    }
    XML_ParserFree(r.parser);
    mk_buf_done(&r.text);
    if (!whole)
        json_decref(r.open[0]);
    return whole ? r.open[0] : NULL;
}

const json_t *bridge_xml_child(const json_t *node, size_t i)
{
    return json_array_get(node, XML_CHILDREN + i);
}

const json_t *bridge_xml_at(const json_t *node, const char *path)
{
    for (struct mk_str rest = mk_str_of(path); node != NULL && rest.n > 0;) {
        const struct mk_str name = mk_str_cut(&rest, '/');
        const json_t *parent = node;

        for (size_t i = 0; (node = bridge_xml_child(parent, i)) != NULL; i++)
            if (mk_str_is(name, "*") || mk_str_is(name, bridge_xml_name(node)))
                break;
    }
    return node;
}

const char *bridge_xml_name(const json_t *node)
{
    return web_str(json_array_get(node, XML_NAME)).p;
}

const char *bridge_xml_text(const json_t *node, const char *path)
{
    return web_str(json_array_get(bridge_xml_at(node, path), XML_TEXT)).p;
}
