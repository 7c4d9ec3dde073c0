/* handshake_page.c - the facts of a handshake as one page for people.
 *
 * The page is drawn from the JSON and the files that it carries, so both say the same. It has no
 * script and loads nothing: it can be mailed, archived, printed. Whatever comes from the file is
 * escaped, and only http and https texts become links. Ids break anywhere, so that a narrow screen
 * never scrolls sideways; in print the text is small and in two columns, for one sheet. */
#include "coalition/handshake.h"

#include <internal/tolerance.h>
#include <mosaik/display.h>
#include <stdio.h>
#include <string.h>

static const char head[] =
    "<meta charset=\"utf-8\">\n"
    "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"
    "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src "
    "'unsafe-inline'\">\n";

static const char style[] =
    "<style>\n"
    ":root{color-scheme:light dark}\n"
    "*{box-sizing:border-box}\n"
    "body{font:16px/1.45 system-ui,sans-serif;max-width:56rem;margin:0 auto;padding:1rem;"
    "overflow-wrap:anywhere}\n"
    "h1{font-size:1.5rem;line-height:1.2;margin:0 0 .5rem}\n"
    "h2{font-size:1.15rem;margin:1.6rem 0 .4rem;border-bottom:2px solid}\n"
    "h3{font-size:1rem;margin:0 0 .3rem}\n"
    "article{border:1px solid #8886;border-radius:.4rem;padding:.6rem .75rem;margin:.6rem 0}\n"
    "dl{margin:0}\n"
    "dt{font-size:.8rem;opacity:.75;margin-top:.35rem}\n"
    "dd{margin:0}\n"
    "code,pre{font:.82rem/1.35 ui-monospace,monospace;word-break:break-all}\n"
    "pre{white-space:pre-wrap;margin:.4rem 0}\n"
    ".k{font-size:.8rem;opacity:.75}\n"
    ".not{color:#b3261e;font-weight:600}\n"
    ".off h3{display:inline;font-weight:400}\n"
    "p{margin:.4rem 0}\n"
    ".use{border-top:1px solid #8884;margin-top:.6rem;padding-top:.5rem}\n"
    ".use pre{background:#8882;border-radius:.3rem;padding:.4rem .5rem;word-break:normal}\n"
    ".about{overflow:hidden}\n"
    ".lines{display:block;white-space:pre-line}\n"
    "table{width:100%;table-layout:fixed;border-collapse:collapse}\n"
    "th,td{text-align:left;vertical-align:top;padding:.3rem;border-bottom:1px solid #8886}\n"
    "@media(prefers-color-scheme:dark){.not{color:#ff8a80}}\n"
    "@media(min-width:44rem){dl>div{display:grid;grid-template-columns:10rem 1fr;gap:.75rem}"
    "dt{margin-top:.2rem}}\n"
    "@page{size:A4;margin:7mm}\n"
    "@media print{:root{color-scheme:light}body{font-size:6pt;line-height:1.05;max-width:none;"
    "padding:0;column-count:2;column-gap:5mm}h1{font-size:11pt;margin:0}h2{font-size:8pt;"
    "margin:3pt 0 1pt;border-width:1px;break-after:avoid}h3{font-size:7pt;margin:0;"
    "break-after:avoid}article{border:0;padding:0;margin:1pt 0 2.5pt}dl>div{display:block}"
    "dl>div.s{display:inline}dl>div.s+div.s::before{content:' \\00b7  '}"
    "dt{display:inline;font-size:inherit;margin:0}dt::after{content:': '}dd{display:inline}"
    "dd>div{display:inline}dd>div+div::before{content:' \\00b7 '}code{font-size:5.5pt;"
    "line-height:1.06}.k{font-size:inherit}details,.layout{display:none!important}"
    "th,td{padding:0;border:0}th{width:68%}th+th{width:auto}td>div{display:inline}td>div+div::"
    "before{content:', '}"
    "p{margin:1pt 0}a{color:inherit}}\n"
    "</style>\n";

