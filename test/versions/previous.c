/* A program of the same objects that announces the protocols of the last release. */
#include "base/protocol.h"

const struct mk_protocols mk_protocols = {MK_PROTOCOL_OLDEST, MK_PROTOCOL_OLDEST};
