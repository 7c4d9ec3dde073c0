/* cmd_handshake.c - `coalition handshake`: what an operator publishes, as a page and as JSON. */
#include "program.h"
#include "target.h"

#include <coalition/report.h>

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PATH_BYTES 4096u

struct handshake_input {
    struct words words; /* FILE */
    const char *dir;
    bool strict;
};

static void handshake_parse(struct handshake_input *in, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"output", 'o', "DIR", "Where to write both files (default: the current directory)",
         .text = &in->dir},
        {"strict", 's', NULL, "Exit with status 1 if any fact is not stated", .given = &in->strict},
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
}

static int handshake_put_file(const char *dir, const char *name, const char *suffix,
                              struct mk_str content, json_t *files)
{
    char path[PATH_BYTES];

    if (snprintf(path, sizeof path, "%s/%s.%s", dir, name, suffix) >= (int)sizeof path)
        return complain(STATUS_USAGE, "%s: the path is too long; use a shorter one", dir);
    json_array_append_new(files, json_string(path));
    return save_file(path, mk_str_bytes(content), 0644);
}

/** A folder stands for the coalition that was written into it last, or else for its only name. */
static int handshake_put_entry(const char *dir, const struct coa_handshake *h)
{
    json_t *ours = json_loadb(h->json.p, h->json.n, 0, NULL), *there = NULL;
    struct mk_buf path = {0}, old = {0};
    int status = 0, rv;

    mk_buf_printf(&path, "%s/" COA_HANDSHAKE_ENTRY, dir);
    rv = read_file(mk_buf_text(&path), &old, NULL);
    if (rv == 0)
        there = json_loadb((const char *)old.p, old.n, 0, NULL);
    if (rv == MK_ENOTFOUND || (strcmp(text_at(there, "format"), text_at(ours, "format")) == 0 &&
                               (strcmp(text_at(ours, "kind"), "coalition") == 0 ||
                                (strcmp(text_at(there, "kind"), text_at(ours, "kind")) == 0 &&
                                 strcmp(text_at(there, "name"), text_at(ours, "name")) == 0))))
        status = save_file(mk_buf_text(&path), mk_str_bytes(h->json), 0644);
    json_decref(ours);
    json_decref(there);
    mk_buf_done(&path);
    mk_buf_done(&old);
    return status;
}

static int handshake_write_both(const struct handshake_input *in, const struct coa_handshake *h,
                                json_t *files)
{
    const char *dir = in->dir != NULL ? in->dir : ".";
    int status;

    if (mkdir_durably(dir, 0755) != 0 && errno != EEXIST)
        return complain(errno == ENOENT || errno == ENOTDIR ? STATUS_USAGE : STATUS_CHECK, "%s: %s",
                        dir, strerror(errno));
    status = handshake_put_file(dir, h->name.p, "html", h->page, files);
    if (status == 0)
        status = handshake_put_file(dir, h->name.p, "json", h->json, files);
    return status != 0 || in->dir == NULL ? status : handshake_put_entry(dir, h);
}

static void handshake_print_text(const json_t *files, const json_t *missing)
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
}

int cmd_handshake(int argc, char **argv)
{
    struct handshake_input in = {0};
    struct coa_handshake h;
    struct mk_fault fault = {{0}};
    const char *path;
    json_t *files, *missing;
    int status;

    handshake_parse(&in, argc, argv);
    path = target_file(in.words.v[0]);
    if (target_need_file(path) != 0)
        return STATUS_USAGE;
    if (coa_handshake_make(&h, path, disk_loader(), &fault) != 0)
        return complain(STATUS_USAGE, "%s", fault.text);
    print_warnings(&h.warnings);
    files = json_array();
    status = handshake_write_both(&in, &h, files);
    missing = json_array();
    for (size_t i = 0; i < h.n_missing; i++)
        json_array_append_new(missing, json_text(h.missing[i]));
    if (status == 0 && in.words.json)
        print_json_warned(json_pack("{s:O, s:O}", "files", files, "missing", missing));
    else if (status == 0)
        handshake_print_text(files, missing);
    if (status == 0 && in.strict && h.n_missing > 0)
        status = complain(STATUS_CHECK, "%s: %zu facts of the handshake are not stated, first %s",
                          in.words.v[0], h.n_missing, h.missing[0].p);
    json_decref(files);
    json_decref(missing);
    coa_handshake_done(&h);
    return status;
}