static void page_put_escaped(struct mk_buf *out, const char *s, size_t n)
{
    struct mk_buf shown = {0};

    mk_display_put(&shown, (struct mk_str){s, n}, MK_DISPLAY_BRACES);
    for (size_t i = 0; i < shown.n; i++) {
        switch (shown.p[i]) {
        case '&':
            mk_buf_put_str(out, "&amp;");
            break;
        case '<':
            mk_buf_put_str(out, "&lt;");
            break;
        case '>':
            mk_buf_put_str(out, "&gt;");
            break;
        case '"':
            mk_buf_put_str(out, "&quot;");
            break;
        default:
            mk_buf_put_u8(out, shown.p[i]);
        }
    }
    mk_buf_done(&shown);
}

static void page_put_string(struct mk_buf *out, const json_t *s)
{
    page_put_escaped(out, json_string_value(s), json_string_length(s));
}

static bool page_is_id(const char *s, size_t n)
{
    return n >= 32 && strspn(s, "0123456789abcdef") == n;
}

static bool page_is_link(const char *s, size_t n)
{
    return strlen(s) == n && (strncmp(s, "https://", 8) == 0 || strncmp(s, "http://", 7) == 0) &&
           strcspn(s, " \t\r\n\"'<>\\") == n;
}

static void page_put_text(struct mk_buf *out, const json_t *s)
{
    const char *text = json_string_value(s);
    size_t n = json_string_length(s);

    if (page_is_id(text, n) || (n > 65 && text[64] == '@')) {
        mk_buf_put_str(out, "<code>");
        page_put_string(out, s);
        mk_buf_put_str(out, "</code>");
    } else if (page_is_link(text, n)) {
        mk_buf_put_str(out, "<a rel=\"noopener noreferrer\" href=\"");
        page_put_string(out, s);
        mk_buf_put_str(out, "\">");
        page_put_string(out, s);
        mk_buf_put_str(out, "</a>");
    } else {
        page_put_string(out, s);
    }
}

/* "stable_id" -> "stable id". */
static void page_put_label(struct mk_buf *out, const char *key)
{
    for (; *key != '\0'; key++)
        mk_buf_put_u8(out, *key == '_' ? ' ' : (uint8_t)*key);
}

static void page_put_value(struct mk_buf *out, const json_t *v);

static bool page_is_screen_only(const char *key)
{
    return strcmp(key, "layout") == 0 || strcmp(key, "grown") == 0 || strcmp(key, "signature") == 0;
}

static const char *page_class_of(const char *key)
{
    if (strcmp(key, "layouts") == 0)
        return " class=\"layout lines\"";
    return page_is_screen_only(key) ? " class=\"layout\"" : "";
}

/* An object within a row, on as few lines as it takes; what is null there does not apply. */
static void page_put_inner(struct mk_buf *out, const json_t *o)
{
    const char *key, *separator = "";
    json_t *v;

    json_object_foreach((json_t *)o, key, v)
    {
        if (json_is_null(v))
            continue;
        mk_buf_printf(out, "<span%s>%s<span class=\"k\">", page_class_of(key), separator);
        page_put_label(out, key);
        mk_buf_put_str(out, "</span> ");
        page_put_value(out, v);
        mk_buf_put_str(out, "</span>");
        separator = " ";
    }
}

static void page_put_list(struct mk_buf *out, const json_t *list)
{
    size_t i;
    json_t *v;

    if (json_array_size(list) == 0)
        mk_buf_put_str(out, "none");
    json_array_foreach(list, i, v)
    {
        mk_buf_put_str(out, "<div>");
        page_put_value(out, v);
        mk_buf_put_str(out, "</div>");
    }
}

static void page_put_value(struct mk_buf *out, const json_t *v)
{
    if (json_is_null(v))
        mk_buf_put_str(out, "<span class=\"not\">not stated</span>");
    else if (json_is_boolean(v))
        mk_buf_put_str(out, json_is_true(v) ? "yes" : "no");
    else if (json_is_integer(v))
        mk_buf_printf(out, "%lld", (long long)json_integer_value(v));
    else if (json_is_string(v))
        page_put_text(out, v);
    else if (json_is_array(v))
        page_put_list(out, v);
    else
        page_put_inner(out, v);
}

/* In print, short rows share a line. */
static bool page_is_short(const json_t *v)
{
    return json_is_boolean(v) || json_is_integer(v) || json_is_null(v) ||
           (json_is_array(v) && json_array_size(v) == 0) ||
           (json_is_string(v) && json_string_length(v) <= 40);
}

