/* cmd_handshake.c - `coalition handshake`: what an operator publishes, as a page and as JSON. */
#include "handshake_folder.h"
#include "handshake_hosts.h"
#include "handshake_openapi.h"
#include "handshake_reach.h"
#include "handshake_stubs.h"
#include "node/host.h"
#include "target.h"

#include <internal/interfaces.h>
#include <mosaik/files.h>
#include <mosaik/loop.h>
#include <mosaik/text.h>

#include <errno.h>
#include <stdio.h>
#include <string.h>

#define HANDSHAKE_TIMEOUT_MS 5000u

struct handshake_input {
    struct words words; /* FILE */
    const char *dir;
    bool strict, follow;
    uint32_t timeout_ms;
    struct coa_openapi_options openapi;
};

static void handshake_parse(struct handshake_input *in, int argc, char **argv)
{
    const char *openapi = NULL;
    const struct cli_option options[] = {
        {"output", 'o', "DIR", "Where to write the files (default: the current directory)",
         .text = &in->dir},
        {"strict", 's', NULL, "Exit with status 1 if any fact is not stated", .given = &in->strict},
        {"follow", 0, NULL, "FILE is an old handshake; get the present one from its hosts",
         .given = &in->follow},
        {"openapi", 0, "VERSION", "The version of openapi.json: 3.0 (the default) or 3.1",
         .text = &openapi},
        {"timeout", 't', "S", "How long to wait for the hosts, if they are asked (default: 5s)",
         .ms = &in->timeout_ms},
        {0},
    };
    const struct syntax syntax = {
        .usage = "FILE",
        .options = options,
        .json = JSON_ONE,
        .least = 1,
        .most = 1,
    };

    parse_command(&in->words, &syntax, argc, argv);
    if (openapi != NULL && !coa_openapi_choose(&in->openapi, mk_str_of(openapi)))
        wrong_usage("--openapi is \"%s\"; give 3.0 or 3.1", openapi);
}

/* It reads the saved handshake as a gateway would, so that both give the same OpenAPI document.
 * A folder that stands for another handshake keeps that one's document. */
static int handshake_write_interfaces(struct mk_env *e, const char *dir,
                                      const struct coa_handshake *h,
                                      const struct coa_openapi_options *o, struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    const char *saved = mk_arena_printf(&a, "%s/%s.json", dir, h->name.p);
    const char *openapi = mk_files_join(&a, dir, MK_STR(COA_OPENAPI_FILE));
    const bool is_entry =
        coa_handshake_may_replace(e, mk_files_join(&a, dir, MK_STR(COA_HANDSHAKE_ENTRY)), h);
    struct coa_coalition_file file = {0};
    struct mk_fault why;
    int rv = 0;

    if (coa_file_open(&file, saved, disk_loader(), &why) == 0) {
        handshake_warn_of_private(&file);
        if (is_entry)
            rv = handshake_openapi_save(e, openapi, &file, o, reterr);
        if (rv == 0)
            rv = handshake_stubs_save(e, dir, h->name.p, &file, reterr);
    } else if (is_entry) {
        complain_from(STATUS_DONE, &why, "warning: %s was not written: %s", openapi, why.text);
    }
    coa_coalition_file_done(&file);
    mk_arena_done(&a);
    return rv;
}

static int handshake_write(const struct handshake_input *in, const struct coa_handshake *h,
                           json_t *files)
{
    const char *dir = in->dir != NULL ? in->dir : ".";
    struct mk_fault fault = {{0}};
    struct mk_env *loop = NULL;
    int rv;

    if (mkdir_durably(dir, 0755) != 0 && errno != EEXIST)
        return complain(errno == ENOENT || errno == ENOTDIR ? STATUS_USAGE : STATUS_CHECK,
                        "%s: %s%s", dir, strerror(errno),
                        errno == ENOENT ? "; create the folder that it is in" : "");
    if (target_kind_of(dir) == TARGET_FILE)
        return complain(STATUS_USAGE, "%s: %s", dir, strerror(ENOTDIR));
    rv = mk_loop_open(&loop, NULL, &fault);
    if (rv == 0)
        rv = coa_handshake_save(loop, dir, h, /* as_entry= */ in->dir != NULL, &fault);
    if (rv == 0)
        rv = handshake_write_interfaces(loop, dir, h, &in->openapi, &fault);
    mk_loop_free(loop);
    json_array_append_new(files, json_sprintf("%s/%s.html", dir, h->name.p));
    json_array_append_new(files, json_sprintf("%s/%s.json", dir, h->name.p));
    return complain_of(rv, &fault);
}

