/* ranks.h - the name under which earlier releases installed span/ranks.h. */
#include "span/ranks.h"
