// Shows a node and its children a machine with 256 cores.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <malloc.h>
#include <sched.h>
#include <spawn.h>
#include <string.h>

enum { CORES = 256, VARIABLES_MAX = 256 };

int sched_getaffinity(pid_t process, size_t bytes, cpu_set_t *allowed) {
    (void)process;
    memset(allowed, 0, bytes);
    memset(allowed, 0xff, CORES / 8);
    return 0;
}

// glibc counts the cores by itself, to allow eight heaps for each.
__attribute__((constructor)) static void allow_heaps(void) { mallopt(M_ARENA_MAX, 8 * CORES); }

// A node clears the environment of its children, so this puts the library back in.
int posix_spawnp(pid_t *child, const char *program, const posix_spawn_file_actions_t *actions,
                 const posix_spawnattr_t *attributes, char *const arguments[], char *const given[]) {
    char *variables[VARIABLES_MAX] = {"LD_PRELOAD=" LIBRARY};
    for (int at = 0; given[at] && at + 2 < VARIABLES_MAX; at++) variables[at + 1] = given[at];
    typeof(posix_spawnp) *real = dlsym(RTLD_NEXT, "posix_spawnp");
    return real(child, program, actions, attributes, arguments, variables);
}
