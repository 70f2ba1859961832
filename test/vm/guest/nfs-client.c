/*
 * A client that checks an NFS server. Each record is one page that holds nothing but its own number.
 *
 *   nfs-client NAME append FILE         opens FILE once, and adds a record once a second
 *   nfs-client NAME hold FILE           does the same while it holds a lock on FILE
 *   nfs-client NAME create PREFIX       writes a record to a new file every two seconds
 *   nfs-client NAME rival FILE          asks for the lock on FILE once a second, and ends if it gets it
 *   nfs-client NAME verify FILE COUNT   reads the first COUNT records of `append` or `hold` back
 *   nfs-client NAME verify-created PREFIX COUNT
 *
 * Each attempt prints NAME, the seconds since boot and a result: "ok" once fsync has succeeded or the lock was refused,
 * "stolen", "lost RECORD", or "failed CALL: ERROR".
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define RECORD_BYTES 4096

static const char *name;
static const struct flock whole_file = {.l_type = F_WRLCK};

static void report(const char *result) {
  struct timespec now;
  clock_gettime(CLOCK_BOOTTIME, &now);
  printf("%s %ld.%03ld %s\n", name, now.tv_sec, now.tv_nsec / 1000000, result);
}

/* Ends the client unless the call has succeeded. */
static void require(bool has_succeeded, const char *call) {
  char text[200];
  if (has_succeeded) return;
  snprintf(text, sizeof text, "failed %s: %s", call, strerror(errno));
  report(text);
  exit(1);
}

static const long *record(long number) {
  static long words[RECORD_BYTES / sizeof(long)];
  for (size_t i = 0; i < sizeof words / sizeof *words; i++) words[i] = ~number;
  return words;
}

static const char *numbered(const char *prefix, long number) {
  static char path[PATH_MAX];
  snprintf(path, sizeof path, "%s-%ld", prefix, number);
  return path;
}

static int open_for_writing(const char *path) {
  int fd = open(path, O_RDWR | O_CREAT, 0666);
  require(fd >= 0, "open");
  return fd;
}

static void write_record(int fd, long number) {
  require(write(fd, record(number), RECORD_BYTES) == RECORD_BYTES, "write");
  require(fsync(fd) == 0, "fsync");
}

static void append(const char *path, bool holds_lock) {
  int fd = open_for_writing(path);
  if (holds_lock) require(fcntl(fd, F_SETLKW, &whole_file) == 0, "lock");
  for (long number = 0;; number++) {
    write_record(fd, number);
    report("ok");
    sleep(1);
  }
}

static void create(const char *prefix) {
  for (long number = 0;; number++) {
    int fd = open_for_writing(numbered(prefix, number));
    write_record(fd, number);
    require(close(fd) == 0, "close");
    report("ok");
    sleep(2);
  }
}

static void rival(const char *path) {
  int fd = open_for_writing(path);
  while (fcntl(fd, F_SETLK, &whole_file) != 0) {
    require(errno == EAGAIN, "lock");
    report("ok");
    sleep(1);
  }
  report("stolen");
}

static void verify(const char *path, long count, bool has_file_per_record) {
  char found[RECORD_BYTES];
  char text[40];
  int fd = has_file_per_record ? -1 : open(path, O_RDONLY);
  for (long number = 0; number < count; number++) {
    if (has_file_per_record) fd = open(numbered(path, number), O_RDONLY);
    if (read(fd, found, RECORD_BYTES) != RECORD_BYTES || memcmp(found, record(number), RECORD_BYTES) != 0) {
      snprintf(text, sizeof text, "lost %ld", number);
      report(text);
      return;
    }
    if (has_file_per_record) close(fd);
  }
  report("ok");
}

int main(int argc, char **argv) {
  if (argc < 4) return 2;
  const char *mode = argv[2];
  const char *path = argv[3];
  name = argv[1];
  setvbuf(stdout, NULL, _IOLBF, 0);
  if (strcmp(mode, "append") == 0) append(path, false);
  else if (strcmp(mode, "hold") == 0) append(path, true);
  else if (strcmp(mode, "create") == 0) create(path);
  else if (strcmp(mode, "rival") == 0) rival(path);
  else if (strcmp(mode, "verify") == 0 && argc == 5) verify(path, atol(argv[4]), false);
  else if (strcmp(mode, "verify-created") == 0 && argc == 5) verify(path, atol(argv[4]), true);
  else return 2;
  return 0;
}
