/* main.c - the program `coalition`, with the built-in services only. */
#include <coalition/main.h>

#include <stddef.h>

int main(int argc, char **argv)
{
    return coa_main(argc, argv, NULL, NULL);
}
