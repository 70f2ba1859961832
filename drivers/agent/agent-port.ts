/**
 * What the engine's thread and the main thread say to each other about fence agents, checks and programs. The main thread runs them, because
 * starting a program takes milliseconds.
 *
 *   engine ──run-agent, end-agent─▶ main      several at a time
 *          ◀──────agent-exited────            and once agents-described, of what is installed
 *          ──run-check─▶  ◀──check-answered──
 *          ──run-program, end-program, forget-program─▶  ◀──program-changed──      main passes them on to the keeper
 *          ──feed-watchdog, disarm-watchdog─▶  ◀──watchdog-changed──      by the same way, so that no start overtakes them
 */
import type { Action, KeeperAction, WatchdogAction } from '../../src/action.js';
import type { Input, KeeperInput } from '../../src/input.js';

export type ProgramAction = Extract<Action, { kind: 'run-agent' | 'end-agent' }>;
export type AgentAction = ProgramAction | RunCheck | KeeperAction | WatchdogAction;
export type RunAgent = Extract<Action, { kind: 'run-agent' }>;
export type RunCheck = Extract<Action, { kind: 'run-check' }>;
export type CheckAnswered = Extract<Input, { kind: 'check-answered' }>;
export type AgentInput = Extract<Input, { kind: 'agent-exited' }>;
export type AgentNews =
  | AgentInput
  | CheckAnswered
  | KeeperInput
  | Extract<Input, { kind: 'agents-described' | 'watchdog-changed' | 'equipment-seen' }>;

/** The engine's view of it. */
export interface AgentLine<Asked = AgentAction> {
  /** Never blocks. */
  post(action: Asked): void;
  /** Once. */
  onInput(take: (input: AgentNews) => void): void;
}
