/* assert.h - checks for our own mistakes, never for a stranger's bytes. They are on in releases. */
#ifndef INTERNAL_ASSERT_H
#define INTERNAL_ASSERT_H

/** Reports the failed condition with its place, and aborts. */
void mk_assert_failed(const char *what, const char *file, int line) __attribute__((noreturn));

#define MK_ASSERT(cond) ((cond) ? (void)0 : mk_assert_failed(#cond, __FILE__, __LINE__))
/** Makes a call that returns 0 or an error, where only a mistake of ours could make it fail. */
#define MK_MUST(call) ((call) == 0 ? (void)0 : mk_assert_failed(#call, __FILE__, __LINE__))

#endif
