/* host_init.c - `coalition host init`: a node's directory, its key and its contact. */
#include "host.h"
#include "host_relays.h"

#include <internal/contacts.h>
#include <internal/reach.h>
#include <mosaik/gitignore.h>
#include <mosaik/text.h>

#include <errno.h>
#include <stdio.h>
#include <string.h>

const char *host_address(struct mk_arena *arena, const char *typed)
{
    const char *colon = strrchr(typed, ':');
    const bool has_port = colon != NULL && strchr(colon, ']') == NULL;

    return has_port ? typed : mk_arena_printf(arena, "%s:" HOST_PEER_PORT, typed);
}

/* Checked before anything is created, with any valid peer in the place of the new one. */
static int host_check_contact(struct mk_arena *arena, const char *name, const char *address)
{
    struct mk_fault fault = {{0}};
    struct coa_contact contact;
    struct mk_key any;
    const char *text;

    draw_key(&any);
    text = mk_arena_printf(arena, "%s@%s", MK_HEX(&any.peer), host_address(arena, address));
    mk_key_done(&any);
    if (name != NULL && coa_host_name_check(mk_str_of(name), &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "--name %s: %s", name, fault.text);
    if (coa_contact_parse(&contact, mk_str_of(text), &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "%s: %s", address, fault.text);
    return 0;
}

/* The default directory must belong to the service's user, so only its package creates it. */
int host_create_directory(const char *dir)
{
    if (path_exists(dir) || strcmp(dir, HOST_DIR) == 0)
        return 0;
    if (mkdir_durably(dir, 0700) != 0 || !mk_gitignore_new_directory(dir))
        return complain(STATUS_USAGE, "cannot create %s: %s", dir, strerror(errno));
    return 0;
}

static void host_print_contact(const char *contact, const struct mk_peer *peer,
                               struct coa_contacts relays, bool json)
{
    json_t *via = relays.n > 0 ? json_array() : NULL;

    if (!json)
        puts(contact);
    for (size_t i = 0; i < relays.n; i++) {
        json_array_append_new(via, json_text(relays.v[i].address));
        if (!json)
            printf(COA_VIA_LINE "%s\n", relays.v[i].address.p);
    }
    if (json)
        print_json(
            json_pack("{s:s, s:s, s:O*}", "peer", MK_HEX(peer), "contact", contact, "via", via));
    json_decref(via);
    host_relays_advise(relays, "the coalition's file or handshake, or with this contact");
}

int cmd_host_init(int argc, char **argv)
{
    const char *dir = HOST_DIR, *key = NULL, *name = NULL, *at;
    struct relay_words via = {0};
    bool found = false, is_new;
    const struct cli_option options[] = {
        HOST_OPTION_DIR(&dir),
        {"name", 'n', "NAME", "What the other owners see this host as, such as north",
         .text = &name},
        HOST_OPTION_VIA(&via, "A relay through which the others reach this host"),
        HOST_OPTION_KEY(&key),
        {"join", 0, "C", .help = "Ignored"},
        {"role", 0, "ROLE", .help = "Ignored"},
        {"source", 0, "SOURCE", .help = "Ignored"},
        {"listen", 0, "HOST:PORT", .help = "Ignored"},
        {"http", 0, "PORT", .help = "Ignored"},
        {"force", .help = "Ignored"},
        {"found", .help = "Refused; give it to `configure`", .given = &found},
        {0},
    };
    const struct syntax syntax = {.usage = "HOST[:PORT]\n[HOST[:PORT]] --via RELAY",
                                  .options = options,
                                  .json = JSON_ONE,
                                  .most = 1};
    struct mk_arena arena = {0};
    struct coa_contacts relays;
    struct mk_peer peer;
    struct words w;
    int status;

    parse_command(&w, &syntax, argc, argv);
    if (found)
        wrong_usage("--found goes with `configure`");
    relays = host_relays_parse(&via, &arena);
    if (relays.n == 0)
        expect_words(&w, 1, 1, "HOST[:PORT]");
    at = w.n > 0 ? w.v[0] : MK_ADDRESS_RELAYED;
    is_new = key == NULL && !path_exists(host_path(&arena, dir, HOST_KEY));
    key = key != NULL ? host_absolute(&arena, key) : host_path(&arena, dir, HOST_KEY);
    status = host_check_contact(&arena, name, at);
    if (status == 0)
        status = host_create_directory(dir);
    if (status == 0)
        status = host_become_owner(dir);
    if (status == 0)
        status = host_load_peer(&peer, key, /* create= */ true);
    if (status == 0 && is_new)
        status = host_mark_new_key(dir);
    if (status == 0)
        status = save_file(
            host_path(&arena, dir, HOST_ADDRESS),
            mk_str_bytes(mk_str_of(mk_arena_printf(&arena, "%s\n", host_address(&arena, at)))),
            0644);
    if (status == 0)
        status = host_relays_save(dir, relays, &arena);
    if (status == 0)
        host_print_contact(mk_arena_printf(&arena, "%s%s%s@%s", name != NULL ? name : "",
                                           name != NULL ? "=" : "", MK_HEX(&peer),
                                           host_address(&arena, at)),
                           &peer, relays, w.json);
    mk_arena_done(&arena);
    return status;
}
