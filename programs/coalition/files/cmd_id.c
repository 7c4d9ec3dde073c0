/* cmd_id.c - `coalition id`, `derive`, `stable-id`: ids out of texts. */
#include "program.h"

#include <coalition/identity.h>

#include <stdio.h>
#include <string.h>
#include <strings.h>

int cmd_id(int argc, char **argv)
{
    const struct syntax syntax = {
        .usage = "TEXT...",
        .json = JSON_ONE,
        .least = 1,
        .most = WORDS_ANY,
    };
    struct words in;
    json_t *ids = json_array();

    parse_command(&in, &syntax, argc, argv);
    for (unsigned i = 0; i < in.n; i++) {
        struct mk_id id = mk_id_of_text(mk_str_of(in.v[i]));

        json_array_append_new(ids, json_id(&id));
        if (!in.json)
            puts(MK_HEX(&id));
    }
    if (in.json)
        print_json(json_pack("{s:O}", "ids", ids));
    json_decref(ids);
    return STATUS_DONE;
}

int cmd_derive(int argc, char **argv)
{
    const struct syntax syntax = {
        .usage = "ID SEGMENT...",
        .json = JSON_ONE,
        .least = 2,
        .most = WORDS_ANY,
    };
    struct words in;
    struct mk_id id;
    bool hashed;

    parse_command(&in, &syntax, argc, argv);
    id = id_of_word("ID", in.v[0], &hashed);
    for (unsigned i = 1; i < in.n; i++)
        id = mk_derive(&id, mk_str_of(in.v[i]));
    if (in.json)
        print_json(json_pack("{s:o, s:o}", "id", json_id(&id), "hashed",
                             hashed ? json_string(in.v[0]) : json_null()));
    else
        puts(MK_HEX(&id));
    return STATUS_DONE;
}

int cmd_stable_id(int argc, char **argv)
{
    const char *network_word = NULL;
    const struct cli_option options[] = {
        {"network", 'n', "ID",
         "The network: 64 hex digits, or a text that is hashed (default: mosaik.universe)",
         .text = &network_word},
        {0},
    };
    const struct syntax syntax = {
        .usage = "NAME",
        .options = options,
        .json = JSON_ONE,
        .least = 1,
        .most = 1,
    };
    struct words in;
    struct mk_id network = MK_UNIVERSE, id;
    struct mk_member_id member;
    struct mk_fault fault;
    struct mk_str name;
    bool hashed = false;

    parse_command(&in, &syntax, argc, argv);
    name = mk_str_of(in.v[0]);
    if (coa_name_check(name, &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "NAME: %s; see `coalition stable-id --help`",
                             fault.text);
    if (network_word != NULL)
        network = id_of_word("--network", network_word, &hashed);
    id = coa_stable_id(name, &network);
    member = mk_member_id_of(&id);
    if (in.json) {
        print_json(json_pack("{s:o, s:o, s:o, s:o}", "stable_id", json_id(&id), "member_id",
                             json_id(&member), "network", json_id(&network), "hashed",
                             hashed ? json_string(network_word) : json_null()));
    } else {
        puts(MK_HEX(&id));
        puts(MK_HEX(&member));
    }
    return STATUS_DONE;
}