/* The brief form, because the page must print on one sheet. */
static void page_put_trust(struct mk_buf *out, const json_t *trust)
{
    const json_t *rule = json_object_get(trust, "rule");
    const json_int_t members = json_integer_value(json_object_get(trust, "members"));

    page_put_string(out, rule);
    for (unsigned k = MK_TRUST_ALL; members > 0 && k <= MK_TRUST_TWO_THIRDS; k++) {
        const struct mk_tolerance t = mk_tolerance_of(k, (size_t)members);

        if (strcmp(json_string_value(rule), mk_trust_name(&(struct mk_trust){(uint8_t)k, 1})) != 0)
            continue;
        mk_buf_put_str(out, "; at first ");
        mk_tolerance_describe(out, MK_TOLERANCE_BRIEF, &t, NULL);
    }
}

static void page_put_row(struct mk_buf *out, const char *key, const json_t *v)
{
    bool trust = strcmp(key, "trust") == 0 && json_is_object(v);

    mk_buf_put_str(out, trust || page_is_short(v) ? "<div class=\"s\"><dt>" : "<div><dt>");
    page_put_label(out, key);
    mk_buf_put_str(out, "</dt><dd>");
    if (strcmp(key, "acl") == 0 && json_array_size(v) == 0)
        mk_buf_put_str(out, "open to everyone");
    else if (trust)
        page_put_trust(out, v);
    else
        page_put_value(out, v);
    mk_buf_put_str(out, "</dd></div>\n");
}

/* The key that names a card. */
static const char *page_title_key(const json_t *card)
{
    static const char *const keys[] = {"name", "role", "kind"};

    for (size_t i = 0; i < MK_COUNT(keys); i++) {
        if (json_is_string(json_object_get(card, keys[i])))
            return keys[i];
    }
    return NULL;
}

static void page_put_card(struct mk_buf *out, const json_t *card)
{
    const char *title = page_title_key(card), *key;
    bool off = json_is_false(json_object_get(card, "shipped"));
    json_t *v;

    mk_buf_put_str(out, off ? "<article class=\"off\">" : "<article>");
    if (title != NULL) {
        mk_buf_put_str(out, "<h3>");
        page_put_text(out, json_object_get(card, title));
        mk_buf_put_str(out, "</h3>\n");
    }
    if (off) {
        mk_buf_put_str(out,
                       title != NULL ? ": not shipped</article>\n" : "not shipped</article>\n");
        return;
    }
    mk_buf_put_str(out, "<dl>\n");
    json_object_foreach((json_t *)card, key, v)
    {
        if ((title == NULL || strcmp(key, title) != 0) && strcmp(key, "choices") != 0)
            page_put_row(out, key, v);
    }
    mk_buf_put_str(out, "</dl></article>\n");
}

static void page_put_section(struct mk_buf *out, const json_t *facts, const char *key,
                             const char *heading)
{
    json_t *v = json_object_get(facts, key), *card;
    size_t i;

    if (v == NULL)
        return;
    mk_buf_printf(out, "<section id=\"%s\"><h2>%s</h2>\n", key, heading);
    if (json_is_object(v))
        page_put_card(out, v);
    else if (json_array_size(v) == 0)
        mk_buf_put_str(out, "<p>none</p>\n");
    json_array_foreach(v, i, card)
    {
        page_put_card(out, card);
    }
    mk_buf_put_str(out, "</section>\n");
}

static const struct {
    const char *key, *heading;
} sections[] = {{"lattices", "Lattices"},
                {"organisms", "Organisms"},
                {"modules", "Modules"},
                {"ticket_issuer", "Ticket issuer"}};

static bool page_is_apart(const char *key)
{
    for (size_t i = 0; i < MK_COUNT(sections); i++) {
        if (strcmp(sections[i].key, key) == 0)
            return true;
    }
    return strcmp(key, "name") == 0 || strcmp(key, "operators") == 0 || strcmp(key, "hosts") == 0 ||
           strcmp(key, "config_c") == 0 || strcmp(key, "config_hex") == 0 ||
           strcmp(key, "choices") == 0;
}

