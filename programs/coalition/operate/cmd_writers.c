/* cmd_writers.c - `coalition writers`: shows or changes the writers of a listed organism. */
#include "access_request.h"

#include <stdio.h>

static void writers_print(const struct access_target *t)
{
    const struct mk_access_view *v = &t->view;

    for (size_t i = 0; i < v->writers.n; i++) {
        const struct mk_peer *peer = &v->writers.v[i];
        const struct coa_contact *host = coa_contacts_find(t->known, peer);

        printf("%s", MK_HEX(peer));
        if (v->present_operator.some && mk_peer_eq(peer, &v->present_operator.v))
            printf("  operator");
        if (host != NULL && host->name.n > 0)
            printf("  host %.*s", (int)host->name.n, host->name.p);
        putchar('\n');
    }
}

static void writers_print_json(const struct access_target *t)
{
    const struct mk_access_view *v = &t->view;
    json_t *all = json_array();

    for (size_t i = 0; i < v->writers.n; i++)
        json_array_append_new(all, json_id(&v->writers.v[i]));
    print_json(json_pack("{s:s, s:I, s:o?, s:o}", "component", t->name, "version",
                         (json_int_t)v->version, "operator",
                         v->present_operator.some ? json_id(&v->present_operator.v) : NULL,
                         "writers", all));
}

static int writers_show(const struct access_request *r)
{
    struct access_target t;
    int status = access_target_open(&t, r->path, r->component, r->key, r->timeout_ms);

    if (status == 0)
        status = access_target_need_listed(&t, r->path);
    if (status == 0 && r->json)
        writers_print_json(&t);
    else if (status == 0)
        writers_print(&t);
    access_target_close(&t);
    return status;
}

int cmd_writers(int argc, char **argv)
{
    const char *admit[MK_ACCESS_KEYS_MAX + 1], *exclude[MK_ACCESS_KEYS_MAX + 1];
    struct access_request r = {.admit = admit, .exclude = exclude};
    const struct cli_option options[] = {
        {"component", 'c', "NAME", "The organism (default: the only one)", .text = &r.component},
        {"admit", 0, "PEER", "Propose that this key or host may write; may be repeated",
         .text = admit, .count = &r.n_admit, .max = MK_ACCESS_KEYS_MAX},
        {"exclude", 0, "PEER", "Propose that it may no longer write; may be repeated",
         .text = exclude, .count = &r.n_exclude, .max = MK_ACCESS_KEYS_MAX},
        {"key", 'k', "FILE",
         "List or propose with the operator's key (default: your node proposes and agrees)",
         .text = &r.key},
        OPTIONS_ACCESS_REQUEST(&r),
        {0},
    };
    const struct syntax syntax = {.usage = "FILE",
                                  .options = options,
                                  .json = "Print one JSON object, or one per event of a change",
                                  .least = 1,
                                  .most = 1};
    struct words words;

    parse_command(&words, &syntax, argc, argv);
    r.path = words.v[0];
    r.json = words.json;
    if (r.n_admit + r.n_exclude > 0)
        return access_request_run(&r);
    if (r.withdraw || r.detach)
        wrong_usage("--withdraw and --detach go with --admit or --exclude");
    return writers_show(&r);
}
