/* main.h - the `coalition` program as a library, for organisms that live in their own project.
 *
 *     int main(int argc, char **argv)
 *     {
 *         static const struct coa_service *const services[] = {&pledges_service, NULL};
 *
 *         return coa_main(argc, argv, services, NULL);
 *     }
 */
#ifndef COALITION_MAIN_H
#define COALITION_MAIN_H

#ifdef __cplusplus
extern "C" {
#endif

struct coa_service;

/** Runs a `coalition` command line and returns its exit status. Call it once, from the main thread.
 * It takes over the process: it handles signals, writes to argv, and may call exit().
 *
 * services: added to the built-in ones; borrowed. The list ends with NULL, and may be NULL.
 * command:  how to start this program again, such as an interpreter and a script, with absolute
 *           paths; borrowed, and ends with NULL. If it is NULL, the running executable is used. */
int coa_main(int argc, char **argv, const struct coa_service *const *services,
             const char *const *command);

#ifdef __cplusplus
}
#endif

#endif /* COALITION_MAIN_H */
