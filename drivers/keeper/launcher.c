/*
 * baton-keeper --launcher FOLDER: runs checks, notification commands and fence agents outside the sandbox of batond's unit.
 *
 * The first connection belongs to the process that started the launcher, and the launcher exits when that connection closes.
 * Every later connection runs one command, in a process of its own. docs/reference/internals/keeper.md describes the protocol.
 */
#include "keeper.h"
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#define HEADER_LENGTH 9
#define BLOCK_MAX (1 << 24)
#define OWNER_CONNECTS_WITHIN_S 10

/* Sends a reply, which consists of one character for its kind and an eight-digit number. */
static void reply(int client, char kind, int number) { dprintf(client, "%c%08d", kind, number); }

/* Reads a length of eight digits and that many bytes. Returns NULL if the client has closed the connection. */
static char *read_block(int client, ssize_t *length) {
  char digits[9] = "";
  if (recv(client, digits, 8, MSG_WAITALL) != 8 || (*length = atol(digits)) < 0 || *length > BLOCK_MAX) return NULL;
  char *bytes = calloc(*length + 1, 1);
  return bytes && (*length == 0 || recv(client, bytes, *length, MSG_WAITALL) == *length) ? bytes : NULL;
}

/* Reads a block of strings that each end with a zero byte, and returns them as a list for exec. */
static char **read_strings(int client) {
  ssize_t length;
  char *bytes = read_block(client, &length), **strings = bytes ? calloc(length + 1, sizeof *strings) : NULL;
  size_t count = 0;
  for (char *at = bytes; strings && at < bytes + length; at += strlen(at) + 1) strings[count++] = at;
  return strings;
}

/*
 * Forwards the result of a single read to the client. The buffer is as large as a pipe's capacity, so a single read
 * empties the pipe.
 */
static ssize_t forward_output(int output, int client) {
  static char frame[HEADER_LENGTH + (1 << 16)];
  char header[16];
  ssize_t count = read(output, frame + HEADER_LENGTH, sizeof frame - HEADER_LENGTH);
  if (count <= 0) return count;
  snprintf(header, sizeof header, "o%08d", (int)count);
  memcpy(frame, header, HEADER_LENGTH);
  for (ssize_t at = 0, sent; at < HEADER_LENGTH + count; at += sent)
    if ((sent = write(client, frame + at, HEADER_LENGTH + count - at)) < 0) break;
  return count;
}

/* Returns the pid of the command, or -1 with errno set. If exec fails, the child writes its errno to `failure`. */
static pid_t start_command(const Order *order, const char *text, ssize_t length, int output, int failure) {
  int input = memfd_create("stdin", MFD_CLOEXEC);
  if (input < 0 || pwrite(input, text, length, 0) < 0 || dup2(input, STDIN_FILENO) < 0) return -1;
  pid_t pid = fork();
  if (pid != 0) return pid;
  become_command(order, output);
  _exit(write(failure, &errno, sizeof errno) < 0 ? 126 : 127);
}

static void serve(int client) {
  sigset_t child_exits;
  sigemptyset(&child_exits);
  sigaddset(&child_exits, SIGCHLD);
  signal(SIGCHLD, SIG_DFL);
  sigprocmask(SIG_BLOCK, &child_exits, NULL);
  /* The client sends its request only after this greeting, so a request that it has given up on never runs late. */
  reply(client, 'h', 0);
  Order order = {0};
  ssize_t length;
  char *text;
  if (!(order.command = read_strings(client)) || !order.command[0] || !(order.environment = read_strings(client)) ||
      !(text = read_block(client, &length)))
    return;
  int signals = signalfd(-1, &child_exits, SFD_CLOEXEC), output[2], failure[2], status, error;
  pid_t pid;
  if (signals < 0 || pipe2(output, O_CLOEXEC) || pipe2(failure, O_CLOEXEC | O_NONBLOCK) ||
      (pid = start_command(&order, text, length, output[1], failure[1])) < 0) {
    reply(client, 'r', errno);
    return;
  }
  close(output[1]);
  fcntl(output[0], F_SETFL, O_NONBLOCK);
  struct pollfd fds[] = {{signals, POLLIN, 0}, {output[0], POLLIN, 0}, {client, POLLIN, 0}};
  while (waitpid(pid, &status, WNOHANG) != pid) {
    struct signalfd_siginfo got;
    if (poll(fds, 3, -1) < 0 || (fds[0].revents && read(signals, &got, sizeof got) < 0)) continue;
    if (fds[1].revents && forward_output(output[0], client) == 0) fds[1].fd = -1;
    if (!fds[2].revents) continue;
    /* The client has closed its side or has died. The command itself is killed first, because it may not have a group yet. */
    kill(pid, SIGKILL);
    kill(-pid, SIGKILL);
    fds[2].fd = -1;
  }
  /* A process that the command left behind may keep the pipe open, and is not waited for. */
  forward_output(output[0], client);
  if (read(failure[0], &error, sizeof error) == sizeof error) reply(client, 'r', error);
  else if (WIFEXITED(status)) reply(client, 'x', WEXITSTATUS(status));
  else reply(client, 'k', WTERMSIG(status));
}

/* A check must see the network that batond sees, even if batond runs in a network namespace of its own. */
static bool join_network_of(int owner) {
  struct ucred peer;
  struct stat ours, theirs;
  char path[40];
  if (getsockopt(owner, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof peer})) return false;
  snprintf(path, sizeof path, "/proc/%d/ns/net", peer.pid);
  /* A container without CAP_SYS_PTRACE may hide the namespace of the owner. */
  if (stat(path, &theirs) || stat("/proc/self/ns/net", &ours) || ours.st_ino == theirs.st_ino) return true;
  return setns(open(path, O_RDONLY | O_CLOEXEC), CLONE_NEWNET) == 0;
}

int run_launcher(const char *folder) {
  struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = "socket"};
  prctl(PR_SET_NAME, "baton-launcher");
  umask(077);
  signal(SIGPIPE, SIG_IGN);
  signal(SIGCHLD, SIG_IGN);
  alarm(OWNER_CONNECTS_WITHIN_S);
  int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0), owner;
  if (chdir(folder) || bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, SOMAXCONN) ||
      (owner = accept4(listener, NULL, NULL, SOCK_CLOEXEC)) < 0 || !join_network_of(owner)) {
    fprintf(stderr, "baton-launcher: %s: %s\n", folder, strerror(errno));
    return 1;
  }
  alarm(0);
  reply(owner, 'h', 0);
  for (;;) {
    struct pollfd fds[] = {{owner, POLLIN, 0}, {listener, POLLIN, 0}};
    if (poll(fds, 2, -1) < 0) continue;
    if (fds[0].revents) return 0;
    int client = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
    if (client < 0) continue;
    if (fork() == 0) {
      close(listener);
      close(owner);
      serve(client);
      _exit(0);
    }
    close(client);
  }
}
