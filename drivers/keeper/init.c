/*
 * baton-keeper --init COMMAND...: acts as the init process of a container in which batond was started as PID 1.
 *
 * The kernel reparents every orphan to PID 1, and Node waits only for the children that it started. This program runs
 * batond as its child, reaps the orphans, forwards signals to batond, and exits with batond's exit code, or with 128 plus
 * the number of the signal that killed batond.
 */
#include "keeper.h"
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

/* A terminal sends these signals to the whole foreground process group, so batond has already received them. */
static bool is_from_keyboard(const siginfo_t *got) {
  return got->si_code == SI_KERNEL && (got->si_signo == SIGINT || got->si_signo == SIGQUIT || got->si_signo == SIGTSTP);
}

int run_init(char **command) {
  sigset_t all, before;
  sigfillset(&all);
  /* The kernel discards a signal for PID 1 unless the signal is handled or blocked. */
  sigprocmask(SIG_SETMASK, &all, &before);
  signal(SIGCHLD, SIG_DFL);
  pid_t batond = fork();
  if (batond == 0) {
    sigprocmask(SIG_SETMASK, &before, NULL);
    execv(command[0], command);
  }
  if (batond <= 0) {
    fprintf(stderr, "baton-init: cannot run %s: %s\n", command[0], strerror(errno));
    return 127;
  }
  prctl(PR_SET_NAME, "baton-init");
  for (;;) {
    siginfo_t got;
    if (sigwaitinfo(&all, &got) < 0) continue;
    if (got.si_signo != SIGCHLD && !is_from_keyboard(&got)) kill(batond, got.si_signo);
    int status;
    for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;)
      if (pid == batond) return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
  }
}
