/* cmd_key.c - `coalition key new`, `coalition key show`: peer keys in files (keyfile.c). */
#include "program.h"
#include "target.h"

#include <stdio.h>
#include <string.h>

int cmd_key(int argc, char **argv)
{
    const struct syntax syntax = {
        .usage = "new FILE\nshow FILE",
        .json = JSON_ONE,
        .verbs = (const char *const[]){"new", "show", NULL},
        .least = 2,
        .most = 2,
    };
    struct words in = {0};
    struct mk_fault fault = {{0}};
    struct mk_key key;
    int rv;

    parse_command(&in, &syntax, argc, argv);
    rv = strcmp(in.v[0], "new") == 0 ? make_key(&key, in.v[1], &fault)
                                     : load_key(&key, target_key(in.v[1]), &fault);
    if (rv != 0)
        return complain_of(rv, &fault);
    if (in.json)
        print_json(json_pack("{s:o}", "peer", json_id(&key.peer)));
    else
        puts(MK_HEX(&key.peer));
    mk_key_done(&key);
    return STATUS_DONE;
}
