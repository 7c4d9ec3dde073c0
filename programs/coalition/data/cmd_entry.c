/* cmd_entry.c - `coalition put`, `get` and `del`: data in the fewest words.
 *
 * The file says which component has the surface, and what its shape and types are, so a command
 * names a file and a key. Only `get` takes other shapes than maps. Values are printed the way `put`
 * takes them, which lets a script use them as they are. */
#include "entry.h"
#include "starting.h"
#include "target.h"

#include <coalition/service.h>
#include <internal/ancestry.h>
#include <internal/calls.h>
#include <internal/bond_hosts.h>
#include <internal/cause.h>
#include <internal/logical.h>
#include <mosaik/consistency.h>

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ENTRY_LEASE_BYTES 256u /* at most what a lease adds to a write */

int entry_bond(struct entry_call *c, struct mk_bond **ret)
{
    return agent_bond_by(&c->agent, c->stable_id, &c->deadline, &c->bound, ret);
}

int entry_complain(const struct entry_call *c, int err, const struct mk_fault *fault)
{
    const bool names_replacement =
        mk_fault_is_carried(fault) || mk_cause_of(err, fault) == MK_CAUSE_REPLACED;

    if (err != MK_ERETIRED)
        return complain_of(err, fault);
    return complain_for(
        err, fault,
        "%.*s: %s; it serves no more reads or writes. Use the file of its replacement%s",
        (int)c->label.n, c->label.p, fault->text[0] != '\0' ? fault->text : mk_strerror(err),
        c->agent.of_up      ? ", or start afresh with `coalition up` in another --dir"
        : names_replacement ? ""
                            : "; ask its operator whether there is one");
}

/* --- writing ------------------------------------------------------------------------------ */

/** Another service's machine might decode a write to a collection as a command of its own. */
static int entry_refuse_write(const struct entry_call *c)
{
    struct mk_buf own = {0};
    int status;

    for (const struct coa_command *k = c->service->commands; k != NULL && k->name != NULL; k++)
        mk_buf_printf(&own, "%s`coalition %s`", own.n > 0 ? ", " : "; its commands: ", k->name);
    status =
        complain(STATUS_USAGE, "the map %s belongs to the service %s, which takes no put or del%s",
                 c->spec->name, c->service->type,
                 own.n > 0 ? mk_buf_text(&own) : "; `coalition call` lists its commands");
    mk_buf_done(&own);
    return status;
}

static bool entry_is_too_long(const struct entry_call *c, const struct mk_op *op)
{
    struct mk_buf command = {0};
    bool too_long;

    mk_collection_command_put(&command, c->spec, op);
    too_long = command.n + ENTRY_LEASE_BYTES > MK_COMMAND_MAX;
    mk_buf_done(&command);
    return too_long;
}

static int entry_write(struct entry_call *c, const char *verb)
{
    struct words words = c->words;
    struct mk_fault fault = {{0}};
    struct mk_written written;
    struct mk_bond *bond;
    struct mk_op op;
    int rv;

    if (c->service != NULL && strcmp(c->service->type, "collections") != 0)
        return entry_refuse_write(c);
    words.v[0] = verb;
    rv = op_parse(&op, c->spec, words.v, words.n, &c->agent.arena);
    if (rv == 0)
        rv = entry_bond(c, &bond);
    if (rv != 0)
        return rv;
    rv = write_leased(bond, c->spec, &op, c->lease, left_until(c->deadline), &written, &fault);
    if (status_of(rv) == STATUS_TIMEOUT)
        return complain_for(rv, &fault, "%s; `coalition get` shows what the map has",
                            fault.text[0] != '\0' ? fault.text : mk_strerror(rv));
    if (rv == MK_ELIMIT && entry_is_too_long(c, &op))
        return complain_for(rv, NULL, "one write may have %u KiB; give fewer keys at a time",
                            MK_COMMAND_MAX >> 10);
    if (rv != 0)
        return entry_complain(c, rv, &fault);
    if (words.json)
        print_json(json_pack("{s:I, s:b}", "version", (json_int_t)written.version, "changed",
                             written.changed));
    else
        printf("version %" PRIu64 "%s\n", written.version, written.changed ? "" : ", unchanged");
    return 0;
}

static int entry_put(struct entry_call *c)
{
    if (c->words.n % 2 == 0)
        return complain(STATUS_USAGE, "the key \"%s\" has no value; quote a value that has spaces",
                        c->words.v[c->words.n - 1]);
    return entry_write(c, "put");
}

static int entry_del(struct entry_call *c)
{
    return entry_write(c, "remove");
}

/* --- the commands ------------------------------------------------------------------------- */

static int entry_main(struct entry_call *c, int (*run)(struct entry_call *c))
{
    int status;

    c->deadline = deadline_in(c->reach.timeout_ms);
    complain_at_stage(WRITE_UNSENT);
    (void)starting_wait(c->words.v[0], c->reach.timeout_ms);
    status = agent_open(&c->agent, c->words.v[0], &c->reach);
    if (status == 0)
        status = entry_find_surface(c);
    if (status == 0)
        status = run(c);
    agent_close(&c->agent);
    mk_buf_done(&c->newest.answer);
    mk_buf_done(&c->found.answer);
    return status;
}

#define ENTRY_OPTIONS(c)                                                            \
    {"map", 'm', "NAME", "The map, if the file has several", .text = &(c)->map},    \
        {"component", 'c', "NAME", "The component, if several have such a surface", \
         .text = &(c)->component},                                                  \
        OPTION_EXPECT(&(c)->reach), OPTIONS_IDENTITY(&(c)->reach),                  \
        OPTION_TIMEOUT(&(c)->reach, "the committee")

