/* What the files of baton-keeper share. The words of its socket, records and news are described in docs/keeper.md. */
#ifndef BATON_KEEPER_H
#define BATON_KEEPER_H
#define _GNU_SOURCE
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#define ID_MAX 48
/* From the keeper to a run: end your processes. Its value is the milliseconds between TERM and KILL. */
#define SIGNAL_END SIGRTMIN

typedef struct {
  const char *id;
  /* 0: it may run for ever. */
  long long within_ms;
  /* May the processes that the command leaves behind live on? */
  bool leaves;
  /* Does the run last as long as a process hangs in the kernel after KILL? */
  bool awaits_stuck;
  char **command;
  char **environment;
} Order;

/* The output of one run, on its way to batond. */
typedef struct {
  const char *id;
  char line[320];
  size_t length;
  int lines_left;
  long long renewed_at;
  unsigned long long dropped;
} Output;

/* run.c: runs the command, and returns when it and all that it started are gone. */
void watch_over(const Order *order, pid_t keeper);

/* tree.c: the descendants of the calling process, without those that `is_spared` names (may be NULL) and theirs. */
int signal_descendants(int signal, bool (*is_spared)(pid_t));
void kill_descendants(bool (*is_spared)(pid_t));
long long now_ms(void);

/* news.c */
bool open_news(void);
void report(const char *id, const char *format, ...) __attribute__((format(printf, 2, 3)));
ssize_t relay_output(Output *output, int from);
void flush_output(Output *output);

#endif
