/* advice.h - the next step for a member that reaches no host. MCP errors, commands and `doctor` all
 * give the same one. */
#ifndef MEMBERSHIP_ADVICE_H
#define MEMBERSHIP_ADVICE_H

/** It follows a condition such as "if the host was replaced, ". dir is a string literal. */
#define MEMBERSHIP_ADVICE_FOLLOW(dir)                                                             \
    "get the line that `coalition society address HOST_DIR` prints on any running host, and run " \
    "`coalition society address " dir " --follow LINE` here"

#endif
