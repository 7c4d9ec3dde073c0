/* cmd_image.c - `coalition image WHAT ...`: the table of its commands. */
#include "commands.h"

#include <stdio.h>
#include <string.h>

static const struct command commands[] = {
    {"build", "build an image from a recipe", image_build},
    {"measure", "print an image's registers, and the clause that admits it", image_measure},
    {"verify", "build an image again, and name what differs", image_verify},
    {"kernel", "download Debian's newest kernel for images", image_kernel},
    {"boot", "run an image in QEMU, with TDX or emulated", image_boot},
    {"check", "in a guest: compare its quote with the computed registers", image_check},
};

static void image_print_help(void)
{
    printf("Usage: coalition image WHAT [ARGUMENT...]\nWork with the image of a TDX guest.\n\n"
           "WHAT is one of:\n");
    for (size_t i = 0; i < MK_COUNT(commands); i++)
        printf("  %-12s %s\n", commands[i].name, commands[i].summary);
    printf("\nSee `coalition image WHAT --help`.\n");
}

int cmd_image(int argc, char **argv)
{
    char name[64];

    if (argc < 2)
        return complain(
            STATUS_USAGE,
            "coalition image: a command is missing; `coalition image --help` lists them");
    if (strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-h") == 0) {
        image_print_help();
        return STATUS_DONE;
    }
    for (size_t i = 0; i < MK_COUNT(commands); i++) {
        if (strcmp(argv[1], commands[i].name) != 0)
            continue;
        snprintf(name, sizeof name, "coalition image %s", commands[i].name);
        argv[1] = name;
        return commands[i].run(argc - 1, argv + 1);
    }
    return complain(STATUS_USAGE,
                    "coalition image: no command \"%s\"; `coalition image --help` lists them",
                    argv[1]);
}
