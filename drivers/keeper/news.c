/*
 * Sends reports from the keeper and its runs to batond, as lines in a named pipe that buffers them while batond is not
 * running. Each line is a single write of less than PIPE_BUF bytes, so lines from different runs do not interleave.
 * Writers never block.
 */
#include "keeper.h"
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#define LINES_A_MINUTE 200

static int news = -1;
/*
 * The number of bytes of the pipe that program output may fill. The rest is reserved for reports, which must not be
 * lost.
 */
static int output_max;

bool open_news(void) {
  if (mkfifo("news", 0600) && errno != EEXIST) return false;
  news = open("news", O_RDWR | O_NONBLOCK | O_CLOEXEC);
  if (news < 0) return false;
  fcntl(news, F_SETPIPE_SZ, 1 << 20);
  output_max = fcntl(news, F_GETPIPE_SZ) / 2;
  return true;
}

/* Appends a report to the run's record, for a batond that starts later, and also sends it to the running batond. */
void report(const char *id, const char *format, ...) {
  char text[256];
  va_list values;
  va_start(values, format);
  vsnprintf(text, sizeof text, format, values);
  va_end(values);
  int record = open(id, O_WRONLY | O_APPEND | O_CLOEXEC);
  if (record >= 0) {
    dprintf(record, "%s\n", text);
    close(record);
  }
  dprintf(news, "%s %s\n", id, text);
}

static bool has_room(void) {
  int waiting = 0;
  return ioctl(news, FIONREAD, &waiting) == 0 && waiting < output_max;
}

static void end_line(Output *output) {
  if (output->length == 0) return;
  if (has_room()) dprintf(news, "%s said %.*s\n", output->id, (int)output->length, output->line);
  else output->dropped += output->length;
  output->length = 0;
  output->lines_left--;
}

void flush_output(Output *output) {
  end_line(output);
  if (output->dropped == 0 || !has_room()) return;
  dprintf(news, "%s said (%llu more bytes of output are left out)\n", output->id, output->dropped);
  output->dropped = 0;
}

/*
 * Reads the program's output once and returns the result of read(2). Output over the rate limit is read and discarded,
 * so that the program never blocks.
 */
ssize_t relay_output(Output *output, int from) {
  static char bytes[1 << 16];
  ssize_t count = read(from, bytes, sizeof bytes), at = 0;
  if (count <= 0) return count;
  if (now_ms() >= output->renewed_at) {
    flush_output(output);
    output->lines_left = LINES_A_MINUTE;
    output->renewed_at = now_ms() + 60000;
  }
  for (; at < count && output->lines_left > 0; at++) {
    if (bytes[at] != '\n') output->line[output->length++] = (unsigned char)bytes[at] < ' ' ? ' ' : bytes[at];
    if (bytes[at] == '\n' || output->length == sizeof output->line) end_line(output);
  }
  output->dropped += count - at;
  return count;
}
