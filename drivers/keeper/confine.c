/*
 * baton-keeper --confined PORT SOCKET INPUT COMMAND...: replaces itself with COMMAND, a server that will listen on PORT.
 *
 * The server never runs as root, and cannot gain privileges. It keeps one capability if PORT is below 1024, and otherwise none. A
 * Node.js program cannot arrange this itself: each thread has its own capabilities, and some builds refuse to switch users.
 *
 * The server may be unable to enter the directories that it comes from, so everything is opened for it. The file INPUT is its
 * standard input. File descriptor 3 is a connection to the Unix socket SOCKET, or is inherited if SOCKET is "-". If the server cannot
 * be started, that connection receives the reason as a `failed` message (src/companion/console/http/channel.ts).
 */
#include "keeper.h"
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

#define FIRST_UNPRIVILEGED_PORT 1024
#define CHANNEL 3
/* The user `nobody`. A number also works on hosts without a user database. */
#define SERVER_USER 65534
/* Other services run as nobody:nogroup. With a different group, they cannot trace the server or read its TLS key from memory. */
#define SERVER_GROUP 65533

static _Noreturn void refuse(const char *what) {
  dprintf(CHANNEL, "{\"type\":\"failed\",\"reason\":\"%s (%s)\"}\n", what, strerror(errno));
  exit(1);
}

static bool move_descriptor(int from, int to) {
  if (from == to) return true;
  if (from < 0 || dup2(from, to) < 0) return false;
  return close(from) == 0;
}

static bool connect_channel(const char *path) {
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  if (strlen(path) >= sizeof address.sun_path) {
    errno = ENAMETOOLONG;
    return false;
  }
  strcpy(address.sun_path, path);
  int channel = socket(AF_UNIX, SOCK_STREAM, 0);
  if (channel < 0) return false;
  if (connect(channel, (struct sockaddr *)&address, sizeof address) < 0) return false;
  return move_descriptor(channel, CHANNEL);
}

/* The permitted capabilities survive the switch, so that drop_capabilities can pass one of them on. */
static bool switch_to_server_user(void) {
  if (prctl(PR_SET_KEEPCAPS, 1, 0, 0, 0) < 0) return false;
  if (setgroups(0, NULL) < 0) return false;
  if (setresgid(SERVER_GROUP, SERVER_GROUP, SERVER_GROUP) < 0) return false;
  return setresuid(SERVER_USER, SERVER_USER, SERVER_USER) == 0;
}

/* Drops all capabilities. CAP_NET_BIND_SERVICE passes to the server if it is needed and this process has it. */
static bool drop_capabilities(bool needs_low_port) {
  struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
  struct __user_cap_data_struct before[2] = {{0}}, after[2] = {{0}};
  if (syscall(SYS_capget, &header, before) < 0) return false;
  unsigned kept = needs_low_port ? before[0].permitted & CAP_TO_MASK(CAP_NET_BIND_SERVICE) : 0;
  /* The kernel also removes from the ambient set whatever is not inheritable. */
  after[0] = (struct __user_cap_data_struct){.permitted = kept, .effective = kept, .inheritable = kept};
  if (syscall(SYS_capset, &header, after) < 0) return false;
  if (kept && prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, CAP_NET_BIND_SERVICE, 0, 0) < 0) return false;
  return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0;
}

int run_confined(const char *port, const char *socket_path, const char *input, char **command) {
  if (strcmp(socket_path, "-") != 0 && !connect_channel(socket_path)) exit_with_error("cannot connect to batond");
  if (!move_descriptor(open(input, O_RDONLY), STDIN_FILENO)) refuse("the HTTP server's script cannot be read");
  int program = open(command[0], O_PATH | O_CLOEXEC);
  if (program < 0) refuse("Node.js cannot be opened");
  bool is_root = getuid() == 0 || geteuid() == 0;
  if (is_root && !switch_to_server_user())
    refuse("the HTTP server must not run as root, and needs CAP_SETUID, CAP_SETGID, the user ID 65534 and the group ID 65533 to avoid it");
  if (!drop_capabilities(atoi(port) < FIRST_UNPRIVILEGED_PORT)) refuse("the HTTP server cannot drop its capabilities");
  fexecve(program, command, environ);
  refuse("the HTTP server's user cannot execute Node.js");
}
