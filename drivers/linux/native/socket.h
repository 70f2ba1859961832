/* The state of a `Socket` object, which socket.c, socket-io.c and timer.c share. */
#pragma once
#define _GNU_SOURCE
#include "native.h"

typedef struct Socket Socket;

/* The libuv poll handle of a socket. It outlives the socket by one event loop iteration, because libuv closes handles asynchronously. */
typedef struct {
  uv_poll_t uv;
  Socket *socket;
  napi_async_cleanup_hook_handle hook;
} Poll;

/* The state of a timerfd that polls files on each tick. See `watch` in timer.ts. */
typedef struct {
  napi_ref fds_ref, slab_ref, due_ref;
  int32_t *fds;
  uint8_t *slab;
  double *due, every;
  uint32_t count, slot, part, at, quiet_max, ticks;
} FileWatch;

struct Socket {
  napi_env env;
  int fd;
  int domain; /* The domain is 0 for a timerfd. */
  Poll *poll;
  napi_ref self, callback, slab_ref, meta_ref;
  napi_async_context context;
  napi_async_cleanup_hook_handle hook;
  uint8_t *slab;
  int32_t *meta;
  uint32_t slots, slot;
  FileWatch *watch;
};

#define METHOD(n, syscall)                                                                    \
  size_t argc = n;                                                                            \
  napi_value argv[n], self;                                                                   \
  Socket *s = NULL;                                                                           \
  napi_get_cb_info(env, info, &argc, argv, &self, NULL);                                      \
  if (napi_unwrap(env, self, (void **)&s) != napi_ok) return throw_errno(env, syscall, EBADF); \
  if (s->fd < 0) return throw_errno(env, syscall, EBADF)

typedef napi_value Method(napi_env env, napi_callback_info info);

Method socket_send, socket_send_batch, socket_attach, socket_receive, socket_receive_wait;
int receive_batch(Socket *s);

Method timer_set_time, timer_watch, timer_read_changes, timer_set_interval;
int read_expirations(Socket *s);
int await_reported_tick(Socket *s, int *expirations);
double now_ms(void);
struct timespec timespec_of(double ms);
