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
} RequestThread;

/*
 * Sends the request, and returns the length of the reply or -errno. The reply is already in the socket when the call
 * returns, so the reads do not wait.
 */
static ssize_t exchange_messages(RequestThread *t) {
  struct msghdr request = {.msg_iov = &t->request, .msg_iovlen = 1};
  if (t->request.iov_len > 0 && sendmsg(t->fd, &request, MSG_NOSIGNAL) < 0) return -errno;
  size_t filled = 0;
  while (sizeof t->answer - filled >= DATAGRAM_MAX) {
    struct sockaddr_nl from;
    socklen_t from_length = sizeof from;
    ssize_t length = recvfrom(t->fd, t->answer + filled, DATAGRAM_MAX, MSG_TRUNC, (struct sockaddr *)&from, &from_length);
    if (length < 0 && errno == EAGAIN) break;
    if (length < 0) return -errno;
    if (from.nl_pid != 0) continue;
    if (length > DATAGRAM_MAX) return -EMSGSIZE;
    filled += NLMSG_ALIGN(length);
  }
  return filled;
}

static void *run(void *data) {
  RequestThread *t = data;
  /*
   * The thread asks for the highest priority, because its work is short and the gate's token may expire meanwhile.
   * Without CAP_SYS_NICE the priority stays unchanged.
   */
  setpriority(PRIO_PROCESS, 0, NICE_MIN);
  for (;;) {
    if (sem_wait(&t->asked)) continue;
    if (t->is_ending) return NULL;
    t->result = exchange_messages(t);
    napi_call_threadsafe_function(t->answered, NULL, napi_tsfn_nonblocking);
  }
}

static void on_answer(napi_env env, napi_value callback, void *context, void *data) {
  (void)data;
  /* A NULL `env` means that the RequestThread has been closed and freed. */
  if (!env) return;
  RequestThread *t = context;
  napi_value answer, nobody;
  t->is_busy = false;
  napi_unref_threadsafe_function(env, t->answered);
  if (t->result < 0) answer = from_int(env, t->result);
  else napi_create_buffer_copy(env, t->result, t->answer, NULL, &answer);
  napi_get_undefined(env, &nobody);
  napi_call_function(env, nobody, callback, 1, &answer, NULL);
}

/* Stops the thread, waiting for any request that is still in the kernel. */
static void end_thread(RequestThread *t) {
  if (t->is_ending) return;
  t->is_ending = true;
  sem_post(&t->asked);
  pthread_join(t->thread, NULL);
  close(t->fd);
}

static void finalize(napi_env env, void *data, void *hint) {
  (void)env, (void)hint;
  RequestThread *t = data;
  end_thread(t);
  free(t->request.iov_base);
  free(t);
}

/* Implements the JavaScript constructor `new RequestThread(socket, name, callback)`. */
static napi_value request_thread_new(napi_env env, napi_callback_info info) {
  size_t argc = 3;
  napi_value argv[3], self;
  char name[16] = "";
  napi_get_cb_info(env, info, &argc, argv, &self, NULL);
  napi_get_value_string_utf8(env, argv[1], name, sizeof name, NULL);
  RequestThread *t = calloc(1, sizeof *t);
  if (!t) return throw_errno(env, "calloc", ENOMEM);
  sem_init(&t->asked, 0, 0);
  /* The descriptor is duplicated, because the socket may be closed first when the process exits. */
  t->fd = fcntl(descriptor_of(env, argv[0]), F_DUPFD_CLOEXEC, 0);
  int e = t->fd < 0 ? errno : pthread_create(&t->thread, NULL, run, t);
  if (e) {
    close(t->fd);
    free(t);
    return throw_errno(env, "pthread_create", e);
  }
  pthread_setname_np(t->thread, name);
  if (napi_create_threadsafe_function(env, argv[2], NULL, argv[1], 0, 1, t, finalize, t, on_answer, &t->answered) != napi_ok) {
    finalize(env, t, NULL);
    return throw_errno(env, "pthread_create", EINVAL);
  }
  napi_unref_threadsafe_function(env, t->answered);
  napi_wrap(env, self, t, NULL, NULL, NULL);
  return self;
}

/* Implements `ask(bytes)`, which passes a netlink request to the thread. */
static napi_value request_thread_ask(napi_env env, napi_callback_info info) {
  size_t argc = 1, length;
  napi_value argv[1], self;
  RequestThread *t;
  void *bytes;
  napi_get_cb_info(env, info, &argc, argv, &self, NULL);
  if (napi_unwrap(env, self, (void **)&t) != napi_ok) return throw_errno(env, "sendmsg", EBADF);
  if (t->is_busy) return throw_errno(env, "sendmsg", EBUSY);
  if (!to_bytes(env, argv[0], &bytes, &length)) return throw_errno(env, "sendmsg", EINVAL);
  void *copy = realloc(t->request.iov_base, length + 1);
  if (!copy) return throw_errno(env, "sendmsg", ENOMEM);
  if (length > 0) memcpy(copy, bytes, length);
  t->request = (struct iovec){copy, length};
  t->is_busy = true;
  napi_ref_threadsafe_function(env, t->answered);
  sem_post(&t->asked);
  return NULL;
}

static napi_value request_thread_close(napi_env env, napi_callback_info info) {
  napi_value self;
  RequestThread *t;
  napi_get_cb_info(env, info, NULL, NULL, &self, NULL);
  if (napi_remove_wrap(env, self, (void **)&t) != napi_ok) return NULL;
  end_thread(t);
  napi_release_threadsafe_function(t->answered, napi_tsfn_abort);
  return NULL;
}

void define_request_thread(napi_env env, napi_value exports) {
  napi_property_descriptor methods[] = {ENTRY("ask", request_thread_ask), ENTRY("close", request_thread_close)};
  napi_value class;
  napi_define_class(env, "RequestThread", NAPI_AUTO_LENGTH, request_thread_new, NULL, sizeof methods / sizeof *methods, methods, &class);
  napi_set_named_property(env, exports, "RequestThread", class);
}
