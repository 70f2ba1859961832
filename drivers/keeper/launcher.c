/*
 * baton-keeper --launcher FOLDER: runs checks, notification commands and fence agents outside the sandbox of batond's unit.
 *
 * The first connection belongs to the process that started the launcher, and the launcher exits when that connection closes.
 * Every later connection runs one command, in a process of its own. docs/internals/keeper.md describes the protocol.
 */
#include "keeper.h"
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define HEADER_LENGTH 9
#define BLOCK_MAX (1 << 24)
#define OWNER_CONNECTS_WITHIN_S 10

/* Sends a reply, which consists of one character for its kind and an eight-digit number. */
static void reply(int client, char kind, int number) { dprintf(client, "%c%08d", kind, number); }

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
  for (ssize_t at = 0, sent; at < HEADER_LENGTH + count; at += sent) {
    sent = write(client, frame + at, HEADER_LENGTH + count - at);
    if (sent < 0) break;
  }
  return count;
}

/* Opens both pipes and returns the pid of the command, or -1 with errno set. If exec fails, the child writes its errno to `failure`. */
static pid_t start_command(const Order *order, const Block *text, int output[2], int failure[2]) {
  if (pipe2(output, O_CLOEXEC) < 0) return -1;
  if (fcntl(output[0], F_SETFL, O_NONBLOCK) < 0) return -1;
  if (pipe2(failure, O_CLOEXEC | O_NONBLOCK) < 0) return -1;
  int input = memfd_create("stdin", MFD_CLOEXEC);
  if (input < 0) return -1;
  if (pwrite(input, text->bytes, text->length, 0) < 0) return -1;
  if (dup2(input, STDIN_FILENO) < 0) return -1;
  pid_t pid = fork();
  if (pid != 0) return pid;
  become_command(order, output[1]);
  _exit(write(failure[1], &errno, sizeof errno) < 0 ? 126 : 127);
}

/* Reads until the processes that a command left behind have closed the pipe. Without a reader, their output would kill them. */
static void discard_output(int output) {
  static char bytes[1 << 12];
  if (fcntl(output, F_SETFL, 0) < 0) return;
  while (read(output, bytes, sizeof bytes) > 0) continue;
}

static void serve(int client) {
  sigset_t child_exits;
  sigemptyset(&child_exits);
  sigaddset(&child_exits, SIGCHLD);
  signal(SIGCHLD, SIG_DFL);
  sigprocmask(SIG_BLOCK, &child_exits, NULL);
  /* The client sends its request only after this greeting, so a request that it has given up on never runs late. */
  reply(client, 'h', 0);
  Block command, environment, text;
  if (!read_block(client, BLOCK_MAX, &command) || command.count == 0) return;
  if (!read_block(client, BLOCK_MAX, &environment)) return;
  if (!read_block(client, BLOCK_MAX, &text)) return;
  Order order = {.command = command.words, .environment = environment.words};
  int output[2], failure[2], status, error;
  int signals = signalfd(-1, &child_exits, SFD_CLOEXEC);
  pid_t pid = signals < 0 ? -1 : start_command(&order, &text, output, failure);
  if (pid < 0) {
    reply(client, 'r', errno);
    return;
  }
  close(output[1]);
  struct pollfd fds[] = {{signals, POLLIN, 0}, {output[0], POLLIN, 0}, {client, POLLIN, 0}};
  while (waitpid(pid, &status, WNOHANG) != pid) {
    struct signalfd_siginfo got;
    if (poll(fds, 3, -1) < 0) continue;
    if (fds[0].revents && read(signals, &got, sizeof got) < 0) continue;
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
  close(client);
  discard_output(output[0]);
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
  int network = open(path, O_RDONLY | O_CLOEXEC);
  return network >= 0 && setns(network, CLONE_NEWNET) == 0;
}

int run_launcher(const char *folder) {
  prctl(PR_SET_NAME, "baton-launcher");
  umask(077);
  signal(SIGPIPE, SIG_IGN);
  signal(SIGCHLD, SIG_IGN);
  alarm(OWNER_CONNECTS_WITHIN_S);
  if (chdir(folder) < 0) exit_with_error(folder);
  int listener = listen_for_requests();
  int owner = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
  if (owner < 0) exit_with_error("accept");
  if (!join_network_of(owner)) exit_with_error("cannot join the network namespace of batond");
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
