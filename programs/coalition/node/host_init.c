/* host_init.c - `coalition host init`: a node's directory, its key and its contact. */
#include "host.h"

#include <mosaik/text.h>

#include <stdio.h>
#include <string.h>

const char *host_address(struct mk_arena *arena, const char *typed)
{
    const char *colon = strrchr(typed, ':');
    const bool has_port = colon != NULL && strchr(colon, ']') == NULL;

    return has_port ? typed : mk_arena_printf(arena, "%s:" HOST_PEER_PORT, typed);
}

static int host_print_contact(struct mk_arena *arena, const struct words *w,
                              const struct mk_peer *peer)
{
    const char *text = mk_arena_printf(arena, "%s@%s", MK_HEX(peer), host_address(arena, w->v[0]));
    struct mk_fault fault = {{0}};
    struct coa_contact contact;

    if (coa_contact_parse(&contact, mk_str_of(text), &fault) != 0)
        return complain(STATUS_USAGE, "%s: %s", w->v[0], fault.text);
    if (w->json)
        print_json(json_pack("{s:s, s:s}", "peer", MK_HEX(peer), "contact", text));
    else
        puts(text);
    return STATUS_DONE;
}

int cmd_host_init(int argc, char **argv)
{
    const char *dir = HOST_DIR, *key = NULL;
    bool found = false;
    const struct cli_option options[] = {
        HOST_OPTION_DIR(&dir),
        HOST_OPTION_KEY(&key),
        {"found", .given = &found, .hidden = true},
        HOST_OPTIONS_IGNORED,
        {0},
    };
    const struct syntax syntax = {
        .usage = "HOST[:PORT]", .options = options, .json = JSON_ONE, .least = 1, .most = 1};
    struct mk_arena arena = {0};
    struct mk_peer peer;
    struct words w;
    int status;

    parse_command(&w, &syntax, argc, argv);
    if (found)
        wrong_usage("--found goes with `configure`");
    key = key != NULL ? host_absolute(&arena, key) : host_path(&arena, dir, HOST_KEY);
    status = host_become_owner(dir);
    if (status == 0)
        status = host_load_peer(&peer, key, /* create= */ true);
    if (status == 0)
        status = host_print_contact(&arena, &w, &peer);
    mk_arena_done(&arena);
    return status;
}
