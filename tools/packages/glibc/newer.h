/* newer.h - what we use of the C library and of Linux that glibc 2.17 does not declare.
 *
 * The portable wheel's build includes this before every C file, and links newer.c. */
#ifndef MK_GLIBC_NEWER_H
#define MK_GLIBC_NEWER_H
#ifndef __ASSEMBLER__

/* Its <fts.h> refuses this macro, without which offsets on x86-64 have 64 bits too. */
#undef _FILE_OFFSET_BITS

#define MFD_CLOEXEC 1
#define RENAME_NOREPLACE 1
#define SO_BINDTOIFINDEX 62
#define TCP_NOTSENT_LOWAT 25

void explicit_bzero(void *p, __SIZE_TYPE__ n);
int gettid(void);
int memfd_create(const char *name, unsigned flags);
int renameat2(int from_base, const char *from, int to_base, const char *to, unsigned flags);

#endif
#endif
