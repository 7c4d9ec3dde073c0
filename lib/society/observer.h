/* observer.h - the name under which earlier releases installed span/observer.h. */
#include "span/observer.h"
