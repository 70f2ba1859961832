/*
 * baton-keeper FOLDER: the process supervisor that runs package programs for batond. It runs outside batond's sandbox,
 * outlives batond, and makes no decisions of its own.
 *
 *   batond ──socket: run, end──▶ keeper ──fork──▶ baton-run ──▶ the command and its descendants
 *      ▲                                              │
 *      └───── reports (`news` pipe, run records) ─────┘
 *
 * The keeper exits when no batond is connected and no run is left. The same executable has other modes: see launcher.c,
 * user.c, exists.c and init.c.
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
#include <sys/wait.h>
#include <unistd.h>

#define PROTOCOL 1
#define REQUEST_MAX (1 << 20)
/* How long to wait for a previous keeper to exit, and for the batond that started this keeper to connect. */
#define PATIENCE_S 10
#define SESSION_NICE (-20)

typedef struct Child {
  struct Child *next;
  pid_t pid;
  char id[ID_MAX];
} Child;

static Child *children;
static int listener, signals, batond = -1;

void exit_with_error(const char *what) {
  fprintf(stderr, "baton-keeper: %s: %s\n", what, strerror(errno));
  exit(1);
}

static Child **find_child_slot(pid_t pid) {
  Child **place = &children;
  while (*place && (*place)->pid != pid) place = &(*place)->next;
  return place;
}

static bool is_run(pid_t pid) { return *find_child_slot(pid) != NULL; }

static void start_run(const Order *order) {
  report(order->id, "taken");
  Child *child = malloc(sizeof *child);
  pid_t keeper = getpid();
  pid_t pid = child ? fork() : -1;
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
    Child **place = find_child_slot(pid), *child = *place;
    if (!child) continue;
    *place = child->next;
    /* If a baton-run process was killed, its descendants were reparented to the keeper, which must kill them. */
    if (status != 0) {
      kill_descendants(is_run);
      report(child->id, "lost");
    }
    report(child->id, "gone");
    free(child);
  }
}

/*
 * Executes a request: `end ID GRACE` or `run ID WITHIN LEAVES NAME=VALUE... -- COMMAND...`. `words` is NULL-terminated.
 * Returns false if the request is invalid.
 */
static bool handle_request(char **words, size_t count) {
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

/* Reads and executes one request. Returns false if the connection should be closed. */
static bool read_request(void) {
  Block request;
  bool is_understood = read_block(batond, REQUEST_MAX, &request);
  if (is_understood) is_understood = handle_request(request.words, request.count);
  free(request.words);
  free(request.bytes);
  return is_understood;
}

static void send_greeting(void) {
  batond = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
  if (batond < 0) return;
  alarm(0);
  dprintf(batond, "baton-keeper %d", PROTOCOL);
  for (Child *child = children; child; child = child->next) dprintf(batond, " %s", child->id);
  dprintf(batond, "\n");
}

static void set_up_folder(const char *folder) {
  /* Close inherited file descriptors, so that programs do not receive anything that batond's parent left open. */
  for (int fd = STDERR_FILENO + 1; fd < 1024; fd++) close(fd);
  umask(077);
  alarm(PATIENCE_S);
  if (chdir(folder) < 0) exit_with_error(folder);
  int lock = open(".", O_RDONLY | O_CLOEXEC);
  if (lock < 0) exit_with_error(folder);
  /* Runs inherit this lock, so a new keeper starts only after the runs of a killed keeper have ended their programs. */
  if (flock(lock, LOCK_EX) < 0) exit_with_error(folder);
  if (!open_news()) exit_with_error("news");
  unlink("socket");
  listener = listen_for_requests();
  sigset_t blocked;
  sigemptyset(&blocked);
  sigaddset(&blocked, SIGCHLD);
  signals = signalfd(-1, &blocked, SFD_CLOEXEC);
  if (signals < 0) exit_with_error("signalfd");
  /* SIGNAL_END is blocked now, because a run may receive it before setting up its own signal handling. */
  sigaddset(&blocked, SIGNAL_END);
  sigprocmask(SIG_BLOCK, &blocked, NULL);
  signal(SIGPIPE, SIG_IGN);
  signal(SIGHUP, SIG_IGN);
  prctl(PR_SET_CHILD_SUBREAPER, 1);
}

/*
 * Gives the keeper's session the CPU share that batond's has (drivers/linux/runtime/priority.ts), so that a busy batond
 * does not delay the start of its own programs. Each program leads a new session, which has the normal share.
 */
static void raise_session_priority(void) {
  if (getsid(0) != getpid()) return;
  int group = open("/proc/self/autogroup", O_WRONLY | O_CLOEXEC);
  if (group < 0) return;
  dprintf(group, "%d", SESSION_NICE);
  close(group);
}

int main(int argc, char **argv) {
  if (argc == 3 && strcmp(argv[1], "--launcher") == 0) return run_launcher(argv[2]);
  if (argc == 3 && strcmp(argv[1], "--exists") == 0) return report_existence(argv[2]);
  if (argc >= 2 && strcmp(argv[1], "--exists-each") == 0) return report_each_existence(argv + 2);
  if (argc == 4 && strcmp(argv[1], "--may-run") == 0) return run_as_user(argv[2], argv + 3, true);
  if (argc >= 4 && strcmp(argv[1], "--as") == 0) return run_as_user(argv[2], argv + 3, false);
  if (argc >= 6 && strcmp(argv[1], "--confined") == 0) return run_confined(argv[2], argv[3], argv[4], argv + 5);
  if (argc >= 3 && strcmp(argv[1], "--init") == 0) return run_init(argv + 2);
  if (argc != 2) {
    fputs("usage: baton-keeper FOLDER (batond starts it)\n", stderr);
    return 2;
  }
  set_up_folder(argv[1]);
  raise_session_priority();
  send_greeting();
  while (batond >= 0 || children) {
    /*
     * Only one batond is served at a time, so all requests of the previous one are handled before the next one gets the
     * list of runs.
     */
    struct pollfd fds[] = {{.fd = signals, .events = POLLIN}, {.fd = batond >= 0 ? batond : listener, .events = POLLIN}};
    if (poll(fds, 2, -1) < 0) continue;
    if (fds[0].revents) reap();
    if (!fds[1].revents) continue;
    if (batond < 0) send_greeting();
    else if (!read_request()) {
      close(batond);
      batond = -1;
    }
  }
  unlink("socket");
  unlink("news");
  return 0;
}
