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

typedef struct {
  Process *items;
  size_t count, room;
} ProcessList;

static void add_process(ProcessList *list, pid_t pid) {
  if (list->count == list->room) {
    Process *larger = reallocarray(list->items, list->room + 1024, sizeof *larger);
    if (!larger) return;
    list->items = larger;
    list->room += 1024;
  }
  if (pid > 0 && read_process(pid, list->items + list->count)) list->count++;
}

static void add_all_processes(ProcessList *list) {
  DIR *proc = opendir("/proc");
  if (!proc) return;
  for (struct dirent *entry; (entry = readdir(proc));) add_process(list, atoi(entry->d_name));
  closedir(proc);
}

static void add_children(ProcessList *list, pid_t parent) {
  char path[64];
  snprintf(path, sizeof path, "/proc/%d/task", parent);
  DIR *threads = opendir(path);
  if (!threads) return;
  for (struct dirent *entry; (entry = readdir(threads));) {
    snprintf(path, sizeof path, "/proc/%d/task/%d/children", parent, atoi(entry->d_name));
    FILE *children = fopen(path, "re");
    if (!children) continue;
    for (pid_t pid; fscanf(children, "%d", &pid) == 1;) add_process(list, pid);
    fclose(children);
  }
  closedir(threads);
}

/*
 * Lists the candidates for a signal. Reading all of /proc for each of hundreds of stopping programs takes quadratic time,
 * so an orderly stop follows the kernel's lists of children, if it has them. Those lists can omit a process while another
 * one exits (proc(5)), so SIGKILL does not rely on them.
 */
static ProcessList list_candidates(int signal) {
  ProcessList list = {0};
  if (signal != SIGKILL) add_children(&list, getpid());
  for (size_t i = 0; i < list.count; i++) add_children(&list, list.items[i].pid);
  if (list.count == 0) add_all_processes(&list);
  return list;
}

/*
 * Signals all descendants and returns how many were alive. Parents are signaled first, so that they cannot respawn a
 * child that has just exited.
 */
int signal_descendants(int signal, bool (*is_spared)(pid_t)) {
  ProcessList list = list_candidates(signal);
  Process *all = list.items;
  size_t count = list.count, found = 0;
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
