/* neutral.h - reads an organism file without its service's code. */
#ifndef COALITION_NEUTRAL_H
#define COALITION_NEUTRAL_H

#include <coalition/service.h>
#include <internal/calls.h>
#include <internal/json.h>

#define COA_NEUTRAL_PREFIX "# neutral-" /* begins each comment that a program reads */

/** What coa_organism_file.published points to. */
struct neutral {
    struct coa_service service;
    struct coa_calls calls;
};

/** Sets f->published and the content's bytes from the neutral form in the file's text; they are
 * lent from f->arena. `foreign`: this build lacks its type, so its values may have gained fields
 * since. MK_ENOTFOUND: it has none. MK_EMALFORMED with the reason. */
int coa_neutral_take(struct coa_organism_file *f, bool foreign, struct mk_fault *reterr);

/* A service whose ids depend on its code has no neutral form. In a handshake its file gets a line
 * with its id and content's bytes, from which a build without that service computes the pins. */

/** Appends that line if f needs one, and the text then has fewer than `most` bytes. */
void coa_neutral_put_content(struct mk_buf *io_text, const struct coa_organism_file *f,
                             size_t most);
/** Sets the content's bytes from it. MK_ENOTFOUND: there is none, or it is damaged. */
int coa_neutral_take_content(struct coa_organism_file *f);
/** The organism id that it states, which only a pin can confirm; zero without one. */
struct mk_id coa_neutral_organism_id(const struct coa_organism_file *f);
/** coa_organism_file_read() with that line. Of the result's ids, only the stable id and the content
 * hash are right, so it must not be bound. */
[[nodiscard]] int coa_organism_file_read_for_pins(struct coa_organism_file *ret, const char *name,
                                                  struct mk_bytes bytes, struct coa_loader *loader,
                                                  struct mk_fault *reterr);

/** Sets f->published to the layouts of a service, which is borrowed, but not to its code. */
void coa_neutral_lend(struct coa_organism_file *f, const struct coa_service *s);

/** A hash of all in the file's text that says which calls it has: [content] and the neutral form,
 * without descriptions. It is the same in every build, whether or not that has the service. */
struct mk_id coa_neutral_digest(const struct coa_organism_file *f);

/** The JSON of the line with the calls' defaults, lent from f; p NULL: it has none. */
struct mk_str coa_neutral_defaults(const struct coa_organism_file *f);
/** From now on the file's published calls refuse to send a default. */
void coa_neutral_unpin_defaults(const struct coa_organism_file *f);

/** The surface's layout with its additions, as it is published; given. NULL: it has none. */
json_t *coa_neutral_grown(const struct coa_surface *s);

#endif
