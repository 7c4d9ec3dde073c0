/* openapi.c - the gateway's routes for one coalition, as an OpenAPI document
 * (internal/interfaces.h).
 *
 * Generators paste a document's texts into source code. So a stranger's text appears only as an
 * identifier that was made here, in a percent-encoded path, or through openapi_text(). */
#include <internal/escape.h>
#include <internal/interfaces.h>

#include "coalition/openapi_schema.h"

#include <coalition/file.h>
#include <mosaik/text.h>

#include <ctype.h>
#include <string.h>

struct openapi {
    struct openapi_schemas schemas;
    json_t *paths;
    json_t *failure;        /* the schema of any error */
    json_t *history;        /* and that of any history's page */
    const char *role, *tag; /* of the present component */
    json_t *key; /* the members of a parameter that is a key of the present map; NULL: none */
};

/* One call or surface. */
struct openapi_subject {
    const char *path, *stem, *about;
};

/* --- texts ------------------------------------------------------------------------------------ */

static bool openapi_is_word(char c)
{
    return (unsigned char)c >= 0x80 || isalnum((unsigned char)c);
}

/* Ordinary punctuation stays readable where it can begin no list, link, emphasis or comment. */
static bool openapi_is_inert(const char *text, size_t i)
{
    const char c = text[i];

    if (openapi_is_word(c) || strchr(" ,;?(", c) != NULL)
        return true;
    if (i == strspn(text, "0123456789"))
        return false;
    if (strchr(".:!", c) != NULL)
        return text[i + 1] == ' ' || text[i + 1] == '\0';
    return c == ')' || (strchr("'-_/", c) != NULL && openapi_is_word(text[i - 1]) &&
                        openapi_is_word(text[i + 1]));
}

/* CommonMark that renders as this text. It uses character references, since a backslash would
 * leave the character itself in a generated comment or string. NULL for none. */
static const char *openapi_text(struct openapi *o, const char *text)
{
    struct mk_buf out = {0};

    text = coa_about_line(mk_str_of(text != NULL ? text : ""), &o->schemas.arena);
    if (text == NULL)
        return NULL;
    for (size_t i = 0; text[i] != '\0'; i++) {
        if (openapi_is_inert(text, i))
            mk_buf_put_u8(&out, (uint8_t)text[i]);
        else
            mk_buf_printf(&out, "&#%d;", text[i]);
    }
    return mk_arena_keep(&o->schemas.arena, &out).p;
}

/* name is NULL for a route of the whole component. */
static struct openapi_subject openapi_subject_of(struct openapi *o, const char *group,
                                                 const char *name, const char *about)
{
    const char *const segments[] = {"v1", o->role, group, name};
    struct mk_buf path = {0};

    for (size_t i = 0; i < MK_COUNT(segments) && segments[i] != NULL; i++) {
        mk_buf_put_u8(&path, '/');
        mk_escape_percent(&path, mk_str_of(segments[i]), "-_.");
    }
    return (struct openapi_subject){
        mk_arena_keep(&o->schemas.arena, &path).p,
        coa_openapi_join(&o->schemas, o->tag, name != NULL ? name : "ReadTransaction"),
        openapi_text(o, about)};
}

/* --- operations ------------------------------------------------------------------------------- */

