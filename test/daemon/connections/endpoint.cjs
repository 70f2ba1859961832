/**
 * Either end of many idle TCP connections. It prints `ready`, and then `ended TIME` for each connection that the other
 * side or the kernel ends. TIME is the monotonic clock in milliseconds. It exits when its standard input closes.
 *
 *   endpoint.cjs serve PORT
 *   endpoint.cjs read HOST PORT COUNT [REPLACED_PER_SECOND]
 */
const { once } = require('node:events');
const { connect, createServer } = require('node:net');
const { setPriority } = require('node:os');
const { setInterval } = require('node:timers');

// A stack trace for each reset would take longer than the reset itself.
Error.stackTraceLimit = 0;

const sockets = [];

const lines = [];

/** Lines are printed together, so that printing does not delay the next connection's time. */
function report() {
  if (lines.push(`ended ${Number(process.hrtime.bigint()) / 1e6}`) === 1) {
    setTimeout(() => console.log(lines.splice(0).join('\n')), 50);
  }
}

function watch(socket) {
  return socket.on('error', report).on('end', report).resume();
}

async function read(host, port, count, replacedPerSecond) {
  const open = () => once(sockets[sockets.push(watch(connect(port, host))) - 1], 'connect');
  while (sockets.length < count) await Promise.all(Array.from({ length: Math.min(100, count - sockets.length) }, open));
  console.log('ready');
  // The times must show when the resets arrive, not when a busy machine lets this process run.
  if (replacedPerSecond === 0) return setPriority(-20);
  setInterval(() => {
    for (let i = 0; i < replacedPerSecond / 10; i++) {
      sockets.splice(Math.floor(Math.random() * (count / 2)), 1)[0].resetAndDestroy();
      void open();
    }
  }, 100);
}

const [role, ...words] = process.argv.slice(2);
if (role === 'serve') createServer(watch).listen({ host: '::', port: Number(words[0]) }, () => console.log('ready'));
else void read(words[0], Number(words[1]), Number(words[2]), Number(words[3] ?? 0));
// Resets leave no sockets in TIME_WAIT, which would slow down later listings.
process.stdin.resume().on('end', () => {
  for (const socket of sockets) if (!socket.destroyed && !socket.connecting) socket.resetAndDestroy();
  process.exit();
});