static void page_put_roll_call(struct mk_buf *out, const json_t *operators)
{
    size_t i;
    json_t *row;

    if (operators == NULL)
        return;
    mk_buf_put_str(out, "<section id=\"operators\"><h2>Operator roll call</h2>\n<table>\n"
                        "<tr><th scope=\"col\">Operator</th><th scope=\"col\">Roles</th></tr>\n");
    json_array_foreach(operators, i, row)
    {
        mk_buf_put_str(out, "<tr><td><div>");
        page_put_value(out, json_object_get(row, "operator"));
        mk_buf_put_str(out, "</div> ");
        page_put_string(out, json_object_get(row, "name"));
        mk_buf_put_str(out, "</td><td>");
        page_put_list(out, json_object_get(row, "roles"));
        mk_buf_put_str(out, "</td></tr>\n");
    }
    mk_buf_put_str(out, "</table></section>\n");
}

static bool page_has_names(const json_t *hosts)
{
    for (size_t i = 0; i < json_array_size(hosts); i++) {
        if (json_object_get(json_array_get(hosts, i), "name") != NULL)
            return true;
    }
    return false;
}

static void page_put_hosts(struct mk_buf *out, const json_t *hosts)
{
    size_t i;
    json_t *row;

    if (hosts == NULL)
        return;
    /* On paper, which is one sheet, it would only repeat the committees unless it has names. */
    mk_buf_printf(out, "<section id=\"hosts\"%s>",
                  page_has_names(hosts) ? "" : " class=\"layout\"");
    mk_buf_put_str(out, "<h2>Host roll call</h2>\n<table>\n"
                        "<tr><th scope=\"col\">Host</th><th scope=\"col\">Runs</th></tr>\n");
    json_array_foreach(hosts, i, row)
    {
        mk_buf_put_str(out, "<tr><td><b>");
        page_put_string(out, json_object_get(row, "name"));
        mk_buf_put_str(out, "</b> ");
        page_put_string(out, json_object_get(row, "address"));
        mk_buf_put_str(out, "<div class=\"layout\">"); /* in print, only the lists above have it */
        page_put_value(out, json_object_get(row, "peer"));
        mk_buf_put_str(out, "</div></td><td>");
        page_put_list(out, json_object_get(row, "roles"));
        if (json_object_get(row, "journals") != NULL) {
            mk_buf_put_str(out, "<div>Keeps a journal of:</div>");
            page_put_list(out, json_object_get(row, "journals"));
        }
        mk_buf_put_str(out, "</td></tr>\n");
    }
    mk_buf_put_str(out, "</table></section>\n");
}

/* With this link, a feed reader finds the change channel from the page's address. */
static void page_put_feed_link(struct mk_buf *out, const json_t *channel)
{
    const char *url = json_string_value(channel);
    size_t n = json_string_length(channel);

    if (url == NULL || !page_is_link(url, n) || strcmp(url + n - strlen(".atom"), ".atom") != 0)
        return;
    mk_buf_put_str(out, "<link rel=\"alternate\" type=\"application/atom+xml\" href=\"");
    page_put_string(out, channel);
    mk_buf_put_str(out, "\">\n");
}

static void page_put_definition(struct mk_buf *out, const json_t *facts, const char *key,
                                const char *summary)
{
    const json_t *v = json_object_get(facts, key);

    if (v == NULL)
        return;
    mk_buf_printf(out, "<details><summary>%s</summary><pre>", summary);
    page_put_string(out, v);
    mk_buf_put_str(out, "</pre></details>\n");
}

static void page_put_missing(struct mk_buf *out, const json_t *missing)
{
    size_t i;
    json_t *v;

    if (json_array_size(missing) == 0)
        return;
    mk_buf_put_str(out, "<section id=\"missing\"><h2>Not stated</h2><p class=\"not\">");
    json_array_foreach(missing, i, v)
    {
        mk_buf_put_str(out, i > 0 ? ", " : "");
        page_put_string(out, v);
    }
    mk_buf_put_str(out, "</p></section>\n");
}

/* Nothing if o lacks the key. It never becomes a link. */
static void page_put_between(struct mk_buf *out, const char *before, const json_t *o,
                             const char *key, const char *after)
{
    if (json_object_get(o, key) == NULL)
        return;
    mk_buf_put_str(out, before);
    page_put_string(out, json_object_get(o, key));
    mk_buf_put_str(out, after);
}

