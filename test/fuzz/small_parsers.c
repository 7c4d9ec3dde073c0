/* small_parsers.c - parsers that are too small for a target each. The first byte chooses one. */
#include "targets.h"

#include "board/listing.h"
#include "board/words.h"
#include "evm/errors.h"
#include "image/sections.h"
#include "organism/script.h"
#include "place.h"
#include "relay/ssz.h"
#include "setup/plan.h"
#include "society/contacts.h"
#include "uv/uv_gitignore.h"
#include "web/json.h"
#include "web/retry.h"

#include <internal/description.h>
#include <internal/libc.h>
#include <mosaik/text.h>

#include <stdlib.h>
#include <string.h>
#include <strings.h>

static bool small_contains(struct mk_str text, struct mk_str part)
{
    for (size_t at = 0; at + part.n <= text.n; at++)
        if (strncasecmp(text.p + at, part.p, part.n) == 0)
            return true;
    return false;
}

/* A line for Date, and one for Retry-After. */
static bool small_retry_after(struct mk_str text, struct mk_arena *a)
{
    const struct mk_str date = mk_str_cut(&text, '\n');
    const struct mk_http_field fields[] = {{MK_STR("Date"), date}, {MK_STR("Retry-After"), text}};
    const uint32_t ms =
        web_retry_after_ms(&(struct mk_http_message){.fields = fields, .n_fields = 2}, 0);

    (void)a;
    FUZZ_CHECK(ms <= WEB_RETRY_AFTER_MAX_MS);
    return ms > 0;
}

static bool small_accept(struct mk_str text, struct mk_arena *a)
{
    const bool preferred = relay_ssz_is_preferred(text);

    (void)a;
    FUZZ_CHECK(!preferred || small_contains(text, MK_STR(RELAY_SSZ_TYPE)));
    return preferred;
}

/* A contract's reason must not pass for an error of the node. */
static bool small_node_error(struct mk_str text, struct mk_arena *a)
{
    const char *message = mk_arena_str(a, text).p;
    json_t *error = json_pack("{s:o}", "message", json_string_nocheck(message));
    const enum evm_error kind = evm_error_of(error);

    FUZZ_CHECK(kind == EVM_ERROR_INVALID || !small_contains(mk_str_of(message), MK_STR("revert")));
    json_decref(error);
    return kind != EVM_ERROR_OTHER;
}

static bool small_time_zone(struct mk_str text, struct mk_arena *a)
{
    long offset_s = 0;
    const char *start = mk_arena_str(a, text).p, *end = mk_parse_zone(&offset_s, start);

    FUZZ_CHECK(end == NULL || (end > start && end <= start + strlen(start)));
    FUZZ_CHECK(offset_s % 60 == 0 && labs(offset_s) < 100L * 3600);
    return end != NULL;
}

/* A line for --at, and perhaps one for --listen. Both go into TOML files without escaping. */
static bool small_place(struct mk_str text, struct mk_arena *a)
{
    const char *at = mk_arena_str(a, mk_str_cut(&text, '\n')).p;
    struct coa_place p, again;

    if (coa_place_parse(&p, at, text.n > 0 ? mk_arena_str(a, text).p : NULL, a, NULL) != 0)
        return false;
    for (const char *c = mk_arena_printf(a, "%s%s", p.at, p.listen); *c != '\0'; c++)
        FUZZ_CHECK(*c > ' ' && *c <= '~' && *c != '"' && *c != '\\');
    FUZZ_CHECK(coa_place_parse(&again, p.at, p.listen, a, NULL) == 0);
    FUZZ_CHECK(strcmp(again.at, p.at) == 0 && strcmp(again.listen, p.listen) == 0);
    return true;
}

/* A node file in which `society address` sets a key. Its tables must stay as they are. */
static bool small_node_edit(struct mk_str text, struct mk_arena *a)
{
    const char *file = mk_arena_str(a, text).p, *tables = strstr(file, "\n[");
    struct mk_buf line = {0};
    struct mk_str once;

    mk_buf_put_str(&line, "listen = 1\n");
    once = society_edit(mk_str_of(file), "listen", &line, a);
    FUZZ_CHECK(tables == NULL || strstr(once.p, tables) != NULL);
    mk_buf_put_str(&line, "listen = 1\n");
    FUZZ_CHECK(mk_str_eq(once, society_edit(once, "listen", &line, a)));
    return true;
}

