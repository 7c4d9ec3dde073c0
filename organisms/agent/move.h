/* move.h - HOME/move.toml: how a living agent starts its successor on a machine that Compute
 * granted. Pure. docs/tutorials/moving.md is the manual. */
#ifndef ORGANISMS_AGENT_MOVE_H
#define ORGANISMS_AGENT_MOVE_H

#include "agent/life.h"

#ifdef __cplusplus
extern "C" {
#endif

#define AGENT_MOVE_FILE "move.toml"

/** Whatever this says, an agent also moves when its policy asks, and before its grant ends. */
#define AGENT_MOVE_WHEN_TABLE(F, S)                         \
    F(S, Now, 0)     /* unless it has a granted machine */  \
    F(S, Adopted, 1) /* with the params that won a trial */ \
    F(S, Asked, 2)
MK_CHOICE_DECLARE(agent_move_when, AGENT_MOVE_WHEN_TABLE)

MK_SEQ_DECLARE(agent_move_paths, mk_text)
#define AGENT_MOVE_TABLE(F, S)                                                                    \
    F(S, mk_text, run) /* a command for the image's /bin/sh */                                    \
    F(S, agent_move_when, when)                                                                   \
    F(S, mk_bool, keep_name)        /* the successor gets the stable id and the operator key */   \
    F(S, coa_ms, boot)              /* from the grant to the candidate's first commit, at most */ \
    F(S, coa_ms, lead)              /* before the end of its own grant, the agent moves on */     \
    F(S, mk_text, store)            /* the URL of a store that has the image; may be empty */     \
    F(S, agent_move_paths, carry)   /* what the successor gets of HOME */                         \
    F(S, agent_move_paths, issuers) /* coalition files whose issuers' tickets it gets */
MK_STRUCT_DECLARE(agent_move, AGENT_MOVE_TABLE)

/** Reads the file for an agent with that [life], whose `grant` gives `boot` and `lead` their
 * defaults and limits. Texts are lent from a. MK_EMALFORMED with the file's name and the rule. */
[[nodiscard]] int agent_move_read(struct agent_move *ret, const struct agent_life *life,
                                  const char *file, struct mk_bytes text, struct mk_arena *a,
                                  struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif
