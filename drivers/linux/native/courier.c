/*
 * A thread that sends netlink requests to the kernel and returns the replies. The kernel does its work inside sendmsg
 * and may block the caller. libuv's thread pool is not suitable, because all of its threads may be waiting for a disk.
 */
#define _GNU_SOURCE
#include "native.h"
#include <fcntl.h>
#include <linux/netlink.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

/* The kernel returns at most this many bytes for one read of a netlink dump. */
#define DATAGRAM_MAX (32 << 10)
#define NICE_MIN (-20)

/* The state of one request thread. From `ask` until the callback, the thread owns `request`, `answer` and `result`. */
typedef struct {
  pthread_t thread;
  sem_t asked;
  napi_threadsafe_function answered;
  int fd;
  bool is_busy;
  _Atomic bool is_ending;
  struct iovec request;
  ssize_t result;
  uint8_t answer[2 * DATAGRAM_MAX];
} Courier;

/*
 * Sends the request, and returns the length of the reply or -errno. The reply is already in the socket when the call
 * returns, so the reads do not wait.
 */
static ssize_t exchange_messages(Courier *c) {
  struct msghdr request = {.msg_iov = &c->request, .msg_iovlen = 1};
  if (c->request.iov_len > 0 && sendmsg(c->fd, &request, MSG_NOSIGNAL) < 0) return -errno;
  size_t filled = 0;
  while (sizeof c->answer - filled >= DATAGRAM_MAX) {
    struct sockaddr_nl from;
    socklen_t from_length = sizeof from;
    ssize_t length = recvfrom(c->fd, c->answer + filled, DATAGRAM_MAX, MSG_TRUNC, (struct sockaddr *)&from, &from_length);
    if (length < 0 && errno == EAGAIN) break;
    if (length < 0) return -errno;
    if (from.nl_pid != 0) continue;
    if (length > DATAGRAM_MAX) return -EMSGSIZE;
    filled += NLMSG_ALIGN(length);
  }
  return filled;
}

static void *run(void *data) {
  Courier *c = data;
  /*
   * The thread asks for the highest priority, because its work is short and the gate's token may expire meanwhile.
   * Without CAP_SYS_NICE the priority stays unchanged.
   */
  setpriority(PRIO_PROCESS, 0, NICE_MIN);
  for (;;) {
    if (sem_wait(&c->asked)) continue;
    if (c->is_ending) return NULL;
    c->result = exchange_messages(c);
    napi_call_threadsafe_function(c->answered, NULL, napi_tsfn_nonblocking);
  }
}

static void on_answer(napi_env env, napi_value callback, void *context, void *data) {
  (void)data;
  /* A NULL `env` means that the Courier has been closed and freed. */
  if (!env) return;
  Courier *c = context;
  napi_value answer, nobody;
  c->is_busy = false;
  napi_unref_threadsafe_function(env, c->answered);
  if (c->result < 0) answer = from_int(env, c->result);
  else napi_create_buffer_copy(env, c->result, c->answer, NULL, &answer);
  napi_get_undefined(env, &nobody);
  napi_call_function(env, nobody, callback, 1, &answer, NULL);
}

/* Stops the thread, waiting for any request that is still in the kernel. */
static void end_thread(Courier *c) {
  if (c->is_ending) return;
  c->is_ending = true;
  sem_post(&c->asked);
  pthread_join(c->thread, NULL);
  close(c->fd);
}

static void finalize(napi_env env, void *data, void *hint) {
  (void)env, (void)hint;
  Courier *c = data;
  end_thread(c);
  free(c->request.iov_base);
  free(c);
}

/* Implements the JavaScript constructor `new Courier(socket, name, callback)`. */
static napi_value courier_new(napi_env env, napi_callback_info info) {
  size_t argc = 3;
  napi_value argv[3], self;
  char name[16] = "";
  napi_get_cb_info(env, info, &argc, argv, &self, NULL);
  napi_get_value_string_utf8(env, argv[1], name, sizeof name, NULL);
  Courier *c = calloc(1, sizeof *c);
  if (!c) return throw_errno(env, "calloc", ENOMEM);
  sem_init(&c->asked, 0, 0);
  /* The descriptor is duplicated, because the socket may be closed first when the process exits. */
  c->fd = fcntl(descriptor_of(env, argv[0]), F_DUPFD_CLOEXEC, 0);
  int e = c->fd < 0 ? errno : pthread_create(&c->thread, NULL, run, c);
  if (e) {
    close(c->fd);
    free(c);
    return throw_errno(env, "pthread_create", e);
  }
  pthread_setname_np(c->thread, name);
  if (napi_create_threadsafe_function(env, argv[2], NULL, argv[1], 0, 1, c, finalize, c, on_answer, &c->answered) != napi_ok) {
    finalize(env, c, NULL);
    return throw_errno(env, "pthread_create", EINVAL);
  }
  napi_unref_threadsafe_function(env, c->answered);
  napi_wrap(env, self, c, NULL, NULL, NULL);
  return self;
}

/* Implements `ask(bytes)`, which passes a netlink request to the thread. */
static napi_value courier_ask(napi_env env, napi_callback_info info) {
  size_t argc = 1, length;
  napi_value argv[1], self;
  Courier *c;
  void *bytes;
  napi_get_cb_info(env, info, &argc, argv, &self, NULL);
  if (napi_unwrap(env, self, (void **)&c) != napi_ok) return throw_errno(env, "sendmsg", EBADF);
  if (c->is_busy) return throw_errno(env, "sendmsg", EBUSY);
  if (!to_bytes(env, argv[0], &bytes, &length)) return throw_errno(env, "sendmsg", EINVAL);
  void *copy = realloc(c->request.iov_base, length + 1);
  if (!copy) return throw_errno(env, "sendmsg", ENOMEM);
  if (length > 0) memcpy(copy, bytes, length);
  c->request = (struct iovec){copy, length};
  c->is_busy = true;
  napi_ref_threadsafe_function(env, c->answered);
  sem_post(&c->asked);
  return NULL;
}

static napi_value courier_close(napi_env env, napi_callback_info info) {
  napi_value self;
  Courier *c;
  napi_get_cb_info(env, info, NULL, NULL, &self, NULL);
  if (napi_remove_wrap(env, self, (void **)&c) != napi_ok) return NULL;
  end_thread(c);
  napi_release_threadsafe_function(c->answered, napi_tsfn_abort);
  return NULL;
}

void define_courier(napi_env env, napi_value exports) {
  napi_property_descriptor methods[] = {ENTRY("ask", courier_ask), ENTRY("close", courier_close)};
  napi_value class;
  napi_define_class(env, "Courier", NAPI_AUTO_LENGTH, courier_new, NULL, sizeof methods / sizeof *methods, methods, &class);
  napi_set_named_property(env, exports, "Courier", class);
}