/* A line with a word, and the text to search. */
static bool small_search(struct mk_str text, struct mk_arena *a)
{
    const struct mk_str word = mk_str_cut(&text, '\n');
    struct board_word w;
    bool occurs = false;

    (void)a;
    if (!board_word_init(&w, word))
        return false;
    for (size_t at = 0; !occurs && at + word.n <= text.n; at++)
        occurs = board_words_equal(word, (struct mk_str){text.p + at, word.n});
    FUZZ_CHECK(occurs == board_word_occurs(&w, mk_str_bytes(text)));
    return occurs;
}

/* A task whose text is the query must be found by it. */
static bool small_query(struct mk_str text, struct mk_arena *a)
{
    struct board_word words[4];
    const unsigned n = board_words_split(words, MK_COUNT(words), text);

    (void)a;
    for (unsigned i = 0; i < n; i++)
        FUZZ_CHECK(board_word_occurs(&words[i], mk_str_bytes(text)));
    return n > 0;
}

/* `agent setup git` inserts a line after the first, so that one must end and must name the shell.
 */
static bool small_git_hook(struct mk_str text, struct mk_arena *a)
{
    const char *script = mk_arena_str(a, text).p;

    if (!setup_is_shell_script(script))
        return false;
    FUZZ_CHECK(strchr(script, '\n') != NULL &&
               small_contains(mk_str_cut(&text, '\n'), MK_STR("sh")));
    return true;
}

/* A secret's path, a zero byte, and the present rules. Its rule is one line that matches it, and
 * no longer name. */
static bool small_gitignore(struct mk_str text, struct mk_arena *a)
{
    const char *path = mk_arena_printf(a, "/%s", mk_arena_str(a, mk_str_cut(&text, '\0')).p);
    const char *rule = mk_gitignore_escape(a, path), *no_rule = "\n";
    char *appended = mk_arena_printf(a, "%s\n%s\n", mk_arena_str(a, text).p, rule);

    FUZZ_CHECK(strpbrk(rule, "\r\n") == NULL);
    FUZZ_CHECK(mk_gitignore_covers(appended, no_rule, path));
    FUZZ_CHECK(!mk_gitignore_covers(mk_arena_printf(a, "%s", rule), no_rule,
                                    mk_arena_printf(a, "%sx", path)));
    return true;
}

static bool small_task_name(struct mk_str text, struct mk_arena *a)
{
    struct mk_id id;
    unsigned bytes;

    (void)a;
    if (!board_name_parse(&id, &bytes, text))
        return false;
    FUZZ_CHECK(small_contains(text, (struct mk_str){MK_HEX(&id), 2 * (size_t)bytes}));
    return true;
}

static bool small_firmware_section(struct mk_str text, struct mk_arena *a)
{
    const struct mk_bytes file = mk_str_bytes(text), packed = image_lzma_section(file, 4);

    (void)a;
    FUZZ_CHECK(packed.n == 0 || (packed.p > file.p && packed.p + packed.n <= file.p + file.n));
    return packed.n > 0;
}

static int small_rule(struct coa_context *c, const void *input)
{
    (void)c;
    (void)input;
    return 0;
}

#define SMALL_INPUT(F, S) \
    F(S, mk_text, name)   \
    F(S, mk_u64, n)
COA_STRUCT(small_input, "Input", SMALL_INPUT)

/* A sample that is printed and read again is the same step. */
static void small_samples_repeat(const struct organism_script *s)
{
    for (size_t i = 0; i < organism_steps_count(&s->samples); i++) {
        const struct organism_step *step = &organism_steps(&s->samples)[i];
        struct organism_step copy = *step;
        struct organism_script again = {s->organism};
        struct mk_buf line = {0};

        copy.sender = "bob";
        if (step->kind != ORGANISM_TIMER) {
            organism_sample_print(&line, s->organism, &copy);
            FUZZ_CHECK(organism_script_read(&again, "again", mk_buf_str(&line), NULL) == 0);
            FUZZ_CHECK(mk_bytes_eq(organism_steps(&again.samples)->value, step->value));
        }
        organism_script_done(&again);
        mk_buf_done(&line);
    }
}

