/* fiber_switch.h - the part of fibers that depends on the processor. */
#ifndef OS_FIBER_SWITCH_H
#define OS_FIBER_SWITCH_H

/** The stack pointer with which the first switch enters `entry`, which must not return. top is
 * aligned to 16 bytes. NULL: this processor is not supported. */
void *mk_fiber_frame(void *top, void (*entry)(void));
/** Saves the caller's registers and stack pointer, and continues where `to` was saved. */
void mk_fiber_switch(void **ret_saved, void *to);

#endif
