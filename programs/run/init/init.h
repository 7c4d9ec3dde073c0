/* init.h - process 1 of a guest: `coalition-run`, when the kernel starts it as /init
 * (docs/how-to/guests.md).
 *
 * Everything that decides what runs is in the initrd or on the command line, and so in rtmr2.
 * Functions return 0, or an error with `run_fault`. */
#ifndef RUN_INIT_H
#define RUN_INIT_H

#include "../run.h"
#include "guest/guest.h"

#define INIT_PATH "/init"
#define INIT_INERT (MS_NOSUID | MS_NODEV | MS_NOEXEC)

/* init.c */
_Noreturn void init_main(void);

/* system.c */
int system_mount(const char *type, const char *at, unsigned long flags, const char *options);
/** Mounts the kernel's file systems, and makes the serial line the standard output. */
int system_start(int *ret_console);
/** Loads the modules, and brings up the network. */
int system_configure(void);

/* input.c */
struct input {
    bool has_emulator;
    struct guest_emulator emulator;
};
/** Copies the input disk into memory. It fails unless the workload is the measured one. */
[[nodiscard]] int input_read(struct input *ret);

/* quotes.c */
/** Makes MK_TSM_DIR give quotes: the processor's in a TD, else the emulator's if there is one. */
int quotes_start(const struct input *in);

#endif
