/* entry.c - the module's exports, and how they find the organism through the author's main(). */
#include "guest.h"

#include <coalition/main.h>

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

struct entry_service {
    struct coa_service service;
    const struct coa_organism *organism;
};

/* What the host has asked for. */
static struct {
    bool describe, done;
    uint32_t kind, index;
} entry_call;

/* The linker makes the first. The compiler gives main() one of the other two names. */
void entry_run_constructors(void) __asm__("__wasm_call_ctors");
int entry_main_with_arguments(int argc, char **argv) __asm__("__main_argc_argv");
int entry_main(void) __asm__("__main_void");

__attribute__((weak)) int entry_main(void)
{
    static char name[] = "coalition", *argv[] = {name, NULL};

    return entry_main_with_arguments(1, argv);
}

__attribute__((weak)) const char *coa_guest_wanted_type(void)
{
    return NULL;
}

void coa_guest_abort(const char *fmt, ...)
{
    char why[MK_FAULT_MAX];
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(why, sizeof why, fmt, ap);
    va_end(ap);
    coa_fail(NULL, why);
    __builtin_trap();
}

/* Its address marks the services that coa_organism_define() made. */
static int entry_no_machine(struct mk_machine **ret, const struct coa_start *s,
                            struct mk_fault *reterr)
{
    (void)ret;
    (void)s;
    return mk_fault(reterr, MK_ENOTSUP, "a module's host runs its state machine");
}

/* The definition is checked once, when the module is built. */
int coa_organism_define(const struct coa_service **ret, const struct coa_organism *o,
                        struct mk_fault *reterr)
{
    struct entry_service *s = mk_alloc(sizeof *s);

    (void)reterr;
    s->service.type = o->type;
    s->service.about = o->about;
    s->service.machine = entry_no_machine;
    s->organism = o;
    *ret = &s->service;
    return 0;
}

void coa_organism_undefine(const struct coa_service *s)
{
    mk_free((void *)s);
}

static const struct coa_organism *entry_choose(const struct coa_service *const *services)
{
    const char *wanted = coa_guest_wanted_type();
    const struct coa_organism *chosen = NULL;

    for (; services != NULL && *services != NULL; services++) {
        const struct coa_service *s = *services;

        if (s->machine != entry_no_machine || (wanted != NULL && strcmp(s->type, wanted) != 0))
            continue;
        if (chosen != NULL)
            coa_guest_abort("the source defines both %s and %s, but a module holds one organism; "
                            "choose it with --type",
                            chosen->type, s->type);
        chosen = mk_container_of(s, struct entry_service, service)->organism;
    }
    if (chosen == NULL && wanted != NULL)
        coa_guest_abort("main() gives coa_main() no organism of the type %s; correct --type",
                        wanted);
    if (chosen == NULL)
        coa_guest_abort("main() gives coa_main() no service that coa_organism_define() made");
    return chosen;
}

int coa_main(int argc, char **argv, const struct coa_service *const *services,
             const char *const *command)
{
    const struct coa_organism *o = entry_choose(services);

    (void)argc;
    (void)argv;
    (void)command;
    if (entry_call.describe)
        coa_guest_describe(o);
    else
        coa_guest_run(o, entry_call.kind, entry_call.index);
    entry_call.done = true;
    return 0;
}

static void entry_start(void)
{
    coa_guest_mark_null();
    (void)setvbuf(stdout, NULL, _IONBF, 0); /* nothing would flush it */
    entry_run_constructors();
    entry_main();
    coa_guest_check_null();
    if (!entry_call.done)
        coa_guest_abort("main() returned without calling coa_main()");
}

void coa_guest_export_describe(void) __attribute__((export_name("describe")));
void coa_guest_export_describe(void)
{
    entry_call.describe = true;
    entry_start();
}

void coa_guest_export_rule(uint32_t kind, uint32_t index) __attribute__((export_name("rule")));
void coa_guest_export_rule(uint32_t kind, uint32_t index)
{
    entry_call.kind = kind;
    entry_call.index = index;
    entry_start();
}