int cmd_put(int argc, char **argv)
{
    struct entry_call c = {.reach.timeout_ms = TIMEOUT_MS_DEFAULT};
    const struct cli_option options[] = {
        OPTION_LEASE(&c.lease),
        ENTRY_OPTIONS(&c),
        {0},
    };
    const struct syntax syntax = {
        .usage = "FILE KEY VALUE [KEY VALUE]...",
        .options = options,
        .json = JSON_ONE,
        .least = 3,
        .most = WORDS_ANY,
    };

    parse_command(&c.words, &syntax, argc, argv);
    return entry_main(&c, entry_put);
}

int cmd_del(int argc, char **argv)
{
    struct entry_call c = {.reach.timeout_ms = TIMEOUT_MS_DEFAULT};
    const struct cli_option options[] = {
        ENTRY_OPTIONS(&c),
        {0},
    };
    const struct syntax syntax = {
        .usage = "FILE KEY...",
        .options = options,
        .json = JSON_ONE,
        .least = 2,
        .most = WORDS_ANY,
    };

    parse_command(&c.words, &syntax, argc, argv);
    return entry_main(&c, entry_del);
}

/** What can be refused before the file is read. */
static void entry_check_usage(const struct entry_call *c)
{
    if (c->producer == NULL)
        expect_words(&c->words, 1, 2, "FILE [KEY]");
    else if (c->stream == NULL || c->stream[0] == '\0' || strchr(c->producer, '@') == NULL)
        wrong_usage("expected --producer <peer hex>@host:port --stream NAME");
    else if (c->words.n > 0 || c->component != NULL || c->reach.expect != NULL ||
             c->reach.n_through > 0)
        wrong_usage(
            "a producer has no committee; leave out FILE, --component, --expect and --through");
    if ((c->map != NULL) + (c->collection != NULL) + (c->stream != NULL) > 1)
        wrong_usage("give only one of --map, --collection and --stream");
    if (c->shape != NULL && c->collection == NULL)
        wrong_usage("--shape needs --collection NAME");
    if (c->shape == NULL &&
        (c->types.key != NULL || c->types.value != NULL || c->types.capacity > 0))
        wrong_usage("--type, --key-type and --capacity need --shape");
    if (c->csv && (c->words.n > 1 || c->words.json || c->watch || c->null))
        wrong_usage("--csv lists entries, and does not go with a KEY, --json, --watch or --null");
}

int cmd_get(int argc, char **argv)
{
    struct entry_call c = {.reach.timeout_ms = TIMEOUT_MS_DEFAULT, .reads = true};
    const struct cli_option options[] = {
        {"collection", 0, "NAME", "Read this collection, of any shape", .text = &c.collection,
         .yields = true},
        {"stream", 0, "NAME", "Print this stream's items as they arrive", .text = &c.stream,
         .yields = true},
        OPTIONS_KEY_RANGE(&c.keys),
        {"watch", 'w', NULL, "Print the entries, and then each change to them", .given = &c.watch},
        {"count", 'n', "N",
         "With --watch or --stream, exit after N entries, changes, versions or items",
         .number = &c.count, .min = 1, .max = UINT32_MAX},
        {"snapshots", 0, NULL, "With --watch, print all entries of a map at each version",
         .given = &c.snapshots, .yields = true},
        {"oldest", 0, NULL, "Start at a stream's oldest retained item instead of the next one",
         .given = &c.oldest, .yields = true},
        {"producer", 0, "ADDR",
         "Read the stream of this producer, <peer hex>@host:port, without certificates",
         .text = &c.producer, .yields = true},
        {"null", 0, NULL, "End each listed key and value with NUL, for `xargs -0`",
         .given = &c.null},
        {"csv", 0, NULL, "Print the entries as CSV, all of one version", .given = &c.csv,
         .yields = true},
        {"proof", 0, "OUT",
         "Write the proof of the key or the range to this file, for `coalition check proof`",
         .text = &c.proof},
        {"code", 0, NULL,
         "Also show which WebAssembly module wrote the value, and add that to the proof",
         .given = &c.code},
        {"stale", 0, NULL,
         "Accept any certified version: this needs no majority, but may be out of date",
         .given = &c.stale},
        {"reaches", 0, "VERSION", "Wait until the whole collection has this version or a later one",
         .number = &c.reaches, .max = UINT64_MAX, .yields = true},
        {"shape", 0, "SHAPE", "The shape of a collection that FILE does not declare",
         .text = &c.shape, .yields = true},
        {"key-type", 0, "TYPE", "With --shape, the type of a map's or queue's keys (default: str)",
         .text = &c.types.key, .take = surface_check_type, .yields = true},
        {"type", 0, "TYPE", "With --shape, the type of the values (default: str)",
         .text = &c.types.value, .take = surface_check_type, .yields = true},
        {"capacity", 0, "N", "With --shape, the capacity of a bounded queue",
         .number = &c.types.capacity, .min = 1, .max = UINT64_MAX, .yields = true},
        OPTION_AGE(&c.reach),
        OPTION_THROUGH(&c.reach),
        ENTRY_OPTIONS(&c),
        {0},
    };
    const struct syntax syntax = {
        .usage = "FILE [KEY]\n--producer ADDR --stream NAME",
        .options = options,
        .json = "Print JSON: one object, or one per change",
        .most = 2,
    };

    parse_command(&c.words, &syntax, argc, argv);
    entry_check_usage(&c);
    if (c.producer != NULL)
        return entry_get_from_producer(&c);
    target_lend_credentials(&c.reach, c.words.v[0], /* reads= */ true);
    return entry_main(&c, entry_get);
}
