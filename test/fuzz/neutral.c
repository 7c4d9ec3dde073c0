/* neutral.c - the neutral form of an organism file, and the calls that it publishes.
 *
 * The input is the rest of that line after a valid `check`, then a line of arguments, and then an
 * answer. Every answer must print as JSON, and publishing the calls again must keep their pins. */
#include "targets.h"

#include <coalition/service.h>
#include <internal/calls.h>
#include <mosaik/text.h>

#define KEYS "schema_version = 1\nkind = 'organism'\nname = 'a'\ncontent.type = 'foreign'\n"
#define FORM                                       \
    "# neutral-form: {\"content\":\"\",\"check\":" \
    "\"14dc18d7f82ecf11386c1530563451230e5face3d8b2fe81e7d5250016d48dbd\","

/* Bytes from a proof get a name only if they print as JSON, and an encoded call always gets one.
 */
static void neutral_name_call(struct coa_call c, struct mk_str arguments, struct mk_bytes bytes,
                              struct mk_arena *arena)
{
    const struct coa_calls calls = {&c, 1};
    struct mk_fault fault = {{0}};
    struct coa_call named;
    struct mk_str printed;

    if (coa_call_of_bytes(&named, &printed, calls, bytes, c.is_query, arena)) {
        json_t *value = json_loadb(printed.p, printed.n, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);

        FUZZ_CHECK(value != NULL);
        json_decref(value);
    }
    if (coa_call_encode(&c, &bytes, arguments, arena, &fault) == 0)
        FUZZ_CHECK(coa_call_of_bytes(&named, &printed, calls, bytes, c.is_query, arena));
}

static void neutral_try(const struct coa_call *c, struct mk_str arguments, struct mk_bytes answer)
{
    struct mk_arena arena = {0};
    const struct mk_str printed = coa_call_answer(c, answer, &arena);
    json_t *value = json_loadb(printed.p, printed.n, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    json_t *list = coa_calls_json((struct coa_calls){c, 1});
    const struct coa_calls again = coa_calls_parse(list, &arena);
    struct mk_fault fault = {{0}};
    struct mk_bytes sent;

    FUZZ_CHECK(value != NULL);
    FUZZ_CHECK(coa_call_encode(c, &sent, arguments, &arena, &fault) == 0 ? sent.n <= MK_COMMAND_MAX
                                                                         : fault.text[0] != '\0');
    if (again.n == 1) { /* under the call's name, a layout may pass the limit on its length */
        const struct mk_id before = coa_call_pin(c, &MK_ZERO_ID);
        const struct mk_id after = coa_call_pin(again.v, &MK_ZERO_ID);

        FUZZ_CHECK(mk_id_eq(&before, &after));
    }
    neutral_name_call(*c, arguments, answer, &arena);
    json_decref(list);
    json_decref(value);
    mk_arena_done(&arena);
}

bool fuzz_neutral(const uint8_t *p, size_t n)
{
    struct mk_str rest = mk_bytes_str(MK_BYTES(p, n));
    const struct mk_str form = mk_str_cut(&rest, '\n'), arguments = mk_str_cut(&rest, '\n');
    struct coa_calls calls = {0};
    struct coa_organism_file f;
    struct mk_buf text = {0};
    struct mk_fault fault;

    mk_buf_put_str(&text, KEYS FORM);
    mk_buf_put(&text, form.p, form.n);
    if (coa_organism_file_parse(&f, "f", mk_buf_bytes(&text), &fault) == 0)
        calls = coa_organism_calls(&f, &f.arena);
    for (size_t i = 0; i < calls.n; i++)
        neutral_try(&calls.v[i], arguments, mk_str_bytes(rest));
    coa_organism_file_done(&f);
    mk_buf_done(&text);
    return calls.n > 0;
}

void fuzz_make_neutral(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const wrappers[] = {"", "", "?", "*", "??"};
    static const char *const types[] = {"u8",
                                        "i128",
                                        "f32",
                                        "str",
                                        "bytes",
                                        "id",
                                        "[3]u8",
                                        "bool",
                                        "{x_ms:u64,y_bps:?u8}",
                                        "(A=0,B=7{x:*u16})"};
    struct mk_arena arena = {0};
    struct mk_buf layout = {0}, value = {0};
    struct coa_call c = {0};

    for (uint64_t i = 0, n = 1 + fuzz_below(r, 4); i < n; i++) {
        mk_buf_printf(&layout, "%s%c:%s", i == 0 ? "T{" : ",", (int)('a' + i),
                      wrappers[fuzz_below(r, MK_COUNT(wrappers))]);
        mk_buf_put_str(&layout, types[fuzz_below(r, MK_COUNT(types))]);
    }
    mk_buf_put_u8(&layout, '}');
    FUZZ_CHECK(mk_type_of_layout(NULL, &c.answer, mk_buf_str(&layout), &arena, NULL) == 0);
    fuzz_make_datum(c.answer, r, &value);
    mk_buf_printf(out,
                  "\"surfaces\":[{\"kind\":\"map\",\"name\":\"m\",\"layout\":\"str>u8\"}],"
                  "\"calls\":[{\"kind\":\"command\",\"name\":\"T\",\"tag\":1,\"outer_tag\":4,"
                  "\"evidenced\":true,\"arguments\":\"%s\",\"answer\":\"%s\"}]}\n%s\n",
                  mk_buf_text(&layout), mk_buf_text(&layout),
                  coa_call_answer(&c, mk_buf_bytes(&value), &arena).p);
    mk_buf_put(out, value.p, value.n);
    mk_buf_done(&layout);
    mk_buf_done(&value);
    mk_arena_done(&arena);
}

/* The input is the line of defaults for one fixed call, and then that call's arguments. */
bool fuzz_neutral_defaults(const uint8_t *p, size_t n)
{
    struct mk_str arguments = mk_bytes_str(MK_BYTES(p, n));
    const struct mk_str defaults = mk_str_cut(&arguments, '\n');
    struct coa_calls calls = {0};
    struct coa_organism_file f;
    struct mk_buf text = {0};
    struct mk_fault fault;
    bool has_defaults;

    mk_buf_put_str(&text, KEYS "# neutral-defaults: ");
    mk_buf_put(&text, defaults.p, defaults.n);
    mk_buf_put_str(&text, "\n" FORM "\"calls\":[{\"kind\":\"command\",\"name\":\"T\",\"arguments\":"
                          "\"T{a:?u8,b:*{c:bool,d:*{e:str}},f:(A=0,B=1{g:?u64})}\"}]}\n");
    if (coa_organism_file_parse(&f, "f", mk_buf_bytes(&text), &fault) == 0)
        calls = coa_organism_calls(&f, &f.arena);
    has_defaults = calls.n > 0 && calls.v[0].defaults != NULL;
    if (has_defaults)
        neutral_try(calls.v, arguments, (struct mk_bytes){0});
    coa_organism_file_done(&f);
    mk_buf_done(&text);
    return has_defaults;
}

void fuzz_make_neutral_defaults(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const defaults[] = {"\"a\":7", "\"a\":{}", "\"b\":[{},{\"d\":[{}]}]",
                                           "\"b.c\":true", "\"f.B.g\":\"18446744073709551615\""};
    static const char *const arguments[] = {"{}", "{\"b\":[{\"d\":[{},{}]}]}", "{\"f\":\"A\"}"};

    mk_buf_printf(out, "{\"command T\":{\"f\":\"B\",\"b.d.e\":\"x\",%s}}\n%s",
                  defaults[fuzz_below(r, MK_COUNT(defaults))],
                  arguments[fuzz_below(r, MK_COUNT(arguments))]);
}
