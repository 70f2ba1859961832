/*
 * baton-keeper --confined PORT COMMAND...: replaces itself with COMMAND, a server that will listen on PORT.
 *
 * The server keeps only the capabilities that it needs to start, and cannot gain any. If it starts as root, it loses the rest when
 * it switches to another user. A Node.js program cannot drop capabilities itself, because each of its threads has its own.
 */
#include "keeper.h"
#include <linux/capability.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#define FIRST_UNPRIVILEGED_PORT 1024

int run_confined(const char *port, char **command) {
  struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
  struct __user_cap_data_struct before[2] = {{0}}, after[2] = {{0}};
  bool is_root = geteuid() == 0;
  unsigned needed = atoi(port) < FIRST_UNPRIVILEGED_PORT ? CAP_TO_MASK(CAP_NET_BIND_SERVICE) : 0;
  /* Root may have to read the program from the private directory of another user. */
  if (is_root) needed |= CAP_TO_MASK(CAP_SETUID) | CAP_TO_MASK(CAP_SETGID) | CAP_TO_MASK(CAP_DAC_OVERRIDE);
  const char *failure = "cannot start the server without capabilities";
  if (syscall(SYS_capget, &header, before) < 0) exit_with_error(failure);
  after[0].permitted = after[0].effective = before[0].permitted & needed;
  /* The kernel also removes from the ambient set whatever is not inheritable. */
  after[0].inheritable = is_root ? 0 : before[0].inheritable & needed;
  if (syscall(SYS_capset, &header, after) < 0) exit_with_error(failure);
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0) exit_with_error(failure);
  execv(command[0], command);
  exit_with_error(failure);
}
