/* sanitizers.sh links this into each binary, because baton starts programs with an environment that lacks ASAN_OPTIONS. */
#include <sys/stat.h>

/*
 * Leaks are not reported, because Node and the short-lived programs leave their memory to the kernel. Undefined behavior
 * traps, and the value 2 keeps a program from replacing the handler that reports the trap.
 */
__attribute__((visibility("default"))) const char *__asan_default_options(void) {
  return "log_path=" SCRATCH "/reports/report:detect_leaks=0:handle_sigill=2:handle_sigtrap=2:verify_asan_link_order=0";
}

__attribute__((constructor)) static void record_use(void) { mkdir(SCRATCH "/used/" BINARY, 0755); }