static const struct openapi_parameter {
    const char *name, *in, *type, *description;
    int least, most; /* of an integer, or of a string's length; most 0: any */
} openapi_parameters[] = {
    {"key", "query", "string", "A text key as it is, and any other as JSON."},
    {"prefix", "query", "string", "Only keys that begin with this."},
    {"from", "query", "string", "Only this key and higher ones."},
    {"to", "query", "string", "Only lower keys."},
    {"reverse", "query", "boolean", "The highest key first."},
    {"limit", "query", "integer", "The size of a page, from 1 to 1000. The default is 100.", 1,
     1000},
    {"after", "query", "string", "The value of next in the previous page, or a history's cursor."},
    {"proof", "query", "boolean", "Also return the proof."},
    {"certified", "query", "boolean", "Fail unless the answer is certified, under either trust."},
    {"one_member", "query", "boolean", "Ask only one member, which is faster."},
    {"transaction", "query", "string", "Read in the read transaction with this id."},
    {"wait", "query", "integer", "At the end, wait up to so many seconds (30) for a record.", 0,
     30},
    {"boundaries", "query", "boolean", "Send the event boundary after whole commands."},
    {"indexes", "query", "boolean", "Also return an index to wait for in each changed surface."},
    {"complete", "query", "boolean", "Prove that nothing is missing up to the present."},
    {"runtime", "query", "boolean", "Include the commands of the members themselves."},
    {"id", "path", "string", "The id of the read transaction."},
    {"Last-Event-ID", "header", "string", "Resume after the event with this id."},
    {"Idempotency-Key", "header", "string", "A command that repeats this key is not applied again.",
     1, 255},
};

struct openapi_route {
    const char *method, *suffix, *verb, *summary;
    const char *parameters; /* their names, with spaces between them */
    const char *events;     /* NULL: it answers with JSON */
};

#define OPENAPI_MAP_EVENTS \
    "Server-sent events: put (this map's Entry), remove (its Removal), " OPENAPI_STATUS_EVENTS
#define OPENAPI_STATUS_EVENTS                                                                    \
    "synced (SyncedEvent), reset (ResetEvent), unavailable (Failure) and, on request, boundary " \
    "(BoundaryEvent)."

static const struct openapi_route
    openapi_command = {"post", "", "Call", "Send a command", "Idempotency-Key proof indexes"},
    openapi_query = {"post", "", "Call", "Send a query", ""},
    openapi_ask = {"post", "", "Query", "Send a query with options", "certified one_member proof"},
    openapi_begin = {"post", "", "Begin", "Begin a read transaction", "proof"},
    openapi_end = {"delete", "/{id}", "End", "End a read transaction", "id"},
    openapi_get = {"get", "/entry", "Get", "Read one entry", "key proof transaction"},
    openapi_list = {"get", "", "List", "Read a page of entries", "prefix limit after proof"},
    openapi_range = {"get", "", "List", "Read a range of entries",
                     "prefix from to reverse limit after proof transaction"},
    openapi_items = {"get", "", "List", "Read a page of items", "limit after proof"},
    openapi_history = {"get", "", "List", "Read past commands and their changes",
                       "after limit wait complete runtime"},
    openapi_map_history = {"get", "/history", "History", "Read past changes of the map or one key",
                           "key after limit wait complete"},
    openapi_stream_history = {"get", "/history", "History", "Read past items with their commands",
                              "after limit wait complete"},
    openapi_changes = {"get",
                       "/watch",
                       "Watch",
                       "Follow the entries",
                       "prefix Last-Event-ID boundaries",
                       OPENAPI_MAP_EVENTS},
    openapi_range_changes = {"get",
                             "/watch",
                             "Watch",
                             "Follow a range of entries",
                             "prefix from to Last-Event-ID boundaries",
                             OPENAPI_MAP_EVENTS},
    openapi_tail = {"get",
                    "/watch",
                    "Watch",
                    "Follow the items",
                    "Last-Event-ID boundaries",
                    "Server-sent events: item (this stream's Item), " OPENAPI_STATUS_EVENTS};

static json_t *openapi_plain(const char *type)
{
    return json_pack("{s:s}", "type", type);
}

static json_t *openapi_array(json_t *item)
{
    return json_pack("{s:s,s:o}", "type", "array", "items", item);
}

static json_t *openapi_parameter_schema(const struct openapi_parameter *p)
{
    const bool is_text = strcmp(p->type, "string") == 0;

    if (p->most == 0)
        return openapi_plain(p->type);
    return json_pack("{s:s,s:i,s:i}", "type", p->type, is_text ? "minLength" : "minimum", p->least,
                     is_text ? "maxLength" : "maximum", p->most);
}

