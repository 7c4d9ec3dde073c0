/* numbers.h - the name under which earlier releases installed kit/numbers.h. */
#include "kit/numbers.h"
