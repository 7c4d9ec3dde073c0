/* host_origins.c - `coalition host origins NODE [URL...]`, and origins.h. */
#include "host.h"
#include "origins.h"
#include "target.h"

#include "toml_out.h"

#include <stdio.h>

void origins_add(struct origin_words *io, const char *url)
{
    struct mk_str origin = mk_str_of(url);

    if (origin.n > 0 && url[origin.n - 1] == '/')
        origin.n--;
    if (!coa_origin_is_valid(origin))
        wrong_usage("\"%s\" is not an origin; " MK_ORIGIN_RULE, url);
    if (io->n == ORIGIN_WORDS_MAX)
        wrong_usage("give at most %u origins; a node file can list more", ORIGIN_WORDS_MAX);
    io->v[io->n++] = origin;
}

void origins_take(const struct cli_option *o, const char *value)
{
    origins_add(o->to, value);
}

struct mk_origins origins_load(const char *config, const struct origin_words *words,
                               struct mk_arena *a)
{
    struct mk_origins old = {0};
    struct mk_bytes text;
    struct mk_str *v;
    size_t n = 0;

    if (load_kept(a, config, &text, NULL) == 0)
        old = coa_origins_read(text, a);
    v = mk_arena_take(a, (old.n + words->n + 1) * sizeof *v);
    for (size_t i = 0; i < old.n + words->n; i++) {
        const struct mk_str origin = i < old.n ? old.v[i] : words->v[i - old.n];

        if (!mk_origins_have((struct mk_origins){v, n}, origin))
            v[n++] = origin;
    }
    return (struct mk_origins){v, n};
}

int origins_put(struct mk_buf *io, struct mk_origins all)
{
    struct mk_buf value = {0};
    int status;

    mk_buf_put_str(&value, "[");
    for (size_t i = 0; i < all.n; i++)
        coa_toml_put(&value, "%s\"%.*s\"", i > 0 ? ", " : "", (int)all.v[i].n, all.v[i].p);
    mk_buf_put_str(&value, "]");
    status = host_set_key(io, "origins", mk_buf_text(&value));
    mk_buf_done(&value);
    return status;
}

static int origins_remove(struct mk_origins *io, struct mk_origins gone, struct mk_arena *a)
{
    struct mk_str *v = mk_arena_take(a, (io->n + 1) * sizeof *v);
    size_t n = 0;

    for (size_t i = 0; i < gone.n; i++)
        if (!mk_origins_have(*io, gone.v[i]))
            return complain(STATUS_CHECK,
                            "the node does not list %.*s; `coalition host origins NODE` shows its "
                            "origins",
                            (int)gone.v[i].n, gone.v[i].p);
    for (size_t i = 0; i < io->n; i++)
        if (!mk_origins_have(gone, io->v[i]))
            v[n++] = io->v[i];
    *io = (struct mk_origins){v, n};
    return 0;
}

static int origins_save(const char *config, struct mk_origins all, struct mk_arena *a)
{
    struct mk_fault why = {{0}};
    struct mk_buf text = {0};
    int status = complain_of(read_file(config, &text, &why), &why);
    const struct mk_bytes old = mk_arena_bytes(a, mk_buf_bytes(&text));

    if (status == 0)
        status = origins_put(&text, all);
    if (status == 0 && !mk_bytes_eq(old, mk_buf_bytes(&text)))
        status = host_replace_file(config, mk_buf_bytes(&text));
    mk_buf_done(&text);
    return status;
}

static void origins_print(struct mk_origins all, bool json)
{
    json_t *rows = json_array();

    for (size_t i = 0; i < all.n; i++) {
        json_array_append_new(rows, json_stringn(all.v[i].p, all.v[i].n));
        if (!json)
            printf("%.*s\n", (int)all.v[i].n, all.v[i].p);
    }
    if (json)
        print_json(json_pack("{s:O}", "origins", rows));
    else if (all.n == 0)
        complain(STATUS_DONE, "the node file allows no web page to connect");
    json_decref(rows);
}

int cmd_host_origins(int argc, char **argv)
{
    bool removes = false;
    const struct cli_option options[] = {
        {"remove", 0, NULL, "Remove these origins instead of adding them", .given = &removes}, {0}};
    const struct syntax syntax = {.usage = "NODE [URL...]",
                                  .options = options,
                                  .json = JSON_ONE,
                                  .least = 1,
                                  .most = 1 + ORIGIN_WORDS_MAX};
    struct origin_words added = {.n = 0}, gone = {.n = 0};
    struct mk_fault why = {{0}};
    struct coa_node_file file;
    struct mk_arena a = {0};
    struct mk_origins all;
    struct words w;
    const char *config;
    int status;

    parse_command(&w, &syntax, argc, argv);
    if (removes && w.n == 1)
        wrong_usage("--remove needs the origins to remove");
    for (unsigned i = 1; i < w.n; i++)
        origins_add(removes ? &gone : &added, w.v[i]);
    config = file_in_folder(w.v[0], HOST_CONFIG);
    if (target_kind_of(config) != TARGET_FILE)
        return target_refuse(w.v[0], "a node file");
    if (load_node(&file, config, &why) != 0)
        return complain_from(STATUS_USAGE, &why, "%s", why.text);
    coa_node_file_done(&file);
    all = origins_load(config, &added, &a);
    status = origins_remove(&all, (struct mk_origins){gone.v, gone.n}, &a);
    if (status == 0 && w.n > 1)
        status = origins_save(config, all, &a);
    if (status == 0)
        origins_print(all, w.json);
    mk_arena_done(&a);
    return status;
}
