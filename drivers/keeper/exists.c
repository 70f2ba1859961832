/*
 * baton-keeper --exists PATH: implements the `file` and `noFile` health checks. It is a separate process so that it can
 * run outside batond's sandbox, and so that a hung file system does not block a batond thread.
 *
 * baton-keeper --exists-each PATH...: prints, as one digit for each path, the exit code that --exists would have.
 */
#include "keeper.h"
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

enum { PRESENT = 0, ABSENT = 3, NO_ANSWER = 4 };

static bool is_absence(int error) { return error == ENOENT || error == ENOTDIR; }

static int examine(char *path, bool explains) {
  struct stat found;
  /*
   * Shorten the path until it exists. A dangling symbolic link in the path is inconclusive, because its target may
   * simply not be mounted.
   */
  for (int answer = PRESENT;; answer = ABSENT) {
    if (stat(path, &found) == 0) return answer;
    if (!is_absence(errno)) {
      if (explains) printf("cannot examine %s: %s\n", path, strerror(errno));
      return NO_ANSWER;
    }
    if (lstat(path, &found) == 0 && S_ISLNK(found.st_mode)) {
      if (explains) printf("%s is a dangling symbolic link\n", path);
      return NO_ANSWER;
    }
    char *slash = strrchr(path, '/');
    if (!slash || slash == path) return ABSENT;
    *slash = 0;
  }
}

int report_existence(char *path) { return examine(path, true); }

int report_each_existence(char **paths) {
  for (; *paths; paths++) putchar('0' + examine(*paths, false));
  return 0;
}
