/*
 * baton-keeper --as USER COMMAND...: replaces itself with COMMAND, running as USER.
 * baton-keeper --may-run USER PATH: only reports whether that would be allowed.
 *
 * This is an ordinary command to the keeper that runs it, so it also works under the keeper of an earlier version. The path is
 * verified here because batond's sandbox cannot enter the directories of other users.
 */
#include "keeper.h"
#include <errno.h>
#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

/* drivers/agent/user.ts recognizes a refusal by this exit code and this prefix. */
#define REFUSED 126
#define REFUSAL_PREFIX "baton-keeper: "
/* The kernel follows this many symbolic links (path_resolution(7)). */
#define LINKS_MAX 40

static void __attribute__((noreturn, format(printf, 1, 2))) refuse(const char *format, ...) {
  va_list values;
  va_start(values, format);
  fputs(REFUSAL_PREFIX, stderr);
  vfprintf(stderr, format, values);
  fputc('\n', stderr);
  exit(REFUSED);
}

/* A group may have write access if it is root's group, or the private group of the user. */
static bool is_trusted_group(gid_t gid, const struct passwd *user) {
  if (gid == 0) return true;
  const struct group *group = gid == user->pw_gid ? getgrgid(gid) : NULL;
  if (!group || strcmp(group->gr_name, user->pw_name) != 0) return false;
  for (char **member = group->gr_mem; *member; member++)
    if (strcmp(*member, user->pw_name) != 0) return false;
  return true;
}

/* Applies the rule of drivers/agent/trust.ts to every part of the path, except that the user may also own it. */
static void verify_path(const char *path, const struct passwd *user, int links) {
  if (path[0] != '/') refuse("%s is not an absolute path", path);
  if (links > LINKS_MAX) refuse("%s has too many levels of symbolic links", path);
  for (size_t end = 1;; end += 1 + strcspn(path + end + 1, "/")) {
    char *part = strndup(path, end), target[PATH_MAX] = "", *next;
    struct stat found;
    if (!part || lstat(part, &found))
      /* batond recognizes a missing file by the name of the error. */
      refuse("%s cannot be accessed: %s", part ? part : path, errno == ENOENT ? "ENOENT" : strerror(errno));
    if (found.st_uid != 0 && found.st_uid != user->pw_uid)
      refuse("%s is owned by user %u, but must be owned by root or %s", part, found.st_uid, user->pw_name);
    if (S_ISLNK(found.st_mode)) {
      int parent = strrchr(part, '/') + 1 - part;
      if (readlink(part, target, sizeof target - 1) < 0) refuse("%s cannot be accessed: %s", part, strerror(errno));
      if (asprintf(&next, "%.*s%s%s", target[0] == '/' ? 0 : parent, part, target, path + end) < 0)
        refuse("%s cannot be accessed: %s", part, strerror(errno));
      verify_path(next, user, links + 1);
      return;
    }
    if (found.st_mode & S_IWOTH) refuse("%s is world-writable", part);
    if ((found.st_mode & S_IWGRP) && !is_trusted_group(found.st_gid, user))
      refuse("%s is writable by group %u", part, found.st_gid);
    if (path[end] != 0) continue;
    if (!S_ISREG(found.st_mode)) refuse("%s is not a file", part);
    return;
  }
}

static bool switch_to(const struct passwd *user) {
  pid_t parent = getppid();
  int death_signal = 0;
  struct stat output;
  prctl(PR_GET_PDEATHSIG, &death_signal);
  /* A script can open /dev/stdout and /dev/stderr only if the pipe belongs to its user. */
  bool is_pipe = fstat(STDOUT_FILENO, &output) == 0 && S_ISFIFO(output.st_mode);
  if (initgroups(user->pw_name, user->pw_gid) < 0) return false;
  if (is_pipe && fchown(STDOUT_FILENO, user->pw_uid, -1) < 0) return false;
  if (setresgid(user->pw_gid, user->pw_gid, user->pw_gid) < 0) return false;
  if (setresuid(user->pw_uid, user->pw_uid, user->pw_uid) < 0) return false;
  /* The kernel clears the parent-death signal when the credentials change. */
  if (prctl(PR_SET_PDEATHSIG, death_signal) < 0) return false;
  if (death_signal != 0 && getppid() != parent) exit(REFUSED);
  return true;
}

int run_as_user(const char *name, char **command, bool is_dry_run) {
  const struct passwd *found = getpwnam(name);
  if (!found) refuse("the user %s does not exist on this host", name);
  /* The group lookups below may reuse the buffer of getpwnam. */
  struct passwd user = {.pw_name = strdup(found->pw_name), .pw_uid = found->pw_uid, .pw_gid = found->pw_gid};
  if (!user.pw_name) refuse("%s", strerror(errno));
  if (setenv("HOME", found->pw_dir, 1)) refuse("%s", strerror(errno));
  if (setenv("USER", name, 1)) refuse("%s", strerror(errno));
  if (setenv("LOGNAME", name, 1)) refuse("%s", strerror(errno));
  verify_path(command[0], &user, 0);
  if (!switch_to(&user)) refuse("cannot switch to the user %s: %s", user.pw_name, strerror(errno));
  if (is_dry_run && access(command[0], X_OK) == 0) return 0;
  if (!is_dry_run) execvp(command[0], command);
  refuse("the user %s cannot execute %s: %s", name, command[0], strerror(errno));
}
