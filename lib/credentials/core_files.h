/* core_files.h - keeps secrets in memory from reaching the disk. */
#ifndef ORGANISMS_CREDENTIALS_CORE_FILES_H
#define ORGANISMS_CREDENTIALS_CORE_FILES_H

/** Keeps this process and its children from leaving secrets in a core file. */
void broker_forbid_core_files(void);

#endif /* ORGANISMS_CREDENTIALS_CORE_FILES_H */
