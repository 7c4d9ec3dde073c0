/* environment.h - the process's list of variables, which each system exposes differently. It is not
 * installed. */
#ifndef INTERNAL_ENVIRONMENT_H
#define INTERNAL_ENVIRONMENT_H

/** The entries "NAME=value", ending with NULL; lent until a variable changes. */
char **mk_os_environment(void);
/** Replaces them all with such a list, which is borrowed. It is for a child that will exec. */
void mk_os_replace_environment(char **entries);

#endif
