/*
 * baton-device PATH MAJOR:MINOR DISKSEQ [SPARED_PID]: checks that no file system on this host still uses a block device.
 *
 * An unmount succeeds while another mount namespace, a bind mount or an open file keeps the file system alive. The kernel refuses
 * an exclusive open of the device for exactly that long (open(2), O_EXCL). The keeper runs this program, because the open can hang
 * and because batond may neither inspect nor kill other processes.
 *
 * With SPARED_PID (that of batond), the processes that hold the file system are killed. The output is at most one line.
 * Exit codes: 0 the device is free, 1 it is in use, 2 wrong usage, 3 the check failed.
 */
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

/* musl has statx only since version 1.2.5. */
#ifndef STATX_TYPE
#include <linux/stat.h>
#define statx(...) syscall(SYS_statx, __VA_ARGS__)
#endif

/* A process that is exiting, or is creating a mount namespace, holds the file system briefly. */
#define SETTLE_MS 1000
#define AFTER_KILL_MS 3000
#define RETRY_MS 50
/* The maximum number of processes to name in the output, because the keeper relays lines of at most 320 bytes. */
#define NAMED_MAX 4

enum { FREE, BUSY, USAGE, FAILED };

typedef enum { NOTHING, OPEN_DEVICE, OPEN_FILE, MOUNT } DeviceUse;

typedef struct {
  int count;
  bool has_spared;
  char names[NAMED_MAX * 48];
} Holders;

static const char *path;
static dev_t device;
static pid_t batond;

/* Reads the first line that starts with `prefix`, without that prefix. */
static bool read_line(const char *file, const char *prefix, char *value, size_t size) {
  FILE *lines = fopen(file, "re");
  char line[256];
  bool is_found = false;
  while (lines && !is_found && fgets(line, sizeof line, lines)) is_found = strncmp(line, prefix, strlen(prefix)) == 0;
  if (lines) fclose(lines);
  if (is_found) snprintf(value, size, "%.*s", (int)strcspn(line + strlen(prefix), "\n"), line + strlen(prefix));
  return is_found;
}

static const char *in_sysfs(const char *name) {
  static char file[96];
  snprintf(file, sizeof file, "/sys/dev/block/%u:%u/%s", major(device), minor(device), name);
  return file;
}

static const char *in_proc(pid_t pid, const char *name) {
  static char file[64];
  snprintf(file, sizeof file, "/proc/%d/%s", pid, name);
  return file;
}

/* A stop command may also remove the device, and the kernel may then give its number to another disk. */
static bool is_removed(const char *diskseq) {
  char now[32];
  if (access(in_sysfs(""), F_OK) != 0) return errno == ENOENT && access("/sys/dev/block", F_OK) == 0;
  if (!*diskseq) return false;
  bool is_known = read_line(in_sysfs("diskseq"), "", now, sizeof now) || read_line(in_sysfs("../diskseq"), "", now, sizeof now);
  return is_known && strcmp(now, diskseq) != 0;
}

static bool is_the_device(const char *node) {
  struct stat found;
  return stat(node, &found) == 0 && S_ISBLK(found.st_mode) && found.st_rdev == device;
}

/* Tries to open the device exclusively. The open is read-only, so that closing it does not make udev scan the device. */
static int try_open(void) {
  char node[PATH_MAX] = "/dev/";
  if (is_the_device(path)) snprintf(node, sizeof node, "%s", path);
  else if (!read_line(in_sysfs("uevent"), "DEVNAME=", node + 5, sizeof node - 5) || !is_the_device(node)) return ENOENT;
  int fd = open(node, O_RDONLY | O_EXCL | O_NONBLOCK | O_CLOEXEC);
  if (fd >= 0) return close(fd), 0;
  /* The kernel checks for other owners before it asks the driver, so a refusal by the driver (a DRBD secondary) means free. */
  bool is_from_driver = errno == ENXIO || errno == ENODEV || errno == ENOMEDIUM || errno == EMEDIUMTYPE || errno == EAGAIN;
  return is_from_driver ? 0 : errno;
}

/* Returns 0 if the device is free, or the errno of the last attempt. */
static int await_free(const char *diskseq, int within_ms) {
  for (int waited = 0;; waited += RETRY_MS) {
    int error = is_removed(diskseq) ? 0 : try_open();
    if (error == 0 || waited >= within_ms) return error;
    usleep(RETRY_MS * 1000);
  }
}

/*
 * Finds a mount of the device in the process's mount namespace (proc_pid_mountinfo(5)). btrfs shows no device number
 * there.
 */
static bool find_mount(pid_t pid, char point[128]) {
  FILE *table = fopen(in_proc(pid, "mountinfo"), "re");
  char *line = NULL, source[256];
  size_t room = 0;
  bool is_found = false;
  for (unsigned high, low; table && !is_found && getline(&line, &room, table) > 0;) {
    if (sscanf(line, "%*d %*d %u:%u %*s %127s", &high, &low, point) != 3) continue;
    const char *btrfs = strstr(line, " - btrfs /dev/");
    is_found = makedev(high, low) == device || (btrfs && sscanf(btrfs, " - btrfs %255s", source) == 1 && is_the_device(source));
  }
  free(line);
  if (table) fclose(table);
  return is_found;
}

