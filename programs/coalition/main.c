/* main.c - the program `coalition`: one binary, one file a command. */
#include "init.h"
#include "program.h"
#include "service_commands.h"
#include "terminal.h"

#include <mosaik/node.h>
#include <mosaik/version.h>

#include <stdio.h>
#include <string.h>

static const struct command commands[] = {
    {"id", "print the id of each text", cmd_id},
    {"derive", "derive an id along a path", cmd_derive},
    {"stable-id", "print the stable id of a name", cmd_stable_id},
    {"freeze", "print every id of a coalition file", cmd_freeze},
    {"organism", "print the ids of an organism file", cmd_organism},
    {"compose", "write a file from the files of its members", cmd_compose},
    {"verify", "compare a file with what was published", cmd_verify},
    {"diff", "compare two coalition files, and plan the rotation", cmd_diff},
    {"rotate", "take a running coalition or organism to a new file", cmd_rotate},
    {"key", "create a peer key, or print its peer id", cmd_key},
    {"deploy", "sign a Deployment, which says where a component runs", cmd_deploy},
    {"tickets", "issue, revoke or print tickets", cmd_tickets},
    {"up", "run every committee of a file on this machine", cmd_up},
    {"node", "run one node in the foreground", cmd_node},
    {"host", "prepare this machine: its key and its node file", cmd_host},
    {"page", "print a link that signs in to a node's page", cmd_page},
    {"status", "print the status of committees and nodes", cmd_status},
    {"doctor", "find out why a directory does not work, and what to do", cmd_doctor},
    {"committee", "show a committee's health; change its leader or roster", cmd_committee},
    {"conflicts", "fetch the evidence of two histories, or set it aside", cmd_conflicts},
    {"handover", "pass a component to another operator's key", cmd_handover},
    {"retire", "end a component's deployment for good", cmd_retire},
    {"bind", "bind as an integrator, and print what was admitted", cmd_bind},
    {"stream", "follow or publish a stream", cmd_stream},
    {"put", "set keys of a map", cmd_put},
    {"get", "print a key of a map, or all of them", cmd_get},
    {"del", "remove keys of a map", cmd_del},
    {"map", "read a map with proofs; follow it", cmd_map},
    {"collection", "read, follow, write a collection of any shape", cmd_collection},
    {"handshake", "write a page and a JSON file for integrators", cmd_handshake},
    {"watch", "tell an integrator what changed, and what to do", cmd_watch},
    {"backup", "copy a node's data and files, also while it runs", cmd_backup},
    {"restore", "bring a node back from a backup", cmd_restore},
    {"replay", "recompute a component from its log", cmd_replay},
    {"check", "verify quotes, tokens, proofs and histories offline", cmd_check},
    {"image", "build, measure and verify the image of a TDX guest", cmd_image},
    {"emulator", "create a TDX emulator, for development", cmd_emulator},
    {"services", "describe the services of this build", cmd_services},
    {"new", "create a service of your own", cmd_new},
};

static void main_print_help(void)
{
    static char whole[8 * BUFSIZ];

    /* stdio forgets why a write failed, unless that write is the final flush. */
    setvbuf(stdout, whole, _IOFBF, sizeof whole);
    printf("Usage: coalition COMMAND [ARGUMENT...]\n"
           "Coordination of agents without a central authority.\n\nCommands:\n");
    for (size_t i = 0; i < MK_COUNT(commands); i++)
        printf("  %-12s %s\n", commands[i].name, commands[i].summary);
    printf("\nCommands of services:\n");
    service_commands_list("", 22);
    printf("\nSee `coalition COMMAND --help`. Exit status: 0 done, 1 a check failed or the\nitem "
           "was not found, 2 wrong usage or a bad file, 3 not reachable in time.\n");
}

static int main_run(const struct command *c, int argc, char **argv)
{
    char name[64];
    int status;

    snprintf(name, sizeof name, "coalition %s", c->name);
    argv[0] = name;
    status = c->run(argc, argv);
    flush_output();
    return status;
}

/* `help COMMAND` is `COMMAND --help`, and `ls` is `list`. */
static void main_aliases(int argc, char **argv)
{
    static const char *const listers[] = {"atlas",     "map",     "collection", "committee",
                                          "chronicle", "compute", "tickets"};
    static char help[] = "--help", list[] = "list";

    if (argc > 2 && strcmp(argv[1], "help") == 0) {
        memmove(argv + 1, argv + 2, (size_t)(argc - 2) * sizeof *argv);
        argv[argc - 1] = help;
    }
    for (size_t i = 0; argc > 2 && i < MK_COUNT(listers); i++)
        if (strcmp(argv[1], listers[i]) == 0 && strcmp(argv[2], "ls") == 0)
            argv[2] = list;
}

static int main_unknown(const char *word)
{
    static const char *const verbs[] = {"txn", "lease", "lock"};

    for (size_t i = 0; i < MK_COUNT(verbs); i++)
        if (strcmp(word, verbs[i]) == 0)
            return complain(STATUS_USAGE,
                            "coalition: no command \"%s\"; did you mean `coalition collection %s`?",
                            word, word);
    return complain(STATUS_USAGE, "coalition: no command \"%s\"; `coalition --help` lists them",
                    word);
}

int main(int argc, char **argv)
{
    char build[MK_BUILD_ID_TEXT];
    unsigned matched;

    terminal_filter();
    if (argc < 2)
        return complain(STATUS_USAGE,
                        "coalition: a command is missing; `coalition --help` lists them");
    init_if_first();
    main_aliases(argc, argv);
    matched = service_commands_match(argc - 1, argv + 1);
    if (strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-h") == 0 ||
        strcmp(argv[1], "help") == 0) {
        main_print_help();
        flush_output();
        return STATUS_DONE;
    }
    if (strcmp(argv[1], "--version") == 0 || strcmp(argv[1], "-v") == 0 ||
        strcmp(argv[1], "version") == 0) {
        printf("coalition %s (build %s)\n", MK_RELEASE, mk_build_id(build));
        flush_output();
        return STATUS_DONE;
    }
    for (size_t i = 0; i < MK_COUNT(commands); i++) {
        /* A service may add a verb to one of ours, such as `check`. */
        if (matched < 2 && strcmp(argv[1], commands[i].name) == 0)
            return main_run(&commands[i], argc - 1, argv + 1);
    }
    if (matched > 0)
        return service_commands_run(argc - 1, argv + 1);
    return main_unknown(argv[1]);
}
