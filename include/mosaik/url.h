/* url.h - checks a URL of a file or a command line at the start, by the HTTP client's own parser.
 */
#ifndef MOSAIK_URL_H
#define MOSAIK_URL_H

#include <mosaik/bytes.h>
#include <mosaik/error.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Why mk_http_send() would refuse the URL, as a static text; NULL if it would not. */
const char *mk_url_refusal(struct mk_str url);
/** For the check of a file's form. MK_EMALFORMED with "KEY: the reason (in `KEY`)", whose beginning
 * the file's reader turns into a position. It never quotes the URL, which may hold credentials. */
MK_NODISCARD int mk_url_check(struct mk_str url, const char *key, struct mk_fault *reterr);
/** The same for a list, whose paths are "KEY.0" and so on. */
MK_NODISCARD int mk_urls_check(const struct mk_str *urls, size_t n, const char *key,
                               struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_URL_H */
