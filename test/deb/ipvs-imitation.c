/* Lets keepalived run on a kernel without IPVS. Preloaded, it accepts every IPVS command and appends its number to /run/ipvs-commands. */
#define _GNU_SOURCE
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#define IP_VS_BASE_CTL 0x480

static int is_ipvs(int level, int name) { return level == IPPROTO_IP && name >= IP_VS_BASE_CTL && name < IP_VS_BASE_CTL + 16; }

/* Without the netlink interface, keepalived uses socket options. */
int genl_ctrl_resolve(void *socket, const char *family) { return -1; }

int getsockopt(int fd, int level, int name, void *value, socklen_t *length) {
  if (!is_ipvs(level, name)) return syscall(SYS_getsockopt, fd, level, name, value, length);
  memset(value, 0, *length);
  return 0;
}

int setsockopt(int fd, int level, int name, const void *value, socklen_t length) {
  if (!is_ipvs(level, name)) return syscall(SYS_setsockopt, fd, level, name, value, length);
  FILE *log = fopen("/run/ipvs-commands", "a");
  if (log == NULL) return -1;
  fprintf(log, "%d\n", name - IP_VS_BASE_CTL);
  return fclose(log);
}
