/** Why a statement can't be asked, and where in the text the cause lies. */
import { joinMessages, msg, spellOut, type Message } from '@scs/protocol/core';
import { MAX_SQL_TEXT_LENGTH } from '@scs/protocol/sql';
import { ScsError } from './errors.ts';
import type { FittedModel, LookalikeDesign } from './formats/model-file.ts';
import { locationOf } from './postgres/syntax-tree.ts';

export type RefusalCode =
  | 'SqlInvalid'
  | 'SqlTooLarge'
  | 'SqlUnsupported'
  | 'SqlUnknownName'
  | 'SqlShowsRows'
  | 'SqlNamesPerson'
  | 'SqlMixesPeople'
  | 'SqlCellsUnknown'
  | 'SqlTooManyCells'
  | 'SqlTooFine';

/** Marks the refusals that a later phase recovers from, or has better advice for. */
type RefusalDetail =
  | { readonly kind: 'unknownColumn' | 'carriedKey'; readonly column: string }
  /** `events` is the most that a row of the refused join carries. */
  | { readonly kind: 'tooMuchWork'; readonly events: number }
  | { readonly kind: 'subjectLeavesVault' | 'tooCorrelated' | 'joinedKey' }
  /** These concern joins across Vaults. */
  | { readonly kind: 'repeatedKey' | 'repeatedRows' | 'notMatchable' | 'needsAnswer' | 'singleDecimals' };

/** Stands for the person's column in advice. A join calls that column by its identifier. */
export const SUBJECT: Message = { parts: ['subject'] };

export const withSubjectAs = (name: string, message: Message): Message => {
  if (message === SUBJECT) return name;
  if (typeof message === 'string' || !('parts' in message)) return message;
  return joinMessages(message.parts.map((part) => withSubjectAs(name, part)));
};

/** The planner throws it. `located` turns it into the error that a user reads. */
export class Refusal extends Error {
  readonly code: RefusalCode;
  readonly wording: Message;
  /** A byte offset in the text. */
  readonly location: number | undefined;
  readonly detail: RefusalDetail | undefined;
  /** `at` is a part of the syntax tree, or a byte offset. */
  constructor(code: RefusalCode, message: Message, at: object | number | undefined, detail?: RefusalDetail) {
    super(spellOut(message));
    this.wording = message;
    this.code = code;
    this.location = typeof at === 'number' ? at : locationOf(at);
    this.detail = detail;
  }
}

/** Each cell is the text of a value, or NULL. */
export interface LookupRows {
  readonly columns: readonly { readonly name: string; readonly type: 'text' | 'number' | 'date' | 'boolean' }[];
  readonly rows: readonly (readonly (string | null)[])[];
}

export interface SqlSource {
  readonly text: string;
  /** The file or field that holds the text, for messages. */
  readonly name: string;
  /** Tables of the submitter by their names, which are written into the text. */
  readonly lookups?: ReadonlyMap<string, LookupRows> | undefined;
  /** The models that score(name) stands for, which are written into the text too. */
  readonly models?: ReadonlyMap<string, FittedModel> | undefined;
  /** Set if the text was written for a lookalike model. Its presentation then holds this. */
  readonly lookalike?: LookalikeDesign | undefined;
  /** Set to leave out the planners after this one. */
  readonly planner?: number | undefined;
}

export class SqlError extends ScsError {
  /** The message without the excerpt of the text. */
  readonly reason: string;
  readonly reasonWording: Message;
  /** Counts UTF-16 units of the text from zero. */
  readonly position: number;
  constructor(code: RefusalCode, reason: Message, source: SqlSource, position: number) {
    super(code, msg`${excerpt(source, position)}\n${reason}`);
    this.reason = spellOut(reason);
    this.reasonWording = reason;
    this.position = position;
  }
}

export const tooLongText = ({ length }: string): string =>
  `The text has ${length} characters, and a Task takes ${MAX_SQL_TEXT_LENGTH}. Split the report, or shorten lists with LIKE.`;

/** Refuses a text that the planner would refuse, before other code spends time on it. Throws SqlError. */
export const withinLimit = (source: SqlSource): SqlSource => {
  if (source.text.length <= MAX_SQL_TEXT_LENGTH) return source;
  throw new SqlError('SqlTooLarge', tooLongText(source.text), source, MAX_SQL_TEXT_LENGTH);
};

const EXCERPT_REACH = 60;

const excerpt = ({ text, name }: SqlSource, position: number): string => {
  const lines = text.slice(0, position).split('\n');
  const before = lines.at(-1)!;
  const after = text.slice(position, position + EXCERPT_REACH + 1).split(/\r?\n/)[0]!;
  const left = before.length > EXCERPT_REACH ? `...${before.slice(-EXCERPT_REACH)}` : before;
  const right = after.length > EXCERPT_REACH ? `${after.slice(0, EXCERPT_REACH)}...` : after;
  const place = `${name}, line ${lines.length}, column ${before.length + 1}:`;
  return [place, `  ${left}${right}`.replaceAll('\t', ' '), `  ${' '.repeat(left.length)}^`].join('\n');
};

/** `offset` is the byte of the text to point at. */
export const located = ({ code, wording }: Refusal, source: SqlSource, offset: number): SqlError =>
  new SqlError(code, wording, source, Buffer.from(source.text).toString('utf8', 0, offset).length);
