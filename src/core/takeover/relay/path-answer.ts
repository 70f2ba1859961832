/** Implements the destination node's side of a path test (`path-test.ts`). */

import { ARRIVAL, encodePathTestMessage, type PathTestFrame, type PathTestRequest } from '../../wire/path-test.js';
import type { TakeoverContext } from '../context.js';
import { LISTEN_MS, listenForTestFrames, localEnd, sendTestFrames } from './path-frames.js';
import type { AnsweredPathTest, PathTests } from './path-state.js';

export function answerRequest(
  context: TakeoverContext,
  { answered }: PathTests,
  node: string,
  request: PathTestRequest,
): void {
  const known = answered[request.token];
  const knownRound = known?.request.round ?? -1;
  const end = localEnd(context, request);
  if (end === null || request.round < knownRound) return;
  const test = { node, request, arrival: known?.arrival ?? ARRIVAL.none, endsAt: context.now + LISTEN_MS };
  answered[request.token] = test;
  listenForTestFrames(context, request.family);
  if (request.back !== undefined && request.round > knownRound && request.length <= end.mtu) {
    sendTestFrames(context, end, request.back, request);
  }
  reply(context, test);
}

export function answerFrame(context: TakeoverContext, { answered }: PathTests, frame: PathTestFrame): void {
  const test = answered[frame.token];
  if (test === undefined || frame.arrival <= test.arrival) return;
  test.arrival = frame.arrival;
  reply(context, test);
}

function reply(context: TakeoverContext, { node, request, arrival }: AnsweredPathTest): void {
  const end = localEnd(context, request);
  if (end === null) return;
  const { token, round } = request;
  const { endpoint, mtu } = end;
  context.peers.tell(node, encodePathTestMessage({ is: 'reply', token, round, endpoint, mtu, arrival }));
}
