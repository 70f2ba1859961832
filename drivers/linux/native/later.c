/*
 * Runs calls that block in the kernel on libuv's thread pool: setting socket options that need the rtnl lock, and
 * closing packet sockets.
 */
#include "native.h"
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define OPTION_SPACE 32

typedef struct Later {
  napi_async_work work;
  struct Later *next;
  int fd, level, option;
  size_t length;
  uint8_t data[OPTION_SPACE];
} Later;

/*
 * Each thread has its own queue, of which only the first job runs. The pool is shared, and rtnl may be held for
 * seconds.
 */
static _Thread_local Later *first, *last;

static void execute(napi_env env, void *data) {
  Later *later = data;
  (void)env;
  /* The result is ignored. The NIC may be gone by now, and the option is set again when it reappears. */
  if (later->length > 0) (void)setsockopt(later->fd, later->level, later->option, later->data, later->length);
  close(later->fd);
}

static void complete(napi_env env, napi_status status, void *data) {
  Later *later = data;
  if (status == napi_cancelled) close(later->fd);
  napi_delete_async_work(env, later->work);
  first = later->next;
  free(later);
  if (first) napi_queue_async_work(env, first->work);
}

static void queue(napi_env env, Later *later) {
  napi_value name;
  napi_create_string_utf8(env, "baton.socket", NAPI_AUTO_LENGTH, &name);
  napi_create_async_work(env, NULL, name, execute, complete, later, &later->work);
  if (first) {
    last->next = later;
  } else {
    first = later;
    napi_queue_async_work(env, later->work);
  }
  last = later;
}

int set_option_later(napi_env env, int fd, int level, int option, const void *data, size_t length) {
  if (length > OPTION_SPACE) return EINVAL;
  Later *later = calloc(1, sizeof *later);
  if (!later) return ENOMEM;
  /* The descriptor is duplicated, because the socket may be closed and its number reused before the pool runs this job. */
  later->fd = fcntl(fd, F_DUPFD_CLOEXEC, 0);
  if (later->fd < 0) {
    int e = errno;
    free(later);
    return e;
  }
  later->level = level;
  later->option = option;
  later->length = length;
  memcpy(later->data, data, length);
  queue(env, later);
  return 0;
}

void close_later(napi_env env, int fd) {
  Later *later = calloc(1, sizeof *later);
  if (!later) {
    close(fd);
    return;
  }
  later->fd = fd;
  queue(env, later);
}