static void page_put_component_usage(struct mk_buf *out, const json_t *component)
{
    size_t i;
    json_t *row;

    page_put_between(out, "<article><h3>", component, "role", "</h3>\n");
    page_put_between(out, "<p class=\"about\">", component, "about", "</p>\n");
    json_array_foreach(json_object_get(component, "rows"), i, row)
    {
        page_put_between(out, "<div class=\"use\"><span class=\"k\">", row, "kind", "</span> ");
        page_put_between(out, "<b>", row, "name", "</b> ");
        page_put_between(out, "<code>", row, "types", "</code>\n");
        page_put_between(out, "<p class=\"about\">", row, "about", "</p>\n");
        page_put_between(out, "<pre class=\"example\">", row, "example", "</pre></div>\n");
    }
    mk_buf_put_str(out, "</article>\n");
}

static void page_put_javascript(struct mk_buf *out, const char *json_name)
{
    mk_buf_put_str(out, "<article id=\"javascript\"><h3>From JavaScript</h3>\n"
                        "<p>In a web page or Node, use <code>coalition-client.tgz</code> of a "
                        "coalition release, with the names above.</p>\n"
                        "<div class=\"use\"><pre>import {connect} from \"coalition-client\";\n\n"
                        "const client = await connect({handshake: \"./");
    page_put_escaped(out, json_name, strlen(json_name));
    mk_buf_put_str(out, "\"});\n"
                        "console.log(client.organisms);\n"
                        "// await client.call(\"ORGANISM\", \"COMMAND\", {FIELD: VALUE});\n"
                        "// await client.get(\"ORGANISM\", \"MAP\", KEY);\n"
                        "client.close();</pre>\n"
                        "<p>A host refuses a web page until its owner allows the page's origin. "
                        "Ask every owner to run:</p>\n"
                        "<pre>coalition host origins NODE https://YOUR_SITE</pre>\n"
                        "<p>An https page also needs hosts with <code>wss://</code> addresses, "
                        "which <code>coalition host address</code> sets. A "
                        "program in Node needs neither.</p></div></article>\n");
}

static void page_put_agent(struct mk_buf *out, const json_t *usage)
{
    mk_buf_put_str(out, "<article id=\"agent\"><h3>For an AI agent</h3>\n"
                        "<p>Create an agent with a key of its own, and give it a mandate:</p>\n"
                        "<div class=\"use\"><pre>coalition agent new my-agent -o agent");
    for (size_t i = 0; i < json_array_size(usage); i++)
        page_put_between(out, "\n", json_array_get(usage, i), "allow", "");
    mk_buf_put_str(
        out,
        "</pre>\n<p>The first command prints the agent's public key as "
        "<code>peer</code>, which the owners may have to admit. The agent can then "
        "send queries, and you approve each command. To let it send one command without asking, "
        "with any arguments, repeat the line with that command's name before "
        "<code>--mandate</code>. Then give your MCP "
        "client this server, with both paths in full. Each allowed call is one of "
        "its tools.</p>\n");
    page_put_between(out, "<pre>coalition mcp ", json_array_get(usage, 0), "file",
                     " --home agent --call-tools</pre></div></article>\n");
}

/* It is left out in print, which is one sheet for comparing ids. */
static void page_put_usage(struct mk_buf *out, const struct handshake *h, const char *json_name)
{
    json_t *usage = coa_handshake_usage(h, json_name);

    if (json_array_size(usage) > 0) {
        mk_buf_put_str(out, "<section id=\"usage\" class=\"layout\"><h2>Calls and "
                            "surfaces</h2>\n<p>Save <a href=\"");
        page_put_escaped(out, json_name, strlen(json_name));
        mk_buf_put_str(out,
                       "\">the handshake</a>, and run an example in its folder. Put in your own "
                       "values, and add <code>--key FILE</code> to sign with your own key. The "
                       "descriptions are the authors' text, which nobody has verified.</p>\n");
        for (size_t i = 0; i < json_array_size(usage); i++)
            page_put_component_usage(out, json_array_get(usage, i));
        page_put_javascript(out, json_name);
        page_put_agent(out, usage);
        mk_buf_put_str(
            out, "<p>For other languages, <code>coalition gateway</code> offers these over HTTP, "
                 "with an OpenAPI document.</p>\n</section>\n<h2 class=\"layout\">Identity</h2>\n");
    }
    json_decref(usage);
}

