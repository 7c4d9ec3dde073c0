/* node_guard.h - turns on the limits for authors' rules in a node or a replay. */
#ifndef PROGRAMS_NODE_GUARD_H
#define PROGRAMS_NODE_GUARD_H

#include <coalition/file.h>

/** Applies COALITION_RULES_TIME_MS and its siblings, which reach the members of `up` too. It exits
 * if one is invalid. */
void node_guard_override(struct coa_rule_limits *io);
/** Call it once the node holds the lock of dir, and before any rule runs. It logs how the previous
 * process ended. A second call does nothing, and so does one in a program without organisms of its
 * own. MK_EIO. */
int node_guard_open(const struct coa_rule_limits *limits, const char *dir, struct mk_fault *reterr);
/** Call it before the node releases the lock. A fixed program then starts with a clean record. */
void node_guard_close(void);

/** Brackets the replay of one log, as organism/offline.h describes. limits are the node file's. */
void node_guard_begin_replay(const struct coa_rule_limits *limits, bool probe_all);
/** True: a rule did not finish, and a warning that begins with the label has said so. */
bool node_guard_end_replay(struct mk_str label);

#endif
