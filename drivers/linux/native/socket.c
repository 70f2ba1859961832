/*
 * Opens, configures, polls and closes the sockets that Node lacks. One class covers packet, netlink, UDP, raw and Unix
 * sockets (socket-io.c) and timerfds (timer.c), which libuv polls without extra threads. socket.ts documents the API.
 *
 * Setup calls throw Node errors with `code`, `errno` and `syscall`, while calls on the hot path return -errno. A buffer
 * passed to `attach` stays pinned until `close`, and the hot path allocates nothing.
 */
#include "socket.h"
#include <linux/filter.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <unistd.h>

static void poll_closed(uv_handle_t *handle) {
  Poll *poll = (Poll *)handle;
  if (poll->hook) napi_remove_async_cleanup_hook(poll->hook);
  free(poll);
}

/* Closes the socket and releases its resources. `exit_hook` is the cleanup hook that a terminating Node environment is waiting on, or NULL. */
static void close_socket(Socket *s, napi_async_cleanup_hook_handle exit_hook) {
  napi_ref *refs[] = {&s->self, &s->callback, &s->slab_ref, &s->meta_ref};
  if (s->hook && !exit_hook) napi_remove_async_cleanup_hook(s->hook);
  s->hook = NULL;
  if (s->poll) {
    uv_poll_stop(&s->poll->uv);
    s->poll->hook = exit_hook;
    uv_close((uv_handle_t *)&s->poll->uv, poll_closed);
    s->poll = NULL;
  } else if (exit_hook) {
    napi_remove_async_cleanup_hook(exit_hook);
  }
  if (s->fd >= 0) close(s->fd);
  s->fd = -1;
  for (int i = 0; i < 4; i++) {
    if (*refs[i]) napi_delete_reference(s->env, *refs[i]);
    *refs[i] = NULL;
  }
  if (s->context) napi_async_destroy(s->env, s->context);
  s->context = NULL;
  s->slab = NULL;
  if (s->watch) {
    napi_delete_reference(s->env, s->watch->fds_ref);
    napi_delete_reference(s->env, s->watch->slab_ref);
    if (s->watch->due_ref) napi_delete_reference(s->env, s->watch->due_ref);
    free(s->watch);
    s->watch = NULL;
  }
}

static void on_env_cleanup(napi_async_cleanup_hook_handle handle, void *data) { close_socket(data, handle); }

static void finalize(napi_env env, void *data, void *hint) {
  (void)env, (void)hint;
  close_socket(data, NULL);
  free(data);
}

/* Implements `new Socket(domain, type, protocol)`, and `new Socket()` for a timerfd. */
static napi_value socket_new(napi_env env, napi_callback_info info) {
  size_t argc = 3;
  napi_value argv[3], self;
  napi_get_cb_info(env, info, &argc, argv, &self, NULL);
  Socket *s = calloc(1, sizeof *s);
  if (!s) return throw_errno(env, "socket", ENOMEM);
  s->env = env;
  if (argc == 0) {
    s->fd = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
  } else {
    s->domain = to_int(env, argv[0]);
    s->fd = socket(s->domain, to_int(env, argv[1]) | SOCK_NONBLOCK | SOCK_CLOEXEC, to_int(env, argv[2]));
  }
  if (s->fd < 0) {
    int e = errno;
    free(s);
    return throw_errno(env, argc == 0 ? "timerfd_create" : "socket", e);
  }
  if (napi_wrap(env, self, s, finalize, NULL, NULL) != napi_ok) {
    close(s->fd);
    free(s);
    return throw_errno(env, "socket", EINVAL);
  }
  napi_add_async_cleanup_hook(env, on_env_cleanup, s, &s->hook);
  return self;
}

static napi_value socket_close(napi_env env, napi_callback_info info) {
  napi_value self;
  Socket *s = NULL;
  napi_get_cb_info(env, info, NULL, NULL, &self, NULL);
  if (napi_unwrap(env, self, (void **)&s) != napi_ok || s->fd < 0) return NULL;
  int fd = s->fd;
  /* A packet socket is closed on the thread pool, because that takes the kernel 10 ms or more, and the engine does it whenever the
   * configured NICs change. */
  bool is_slow = s->domain == AF_PACKET;
  if (is_slow) s->fd = -1;
  close_socket(s, NULL);
  if (is_slow) close_later(env, fd);
  return NULL;
}

int descriptor_of(napi_env env, napi_value socket) {
  Socket *s = NULL;
  return napi_unwrap(env, socket, (void **)&s) == napi_ok ? s->fd : -1;
}

static napi_value socket_bind(napi_env env, napi_callback_info info) {
  METHOD(1, "bind");
  void *address;
  size_t length;
  if (!to_bytes(env, argv[0], &address, &length)) return throw_errno(env, "bind", EINVAL);
  if (bind(s->fd, address, length)) return throw_errno(env, "bind", errno);
  return NULL;
}

static napi_value socket_set_option(napi_env env, napi_callback_info info) {
  METHOD(3, "setsockopt");
  void *data;
  size_t length;
  int number;
  napi_valuetype type;
  napi_typeof(env, argv[2], &type);
  if (type == napi_number) {
    number = to_int(env, argv[2]);
    data = &number;
    length = sizeof number;
  } else if (!to_bytes(env, argv[2], &data, &length)) {
    return throw_errno(env, "setsockopt", EINVAL);
  }
  if (setsockopt(s->fd, to_int(env, argv[0]), to_int(env, argv[1]), data, length))
    return throw_errno(env, "setsockopt", errno);
  return NULL;
}

/* Implements `setOptionLater(level, option, bytes)`, which runs on libuv's thread pool. It is meant for options that wait for the rtnl
 * lock. */
