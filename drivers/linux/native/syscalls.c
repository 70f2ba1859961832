/* System calls that need no socket object: batched file reads, NIC names, and thread and process settings. */
#define _GNU_SOURCE
#include "native.h"
#include <linux/watchdog.h>
#include <malloc.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

/*
 * Implements `readBatch(fds, slab, slot, lengths)`, which reads each file from offset 0 into a zero-padded slot and
 * returns how many reads failed.
 */
static napi_value read_batch(napi_env env, napi_callback_info info) {
  ARGUMENTS(4);
  int32_t *fds, *lengths;
  uint8_t *slab;
  size_t count, size, lengths_count;
  int failed = 0, slot = to_int(env, argv[2]);
  if (!to_ints(env, argv[0], &fds, &count) || !to_bytes(env, argv[1], &slab, &size) ||
      !to_ints(env, argv[3], &lengths, &lengths_count) || slot < 1 || count > size / slot || count > lengths_count)
    return throw_errno(env, "pread", EINVAL);
  for (size_t i = 0; i < count; i++) {
    uint8_t *bytes = slab + i * slot;
    ssize_t r = fds[i] < 0 ? -EBADF : pread(fds[i], bytes, slot, 0);
    if (r < 0) lengths[i] = fds[i] < 0 ? -EBADF : -errno;
    else lengths[i] = r;
    if (r < 0) failed++;
    memset(bytes + (r < 0 ? 0 : r), 0, slot - (r < 0 ? 0 : r));
  }
  return from_int(env, failed);
}

/*
 * Implements `readNames(ifindexes, slab)`, which writes each interface's current name into IFNAMSIZ bytes, or zeros if
 * it does not exist. It does not take the rtnl lock.
 */
static napi_value read_names(napi_env env, napi_callback_info info) {
  ARGUMENTS(2);
  int32_t *ifindexes;
  uint8_t *slab;
  size_t count, size;
  if (!to_ints(env, argv[0], &ifindexes, &count) || !to_bytes(env, argv[1], &slab, &size) || count > size / IFNAMSIZ)
    return throw_errno(env, "ioctl", EINVAL);
  int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return throw_errno(env, "socket", errno);
  for (size_t i = 0; i < count; i++) {
    struct ifreq request;
    memset(&request, 0, sizeof request);
    request.ifr_ifindex = ifindexes[i];
    memset(slab + i * IFNAMSIZ, 0, IFNAMSIZ);
    if (ifindexes[i] > 0 && ioctl(fd, SIOCGIFNAME, &request) == 0)
      memcpy(slab + i * IFNAMSIZ, request.ifr_name, strnlen(request.ifr_name, IFNAMSIZ));
  }
  close(fd);
  return NULL;
}

/*
 * Implements `fillRandomly(bytes)`. The limit is 256 bytes, because up to that size getrandom never returns a partial
 * result.
 */
static napi_value fill_randomly(napi_env env, napi_callback_info info) {
  ARGUMENTS(1);
  void *bytes;
  size_t length;
  if (!to_bytes(env, argv[0], &bytes, &length) || length > 256) return throw_errno(env, "getrandom", EINVAL);
  return getrandom(bytes, length, 0) < 0 ? throw_errno(env, "getrandom", errno) : NULL;
}

static napi_value set_thread_name(napi_env env, napi_callback_info info) {
  ARGUMENTS(1);
  char name[16] = "";
  napi_get_value_string_utf8(env, argv[0], name, sizeof name, NULL);
  if (prctl(PR_SET_NAME, name, 0, 0, 0)) return throw_errno(env, "prctl", errno);
  return NULL;
}

static napi_value current_thread_id(napi_env env, napi_callback_info info) {
  (void)info;
  return from_int(env, (int)syscall(SYS_gettid));
}

static napi_value set_scheduler(napi_env env, napi_callback_info info) {
  ARGUMENTS(3);
  int policy = to_int(env, argv[0]), thread_id = to_int(env, argv[2]);
  struct sched_param param = {.sched_priority = to_int(env, argv[1])};
  /* The system call is made directly, because musl's sched_setscheduler always fails with ENOSYS. */
  if (syscall(SYS_sched_setscheduler, thread_id, policy, &param)) return throw_errno(env, "sched_setscheduler", errno);
  return NULL;
}

/* Implements `setWatchdogTimeout(fd, seconds)`, which returns the timeout that the device actually uses. */
static napi_value set_watchdog(napi_env env, napi_callback_info info) {
  ARGUMENTS(2);
  int fd = to_int(env, argv[0]), seconds = to_int(env, argv[1]);
  /* Some devices have a fixed timeout, which can only be read. */
  if (ioctl(fd, WDIOC_SETTIMEOUT, &seconds) && ioctl(fd, WDIOC_GETTIMEOUT, &seconds)) return throw_errno(env, "ioctl", errno);
  return from_int(env, seconds);
}

/*
 * Implements `watchdogSupport(fd, out)`, which returns the WDIOF flags and writes the driver's name to the 32 bytes of
 * `out`.
 */