/* title may be NULL. */
static void page_put_choices(struct mk_buf *out, const json_t *component, const json_t *title)
{
    static const char *const rows[][2] = {{"reads", "who reads"},
                                          {"writes", "who writes"},
                                          {"liars", "at the founding"},
                                          {"keeps", "what is kept"}};
    const json_t *choices = json_object_get(component, "choices");

    if (choices == NULL)
        return;
    mk_buf_put_str(out, "<article>");
    if (title != NULL) {
        mk_buf_put_str(out, "<h3>");
        page_put_string(out, title);
        mk_buf_put_str(out, "</h3>");
    }
    mk_buf_put_str(out, "<dl>\n");
    for (size_t i = 0; i < MK_COUNT(rows); i++) {
        if (json_object_get(choices, rows[i][0]) != NULL)
            page_put_row(out, rows[i][1], json_object_get(choices, rows[i][0]));
    }
    mk_buf_put_str(out, "</dl></article>\n");
}

static void page_put_all_choices(struct mk_buf *out, const json_t *facts)
{
    struct mk_buf all = {0};

    page_put_choices(&all, facts, NULL);
    for (size_t i = 0; i < MK_COUNT(sections); i++) {
        const json_t *cards = json_object_get(facts, sections[i].key);

        for (size_t k = 0; k < json_array_size(cards); k++) {
            const json_t *card = json_array_get(cards, k);

            page_put_choices(&all, card, json_object_get(card, page_title_key(card)));
        }
    }
    if (all.n > 0)
        mk_buf_printf(out,
                      "<section id=\"choices\" class=\"layout\"><h2>Access and trust</h2>\n%s"
                      "</section>\n",
                      mk_buf_text(&all));
    mk_buf_done(&all);
}

static void page_put_head(struct mk_buf *out, const struct handshake *h, const char *json_name)
{
    const json_t *name = json_object_get(h->facts, "name");
    const char *key;
    json_t *v;

    mk_buf_put_str(out, "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n");
    mk_buf_put_str(out, head);
    mk_buf_put_str(out, "<title>");
    page_put_string(out, name);
    mk_buf_put_str(out, ": handshake</title>\n");
    page_put_feed_link(out, json_object_get(h->facts, "change_channel"));
    mk_buf_put_str(out, style);
    mk_buf_put_str(out, "</head>\n<body>\n<main>\n<h1>");
    page_put_string(out, name);
    mk_buf_put_str(out, "</h1>\n");
    page_put_all_choices(out, h->facts);
    page_put_usage(out, h, json_name);
    mk_buf_put_str(out, "<p>A fingerprint names what is written here; it does not sign it. "
                        "Compare every id with what its own operator publishes. The same facts "
                        "for programs: <a href=\"");
    page_put_escaped(out, json_name, strlen(json_name));
    mk_buf_put_str(out, "\">");
    page_put_escaped(out, json_name, strlen(json_name));
    mk_buf_put_str(out, "</a>. Commands and programs bind through that file alone.</p>\n<section "
                        "id=\"facts\"><dl>\n");
    json_object_foreach(h->facts, key, v)
    {
        if (!page_is_apart(key))
            page_put_row(out, key, v);
    }
    mk_buf_put_str(out, "</dl></section>\n");
}

static void page_put_files(struct mk_buf *out, const json_t *files)
{
    mk_buf_put_str(out, "<section id=\"files\"><h2>Files</h2>\n");
    for (size_t i = 0; i < json_array_size(files); i++) {
        mk_buf_put_str(out, "<details><summary>");
        page_put_string(out, json_object_get(json_array_get(files, i), "name"));
        mk_buf_put_str(out, "</summary><pre>");
        page_put_string(out, json_object_get(json_array_get(files, i), "text"));
        mk_buf_put_str(out, "</pre></details>\n");
    }
    mk_buf_put_str(out, "</section>\n");
}

void coa_handshake_page(struct mk_buf *out, const struct handshake *h, const char *name)
{
    page_put_head(out, h, name);
    for (size_t i = 0; i < MK_COUNT(sections); i++)
        page_put_section(out, h->facts, sections[i].key, sections[i].heading);
    page_put_roll_call(out, json_object_get(h->facts, "operators"));
    page_put_hosts(out, json_object_get(h->facts, "hosts"));
    page_put_missing(out, h->missing);
    page_put_definition(out, h->facts, "config_c", "The config as a C header");
    page_put_definition(out, h->facts, "config_hex", "The serialised config");
    page_put_files(out, h->files);
    mk_buf_put_str(out, "</main>\n</body>\n</html>\n");
}
