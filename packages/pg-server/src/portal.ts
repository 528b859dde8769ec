/** A statement with its parameters. It runs once, and hands out its rows in pieces. */
import type { Output, Statement } from './engine/calls.ts';
import { messagesIn, type Field, type Formats, type Parameters } from './wire/messages.ts';

export interface Portal {
  readonly statement: Statement;
  readonly parameters: Parameters;
  readonly fields: readonly Field[] | undefined;
  formats: Formats;
  /** A cursor WITH HOLD outlasts its transaction. */
  readonly isHeld?: boolean;
  /** The rows that are left, once it has run. */
  rest?: Output;
}

/** Takes up to `count` rows from the portal's rest. A count of 0 takes all. */
export const takeRows = (portal: Portal, count: number): { data: Uint8Array; rows: number; isDone: boolean } => {
  const { data } = portal.rest!;
  let rows = 0;
  let taken = 0;
  for (const { type, end } of messagesIn(data)) {
    if (type === 'D' && rows === count && count > 0) break;
    rows += Number(type === 'D');
    taken = end;
  }
  portal.rest = { ...portal.rest!, data: data.subarray(taken) };
  return { data: data.subarray(0, taken), rows, isDone: taken === data.length };
};
