/* image_int.h - the format that image.c writes, and that filling.c and restore.c read. */
#ifndef STATE_IMAGE_INT_H
#define STATE_IMAGE_INT_H

#include "state/image.h"
#include "state/state_int.h"

#include <mosaik/blocks.h>

/* The form of protocol 1; the one that says first which protocol its group works at; and the same
 * with a version for each key. */
#define IMAGE_MAGIC "mosaik.state.v3\n"
#define IMAGE_MAGIC_LEVEL "mosaik.state.v4\n"
#define IMAGE_MAGIC_VERSIONED "mosaik.state.v5\n"
#define IMAGE_MAGIC_N (sizeof IMAGE_MAGIC - 1)
#define IMAGE_HEAD (IMAGE_MAGIC_N + 8) /* the magic, and the length of the first part */
#define IMAGE_KEPT (256u << 10)        /* bytes of a first part that can be read again */
#define IMAGE_OUTLINED (4u << 20)      /* and of an outline's, whose front alone is read */
/* Set in the protocol's word where a minority may lie. Trust and log hash follow the revisions. */
#define IMAGE_SEALED (1u << 16)
/* Set there once the operator has changed. The hand-overs follow the Founding. */
#define IMAGE_HANDED (1u << 17)
/* Set there once a member has corrected its clock. The counts follow the hand-overs. */
#define IMAGE_CORRECTED (1u << 19)
/* Set there in a state that was carried from another deployment. Its ancestry follows. */
#define IMAGE_CARRIED (1u << 20)
/* Set there after a marker that carries the state. What that has fixed follows. */
#define IMAGE_FIXED (1u << 21)
/* Set there once a member has voted to skip an input. The tally follows the Founding. */
#define IMAGE_TALLY (1u << 22)
/* Set there while a member votes to stop growth. The votes follow what a marker has fixed. */
#define IMAGE_ROOM (1u << 23)
/* Set there once the machine has called mk_apply_save_memory(). */
#define IMAGE_LEAN (1u << 24)
/* Set there once something was erased. The erasures follow the votes. */
#define IMAGE_ERASED (1u << 25)
/* Set there once a quorum has changed the writers or the operator. That follows the tally. */
#define IMAGE_ACCESS (1u << 26)
/* Set there once a member's statement has counted in this epoch. They follow the access changes. */
#define IMAGE_STATEMENTS (1u << 27)
/* Set there if Simplex orders the log. */
#define IMAGE_UNTRUSTED (1u << 28)
/* Set there once a member has stated its capacity. The statements come directly after the votes. */
#define IMAGE_CAPACITIES (1u << 29)
/* Set there once a surface could be closed by a revision (closing.h). That follows the erasures. */
#define IMAGE_ENTROPY (1u << 30)
#define IMAGE_FLAGS                                                                           \
    ((uint64_t)IMAGE_SEALED | IMAGE_CORRECTED | IMAGE_HANDED | IMAGE_CARRIED | IMAGE_FIXED |  \
     IMAGE_TALLY | IMAGE_ROOM | IMAGE_LEAN | IMAGE_ERASED | IMAGE_ACCESS | IMAGE_STATEMENTS | \
     IMAGE_UNTRUSTED | IMAGE_CAPACITIES | IMAGE_ENTROPY)

struct mk_filling {
    const struct mk_state *beside;
    struct mk_buf first;  /* magic, length, part, as far as they came and are kept */
    uint64_t seen, whole; /* bytes of these: that came; all, or 0 while that is not known */
    bool have_first, outline;
    struct mk_hasher hasher; /* of the first part, where a minority may lie */
    struct mk_surfaces surfaces;
    struct mk_surfaces_filler *filler;
};

/** Makes the magic, the length and the first part. */
void mk_image_put_first_part(const struct mk_state *s, struct mk_blocks *ret);
/** The state's hash where a minority may lie, from the hash of those bytes. */
struct mk_id mk_image_sealed_hash(const struct mk_id *first, struct mk_surfaces *surfaces);

/** Does the first part of that form begin with the protocol's word? */
bool mk_image_is_leveled(const uint8_t *magic);
/** Reads a length and as many bytes, which are lent from `in`. */
struct mk_bytes mk_image_get_part(struct mk_reader *in);
/** Reads what IMAGE_SEALED announces. */
void mk_image_get_trust(struct mk_reader *in, struct mk_trust *trust, struct mk_id *log);

#endif
