/* load.c - loads libmosaik_ffi as Python does, and runs the program that is inside it.
 *
 *     load LIBRARY ARGUMENT... */
#include <dlfcn.h>
#include <stdio.h>

int main(int argc, char **argv)
{
    void *library = argc > 1 ? dlopen(argv[1], RTLD_NOW) : NULL;
    int (*entry)(int, char **, const void *, const void *) =
        library != NULL ? dlsym(library, "mkf_main") : NULL;

    if (entry != NULL)
        return entry(argc - 1, argv + 1, NULL, NULL);
    fprintf(stderr, "load: %s\n", argc > 1 ? dlerror() : "name the library");
    return 1;
}
