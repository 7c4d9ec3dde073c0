/* A program of the same objects that announces the protocols of the release before the last. */
#include "base/protocol.h"

const struct mk_protocols mk_protocols = {MK_PROTOCOL_FIRST, MK_PROTOCOL_OLDEST - 1};