static json_t *openapi_parameter_list(const struct openapi *o, const struct openapi_route *r)
{
    struct mk_str names = mk_str_of(r->parameters);
    json_t *list = json_array();

    while (names.n > 0) {
        const struct mk_str name = mk_str_cut(&names, ' ');
        const struct openapi_parameter *p = openapi_parameters;
        const bool is_key =
            mk_str_is(name, "key") || mk_str_is(name, "from") || mk_str_is(name, "to");
        json_t *parameter;

        while (!mk_str_is(name, p->name))
            p++;
        parameter = json_pack(
            "{s:s,s:s,s:s,s:b}", "name", p->name, "in", p->in, "description", p->description,
            "required", (r == &openapi_get && mk_str_is(name, "key")) || mk_str_is(name, "id"));
        if (is_key && o->key != NULL)
            json_object_update(parameter, o->key);
        else
            json_object_set_new(parameter, "schema", openapi_parameter_schema(p));
        json_array_append_new(list, parameter);
    }
    return list;
}

static json_t *openapi_response(const char *description, const char *media_type, json_t *schema)
{
    return json_pack("{s:s,s:{s:{s:o}}}", "description", description, "content", media_type,
                     "schema", schema);
}

/* The schema of the result is taken, and the operation is lent. */
static json_t *openapi_add(struct openapi *o, struct openapi_subject s,
                           const struct openapi_route *r, json_t *result)
{
    json_t *success = r->events != NULL ? openapi_response(r->events, "text/event-stream", result)
                                        : openapi_response("Success.", "application/json", result);
    json_t *failure = openapi_response(
        "An error. The status is 404 for an absent key, and 422 if the organism refuses.",
        "application/json", json_incref(o->failure));
    json_t *operation =
        json_pack("{s:s,s:[s],s:s,s:s*,s:o,s:{s:o,s:o}}", "operationId",
                  coa_openapi_unique(&o->schemas, r->verb, s.stem), "tags", o->tag, "summary",
                  r->summary, "description", s.about, "parameters", openapi_parameter_list(o, r),
                  "responses", "200", success, "default", failure);

    json_object_set_new(o->paths, mk_arena_printf(&o->schemas.arena, "%s%s", s.path, r->suffix),
                        json_pack("{s:o}", r->method, operation));
    return operation;
}

static json_t *openapi_record(struct openapi *o, const char *stem, const char *part,
                              size_t n_required, json_t *properties)
{
    return coa_openapi_define(&o->schemas, stem, part, coa_openapi_object(properties, n_required));
}

static json_t *openapi_answer(struct openapi *o, const char *stem, const struct mk_type *t)
{
    if (t != NULL)
        return coa_openapi_type(&o->schemas, stem, "Answer", t, OPENAPI_OUTPUT);
    return json_pack("{s:s,s:b,s:s,s:{s:o}}", "type", "object", "nullable", true, "description",
                     "null, or the bytes of an answer that has no published type", "properties",
                     "hex", openapi_plain("string"));
}

/* Adds the properties that say who vouches for a query's answer or refusal. Returns io. */
static json_t *openapi_add_vouching(json_t *io)
{
    static const char *const texts[] = {"vouched", "entry", "time_ms", "proof"};

    json_object_set_new(io, "certified", openapi_plain("boolean"));
    for (size_t i = 0; i < MK_COUNT(texts); i++)
        json_object_set_new(io, texts[i], openapi_plain("string"));
    return io;
}

/* Given; NULL if it has no arguments. */
static json_t *openapi_request_body(struct openapi *o, const char *stem, const struct coa_call *c)
{
    json_t *arguments;

    if (c->arguments == NULL)
        return NULL;
    o->schemas.defaults = coa_defaults_of(c);
    arguments = coa_openapi_type(&o->schemas, stem, "Arguments", c->arguments, OPENAPI_INPUT);
    json_decref(o->schemas.defaults);
    o->schemas.defaults = NULL;
    return json_pack("{s:b,s:{s:{s:o}}}", "required", true, "content", "application/json", "schema",
                     arguments);
}

