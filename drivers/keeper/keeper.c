/*
 * baton-keeper FOLDER: runs the programs of packages for batond, outside its sandbox and beyond its life. It decides nothing.
 *
 *   batond ──socket: run, end──▶ keeper ──fork──▶ baton-run ──▶ the command, and all that it starts
 *      ▲                                              │
 *      └────────── news, and a record of each run ────┘
 *
 * It ends when no batond is connected and no run is left.
 */
#include "keeper.h"
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#define PROTOCOL 1
#define REQUEST_MAX (1 << 20)
/* For an earlier keeper to end, and for the batond that started this one to connect. */
#define PATIENCE_S 10

typedef struct Child {
  struct Child *next;
  pid_t pid;
  char id[ID_MAX];
} Child;

static Child *children;
static int listener, signals, batond = -1;

static void give_up(const char *what) {
  fprintf(stderr, "baton-keeper: %s: %s\n", what, strerror(errno));
  exit(1);
}

static Child **place_of(pid_t pid) {
  Child **place = &children;
  while (*place && (*place)->pid != pid) place = &(*place)->next;
  return place;
}

static bool is_run(pid_t pid) { return *place_of(pid) != NULL; }

static void start_run(const Order *order) {
  report(order->id, "taken");
  Child *child = malloc(sizeof *child);
  pid_t keeper = getpid(), pid = child ? fork() : -1;
  if (pid < 0) {
    report(order->id, "refused %s", strerror(errno));
    report(order->id, "gone");
    free(child);
    return;
  }
  if (pid == 0) {
    close(listener);
    close(signals);
    close(batond);
    watch_over(order, keeper);
    _exit(0);
  }
  *child = (Child){.next = children, .pid = pid};
  strcpy(child->id, order->id);
  children = child;
}

static void end_run(const char *id, int grace_ms) {
  for (Child *child = children; child; child = child->next)
    if (strcmp(child->id, id) == 0) sigqueue(child->pid, SIGNAL_END, (union sigval){.sival_int = grace_ms});
}

static void reap(void) {
  struct signalfd_siginfo got;
  if (read(signals, &got, sizeof got) < 0) return;
  int status;
  for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
    Child **place = place_of(pid), *child = *place;
    if (!child) continue;
    *place = child->next;
    /* The processes of a baton-run that was killed have become ours. */
    if (status != 0) {
      kill_descendants(is_run);
      report(child->id, "lost");
    }
    report(child->id, "gone");
    free(child);
  }
}

/* `end ID GRACE`, or `run ID WITHIN LEAVES NAME=VALUE... -- COMMAND...`; NULL follows the last word. False: it is neither. */
static bool obey(char **words, size_t count) {
  if (count < 3 || strlen(words[1]) >= ID_MAX || strpbrk(words[1], "/ \n")) return false;
  if (strcmp(words[0], "end") == 0) {
    end_run(words[1], atoi(words[2]));
    return true;
  }
  size_t dashes = 4;
  while (dashes < count && strcmp(words[dashes], "--") != 0) dashes++;
  if (strcmp(words[0], "run") != 0 || dashes + 1 >= count) return false;
  words[dashes] = NULL;
  start_run(&(Order){.id = words[1],
                     .within_ms = atoll(words[2]),
                     .leaves = words[3][0] == '1',
                     .awaits_stuck = strchr(words[3], 'w') != NULL,
                     .environment = words + 4,
                     .command = words + dashes + 1});
  return true;
}

/* A request is its length in eight digits, and words that each end with a zero byte. False: the connection is over. */
static bool take_request(void) {
  char digits[9] = "";
  if (recv(batond, digits, 8, MSG_WAITALL) != 8) return false;
  ssize_t length = atol(digits);
  if (length <= 0 || length > REQUEST_MAX) return false;
  char *bytes = calloc(length + 1, 1), **words = calloc(length + 1, sizeof *words);
  size_t count = 0;
  if (bytes && words && recv(batond, bytes, length, MSG_WAITALL) == length)
    for (char *word = bytes; word < bytes + length; word += strlen(word) + 1) words[count++] = word;
  bool is_understood = obey(words, count);
  free(words);
  free(bytes);
  return is_understood;
}

static void greet(void) {
  batond = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
  if (batond < 0) return;
  alarm(0);
  dprintf(batond, "baton-keeper %d", PROTOCOL);
  for (Child *child = children; child; child = child->next) dprintf(batond, " %s", child->id);
  dprintf(batond, "\n");
}

static void settle_in(const char *folder) {
  /* Whatever the starter of batond left open is not for programs. */
  for (int fd = STDERR_FILENO + 1; fd < 1024; fd++) close(fd);
  umask(077);
  alarm(PATIENCE_S);
  /* Runs inherit the lock: a new keeper begins only when those of a killed one have ended their programs. */
  if (chdir(folder) || flock(open(".", O_RDONLY | O_CLOEXEC), LOCK_EX)) give_up(folder);
  if (!open_news()) give_up("news");
  struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = "socket"};
  unlink(address.sun_path);
  listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, 8)) give_up("socket");
  sigset_t blocked;
  sigemptyset(&blocked);
  sigaddset(&blocked, SIGCHLD);
  if ((signals = signalfd(-1, &blocked, SFD_CLOEXEC)) < 0) give_up("signalfd");
  /* A run may be told to end before it has begun to listen for that. */
  sigaddset(&blocked, SIGNAL_END);
  sigprocmask(SIG_BLOCK, &blocked, NULL);
  signal(SIGPIPE, SIG_IGN);
  signal(SIGHUP, SIG_IGN);
  prctl(PR_SET_CHILD_SUBREAPER, 1);
}

int main(int argc, char **argv) {
  if (argc != 2) {
    fputs("usage: baton-keeper FOLDER (batond starts it)\n", stderr);
    return 2;
  }
  settle_in(argv[1]);
  greet();
  while (batond >= 0 || children) {
    /* One batond at a time: all that a former one asked for is done before the next one is told what runs. */
    struct pollfd fds[] = {{.fd = signals, .events = POLLIN}, {.fd = batond >= 0 ? batond : listener, .events = POLLIN}};
    poll(fds, 2, -1);
    if (fds[0].revents) reap();
    if (!fds[1].revents) continue;
    if (batond < 0) greet();
    else if (!take_request()) {
      close(batond);
      batond = -1;
    }
  }
  unlink("socket");
  unlink("news");
  return 0;
}