static napi_value watchdog_support(napi_env env, napi_callback_info info) {
  ARGUMENTS(2);
  struct watchdog_info support = {0};
  uint8_t *identity;
  size_t length;
  if (!to_bytes(env, argv[1], &identity, &length) || length < sizeof support.identity) return throw_errno(env, "ioctl", EINVAL);
  if (ioctl(to_int(env, argv[0]), WDIOC_GETSUPPORT, &support)) return throw_errno(env, "ioctl", errno);
  memcpy(identity, support.identity, sizeof support.identity);
  return from_int(env, (int32_t)support.options);
}

/*
 * Makes malloc return freed memory. Unless these thresholds are set explicitly, glibc raises them whenever a large
 * block is freed. Other C libraries do not have them.
 */
static napi_value return_freed_memory(napi_env env, napi_callback_info info) {
  (void)env, (void)info;
#ifdef __GLIBC__
  mallopt(M_MMAP_THRESHOLD, 64 << 10);
  mallopt(M_TRIM_THRESHOLD, 64 << 10);
  mallopt(M_TOP_PAD, 0);
#endif
  return NULL;
}

/* Returns the free pages in the middle of each malloc arena, which the thresholds above do not reach. */
static napi_value trim_arenas(napi_env env, napi_callback_info info) {
  (void)env, (void)info;
#ifdef __GLIBC__
  malloc_trim(0);
#endif
  return NULL;
}

/* Implements `lockOnFault(start, end, unmapsFirst)`, which takes the addresses as BigInts. */
static napi_value lock_on_fault(napi_env env, napi_callback_info info) {
  ARGUMENTS(3);
  uint64_t start, end;
  bool is_exact;
  if (napi_get_value_bigint_uint64(env, argv[0], &start, &is_exact) != napi_ok) return throw_errno(env, "mlock2", EINVAL);
  if (napi_get_value_bigint_uint64(env, argv[1], &end, &is_exact) != napi_ok) return throw_errno(env, "mlock2", EINVAL);
  if (to_int(env, argv[2]) && madvise((void *)(uintptr_t)start, end - start, MADV_DONTNEED) < 0)
    return throw_errno(env, "madvise", errno);
  /* The system call is made directly, because older C libraries have no wrapper for it. */
  if (syscall(SYS_mlock2, (uintptr_t)start, (size_t)(end - start), MLOCK_ONFAULT) < 0) return throw_errno(env, "mlock2", errno);
  return NULL;
}

/*
 * Implements `isAnyDescriptorReady()`, which returns whether any descriptor in this thread's event loop is ready. It also returns
 * true if the poll fails.
 */
static napi_value is_any_ready(napi_env env, napi_callback_info info) {
  (void)info;
  uv_loop_t *loop;
  napi_value result;
  napi_get_uv_event_loop(env, &loop);
  struct pollfd all = {uv_backend_fd(loop), POLLIN, 0};
  napi_get_boolean(env, poll(&all, 1, 0) != 0, &result);
  return result;
}

/*
 * Implements `peerCredentials(fd)`, which returns a buffer of 32-bit numbers: the PID, user, group and supplementary
 * groups of a Unix socket's peer.
 */
static napi_value peer_credentials(napi_env env, napi_callback_info info) {
  ARGUMENTS(1);
  int fd = to_int(env, argv[0]);
  struct ucred peer;
  socklen_t groups_size = 0;
  uint32_t *numbers;
  napi_value result;
  if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof peer})) return throw_errno(env, "getsockopt", errno);
  /* ERANGE reports the size that is needed. After any other error, the peer counts as having no supplementary groups. */
  if (getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, NULL, &groups_size) && errno != ERANGE) groups_size = 0;
  if (napi_create_arraybuffer(env, 3 * sizeof *numbers + groups_size, (void **)&numbers, &result) != napi_ok)
    return throw_errno(env, "getsockopt", ENOMEM);
  numbers[0] = peer.pid;
  numbers[1] = peer.uid;
  numbers[2] = peer.gid;
  if (groups_size && getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, numbers + 3, &groups_size)) return throw_errno(env, "getsockopt", errno);
  return result;
}

NAPI_MODULE_INIT() {
  napi_property_descriptor functions[] = {
      ENTRY("readBatch", read_batch),
      ENTRY("readNames", read_names),
      ENTRY("isAnyDescriptorReady", is_any_ready),
      ENTRY("peerCredentials", peer_credentials),
      ENTRY("fillRandomly", fill_randomly),
      ENTRY("setThreadName", set_thread_name),
      ENTRY("currentThreadId", current_thread_id),
      ENTRY("setScheduler", set_scheduler),
      ENTRY("setWatchdogTimeout", set_watchdog),
      ENTRY("watchdogSupport", watchdog_support),
      ENTRY("lockOnFault", lock_on_fault),
      ENTRY("makeMallocReleaseFreedMemory", return_freed_memory),
      ENTRY("trimMallocArenas", trim_arenas),
  };
  napi_define_properties(env, exports, sizeof functions / sizeof *functions, functions);
  define_socket(env, exports);
  define_request_thread(env, exports);
  define_crypto(env, exports);
  define_disk(env, exports);
  define_spawn(env, exports);
  define_spin(env, exports);
  define_line(env, exports);
  return exports;
}
