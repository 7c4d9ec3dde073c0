/* roots.h - root certificates for HTTPS besides the system's. It is not installed. */
#ifndef INTERNAL_ROOTS_H
#define INTERNAL_ROOTS_H

/** Part of the error for a server whose certificate does not verify. Callers look for it to give
 * advice, because only the text of that error survives a failed dial. */
#define MK_CERTIFICATE_REFUSED "certificate is refused"

/** Makes the whole process also trust the certificates in a PEM file. path is copied. The file is
 * read before the next connection, and before each later one until that succeeds. */
void mk_https_add_roots(const char *path);

#endif