/* A lattice's organisms find each other by these, so a host that joins needs them too. */
static int handshake_write_deployments(const struct handshake_input *in)
{
    const char *path = in->words.v[0];
    struct mk_arena a = {0};
    enum coa_file_kind kind;
    int status = 0;

    if (target_kind_of(path) == TARGET_NODE && load_kind(&kind, target_file(path)) == 0 &&
        kind == COA_FILE_LATTICE)
        status = host_copy_deployments(mk_files_beside(&a, target_file(path), MK_STR(".")),
                                       in->dir != NULL ? in->dir : ".", &a);
    mk_arena_done(&a);
    return status;
}

static void handshake_print_text(const struct coa_handshake *h, const json_t *files,
                                 const json_t *missing)
{
    size_t i;
    json_t *v;

    json_array_foreach(files, i, v)
    {
        puts(json_string_value(v));
    }
    json_array_foreach(missing, i, v)
    {
        printf("not stated: %s\n", json_string_value(v));
    }
    if (h->pin.some)
        printf("pin: %s\n"
               "Give it to your users by another route than the files. Their clients take it as "
               "`expect`.\n",
               MK_HEX(&h->pin.v));
}

static int handshake_make(const struct handshake_input *in, struct coa_handshake *ret,
                          json_t *unconfirmed)
{
    const char *path = in->words.v[0];
    struct mk_fault fault = {{0}};

    if (target_need_file(path) != 0)
        return STATUS_USAGE;
    if (target_kind_of(path) == TARGET_NODE)
        return handshake_of_node(ret, unconfirmed, path, in->timeout_ms);
    if (in->follow)
        return handshake_followed(ret, unconfirmed, path, in->timeout_ms);
    if (coa_handshake_make(ret, target_file(path), disk_loader(), &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "%s", fault.text);
    print_warnings(&ret->warnings);
    return 0;
}

static int handshake_report(const struct handshake_input *in, const struct coa_handshake *h,
                            json_t *files, json_t *unconfirmed)
{
    const bool doubts = json_array_size(unconfirmed) > 0;
    json_t *missing = json_array();

    for (size_t i = 0; i < h->n_missing; i++)
        json_array_append_new(missing, json_text(h->missing[i]));
    if (in->words.json)
        print_json_warned(json_pack("{s:O, s:O, s:o*, s:O*}", "files", files, "missing", missing,
                                    "pin", h->pin.some ? json_id(&h->pin.v) : NULL, "unconfirmed",
                                    doubts ? unconfirmed : NULL));
    else
        handshake_print_text(h, files, missing);
    json_decref(missing);
    if (!in->words.json && !in->strict && h->n_missing > 0)
        complain(STATUS_DONE,
                 "What is not stated is optional: it describes the service to clients, "
                 "and goes under those keys in the coalition's or organism's TOML file.");
    if (in->strict && h->n_missing > 0)
        return complain(STATUS_CHECK, "%s: %zu facts of the handshake are not stated, first %s",
                        in->words.v[0], h->n_missing, h->missing[0].p);
    return STATUS_DONE;
}

int cmd_handshake(int argc, char **argv)
{
    struct handshake_input in = {.timeout_ms = HANDSHAKE_TIMEOUT_MS};
    json_t *files = json_array(), *unconfirmed = json_array();
    struct coa_handshake h = {0};
    int status;

    handshake_parse(&in, argc, argv);
    status = handshake_make(&in, &h, unconfirmed);
    if (status == 0)
        status = handshake_write(&in, &h, files);
    if (status == 0)
        status = handshake_write_deployments(&in);
    if (status == 0)
        status = handshake_report(&in, &h, files, unconfirmed);
    json_decref(files);
    json_decref(unconfirmed);
    coa_handshake_done(&h);
    return status;
}