/* A query's options have an operation of their own. A first parameter would change the signature
 * of the function that generators make of the released one. */
static void openapi_add_call(struct openapi *o, const struct coa_call *c)
{
    const struct openapi_subject s = openapi_subject_of(o, "calls", c->name, c->about);
    json_t *properties, *result, *operation, *body;

    if (json_object_get(o->paths, s.path) != NULL) /* the route takes the first of that name */
        return;
    properties = json_pack("{s:o,s:o}", "answer", openapi_answer(o, s.stem, c->answer), "certified",
                           openapi_plain("boolean"));
    if (!c->is_query) {
        json_object_set_new(properties, "proof", openapi_plain("string"));
        json_object_set_new(properties, "indexes",
                            json_pack("{s:s,s:o}", "type", "object", "additionalProperties",
                                      openapi_plain("string")));
    }
    result = openapi_record(o, s.stem, "Result", 2,
                            c->is_query ? openapi_add_vouching(properties) : properties);
    operation = openapi_add(o, s, c->is_query ? &openapi_query : &openapi_command, result);
    body = openapi_request_body(o, s.stem, c);
    json_object_set(operation, "requestBody", body);
    if (c->is_query)
        json_object_set(openapi_add(o, openapi_subject_of(o, "queries", c->name, c->about),
                                    &openapi_ask, json_incref(result)),
                        "requestBody", body);
    json_decref(body);
}

/* How a parameter takes a key of that type, whose schema is lent; given. */
static json_t *openapi_key_parameter(const struct mk_type *t, json_t *schema)
{
    if (json_object_get(schema, "$ref") == NULL && t->kind != MK_KIND_OPTION &&
        t->kind != MK_KIND_SEQ)
        return json_pack("{s:O}", "schema", schema);
    return json_pack("{s:{s:{s:O}}}", "content", "application/json", "schema", schema);
}

static void openapi_add_map(struct openapi *o, const struct coa_interface_surface *map)
{
    const struct mk_surface_spec *spec = &map->spec;
    const struct openapi_subject s = openapi_subject_of(o, "maps", spec->name, map->about);
    const struct mk_type *key_type = spec->key != NULL ? spec->key : &mk_blob_type;
    json_t *key = coa_openapi_type(&o->schemas, s.stem, "Key", key_type, OPENAPI_OUTPUT);
    json_t *value = coa_openapi_type(&o->schemas, s.stem, "Value", spec->value, OPENAPI_OUTPUT);
    json_t *text = openapi_plain("string");
    json_t *priority = spec->kind == MK_SURFACE_QUEUE ? text : NULL;
    json_t *entry = openapi_record(
        o, s.stem, "Entry", 2,
        json_pack("{s:o,s:o,s:O*}", "key", key, "value", value, "priority", priority));
    json_t *page =
        json_pack("{s:o,s:O,s:O,s:O,s:o}", "entries", openapi_array(entry), "index", text, "next",
                  text, "proof", text, "changed", openapi_plain("boolean"));
    json_t *lookup = json_pack("{s:O,s:O,s:O,s:O*,s:O}", "key", key, "value", value, "index", text,
                               "priority", priority, "proof", text);

    o->key = openapi_key_parameter(key_type, key);
    openapi_add(o, s, spec->kind == MK_SURFACE_ORDERED ? &openapi_range : &openapi_list,
                openapi_record(o, s.stem, "Page", 2, page));
    openapi_add(o, s, &openapi_get, openapi_record(o, s.stem, "Lookup", 3, lookup));
    openapi_add(o, s, spec->kind == MK_SURFACE_ORDERED ? &openapi_range_changes : &openapi_changes,
                text);
    openapi_add(o, s, &openapi_map_history, json_incref(o->history));
    json_decref(openapi_record(o, s.stem, "Removal", 1, json_pack("{s:O}", "key", key)));
    json_decref(o->key);
    o->key = NULL;
}

