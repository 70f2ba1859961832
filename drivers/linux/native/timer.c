/* Arms a timerfd, and polls files for changes on its ticks. timer.ts documents the API. */
#include "socket.h"
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/timerfd.h>
#include <unistd.h>

#define FILE_SLOT_MAX 64

double now_ms(void) {
  struct timespec t;
  clock_gettime(CLOCK_MONOTONIC, &t);
  return (double)t.tv_sec * 1e3 + (double)t.tv_nsec / 1e6;
}

struct timespec timespec_of(double ms) {
  time_t seconds = (time_t)(ms / 1e3);
  return (struct timespec){seconds, (long)((ms - (double)seconds * 1e3) * 1e6)};
}

/* Implements `setTime(ms, absolute)`. A value of 0 disarms the timer, and a time in the past fires it immediately. */
napi_value timer_set_time(napi_env env, napi_callback_info info) {
  METHOD(2, "timerfd_settime");
  double ms = 0;
  bool absolute = false;
  napi_get_value_double(env, argv[0], &ms);
  napi_get_value_bool(env, argv[1], &absolute);
  struct itimerspec when = {{0, 0}, {0, 0}};
  if (ms > 0) {
    when.it_value = timespec_of(ms);
    if (!when.it_value.tv_sec && !when.it_value.tv_nsec) when.it_value.tv_nsec = 1;
  }
  if (timerfd_settime(s->fd, absolute ? TFD_TIMER_ABSTIME : 0, &when, NULL))
    return throw_errno(env, "timerfd_settime", errno);
  return NULL;
}

/* Implements `watch(fds, slab, slot, part, quietMax)`, which sets the files that the timer polls. */
napi_value timer_watch(napi_env env, napi_callback_info info) {
  METHOD(5, "pread");
  int32_t *fds;
  uint8_t *slab;
  size_t count, length;
  int slot = to_int(env, argv[2]), part = to_int(env, argv[3]), quiet_max = to_int(env, argv[4]);
  if (s->domain || s->watch || !to_ints(env, argv[0], &fds, &count) || !to_bytes(env, argv[1], &slab, &length) || slot < 1 ||
      slot > FILE_SLOT_MAX || part < 1 || quiet_max < 1 || count > length / slot)
    return throw_errno(env, "pread", EINVAL);
  FileWatch *watch = calloc(1, sizeof *watch);
  if (!watch) return throw_errno(env, "pread", ENOMEM);
  watch->fds = fds;
  watch->slab = slab;
  watch->count = count;
  watch->slot = slot;
  watch->part = part;
  watch->quiet_max = quiet_max;
  napi_create_reference(env, argv[0], 1, &watch->fds_ref);
  napi_create_reference(env, argv[1], 1, &watch->slab_ref);
  s->watch = watch;
  return NULL;
}

/* Reads the next group of watched files, and returns how many have changed. An unreadable file counts as empty. */
static int read_changes(FileWatch *watch) {
  int changed = 0;
  if (watch->at >= watch->count) watch->at = 0;
  for (uint32_t i = 0; i < watch->part && watch->at < watch->count; i++, watch->at++) {
    uint8_t text[FILE_SLOT_MAX] = {0}, *before = watch->slab + (size_t)watch->at * watch->slot;
    int fd = watch->fds[watch->at];
    if (fd >= 0 && pread(fd, text, watch->slot, 0) < 0) memset(text, 0, sizeof text);
    if (memcmp(text, before, watch->slot) == 0) continue;
    memcpy(before, text, watch->slot);
    changed++;
  }
  return changed;
}

napi_value timer_read_changes(napi_env env, napi_callback_info info) {
  METHOD(1, "pread");
  if (!s->watch) return throw_errno(env, "pread", EINVAL);
  return from_int(env, read_changes(s->watch));
}

/* Implements `setBeat(everyMs, due)`, which starts a periodic timer that runs until it is closed. */
napi_value timer_set_interval(napi_env env, napi_callback_info info) {
  METHOD(2, "timerfd_settime");
  double every = 0;
  void *due;
  size_t length;
  napi_get_value_double(env, argv[0], &every);
  if (!s->watch || s->watch->due_ref || !(every >= 1) || !to_array(env, argv[1], napi_float64_array, &due, &length) || length < 1)
    return throw_errno(env, "timerfd_settime", EINVAL);
  napi_create_reference(env, argv[1], 1, &s->watch->due_ref);
  s->watch->due = due;
  s->watch->every = every;
  s->watch->due[0] = now_ms() + every;
  struct itimerspec when = {timespec_of(every), timespec_of(s->watch->due[0])};
  if (timerfd_settime(s->fd, TFD_TIMER_ABSTIME, &when, NULL)) return throw_errno(env, "timerfd_settime", errno);
  return NULL;
}

int read_expirations(Socket *s) {
  uint64_t expirations;
  return read(s->fd, &expirations, sizeof expirations) < 0 ? -errno : (int)expirations;
}

/* Waits for the next tick while the event loop has nothing else to do. Returns the number of timer expirations, or at most 0 if another
 * event came first. Most ticks are not reported, and an iteration of Node's event loop costs more than reading the files. */
static int await_tick(Socket *s) {
  uv_loop_t *loop = s->poll->uv.loop;
  uv_update_time(loop);
  int timeout = uv_backend_timeout(loop);
  /* This uses poll, because epoll_wait would take edge-triggered events away from libuv. */
  struct pollfd all = {uv_backend_fd(loop), POLLIN, 0};
  if (timeout == 0 || poll(&all, 1, timeout) <= 0) return 0;
  return read_expirations(s);
}

/* Polls the files on each tick until JavaScript must be told: if a file changed, if ticks were missed, or after `quiet_max` ticks.
 * Returns the number of ticks since the last report, or 0 if the event loop has other work first. */
int await_reported_tick(Socket *s, int *expirations) {
  FileWatch *watch = s->watch;
  for (;;) {
    watch->ticks += *expirations;
    if (read_changes(watch) > 0 || *expirations > 1 || watch->ticks >= watch->quiet_max) break;
    watch->due[0] += *expirations * watch->every;
    *expirations = await_tick(s);
    if (*expirations <= 0) return 0;
  }
  int ticks = watch->ticks;
  watch->ticks = 0;
  return ticks;
}
