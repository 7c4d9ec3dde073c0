/* terminal.h - keeps other people's control characters off the user's terminal.
 *
 * Standard output and standard error are filtered as a whole, so that no command has to remember
 * it. Unsafe characters (mosaik/display.h) become JSON escapes, which leaves the value of JSON
 * output as it was. Pipes are filtered too, since most of them end on a terminal. */
#ifndef PROGRAMS_TERMINAL_H
#define PROGRAMS_TERMINAL_H

/** Replaces stdout and stderr. Call it once, before anything is printed. */
void terminal_filter(void);
/** For a command whose output is the stored bytes themselves: from here on they pass unchanged,
 * unless standard output is a terminal. */
void terminal_allow_raw(void);
/** Prints the text before the next standard output, if there is any before the next call. It is
 * borrowed until then, and may be NULL. */
void terminal_set_heading(const char *text);

#endif
