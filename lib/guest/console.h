/* console.h - what the bytes of a guest's serial line mean (guest.h), without I/O.
 *
 * What the firmware and the kernel print before process 1 is held back. The exit status is what the
 * guest says last: nothing vouches for it. */
#ifndef LIB_GUEST_CONSOLE_H
#define LIB_GUEST_CONSOLE_H

#include <mosaik/bytes.h>

#define GUEST_CONSOLE_LINE_MAX 65536u /* a longer line is shown in parts */
#define GUEST_CONSOLE_EARLY_MAX 4096u

/** All zero at first. */
struct guest_console {
    bool started, ended; /* process 1 has said so */
    uint8_t status;      /* once it has ended */
    struct mk_buf early; /* the last of what was held back */
    struct mk_buf line;  /* private */
};

/** Appends to out the lines that these bytes complete, and that are to be shown. */
void guest_console_feed(struct guest_console *c, struct mk_buf *out, struct mk_bytes bytes);
/** Nothing more comes: the same for a last line without its end. */
void guest_console_finish(struct guest_console *c, struct mk_buf *out);
void guest_console_done(struct guest_console *c);

#endif
