/* Sends and receives a socket's messages, singly or in batches. socket.ts documents the API. */
#include "socket.h"
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <netinet/in.h>
#include <poll.h>
#include <string.h>
#include <time.h>

/* Each slot of a receive buffer begins with the sender's address. The largest address type used is struct sockaddr_in6 (28 bytes). */
#define ADDRESS_SPACE 32
#define BATCH_MAX 64
#define AGE_MAX_US 1e7
/* The buffer size for control messages. The largest one requested is struct in6_pktinfo. */
#define CONTROL_SPACE CMSG_SPACE(sizeof(struct in6_pktinfo))
_Static_assert(CMSG_SPACE(sizeof(struct tpacket_auxdata)) <= CONTROL_SPACE, "PACKET_AUXDATA must fit");
#define VLAN_ID_MASK 0xfff

/* Implements `send(bytes, address | null)`, which returns the number of bytes sent or -errno. */
napi_value socket_send(napi_env env, napi_callback_info info) {
  METHOD(2, "send");
  void *data, *address;
  size_t length, address_length;
  ssize_t r;
  if (!to_bytes(env, argv[0], &data, &length)) return throw_errno(env, "send", EINVAL);
  to_bytes(env, argv[1], &address, &address_length);
  if (s->domain == AF_NETLINK) {
    /*
     * Netlink uses a different system call than packets do, so that an external tracer can distinguish kernel state
     * changes from traffic.
     */
    struct iovec vector = {data, length};
    struct msghdr message = {.msg_name = address, .msg_namelen = address_length, .msg_iov = &vector, .msg_iovlen = 1};
    r = sendmsg(s->fd, &message, MSG_DONTWAIT | MSG_NOSIGNAL);
  } else {
    r = sendto(s->fd, data, length, MSG_DONTWAIT | MSG_NOSIGNAL, address, address_length);
  }
  return from_int(env, r < 0 ? -errno : (int)r);
}

/* Implements `sendBatch(slab, spans, count, addresses | null, addressLength, flags = 0)`, which returns the number of messages sent, or
 * -errno if the first one failed. */
napi_value socket_send_batch(napi_env env, napi_callback_info info) {
  METHOD(6, "sendmmsg");
  uint8_t *slab, *addresses;
  int32_t *spans;
  size_t length, ints, addresses_length;
  if (!to_bytes(env, argv[0], &slab, &length) || !to_ints(env, argv[1], &spans, &ints))
    return throw_errno(env, "sendmmsg", EINVAL);
  int count = to_int(env, argv[2]), flags = to_int(env, argv[5]), stride = 0, sent = 0;
  if (to_bytes(env, argv[3], &addresses, &addresses_length)) stride = to_int(env, argv[4]);
  if (count < 0 || (size_t)count > ints / 2 || stride < 0 || (stride && (size_t)count > addresses_length / stride))
    return throw_errno(env, "sendmmsg", EINVAL);
  for (int i = 0; i < count; i++)
    if (spans[2 * i] < 0 || spans[2 * i + 1] < 0 || (size_t)spans[2 * i] + (size_t)spans[2 * i + 1] > length)
      return throw_errno(env, "sendmmsg", EINVAL);
  struct mmsghdr messages[BATCH_MAX];
  struct iovec vectors[BATCH_MAX];
  while (sent < count) {
    int n = count - sent < BATCH_MAX ? count - sent : BATCH_MAX;
    memset(messages, 0, sizeof messages[0] * n);
    for (int i = 0; i < n; i++) {
      int32_t *span = spans + 2 * (sent + i);
      vectors[i] = (struct iovec){slab + span[0], span[1]};
      messages[i].msg_hdr.msg_iov = &vectors[i];
      messages[i].msg_hdr.msg_iovlen = 1;
      if (stride) messages[i].msg_hdr.msg_name = addresses + (size_t)(sent + i) * stride;
      messages[i].msg_hdr.msg_namelen = stride;
    }
    int r = sendmmsg(s->fd, messages, n, MSG_DONTWAIT | MSG_NOSIGNAL | flags);
    if (r <= 0) return from_int(env, sent ? sent : -errno);
    sent += r;
    if (r < n) break;
  }
  return from_int(env, sent);
}

/* Implements `attach(slab, meta, slots)`, which sets the receive buffers. For each message, `meta` gets the length, flags, address length
 * and ifindex (from pktinfo, otherwise 0). */
napi_value socket_attach(napi_env env, napi_callback_info info) {
  METHOD(3, "recvmmsg");
  uint8_t *slab;
  int32_t *meta;
  size_t length, ints;
  uint32_t slots = to_int(env, argv[2]);
  if (s->slab) return throw_errno(env, "recvmmsg", EALREADY);
  if (!to_bytes(env, argv[0], &slab, &length) || !to_ints(env, argv[1], &meta, &ints) || slots < 1 ||
      slots > BATCH_MAX || ints < 4 * slots || length / slots <= ADDRESS_SPACE)
    return throw_errno(env, "recvmmsg", EINVAL);
  s->slots = slots;
  s->slot = length / slots;
  napi_create_reference(env, argv[0], 1, &s->slab_ref);
  napi_create_reference(env, argv[1], 1, &s->meta_ref);
  s->meta = meta;
  s->slab = slab;
  return NULL;
}