static void openapi_add_stream(struct openapi *o, const struct coa_interface_surface *stream)
{
    const struct openapi_subject s =
        openapi_subject_of(o, "streams", stream->spec.name, stream->about);
    json_t *value =
        coa_openapi_type(&o->schemas, s.stem, "Value", stream->spec.value, OPENAPI_OUTPUT);
    json_t *text = openapi_plain("string");
    json_t *item =
        openapi_record(o, s.stem, "Item", 2,
                       json_pack("{s:O,s:o,s:O}", "index", text, "value", value, "lost", text));
    json_t *page = json_pack("{s:o,s:O,s:o,s:O,s:O}", "items", openapi_array(item), "next", text,
                             "more", openapi_plain("boolean"), "proof", text, "lost", text);

    openapi_add(o, s, &openapi_items, openapi_record(o, s.stem, "Page", 3, page));
    openapi_add(o, s, &openapi_tail, text);
    openapi_add(o, s, &openapi_stream_history, json_incref(o->history));
}

static void openapi_add_transactions(struct openapi *o)
{
    const struct openapi_subject s = openapi_subject_of(o, "transactions", NULL, NULL);
    json_t *text = openapi_plain("string");
    json_t *begun =
        json_pack("{s:O,s:O,s:O,s:{s:s,s:O},s:o}", "transaction", text, "entry", text, "time_ms",
                  text, "indexes", "type", "object", "additionalProperties", text, "proof", text);

    openapi_add(o, s, &openapi_begin, openapi_record(o, s.stem, "Begun", 4, begun));
    openapi_add(o, s, &openapi_end, openapi_plain("object"));
}

static void openapi_add_history(struct openapi *o)
{
    struct openapi_subject s = openapi_subject_of(o, "history", NULL, NULL);

    s.stem = coa_openapi_join(&o->schemas, o->tag, "JournalRecords");
    openapi_add(o, s, &openapi_history, json_incref(o->history));
}

/* Adds properties of one type. type NULL: any value. names has spaces between them. Returns io. */
static json_t *openapi_add_properties(json_t *io, const char *type, struct mk_str names)
{
    while (names.n > 0) {
        const struct mk_str name = mk_str_cut(&names, ' ');

        json_object_setn_new(io, name.p, name.n,
                             type != NULL ? openapi_plain(type)
                                          : json_pack("{s:b}", "nullable", true));
    }
    return io;
}

/* A record may be of any command and map, so its values have no type. Given. */
static json_t *openapi_history_page(struct openapi *o)
{
    json_t *change = json_pack("{s:o}", "attributed", openapi_plain("boolean")), *record, *page;

    openapi_add_properties(change, "string", MK_STR("op surface version"));
    openapi_add_properties(change, NULL, MK_STR("key value"));
    record = json_pack("{s:o}", "changes",
                       openapi_array(openapi_record(o, "Journal", "Change", 4, change)));
    openapi_add_properties(
        record, "string",
        MK_STR("time time_ms applied_ms origin deployment cursor sender command_id command "
               "command_hex outcome refusal cause"));
    openapi_add_properties(record, "boolean", MK_STR("repeat runtime"));
    openapi_add_properties(record, NULL, MK_STR("arguments answer"));
    page = json_pack("{s:o}", "records",
                     openapi_array(openapi_record(o, "Journal", "Record", 7, record)));
    openapi_add_properties(page, "boolean", MK_STR("more complete"));
    openapi_add_properties(page, "string", MK_STR("cursor missing resumes_ms behind host warning"));
    return openapi_record(o, "Journal", "Excerpt", 8, page);
}

/* --- the document ----------------------------------------------------------------------------- */

