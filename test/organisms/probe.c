/* probe.c - see probe.h. */
#include "probe.h"

#define PROBE_SOURCE_TABLE(F, S) \
    F(S, mk_id, stable_id)       \
    F(S, mk_id, deployment)      \
    F(S, mk_peer, operator)
MK_STRUCT_DECLARE(probe_source, PROBE_SOURCE_TABLE)
MK_STRUCT_DEFINE(probe_source, "Source", PROBE_SOURCE_TABLE)
MK_OPTION_DECLARE(probe_opt_source, probe_source)
MK_OPTION_DEFINE(probe_opt_source, probe_source)
#define PROBE_CONTENT_TABLE(F, S) F(S, probe_opt_source, source)
MK_STRUCT_DECLARE(probe_content, PROBE_CONTENT_TABLE)
MK_STRUCT_DEFINE(probe_content, "Probe", PROBE_CONTENT_TABLE)
#define PROBE_SETTINGS_TABLE(F, S) F(S, mk_name, word)
MK_STRUCT_DECLARE(probe_settings, PROBE_SETTINGS_TABLE)
MK_STRUCT_DEFINE(probe_settings, "ProbeSettings", PROBE_SETTINGS_TABLE)

struct machine {
    struct mk_machine base;
    uint8_t count;
};

static int machine_apply(struct mk_machine *base, struct mk_apply *a, struct mk_bytes command)
{
    struct machine *m = mk_container_of(base, struct machine, base);

    if (command.n == 0) {
        mk_refuse(a, "too late");
        return MK_ESTALE;
    }
    m->count++;
    mk_stream_append(a, 0, MK_BYTES(&m->count, 1));
    return 0;
}

static void machine_free(struct mk_machine *m)
{
    mk_free(m);
}

static int machine_new(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct mk_surface_spec counts = {MK_SURFACE_STREAM, "counts", NULL, &mk_u8_type};
    static const struct mk_machine_ops ops = {
        "probe", 1, &counts, 1, machine_apply, .free = machine_free};

    (void)s;
    (void)reterr;
    *ret = mk_memdup(&(struct machine){{&ops}}, sizeof(struct machine));
    return 0;
}

/** Logs what it was started with, and the answer to a command that is stale. */
struct driver {
    struct mk_driver base;
    struct mk_fault line;
    struct mk_host *host;
    struct mk_exec exec;
};

static void driver_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                            const struct mk_fault *fault)
{
    (void)outcome;
    if (status == MK_ESTALE)
        mk_host_log(mk_container_of(x, struct driver, exec)->host, "stale: %s", fault->text);
}

static int driver_start(struct mk_driver *base, struct mk_host *h, struct mk_fault *reterr)
{
    struct driver *d = mk_container_of(base, struct driver, base);

    (void)reterr;
    d->host = h;
    d->exec.cb = driver_answered;
    mk_host_log(h, "%s", d->line.text);
    return mk_host_execute(h, &d->exec, MK_BYTES("", 0));
}

static void driver_stop(struct mk_driver *d)
{
    mk_free(d);
}

static int driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct mk_driver_ops ops = {.start = driver_start, .stop = driver_stop};
    struct driver *d = mk_alloc(sizeof *d);

    (void)reterr;
    d->base.ops = &ops;
    *ret = &d->base;
    return mk_fault(&d->line, 0, "%s says %s in %s", s->member ? "member" : s->role,
                    ((const struct probe_settings *)s->settings)->word.p,
                    s->coalition != NULL ? s->coalition->config.instance_name.p : "no coalition");
}

static int command_poke(struct coa_tool *t)
{
    struct mk_bond *bond;
    int status = coa_tool_bond(t, coa_tool_word(t, "ORGANISM", 0), NULL, &bond);

    for (uint8_t i = 0; i < 2 && status == 0; i++)
        status = coa_tool_execute(t, bond, &mk_u8_type, &i, NULL);
    return status;
}

static int command_echo(struct coa_tool *t)
{
    static const char *const names[] = {"A",        "B",        "C",         "--key",
                                        "--url",    "--token",  "--once",    "-n",
                                        "--attest", "--ticket", "--through", "--timeout"};
    const char *word;
    uint64_t ms = 7;
    int status = coa_tool_value(t, "--for", 0, &coa_ms_type, &ms);

    for (size_t k = 0; status == 0 && k < sizeof names / sizeof *names; k++) {
        for (unsigned i = 0; (word = coa_tool_word(t, names[k], i)) != NULL; i++)
            coa_tool_print(t, "%s=%s", names[k], word);
    }
    if (status == 0)
        coa_tool_say(t, &coa_ms_type, &ms);
    return status;
}

static int command_copy(struct coa_tool *t)
{
    struct mk_bytes secret;
    int status = coa_tool_read(t, coa_tool_word(t, "FILE", 0), true, &secret);

    return status != 0 ? status : coa_tool_write(t, coa_tool_word(t, "-o", 0), true, secret);
}

static const struct coa_command commands[] = {
    {"poke", "ORGANISM", "Send two commands.", NULL, command_poke},
    {"poke-echo", "A [B]", "Print the arguments of a command that may connect.", NULL,
     command_echo},
    {"probe echo", "A [B...] C (--key HEX… | --url U --token T [--once]) [-n N | --for TIME]",
     "Print the arguments.", NULL, command_echo, .offline = true},
    {"probe secret copy", "FILE -o OUT", "Copy a secret.", NULL, command_copy, .offline = true},
    {"check probe", "A", "A verb of one of the program's own.", NULL, command_echo,
     .offline = true},
    {0},
};

const struct coa_service probe_service = {
    .type = "probe",
    .about = "For tests.",
    .content = {&probe_content_type},
    .settings = {&probe_settings_type},
    .machine = machine_new,
    .driver = driver_new,
    .beside = (const char *const[]){"watcher", NULL},
    .commands = commands,
};

/* The same machine and commands in the place of each module but Atlas. */
#define PROBE_MODULE(name)                                                           \
    const struct coa_service probe_##name##_service = {#name,                        \
                                                       "For tests.",                 \
                                                       {&coa_##name##_content_type}, \
                                                       .machine = machine_new,       \
                                                       .commands = commands};
PROBE_MODULE(almanac)
PROBE_MODULE(chronicle)
PROBE_MODULE(compute)
PROBE_MODULE(randomness)
