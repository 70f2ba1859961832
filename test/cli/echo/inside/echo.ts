import { pingCommandPinger } from '../../../../src/cli/echo/ping-echo.js';
import { runPingTests, type PingTestResult, type PingTest } from '../../../../src/cli/echo/ping-tests.js';
import { RawSocketPinger } from '../../../../src/cli/echo/raw-echo.js';

/** Pings each planned destination. Returns null if the raw-socket package is needed but not installed. */
export async function tryThrough(way: 'raw-socket' | 'ping', plan: PingTest[]): Promise<PingTestResult[] | null> {
  const echo = way === 'ping' ? pingCommandPinger : await RawSocketPinger.open();
  return echo === null ? null : runPingTests(plan, async () => echo);
}
