/* duty.h - how a host sends the commands that maintain a society.
 *
 * Every voting host derives them from its own state and sends them in its own name. The state
 * machines count the senders (kit/endorse.h). */
#ifndef SOCIETY_DUTY_H
#define SOCIETY_DUTY_H

#include <internal/hosted.h>

struct society_node;

enum society_role {
    SOCIETY_ROLE_BOARD,
    SOCIETY_ROLE_WORKSPACE,
    SOCIETY_ROLE_NAMES,
    SOCIETY_ROLE_MEMORY,
    SOCIETY_ROLES
};

/** A role's last command. It may outlast the wait for it. */
struct society_duty {
    struct mk_exec exec;
    bool pending;
    int status;
    uint32_t count; /* its answer, if that is a u32 */
    struct mk_fault fault;
};

/** May this host send the operator's commands? */
bool society_has_duties(const struct society_node *s);
/** It blocks, and must not borrow from the committees' state. Success may mean that the command
 * waits for other hosts. */
int society_send(struct society_node *s, enum society_role role, const struct mk_type *type,
                 const void *command, struct mk_fault *reterr);
/** society_send() for a command that is encoded already. */
int society_send_bytes(struct society_node *s, enum society_role role, struct mk_bytes command,
                       struct mk_fault *reterr);
/** Only the founder has it. */
int society_operator_key(const struct society_node *s, struct mk_key *ret, struct mk_fault *reterr);

#endif
