/*
 * Declarations shared by the files of baton-keeper. docs/internals/keeper.md describes its socket protocol,
 * run records and `news` pipe.
 */
#ifndef BATON_KEEPER_H
#define BATON_KEEPER_H
#define _GNU_SOURCE
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#define ID_MAX 48
/*
 * The keeper sends this signal to make a run terminate its processes. The signal's value is the delay in milliseconds
 * between SIGTERM and SIGKILL.
 */
#define SIGNAL_END SIGRTMIN

typedef struct {
  const char *id;
  /* The command's timeout in milliseconds, or 0 for no timeout. */
  long long within_ms;
  /* Whether processes that the command leaves behind may keep running. */
  bool leaves;
  /* Whether the run waits for processes that hang in the kernel after SIGKILL. */
  bool awaits_stuck;
  char **command;
  char **environment;
} Order;

/* The buffer and rate limit state for relaying one run's output to batond. */
typedef struct {
  const char *id;
  char line[320];
  size_t length;
  int lines_left;
  long long renewed_at;
  unsigned long long dropped;
} Output;

/* The bytes of a request. `words` points to the `count` NUL-terminated strings in them, and ends with NULL. */
typedef struct {
  char *bytes, **words;
  ssize_t length, count;
} Block;

_Noreturn void exit_with_error(const char *what);
/* request.c: listens on `socket` in the current directory, or exits. */
int listen_for_requests(void);
/* request.c: reads a length of eight digits and that many bytes. The caller owns the block's memory, even after a failure. */
bool read_block(int client, ssize_t length_max, Block *block);

/* run.c: runs the command, and returns when the command and all of its descendants have exited. */
void watch_over(const Order *order, pid_t keeper);
/* run.c: executes the command in a new session, with `output` as stdout and stderr. Returns only if that fails. */
void become_command(const Order *order, int output);

/* launcher.c, user.c, confine.c, exists.c and init.c: the other modes of this program. Each returns the exit code. */
int run_launcher(const char *folder);
int run_init(char **command);
int run_confined(const char *port, const char *socket_path, const char *input, char **command);
int run_as_user(const char *name, char **command, bool is_dry_run);
int report_existence(char *path);
int report_each_existence(char **paths);

/*
 * tree.c: signals or kills the descendants of the calling process. A process for which `is_spared` (which may be NULL)
 * returns true is skipped, along with its descendants.
 */
int signal_descendants(int signal, bool (*is_spared)(pid_t));
void kill_descendants(bool (*is_spared)(pid_t));
long long now_ms(void);

/* news.c: sends reports and program output to batond. */
bool open_news(void);
void report(const char *id, const char *format, ...) __attribute__((format(printf, 2, 3)));
ssize_t relay_output(Output *output, int from);
void flush_output(Output *output);

#endif
