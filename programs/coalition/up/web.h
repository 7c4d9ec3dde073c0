/* web.h - the web server of `coalition up --web` (docs/how-to/web-page.md).
 *
 * It serves only files. A page talks to the members itself, so the server holds no key and cannot
 * act for a visitor.
 *
 *   web.c       the routes, and finding the client's WebAssembly module
 *   web_site.c  which files of --site may be served
 *   page/       the explorer: the page that shows any organism */
#ifndef PROGRAMS_WEB_H
#define PROGRAMS_WEB_H

#include <mosaik/bytes.h>

#include <limits.h>

#define WEB_PORT 8400u /* fixed, because a browser keeps a visitor's key for one origin */

struct up;
struct web;

/** Listens, sets u->web, and adds its origins to u->in. Returns an exit status. */
int web_open(struct up *u);
/** Prints its URLs. */
void web_announce(struct web *w);
/** Answers requests, and waits at most that long for one. */
void web_turn(struct web *w, uint32_t wait_ms);
/** NULL is fine. */
void web_close(struct web *w);

/** The media type for a file's extension; NULL: web pages do not use such files. */
const char *web_media_type(const char *path);
/** Appends a regular file of at most 64 MiB. False: it is not one, or cannot be read. */
[[nodiscard]] bool web_read(struct mk_buf *out, const char *path);
/** The real path of the folder of --site. Returns an exit status. */
int web_site_root(char out[PATH_MAX], const char *folder);
/** Appends the file at path, which is decoded and begins with a slash. Returns the HTTP status:
 * 200; 302 if it is a folder; else 403 or 404, with the reason in out. */
unsigned web_site_read(struct mk_buf *out, const char *root, const char *path);

#endif