/* The samples of `check organism`. Each call must be one that its rule can decode. */
static bool small_samples(struct mk_str text, struct mk_arena *a)
{
    static const struct mk_surface_spec maps[] = {
        {MK_SURFACE_MAP, "map", &mk_u64_type, &mk_u64_type}};
    static const struct coa_handler commands[] = {{"Add", &small_input_type, NULL, small_rule}};
    static const struct coa_handler queries[] = {{"Sum", NULL, &mk_u64_type, small_rule}};
    static const struct coa_organism author = {"fuzzed", COA_SURFACES(maps), COA_COMMANDS(commands),
                                               COA_QUERIES(queries)};
    const struct organism_step *steps;
    const struct coa_service *service;
    struct organism_script s = {0};
    bool accepted;

    FUZZ_CHECK(coa_organism_define(&service, &author, NULL) == 0);
    s.organism = organism_of(service);
    accepted = organism_script_read(&s, "samples", text, NULL) == 0;
    small_samples_repeat(&s);
    for (size_t i = organism_script_make(&s, &steps, 0); i-- > 0;) {
        FUZZ_CHECK(steps[i].index == 0);
        FUZZ_CHECK(steps[i].kind == ORGANISM_COMMAND
                       ? mk_decode_in(a, &small_input_type, steps[i].value) != NULL
                       : steps[i].value.n == 0);
    }
    organism_script_done(&s);
    coa_organism_undefine(service);
    return accepted;
}

/* Two descriptions of layouts, with a zero between them. None differs from itself. */
static bool small_descriptions(struct mk_str text, struct mk_arena *a)
{
    const struct mk_str first = mk_str_cut(&text, '\0');
    struct mk_buf warnings = {0};
    bool accepted;

    (void)a;
    FUZZ_CHECK(mk_description_compare(first, first, &warnings, NULL) == 0 && warnings.n == 0);
    accepted = mk_description_compare(first, text, &warnings, NULL) == 0;
    mk_buf_done(&warnings);
    return accepted;
}

#define VALID(text) text, sizeof(text) - 1

static const struct {
    bool (*run)(struct mk_str text, struct mk_arena *a);
    const char *valid;
    size_t n_valid;
} parsers[] = {
    {small_retry_after, VALID("Tue, 29 Feb 2028 23:59:37 GMT\nWed, 01 Mar 2028 00:00:07 GMT")},
    {small_accept, VALID("application/json;q=0.9, " RELAY_SSZ_TYPE "; Q=1.0")},
    {small_node_error, VALID("execution reverted: nonce too low")},
    {small_time_zone, VALID(" -05:30")},
    {small_place, VALID("https://a.example:8443/team\n[::1]")},
    {small_place, VALID("[fe80::1%eth0]:7701")},
    {small_search, VALID("größe\nA text of several vectors, with GRÖßE in the middle of it")},
    {small_task_name, VALID("t-0123456789abcdef")},
    {small_firmware_section, VALID("....\x25\0\0" IMAGE_LZMA_SECTION "\x18\0\1\0"
                                   "]\0\0\0\1\0\0\1\0\0\0\0\0")},
    {small_samples, VALID("# a\r\nbob {\"Add\":{\"name\":\"a\",\"n\":1}}\nwait 2h\n\"Sum\"\n")},
    {small_node_edit, VALID("# a\r\nlisten = 2\n\npeers = []\n[table]\nlisten = 3")},
    {small_query, VALID("größe\t\"two words\" x")},
    {small_git_hook, VALID("#!/usr/bin/env bash -e\nexit 0\n")},
    {small_gitignore, VALID("keys/a [b]*\n.key\0# mine\r\n/keys/*.pem\n!/x")},
    {small_samples, VALID("revision 0\n{\"Add\":{\"name\":\"[\"*99+\"\\n\"*50,\"n\":1}}")},
    {small_descriptions, VALID("revision\t0\nmap\tm\t0\t\tstr>A{a:*(B=0{c:u8})}\t\n\0"
                               "revision\t1\nmap\tm\t0\t\tstr>A{a:*(B=0{c:u8},C@1=1)}\t\n")},
};

bool fuzz_small_parsers(const uint8_t *p, size_t n)
{
    struct mk_arena arena = {0};
    const bool accepted = n > 0 && parsers[p[0] % MK_COUNT(parsers)].run(
                                       mk_bytes_str(MK_BYTES(p + 1, n - 1)), &arena);

    mk_arena_done(&arena);
    return accepted;
}

void fuzz_make_small_parsers(struct fuzz_random *r, struct mk_buf *out)
{
    const uint8_t i = (uint8_t)fuzz_below(r, MK_COUNT(parsers));

    mk_buf_put_u8(out, i);
    mk_buf_put(out, parsers[i].valid, parsers[i].n_valid);
}