/* AT_STATX_DONT_SYNC keeps a file on an unreachable NFS server from blocking the search. */
static DeviceUse device_use_by_link(int folder, const char *link) {
  struct statx found;
  if (statx(folder, link, AT_STATX_DONT_SYNC, STATX_TYPE, &found) != 0) return NOTHING;
  if (makedev(found.stx_dev_major, found.stx_dev_minor) == device) return OPEN_FILE;
  return S_ISBLK(found.stx_mode) && makedev(found.stx_rdev_major, found.stx_rdev_minor) == device ? OPEN_DEVICE : NOTHING;
}

static bool has_mapped_file(pid_t pid) {
  FILE *maps = fopen(in_proc(pid, "maps"), "re");
  bool is_found = false;
  for (unsigned high, low; maps && !is_found && fscanf(maps, "%*s %*s %*s %x:%x%*[^\n]", &high, &low) == 2;)
    is_found = makedev(high, low) == device;
  if (maps) fclose(maps);
  return is_found;
}

static DeviceUse device_use_of(pid_t pid) {
  char point[128];
  if (find_mount(pid, point)) return MOUNT;
  if (device_use_by_link(AT_FDCWD, in_proc(pid, "cwd")) || device_use_by_link(AT_FDCWD, in_proc(pid, "root")) || has_mapped_file(pid))
    return OPEN_FILE;
  DeviceUse hold = NOTHING;
  DIR *fds = opendir(in_proc(pid, "fd"));
  for (struct dirent *entry; fds && hold != OPEN_FILE && (entry = readdir(fds));) {
    DeviceUse one = device_use_by_link(dirfd(fds), entry->d_name);
    if (one > hold) hold = one;
  }
  if (fds) closedir(fds);
  return hold;
}

/*
 * Returns whether a process must not be killed. Killing init, a kernel thread (which has no executable) or baton itself
 * would do more harm than leaving the package waiting.
 */
static bool is_spared(pid_t pid, const char *name) {
  char byte;
  if (pid == 1 || pid == batond || strcmp(name, "baton-keeper") == 0 || strcmp(name, "baton-run") == 0) return true;
  return readlink(in_proc(pid, "exe"), &byte, 1) < 0;
}

/*
 * Finds the processes that use the device. A process that merely has the device open is reported but never killed,
 * because it may not be the exclusive owner.
 */
static Holders find_holders(bool kills) {
  static const char *const HOW[] = {"", "open device", "open file", "mount namespace"};
  Holders holders = {0};
  DIR *proc = opendir("/proc");
  for (struct dirent *entry; proc && (entry = readdir(proc));) {
    pid_t pid = atoi(entry->d_name);
    DeviceUse hold = pid > 0 && pid != getpid() ? device_use_of(pid) : NOTHING;
    char name[16] = "";
    if (hold == NOTHING || !read_line(in_proc(pid, "comm"), "", name, sizeof name)) continue;
    bool spared = is_spared(pid, name);
    if (spared && hold != OPEN_DEVICE) holders.has_spared = true;
    if (kills && (spared || hold == OPEN_DEVICE || kill(pid, SIGKILL) != 0)) continue;
    for (char *letter = name; *letter; letter++)
      if (*letter < ' ' || *letter > '~') *letter = '?';
    size_t used = strlen(holders.names);
    if (holders.count++ < NAMED_MAX)
      snprintf(holders.names + used, sizeof holders.names - used, "%s%d (%s, %s)", used ? ", " : "", pid, name, HOW[hold]);
  }
  if (proc) closedir(proc);
  return holders;
}

static void print_holders(const char *verb, const Holders *holders) {
  printf("%.64s %s process%s %s", path, verb, holders->count > 1 ? "es" : "", holders->names);
  if (holders->count > NAMED_MAX) printf(" and %d more", holders->count - NAMED_MAX);
}

static int report_busy(const char *diskseq) {
  char point[128];
  /* Every process on the host shares this mount, so killing processes cannot free the device. */
  if (find_mount(getpid(), point)) return printf("%.64s is still mounted at %s\n", path, point), BUSY;
  Holders holders = find_holders(false);
  if (batond > 0 && holders.count > 0 && !holders.has_spared) {
    Holders killed = find_holders(true);
    if (killed.count > 0 && await_free(diskseq, AFTER_KILL_MS) == 0) {
      print_holders("is free after forceHalt killed", &killed);
      return puts(""), FREE;
    }
    holders = find_holders(false);
  }
  if (holders.count > 0) print_holders("is still in use by", &holders);
  else printf("%.64s is still in use, but no process was found (check loop devices, NFS exports, swap files and lsns -t mnt)", path);
  return puts(""), BUSY;
}

int main(int argc, char **argv) {
  unsigned high, low;
  if (argc < 4 || argc > 5 || sscanf(argv[2], "%u:%u", &high, &low) != 2 || high == 0) {
    fputs("usage: baton-device PATH MAJOR:MINOR DISKSEQ [SPARED_PID] (batond runs it)\n", stderr);
    return USAGE;
  }
  path = argv[1];
  device = makedev(high, low);
  batond = argc == 5 ? atoi(argv[4]) : 0;
  int error = await_free(argv[3], SETTLE_MS);
  if (error == 0) return FREE;
  if (error == EBUSY) return report_busy(argv[3]);
  printf("%s\n", strerror(error));
  return FAILED;
}
