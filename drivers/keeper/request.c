/* The socket on which the keeper or the launcher receives requests, and the framing of those requests. */
#include "keeper.h"
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

int listen_for_requests(void) {
  struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = "socket"};
  int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (listener < 0) exit_with_error("socket");
  if (bind(listener, (struct sockaddr *)&address, sizeof address) < 0) exit_with_error("socket");
  if (listen(listener, SOMAXCONN) < 0) exit_with_error("socket");
  return listener;
}

bool read_block(int client, ssize_t length_max, Block *block) {
  char digits[9] = "";
  *block = (Block){0};
  if (recv(client, digits, 8, MSG_WAITALL) != 8) return false;
  block->length = atol(digits);
  if (block->length < 0 || block->length > length_max) return false;
  block->bytes = calloc(block->length + 1, 1);
  block->words = calloc(block->length + 1, sizeof *block->words);
  if (!block->bytes || !block->words) return false;
  if (block->length > 0 && recv(client, block->bytes, block->length, MSG_WAITALL) != block->length) return false;
  for (char *at = block->bytes; at < block->bytes + block->length; at += strlen(at) + 1) block->words[block->count++] = at;
  return true;
}
