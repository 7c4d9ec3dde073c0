/* host_configure.c - `coalition host configure`: writes a host's node file. */
#include "host.h"
#include "host_code.h"
#include "project.h"
#include "target.h"

#include <internal/cleanup.h>
#include <mosaik/text.h>

#include <stdio.h>
#include <string.h>

#define HTTP_PORT "9464"

struct input {
    struct host_plan plan;
    struct words words;
    bool found, force;
    const char *config; /* a path */
    struct host_consent consent;
    struct mk_arena arena;
};

static int host_check_config(const struct input *in, struct mk_bytes text)
{
    MK_AUTO_BUF(old);

    if (in->force || read_file(in->config, &old, NULL) == MK_ENOTFOUND ||
        !project_replaces_settings(mk_buf_bytes(&old), text))
        return 0;
    if (in->plan.founds)
        return host_keep_old_config(in->config, mk_buf_bytes(&old));
    return complain(STATUS_CHECK, "%s exists and differs; --force replaces it", in->config);
}

static void host_report(const struct input *in, json_t *names)
{
    if (in->words.json) {
        print_json(json_pack("{s:o, s:O, s:b}", "file", json_text(mk_str_of(in->config)),
                             "components", names, "found", in->found));
        return;
    }
    printf("%s:", in->config);
    for (size_t i = 0; i < json_array_size(names); i++)
        printf("%s %s", i > 0 ? "," : "", json_string_value(json_array_get(names, i)));
    printf("%s\n", in->found ? "; the next start founds what is new" : "");
}

static int host_configure(struct input *in, const struct mk_peer *peer)
{
    json_t *names = json_array();
    struct mk_buf text = {0}, code_files = {0};
    int status;

    for (unsigned i = 0; i < in->words.n; i++)
        in->words.v[i] = host_absolute(&in->arena, target_file(in->words.v[i]));
    if (in->plan.http == NULL)
        in->plan.http = host_stated_http(&in->arena, in->plan.dir);
    if (in->plan.http == NULL)
        in->plan.http = "127.0.0.1:" HTTP_PORT;
    in->plan.files = in->words.v;
    in->plan.n_files = in->words.n;
    in->plan.code_files = &code_files;
    in->plan.founds = path_exists(in->config) ? host_has_yet_to_found(in->plan.dir) : in->found;
    status = host_node_file(&in->plan, peer, &text, names);
    in->plan.code_files = NULL;
    in->consent.budgets = &in->plan.budgets;
    if (status == 0)
        status = host_check_config(in, mk_buf_bytes(&text));
    if (status == 0)
        status = host_consent_to_files(&in->consent, mk_buf_bytes(&code_files));
    if (status == 0)
        status = host_save_config(in->plan.dir, mk_buf_bytes(&text));
    if (status == 0)
        status = host_make_folder(mk_arena_printf(&in->arena, "%s/" HOST_RELEASES, in->plan.dir));
    if (status == 0 && in->found)
        status = host_allow_founding(in->plan.dir);
    if (status == 0)
        status = host_unmark_key(in->plan.dir);
    if (status == 0)
        host_report(in, names);
    json_decref(names);
    mk_buf_done(&code_files);
    mk_buf_done(&text);
    return status;
}

void host_check_sources(const struct host_plan *plan)
{
    for (unsigned i = 0; i < plan->n_sources; i++)
        if (strchr(plan->sources[i], '=') == NULL)
            wrong_usage("--source %s: expected NAME=SOURCE", plan->sources[i]);
}

static void host_parse(struct input *in, int argc, char **argv)
{
    struct host_plan *p = &in->plan;
    const struct cli_option options[] = {
        HOST_OPTION_DIR(&p->dir),
        HOST_OPTION_KEY(&p->key),
        {"found", 0, NULL, "The committees are new, and the next start creates them",
         .given = &in->found},
        {"join", 0, "C",
         "Also run this component, whose first roster lacks the host; may be repeated",
         .text = p->joins, .count = &p->n_joins, .max = HOST_LIST_MAX},
        {"role", 0, "ROLE",
         "Run beside zipnet's committee as aggregator or cover (default: the role that "
         "the files give this key)",
         .text = &p->role},
        {"source", 0, "NAME=SOURCE", "A feed's input, file:PATH or exec:COMMAND",
         .text = p->sources, .count = &p->n_sources, .max = HOST_LIST_MAX},
        {"listen", 0, "HOST:PORT",
         "Listen here (default: at the contact's address, or at its port on all addresses)",
         .text = &p->listen},
        {"http", 0, "[HOST:]PORT",
         "Serve the web page and metrics here (default: as before, or " HTTP_PORT " on loopback)",
         .text = &p->http},
        HOST_OPTION_ACCEPT_CODE(&in->consent, "Run"),
        ORIGIN_OPTION(&p->origins, "Let"),
        JOURNAL_OPTIONS(&p->journal),
        BUDGET_OPTION(&p->budgets, "Limit"),
        {"force", 0, NULL, "Replace a node.toml that differs", .given = &in->force},
        {0},
    };
    const struct syntax syntax = {
        .usage = "FILE...",
        .options = options,
        .json = JSON_ONE,
        .least = 1,
        .most = HOST_LIST_MAX,
    };

    parse_command(&in->words, &syntax, argc, argv);
    host_check_sources(p);
    journal_check_words(p->journal);
}

int cmd_host_configure(int argc, char **argv)
{
    struct input in = {.plan = {.dir = HOST_DIR}};
    struct mk_peer peer;
    int status;

    host_parse(&in, argc, argv);
    in.plan.key = in.plan.key != NULL ? host_absolute(&in.arena, in.plan.key) : HOST_KEY;
    in.config = host_path(&in.arena, in.plan.dir, HOST_CONFIG);
    in.consent.config = in.config;
    in.consent.key = host_path(&in.arena, in.plan.dir, in.plan.key);
    in.consent.source = in.words.v[0];
    in.consent.json = in.words.json;
    status = host_become_owner(in.plan.dir);
    if (status == 0)
        status = host_load_peer(&peer, host_path(&in.arena, in.plan.dir, in.plan.key),
                                /* create= */ false);
    if (status == 0)
        status = host_configure(&in, &peer);
    mk_arena_done(&in.arena);
    return status;
}