/* Returns the ifindex on which a datagram arrived, if the socket has IP_PKTINFO or IPV6_RECVPKTINFO set. */
static int32_t arrival_of(struct msghdr *message) {
  for (struct cmsghdr *c = CMSG_FIRSTHDR(message); c; c = CMSG_NXTHDR(message, c)) {
    if (c->cmsg_level == IPPROTO_IP && c->cmsg_type == IP_PKTINFO)
      return ((struct in_pktinfo *)(void *)CMSG_DATA(c))->ipi_ifindex;
    if (c->cmsg_level == IPPROTO_IPV6 && c->cmsg_type == IPV6_PKTINFO)
      return (int32_t)((struct in6_pktinfo *)(void *)CMSG_DATA(c))->ipi6_ifindex;
  }
  return 0;
}

/* Returns the microseconds since the kernel received the frame, or 0 unless the socket has SO_TIMESTAMPNS set. */
static int32_t age_of(struct msghdr *message) {
  struct cmsghdr *c = CMSG_FIRSTHDR(message);
  struct timespec stamp, now;
  if (!c || c->cmsg_level != SOL_SOCKET || c->cmsg_type != SCM_TIMESTAMPNS || c->cmsg_len != CMSG_LEN(sizeof stamp)) return 0;
  memcpy(&stamp, CMSG_DATA(c), sizeof stamp);
  if (clock_gettime(CLOCK_REALTIME, &now) < 0) return 0;
  double age = (double)(now.tv_sec - stamp.tv_sec) * 1e6 + (double)(now.tv_nsec - stamp.tv_nsec) / 1e3;
  /* The real-time clock may have been set in between. */
  return age > 0 && age < AGE_MAX_US ? (int32_t)age : 0;
}

/* Returns the VLAN ID from PACKET_AUXDATA: 0 for a frame without a tag, and -1 for a tag other than 802.1Q. */
static int32_t vlan_of(struct cmsghdr *c) {
  struct tpacket_auxdata data;
  if (c->cmsg_len < CMSG_LEN(sizeof data)) return -1;
  memcpy(&data, CMSG_DATA(c), sizeof data);
  if (!(data.tp_status & TP_STATUS_VLAN_VALID)) return 0;
  if (data.tp_vlan_tpid != ETH_P_8021Q) return -1;
  return data.tp_vlan_tci & VLAN_ID_MASK;
}

/* A packet socket asks for either the VLAN or the age of its frames. */
static int32_t vlan_or_age_of(struct msghdr *message) {
  struct cmsghdr *c = CMSG_FIRSTHDR(message);
  if (c && c->cmsg_level == SOL_PACKET && c->cmsg_type == PACKET_AUXDATA) return vlan_of(c);
  return age_of(message);
}

int receive_batch(Socket *s) {
  struct mmsghdr messages[BATCH_MAX];
  struct iovec vectors[BATCH_MAX];
  _Alignas(struct cmsghdr) uint8_t control[BATCH_MAX][CONTROL_SPACE];
  bool is_packet = s->domain == AF_PACKET;
  bool has_control = is_packet || s->domain == AF_INET || s->domain == AF_INET6;
  if (!s->slab) return -EINVAL;
  memset(messages, 0, sizeof messages[0] * s->slots);
  for (uint32_t i = 0; i < s->slots; i++) {
    uint8_t *slot = s->slab + (size_t)i * s->slot;
    vectors[i] = (struct iovec){slot + ADDRESS_SPACE, s->slot - ADDRESS_SPACE};
    messages[i].msg_hdr.msg_name = slot;
    messages[i].msg_hdr.msg_namelen = ADDRESS_SPACE;
    messages[i].msg_hdr.msg_iov = &vectors[i];
    messages[i].msg_hdr.msg_iovlen = 1;
    if (!has_control) continue;
    messages[i].msg_hdr.msg_control = control[i];
    messages[i].msg_hdr.msg_controllen = CONTROL_SPACE;
  }
  int r = recvmmsg(s->fd, messages, s->slots, MSG_DONTWAIT | MSG_TRUNC, NULL);
  if (r < 0) return -errno;
  for (int i = 0; i < r; i++) {
    s->meta[4 * i] = messages[i].msg_len;
    s->meta[4 * i + 1] = messages[i].msg_hdr.msg_flags;
    s->meta[4 * i + 2] = messages[i].msg_hdr.msg_namelen;
    s->meta[4 * i + 3] = is_packet ? vlan_or_age_of(&messages[i].msg_hdr) : arrival_of(&messages[i].msg_hdr);
  }
  return r;
}

napi_value socket_receive(napi_env env, napi_callback_info info) {
  METHOD(1, "recvmmsg");
  return from_int(env, receive_batch(s));
}

/* Implements `receiveWait(timeoutMs)`, which blocks the thread and returns 0 on timeout. */
napi_value socket_receive_wait(napi_env env, napi_callback_info info) {
  METHOD(1, "poll");
  double timeout = 0, end;
  napi_get_value_double(env, argv[0], &timeout);
  end = now_ms() + timeout;
  for (;;) {
    struct pollfd pollfd = {s->fd, POLLIN, 0};
    double left = end - now_ms();
    struct timespec wait = {0, 0};
    if (left > 0) wait = timespec_of(left);
    int r = ppoll(&pollfd, 1, &wait, NULL);
    if (r == 0) return from_int(env, 0);
    if (r < 0 && errno != EINTR) return from_int(env, -errno);
    if (r < 0) continue;
    r = receive_batch(s);
    if (r != -EAGAIN) return from_int(env, r);
  }
}