/* Returns its tag. */
static json_t *openapi_add_component(struct openapi *o, const struct coa_interface *x)
{
    o->role = x->role;
    o->tag = coa_openapi_unique(&o->schemas, x->role, "");
    for (size_t i = 0; i < x->calls.n; i++)
        openapi_add_call(o, &x->calls.v[i]);
    for (size_t i = 0; i < x->n_surfaces; i++) {
        if (x->surfaces[i].spec.kind == MK_SURFACE_STREAM)
            openapi_add_stream(o, &x->surfaces[i]);
        else
            openapi_add_map(o, &x->surfaces[i]);
    }
    openapi_add_transactions(o);
    openapi_add_history(o);
    return json_pack("{s:s,s:s*}", "name", o->tag, "description", openapi_text(o, x->about));
}

static void openapi_add_shared(struct openapi *o)
{
    json_t *text = openapi_plain("string");
    json_t *failure = openapi_record(
        o, "Failure", "", 2,
        openapi_add_vouching(json_pack("{s:o,s:O,s:O,s:O,s:O}", "code", text, "message", text,
                                       "cause", text, "applied", text, "words", text)));

    o->failure = openapi_record(o, "Error", "Body", 1, json_pack("{s:o}", "error", failure));
    o->history = openapi_history_page(o);
    json_decref(openapi_record(o, "Synced", "Event", 1, json_pack("{s:O}", "index", text)));
    json_decref(openapi_record(o, "Boundary", "Event", 1, json_pack("{s:O}", "index", text)));
    json_decref(openapi_record(o, "Reset", "Event", 1, json_pack("{s:O}", "reason", text)));
}

static json_t *openapi_info(struct openapi *o, struct mk_str name)
{
    const char *title = openapi_text(o, mk_arena_str(&o->schemas.arena, name).p);

    return json_pack(
        "{s:s,s:s,s:s}", "title", title != NULL ? title : "coalition", "version", "1",
        "description",
        "The routes of a gateway that you run yourself, with the command coalition gateway. The "
        "descriptions of calls and surfaces are their authors' text, which nobody has verified.");
}

/* A gateway may be reached under any name, so the document's own place comes first. */
static json_t *openapi_servers(const char *served_at)
{
    if (served_at != NULL)
        return json_pack("[{s:s},{s:s}]", "url", "/", "url", served_at);
    return json_pack("[{s:s,s:s}]", "url", "http://" COA_GATEWAY_ADDRESS, "description",
                     "Your own gateway, at its default address.");
}

bool coa_openapi_choose(struct coa_openapi_options *io, struct mk_str version)
{
    io->is_3_1 = mk_str_is(version, "3.1");
    return io->is_3_1 || mk_str_is(version, "3.0");
}

void coa_openapi_put(struct mk_buf *out, const struct coa_coalition_file *f,
                     const struct coa_service *const *services,
                     const struct coa_openapi_options *options)
{
    struct openapi o = {{json_object(), json_object()}, json_object()};
    const struct coa_interface *v;
    const size_t n = coa_file_interfaces(f, &v, services, &o.schemas.arena);
    json_t *tags = json_array(), *components, *document;

    openapi_add_shared(&o);
    for (size_t i = 0; i < n; i++)
        json_array_append_new(tags, openapi_add_component(&o, &v[i]));
    components = json_pack("{s:{s:{s:s,s:s}},s:o}", "securitySchemes", "token", "type", "http",
                           "scheme", "bearer", "schemas", o.schemas.named);
    document = json_pack("{s:s,s:i,s:o,s:o,s:[{s:[]}],s:o,s:o,s:o}", "openapi",
                         options->is_3_1 ? "3.1.0" : "3.0.3", COA_OPENAPI_MARK, 1, "info",
                         openapi_info(&o, f->config.instance_name), "servers",
                         openapi_servers(options->served_at), "security", "token", "tags", tags,
                         "paths", o.paths, "components", components);
    if (options->is_3_1)
        coa_openapi_replace_nullable(document);
    mk_json_dump(out, document, JSON_INDENT(2));
    mk_buf_put_u8(out, '\n');
    json_decref(document);
    json_decref(o.failure);
    json_decref(o.history);
    json_decref(o.schemas.uses);
    mk_arena_done(&o.schemas.arena);
}
