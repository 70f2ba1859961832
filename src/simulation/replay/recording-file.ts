/** Reads a flight recording from its file, line by line. */

import { createReadStream, statSync } from 'node:fs';
import { LineSplitter } from '../../client/lines.js';
import { assertRegularFile, MIB, RECORDING_MAX_BYTES } from '../../config/reading/bounded-file.js';
import {
  parseRecordingLine,
  RECORDING_FORMAT,
  type RecordedInput,
  type RecordingStart,
} from '../../core/io/recording.js';

/** The longest line is the header, which contains the configuration and the state of the node. */
const LINE_LENGTH_MAX = 16 * MIB;

/** An error in the recording files, with a message for the operator. */
export class RecordingError extends Error {
  override readonly name = 'RecordingError';
}

export interface RecordingFile {
  readonly path: string;
  readonly start: RecordingStart;
  /**
   * Whether the last line is truncated because the daemon died while writing it. It is known only after the whole file
   * is read.
   */
  cutShort: boolean;
}

/**
 * Opens a recording. Throws a `RecordingError` if the file is not a recording in this format, and a
 * `NodeJS.ErrnoException` if it cannot be read.
 */
export async function openRecording(path: string): Promise<RecordingFile> {
  try {
    for await (const line of linesOf(path)) return { path, start: startOf(path, line), cutShort: false };
  } catch (error) {
    // Add the path, because the error for reading a directory does not include it.
    throw Object.assign(error as Error, { path });
  }
  throw new RecordingError(
    `${path} is empty. Either batond recorded nothing, or the file has not been copied completely.`,
  );
}

/**
 * Yields the recorded inputs from the start. Throws a `RecordingError` with the line number if any line but the last is
 * corrupt.
 */
export async function* readRecordedInputs(recording: RecordingFile): AsyncGenerator<RecordedInput> {
  let number = 0;
  let broken: RecordingError | undefined;
  recording.cutShort = false;
  for await (const line of linesOf(recording.path)) {
    number++;
    if (broken !== undefined) throw broken;
    if (number === 1) continue;
    const entry = parsed(line);
    if (entry === null) {
      broken = new RecordingError(`${recording.path}:${number}: this line of the recording is damaged`);
    } else if ('recording' in entry) {
      throw new RecordingError(
        `${recording.path}:${number}: a second recording starts on this line. Pass recordings as separate files instead of joining them.`,
      );
    } else {
      yield entry;
    }
  }
  recording.cutShort = broken !== undefined;
}

async function* linesOf(path: string): AsyncGenerator<string> {
  // A pipe would not work, because a replay reads each recording several times.
  assertRegularFile(path, statSync(path), RECORDING_MAX_BYTES);
  const lines = new LineSplitter();
  for await (const piece of createReadStream(path, { encoding: 'utf8', highWaterMark: MIB })) {
    const complete = lines.add(piece as string);
    if ((complete[0] ?? lines.rest).length > LINE_LENGTH_MAX) {
      throw new RecordingError(`${path} has a line that is longer than the limit of ${LINE_LENGTH_MAX / MIB} MiB`);
    }
    yield* complete;
  }
  if (lines.rest !== '') yield lines.rest;
}

function parsed(line: string): RecordingStart | RecordedInput | null {
  try {
    const entry = parseRecordingLine(line) as unknown;
    const isEntry = typeof entry === 'object' && entry !== null && 'at' in entry && typeof entry.at === 'number';
    if (!isEntry || !('recording' in entry || 'input' in entry)) return null;
    return entry as RecordingStart | RecordedInput;
  } catch {
    return null;
  }
}

function startOf(path: string, line: string): RecordingStart {
  let entry: unknown;
  try {
    entry = parseRecordingLine(line);
  } catch {
    throw new RecordingError(
      `${path}:1: this file is not a baton recording. To create recordings, set "record: true" in the configuration file.`,
    );
  }
  if (typeof entry !== 'object' || entry === null || !('recording' in entry)) {
    throw new RecordingError(`${path} is not a baton recording: its first line is not a recording header`);
  }
  if (entry.recording !== RECORDING_FORMAT) {
    const version = 'version' in entry ? ` by baton ${String(entry.version)}` : '';
    throw new RecordingError(
      `${path} was written${version} in format ${String(entry.recording)}, but this version of baton reads only format ${RECORDING_FORMAT}. Replay the file with the version that wrote it.`,
    );
  }
  const start = entry as RecordingStart;
  if (typeof start.node !== 'string' || typeof start.cluster?.digest !== 'string' || !Array.isArray(start.keys)) {
    throw new RecordingError(`${path}:1: the header of the recording is incomplete`);
  }
  return start;
}
