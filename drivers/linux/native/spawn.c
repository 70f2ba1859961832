/*
 * Starts programs with vfork. Node uses fork, which copies the whole daemon's page tables and causes page faults in
 * every thread afterward.
 */
#define _GNU_SOURCE
#include "native.h"
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

/*
 * Converts NUL-terminated strings to an array for exec, which the caller must free. Returns NULL if memory is short or
 * the input is invalid.
 */
static char **to_words(napi_env env, napi_value value) {
  char *bytes;
  size_t length, count = 0;
  if (!to_bytes(env, value, &bytes, &length) || length == 0 || bytes[length - 1] != 0) return NULL;
  char **words = calloc(length + 1, sizeof *words);
  for (char *word = bytes; words && word < bytes + length; word += strlen(word) + 1) words[count++] = word;
  return words;
}

/*
 * Executes the command in the child, and returns only on failure. It may only make system calls, because the child
 * shares the daemon's memory until exec.
 */
static void exec_command(char **command, char **environment, int input, int output) {
  sigset_t none;
  sigemptyset(&none);
  for (int number = 1; number < 32; number++) signal(number, SIG_DFL);
  setsid();
  /* Programs must not inherit the daemon's nice value or its protection from the OOM killer. */
  setpriority(PRIO_PROCESS, 0, 0);
  int score = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
  if (score >= 0 && write(score, "0", 1) < 0) close(score);
  if (dup2(input, STDIN_FILENO) < 0) return;
  if (dup2(output, STDOUT_FILENO) < 0) return;
  if (dup2(output, STDERR_FILENO) < 0) return;
  if (chdir("/")) return;
  sigprocmask(SIG_SETMASK, &none, NULL);
  execvpe(command[0], command, environment);
}

/* Starts the command and returns its PID, or -errno. */
static int start(char **command, char **environment, int input, int output) {
  volatile int error = 0;
  sigset_t all, before;
  sigfillset(&all);
  /* Signals are blocked so that none of the daemon's signal handlers runs in the child. */
  pthread_sigmask(SIG_SETMASK, &all, &before);
  pid_t pid = vfork();
  if (pid == 0) {
    exec_command(command, environment, input, output);
    error = errno;
    _exit(127);
  }
  if (pid < 0) error = errno;
  else if (error) waitpid(pid, NULL, 0);
  pthread_sigmask(SIG_SETMASK, &before, NULL);
  return error ? -error : pid;
}

/*
 * Implements `spawn(command, environment, stdin, result)`. `result` receives the PID and a descriptor for the program's
 * stdout and stderr.
 */
static napi_value spawn(napi_env env, napi_callback_info info) {
  ARGUMENTS(4);
  char *text;
  int32_t *result;
  size_t length, count;
  if (!to_bytes(env, argv[2], &text, &length) || !to_ints(env, argv[3], &result, &count) || count < 2)
    return throw_errno(env, "spawn", EINVAL);
  char **command = to_words(env, argv[0]), **environment = to_words(env, argv[1]);
  int input = memfd_create("stdin", MFD_CLOEXEC), output[2] = {-1, -1}, pid;
  if (!command || !environment) pid = -EINVAL;
  else if (input < 0 || pwrite(input, text, length, 0) < 0) pid = -errno;
  else if (pipe2(output, O_CLOEXEC) < 0) pid = -errno;
  else pid = start(command, environment, input, output[1]);
  free(command);
  free(environment);
  close(input);
  close(output[1]);
  if (pid < 0) {
    close(output[0]);
    return throw_errno(env, "spawn", -pid);
  }
  result[0] = pid;
  result[1] = output[0];
  return NULL;
}

/* Implements `discardOutput(fd)`, which returns the PID of a process that reads the pipe until its end, or -errno. */
static napi_value discard_output(napi_env env, napi_callback_info info) {
  ARGUMENTS(1);
  int input = to_int(env, argv[0]);
  if (fcntl(input, F_SETFL, 0) < 0) return from_int(env, -errno);
  int nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC);
  if (nowhere < 0) return from_int(env, -errno);
  int pid = start((char *[]){"/bin/cat", NULL}, (char *[]){NULL}, input, nowhere);
  close(nowhere);
  return from_int(env, pid);
}

/*
 * Implements `reapChildProcess(pid)`, which returns the exit code, the negated number of the fatal signal, or undefined while the
 * process runs.
 */
static napi_value reap(napi_env env, napi_callback_info info) {
  ARGUMENTS(1);
  int status;
  if (waitpid(to_int(env, argv[0]), &status, WNOHANG) <= 0) return NULL;
  return from_int(env, WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status));
}

/* Implements `replaceProcess(words)`, whose first word is the program's path. It returns only by throwing. */
static napi_value replace_process(napi_env env, napi_callback_info info) {
  ARGUMENTS(1);
  char **words = to_words(env, argv[0]);
  if (!words) return throw_errno(env, "execv", EINVAL);
  /* Node marks the three standard streams close-on-exec, so that flag is cleared. */
  for (int fd = 0; fd <= 2; fd++) fcntl(fd, F_SETFD, 0);
  execv(words[0], words);
  throw_errno(env, "execv", errno);
  free(words);
  return NULL;
}

void define_spawn(napi_env env, napi_value exports) {
  napi_property_descriptor functions[] = {ENTRY("spawn", spawn), ENTRY("discardOutput", discard_output), ENTRY("reapChildProcess", reap),
                                          ENTRY("replaceProcess", replace_process)};
  napi_define_properties(env, exports, sizeof functions / sizeof *functions, functions);
}
