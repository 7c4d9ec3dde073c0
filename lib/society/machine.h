/* machine.h - the name under which earlier releases installed span/publish.h. */
#include "span/publish.h"
