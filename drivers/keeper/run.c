/*
 * Supervises one run of a command in a separate process (baton-run), which lives as long as any descendant of the
 * command does. It enforces the timeout, relays the output and reports how the command ended, whether or not batond is
 * running.
 */
#include "keeper.h"
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define NEVER LLONG_MAX
/*
 * SIGTERM is sent a tenth of the timeout before the deadline, but at most this many milliseconds before it. SIGKILL is
 * sent at the deadline.
 */
#define GRACE_MAX_MS 2000
#define EXEC_WITHIN_MS 5000

typedef struct {
  const Order *order;
  /* The PID of the command, or 0 once it has exited. */
  pid_t pid;
  /*
   * The reason for terminating the processes, which is reported once they are gone. It is NULL if they are not being
   * terminated.
   */
  const char *ending;
  long long term_at, kill_at;
  int output_fd;
  Output output;
} Run;

static long long earlier(long long a, long long b) { return a < b ? a : b; }

/*
 * Executes the command, and returns only on failure. The command inherits neither baton's scheduling priority nor its
 * protection from the OOM killer.
 */
void become_command(const Order *order, int output) {
  sigset_t none;
  sigemptyset(&none);
  for (int number = 1; number < NSIG; number++) signal(number, SIG_DFL);
  sigprocmask(SIG_SETMASK, &none, NULL);
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  setsid();
  umask(022);
  setpriority(PRIO_PROCESS, 0, 0);
  int score = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
  if (score >= 0) dprintf(score, "0");
  if (dup2(output, STDOUT_FILENO) < 0) return;
  if (dup2(output, STDERR_FILENO) < 0) return;
  if (chdir("/")) return;
  execvpe(order->command[0], order->command, order->environment);
}

/* Starts the command. Returns 0, or the errno that prevented it from running. The run then exits, which closes the pipes. */
static int start_command(Run *run) {
  int output[2], failure[2], error = 0;
  if (pipe2(output, O_CLOEXEC) < 0) return errno;
  if (fcntl(output[0], F_SETFL, O_NONBLOCK) < 0) return errno;
  if (pipe2(failure, O_CLOEXEC) < 0) return errno;
  run->pid = fork();
  if (run->pid < 0) return errno;
  if (run->pid == 0) {
    become_command(run->order, output[1]);
    _exit(write(failure[1], &errno, sizeof errno) < 0 ? 126 : 127);
  }
  close(output[1]);
  close(failure[1]);
  run->output_fd = output[0];
  /*
   * A successful exec closes the pipe without writing to it. An exec that hangs, for example on a dead mount, is
   * handled by the timeout.
   */
  long long left = earlier(run->term_at - now_ms(), EXEC_WITHIN_MS);
  bool is_over = poll(&(struct pollfd){.fd = failure[0], .events = POLLIN}, 1, left < 0 ? 0 : left) > 0;
  if (is_over && read(failure[0], &error, sizeof error) < 0) error = errno;
  close(failure[0]);
  return error;
}

static void end_within(Run *run, const char *why, long long grace_ms) {
  if (!run->ending) {
    run->ending = why;
    if (grace_ms > 0) {
      signal_descendants(SIGTERM, NULL);
      /* A stopped process does not handle SIGTERM until it is continued. */
      signal_descendants(SIGCONT, NULL);
    }
  }
  run->term_at = NEVER;
  run->kill_at = earlier(run->kill_at, now_ms() + grace_ms);
}

/* Relays the command's remaining output, which must precede the report of its exit. A single read empties the pipe. */
static void relay_remaining_output(Run *run) {
  relay_output(&run->output, run->output_fd);
  flush_output(&run->output);
}

static void command_ended(Run *run, int status) {
  run->pid = 0;
  if (run->ending) return;
  relay_remaining_output(run);
  if (WIFEXITED(status)) report(run->order->id, "exited %d", WEXITSTATUS(status));
  else report(run->order->id, "killed %d", WTERMSIG(status));
  run->term_at = NEVER;
  run->kill_at = run->order->leaves ? NEVER : 0;
}

/* Reaps exited children, and returns whether any child is left. */
static bool reap(Run *run) {
  int status;
  pid_t pid;
  while ((pid = waitpid(-1, &status, WNOHANG)) > 0)
    if (pid == run->pid) command_ended(run, status);
  return pid == 0;
}

static void await_event(Run *run, int signals) {
  struct pollfd fds[] = {{.fd = signals, .events = POLLIN}, {.fd = run->output_fd, .events = POLLIN}};
  long long left = earlier(earlier(run->term_at, run->kill_at) - now_ms(), INT_MAX);
  if (poll(fds, 2, left < 0 ? 0 : left) < 0) return;
  if (fds[1].revents && relay_output(&run->output, run->output_fd) == 0) run->output_fd = -1;
  struct signalfd_siginfo got;
  if (!fds[0].revents || read(signals, &got, sizeof got) != sizeof got) return;
  if ((int)got.ssi_signo == SIGNAL_END) end_within(run, "ended", got.ssi_int);
  else if (got.ssi_signo == SIGTERM) end_within(run, "lost", GRACE_MAX_MS);
}

void watch_over(const Order *order, pid_t keeper) {
  Run run = {.order = order, .term_at = NEVER, .kill_at = NEVER, .output = {.id = order->id}};
  sigset_t heard;
  sigemptyset(&heard);
  sigaddset(&heard, SIGCHLD);
  sigaddset(&heard, SIGTERM);
  sigaddset(&heard, SIGNAL_END);
  sigprocmask(SIG_BLOCK, &heard, NULL);
  prctl(PR_SET_NAME, "baton-run");
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  /* The run terminates when its keeper dies, because nothing could end it afterwards. */
  prctl(PR_SET_PDEATHSIG, SIGTERM);
  if (getppid() != keeper) return;
  if (order->within_ms > 0) {
    run.kill_at = now_ms() + order->within_ms;
    run.term_at = run.kill_at - earlier(order->within_ms / 10, GRACE_MAX_MS);
  }
  int signals = signalfd(-1, &heard, SFD_CLOEXEC);
  int error = signals < 0 ? errno : start_command(&run);
  if (error) {
    report(order->id, "refused %s", strerror(error));
    return;
  }
  report(order->id, "begun");
  while (reap(&run)) {
    if (now_ms() >= run.term_at) end_within(&run, "timed-out", GRACE_MAX_MS);
    if (now_ms() >= run.kill_at) {
      kill_descendants(NULL);
      reap(&run);
      break;
    }
    await_event(&run, signals);
  }
  relay_remaining_output(&run);
  if (run.ending) report(order->id, "%s", run.ending);
  if (!order->awaits_stuck || !reap(&run)) return;
  /*
   * Wait for stuck processes. For example, a hung umount has already removed its mount table entry but is still writing
   * to the disk.
   */
  report(order->id, "stuck");
  while (wait(NULL) > 0 || errno == EINTR) continue;
}
