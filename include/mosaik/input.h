/* input.h - lines of text from outside: standard input or another descriptor, a
 * file that grows, the output of a command. A feed's driver reads its source this way.
 *
 * Everything belongs to the loop's thread; callbacks come from the loop, never from
 * inside a call. */
#ifndef MOSAIK_INPUT_H
#define MOSAIK_INPUT_H

#include <mosaik/bytes.h>
#include <mosaik/error.h>
#include <mosaik/id.h>

#ifdef __cplusplus
extern "C" {
#endif

struct mk_env;
struct mk_input;

enum mk_input_kind {
    MK_INPUT_FD,      /* fd: read until its end; stays open when the input is closed */
    MK_INPUT_FILE,    /* path: read, then followed as it grows; begun anew when it is
                       * truncated, rewritten or replaced. It never ends by itself. */
    MK_INPUT_COMMAND, /* command: run by /bin/sh -c; its standard output is read, its
                       * standard input is empty; killed when the input is closed */
};

/** A place in a file, just past a line. It has no padding, and may be stored as it is. */
struct mk_input_position {
    uint64_t offset;
    uint64_t length;     /* of that line, with its end */
    struct mk_id digest; /* of those bytes */
};

struct mk_input_spec {
    enum mk_input_kind kind;
    int fd;
    const char *path; /* as the user wrote it, not below the env's directory */
    const char *command;
    size_t line_max; /* bytes; 0 means MK_INPUT_LINE_MAX */
    /** A file is read from here if it still has that line there, and otherwise from its start. */
    struct mk_input_position from;
    /** Called once when a file has ended within a line for a second or two. That line waits for its
     * newline, since its writer may not be done. May be NULL. */
    void (*unfinished)(struct mk_input *in);
};

#define MK_INPUT_LINE_MAX 65536u

/** Caller-allocated; it must stay in place until mk_input_close(). */
struct mk_input {
    /** A line without its end, lent for the call. status is 0, or MK_ELIMIT when the
     * line was longer than line_max: then line is its beginning, the rest is dropped. */
    void (*line)(struct mk_input *in, struct mk_str line, int status);
    /** No line follows: 0 when all was read (and the command, if any, ended with 0),
     * else MK_EIO. The owner still calls mk_input_close(). */
    void (*end)(struct mk_input *in, int status);
    struct mk_env *env; /* private from here on */
    void *impl;
};

/** Opens the input and begins to read.
 *
 *  in    borrowed until closed; line and end are set by the caller.
 *  spec  copied.
 *
 * 0; MK_ENOTFOUND or MK_EIO with the reason in reterr (may be NULL): no callback. */
int mk_input_open(struct mk_env *e, struct mk_input *in, const struct mk_input_spec *spec,
                  struct mk_fault *reterr);
/** While paused no line is delivered and, past one buffer, nothing is read: the writer
 * at the other end waits. May be called from inside line(). */
void mk_input_pause(struct mk_input *in, bool paused);
/** From inside line(): the place after that line. All zero unless the input is a real file. */
struct mk_input_position mk_input_tell(const struct mk_input *in);
/** No callback follows. Safe on a zeroed or closed input. */
void mk_input_close(struct mk_input *in);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_INPUT_H */
