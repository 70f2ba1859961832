/*
 * Finds and kills all descendants of this process. The caller is a subreaper (prctl(2)), so a process that double-forks
 * or starts its own session remains its descendant. No process can escape, with or without control groups.
 */
#include "keeper.h"
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/*
 * The longest wait for killed processes to exit. A process that hangs in the kernel dies when it wakes up, without
 * executing any more of its own code.
 */
#define DIES_WITHIN_MS 1000

typedef struct {
  pid_t pid, parent;
  bool is_dead;
} Process;

long long now_ms(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000LL + now.tv_nsec / 1000000;
}

static bool read_process(pid_t pid, Process *process) {
  char path[32], text[512], state;
  int threads;
  snprintf(path, sizeof path, "/proc/%d/stat", pid);
  int fd = open(path, O_RDONLY | O_CLOEXEC);
  if (fd < 0) return false;
  ssize_t length = read(fd, text, sizeof text - 1);
  close(fd);
  if (length <= 0) return false;
  text[length] = 0;
  /*
   * The process name may contain any character, so parsing starts after its closing parenthesis. Fields 3, 4 and 20 of
   * proc_pid_stat(5) are read.
   */
  const char *rest = strrchr(text, ')');
  if (!rest || sscanf(rest, ") %c %d %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %d", &state,
                      &process->parent, &threads) != 3)
    return false;
  process->pid = pid;
  /* A process whose first thread has ended looks like a zombie while its other threads run. */
  process->is_dead = state == 'Z' && threads <= 1;
  return true;
}

static size_t list_processes(Process **all) {
  size_t count = 0, room = 0;
  DIR *proc = opendir("/proc");
  if (!proc) return 0;
  for (struct dirent *entry; (entry = readdir(proc));) {
    if (count == room) {
      Process *larger = reallocarray(*all, room += 1024, sizeof **all);
      if (!larger) break;
      *all = larger;
    }
    pid_t pid = atoi(entry->d_name);
    if (pid > 0 && read_process(pid, *all + count)) count++;
  }
  closedir(proc);
  return count;
}

/*
 * Signals all descendants and returns how many were alive. Parents are signaled first, so that they cannot respawn a
 * child that has just exited.
 */
int signal_descendants(int signal, bool (*is_spared)(pid_t)) {
  Process *all = NULL;
  size_t count = list_processes(&all), found = 0;
  int alive = 0;
  /*
   * This is a breadth-first search. Each descendant is moved to the front of the list, which serves as the queue of
   * parents to visit.
   */
  for (size_t turn = 0; turn <= found; turn++) {
    pid_t parent = turn == 0 ? getpid() : all[turn - 1].pid;
    for (size_t i = found; i < count; i++) {
      Process child = all[i];
      if (child.parent != parent || (is_spared && is_spared(child.pid))) continue;
      all[i] = all[found];
      all[found++] = child;
      if (!child.is_dead && kill(child.pid, signal) == 0) alive++;
    }
  }
  free(all);
  return alive;
}

/*
 * Kills descendants until two consecutive scans find none. A single scan can miss the child of a process that forks and
 * exits during the scan.
 */
void kill_descendants(bool (*is_spared)(pid_t)) {
  long long until = now_ms() + DIES_WITHIN_MS;
  for (int empty = 0; empty < 2 && now_ms() < until;) {
    empty = signal_descendants(SIGKILL, is_spared) == 0 ? empty + 1 : 0;
    if (empty == 0) usleep(1000);
  }
}