static napi_value socket_set_option_later(napi_env env, napi_callback_info info) {
  METHOD(3, "setsockopt");
  void *data;
  size_t length;
  if (!to_bytes(env, argv[2], &data, &length)) return throw_errno(env, "setsockopt", EINVAL);
  int e = set_option_later(env, s->fd, to_int(env, argv[0]), to_int(env, argv[1]), data, length);
  return e ? throw_errno(env, "setsockopt", e) : NULL;
}

static napi_value socket_get_option(napi_env env, napi_callback_info info) {
  METHOD(3, "getsockopt");
  void *data;
  size_t size;
  if (!to_bytes(env, argv[2], &data, &size)) return throw_errno(env, "getsockopt", EINVAL);
  socklen_t length = size;
  if (getsockopt(s->fd, to_int(env, argv[0]), to_int(env, argv[1]), data, &length))
    return throw_errno(env, "getsockopt", errno);
  return from_int(env, length);
}

static napi_value socket_get_name(napi_env env, napi_callback_info info) {
  METHOD(1, "getsockname");
  struct sockaddr_storage address;
  socklen_t length = sizeof address;
  napi_value name;
  if (getsockname(s->fd, (struct sockaddr *)&address, &length)) return throw_errno(env, "getsockname", errno);
  napi_create_buffer_copy(env, length, &address, NULL, &name);
  return name;
}

/* Implements `setFilter(program)`, which attaches a classic BPF program given as an array of struct sock_filter. */
static napi_value socket_set_filter(napi_env env, napi_callback_info info) {
  METHOD(1, "setsockopt");
  void *program;
  size_t length;
  if (!to_bytes(env, argv[0], &program, &length)) return throw_errno(env, "setsockopt", EINVAL);
  struct sock_fprog fprog = {length / sizeof(struct sock_filter), program};
  if (setsockopt(s->fd, SOL_SOCKET, SO_ATTACH_FILTER, &fprog, sizeof fprog))
    return throw_errno(env, "setsockopt", errno);
  return NULL;
}

static void on_ready(uv_poll_t *handle, int status, int events) {
  Socket *s = ((Poll *)handle)->socket;
  int r = 0;
  (void)events;
  if (status < 0) {
    /* libuv stops watching a socket with a pending error (ENETDOWN, ENOBUFS) and reports EBADF. The real error is in SO_ERROR. */
    socklen_t length = sizeof r;
    if (getsockopt(s->fd, SOL_SOCKET, SO_ERROR, &r, &length) < 0) r = errno;
    r = -r;
    uv_poll_start(&s->poll->uv, UV_READABLE, on_ready);
  }
  if (r == 0) r = s->domain ? receive_batch(s) : read_expirations(s);
  if (r == -EAGAIN || r == -EINTR) return;
  int expirations = r;
  if (s->watch && r > 0) {
    r = await_reported_tick(s, &expirations);
    if (r == 0) return;
  }
  napi_env env = s->env;
  napi_handle_scope scope;
  napi_value self;
  napi_open_handle_scope(env, &scope);
  napi_get_reference_value(env, s->self, &self);
  call_back(env, s->context, self, s->callback, from_int(env, r));
  /* The due time advances only now, so that the callback can still see how late the tick was. The callback may have closed the socket. */
  if (s->watch && expirations > 0) s->watch->due[0] += expirations * s->watch->every;
  napi_close_handle_scope(env, scope);
}

/* Implements `start(callback)`. The event loop calls `callback` with a count or -errno, once for each batch or timer expiry. */
static napi_value socket_start(napi_env env, napi_callback_info info) {
  METHOD(1, "poll");
  napi_value name;
  uv_loop_t *loop;
  if (s->poll) return throw_errno(env, "poll", EALREADY);
  if (s->domain && !s->slab) return throw_errno(env, "poll", EINVAL);
  Poll *poll = calloc(1, sizeof *poll);
  if (!poll) return throw_errno(env, "poll", ENOMEM);
  poll->socket = s;
  napi_get_uv_event_loop(env, &loop);
  int r = uv_poll_init(loop, &poll->uv, s->fd);
  if (r) {
    free(poll);
    return throw_errno(env, "poll", -r);
  }
  s->poll = poll;
  napi_create_string_utf8(env, "baton.socket", NAPI_AUTO_LENGTH, &name);
  napi_async_init(env, NULL, name, &s->context);
  napi_create_reference(env, argv[0], 1, &s->callback);
  napi_create_reference(env, self, 1, &s->self);
  r = uv_poll_start(&poll->uv, UV_READABLE, on_ready);
  return r ? throw_errno(env, "poll", -r) : NULL;
}

void define_socket(napi_env env, napi_value exports) {
  napi_property_descriptor methods[] = {
      ENTRY("bind", socket_bind),
      ENTRY("setOption", socket_set_option),
      ENTRY("setOptionLater", socket_set_option_later),
      ENTRY("getOption", socket_get_option),
      ENTRY("getName", socket_get_name),
      ENTRY("setFilter", socket_set_filter),
      ENTRY("setTime", timer_set_time),
      ENTRY("watch", timer_watch),
      ENTRY("look", timer_read_changes),
      ENTRY("setBeat", timer_set_interval),
      ENTRY("send", socket_send),
      ENTRY("sendBatch", socket_send_batch),
      ENTRY("attach", socket_attach),
      ENTRY("receive", socket_receive),
      ENTRY("receiveWait", socket_receive_wait),
      ENTRY("start", socket_start),
      ENTRY("close", socket_close),
  };
  napi_value class;
  napi_define_class(env, "Socket", NAPI_AUTO_LENGTH, socket_new, NULL, sizeof methods / sizeof *methods, methods, &class);
  napi_set_named_property(env, exports, "Socket", class);
}
