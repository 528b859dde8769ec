/**
 * Parses hand-written YAML as kubectl does, with line numbers in errors, and prints YAML for
 * kubectl.
 */
import {
  isCollection,
  isMap,
  isNode,
  isScalar,
  LineCounter,
  parseAllDocuments,
  stringify,
  type Document,
  type Node,
} from 'yaml';
import * as z from 'zod';
import type { ErrorCode } from '@scs/protocol/core';
import { ScsError } from '../errors.ts';

/** kubectl reads YAML 1.1, in which a plain `no` is false, so such strings are quoted. */
export const printYaml = (value: unknown): string => stringify(value, { compat: 'yaml-1.1' }).trimEnd();

type Path = readonly PropertyKey[];
export interface ParsedYaml {
  readonly value: unknown;
  readonly places: YamlPositions;
}
/** Maps values to their lines in the file. */
export interface YamlPositions {
  /** Returns the line of the value at `path`, or of the nearest enclosing value. */
  readonly lineOf: (path: Path) => number;
  /**
   * Locates a key in the map at `path`. `cutOff` means that the key is inside { } and has no value,
   * so it is probably the rest of a text that a comma split.
   */
  readonly keyOf: (
    path: Path,
    key: string,
  ) => { readonly line: number; readonly written: string; readonly cutOff: boolean } | undefined;
}

/**
 * Throws ScsError with `code` when the text is not YAML. Empty documents don't count, as for
 * kubectl; duplicate keys and alias bombs are refused.
 */
export const parseYamlDocuments = (text: string, file: string, code: ErrorCode): ParsedYaml[] => {
  const lines = new LineCounter();
  // A lone CR ends a line in YAML, but not for this parser.
  const source = text.replace(/\r(?!\n)/g, '\n');
  const parsed = [...parseAllDocuments(source, { merge: true, lineCounter: lines })];
  const problem = parsed.flatMap(({ errors }) => errors)[0]?.message;
  if (problem) throw new ScsError(code, `${file} is not YAML: ${problem}${unusualSpaceHint(source)}`);
  const documents = parsed.filter(
    ({ contents }) => contents !== null && !(isScalar(contents) && contents.source === ''),
  );
  try {
    return documents.map((document) => ({
      value: document.toJS({ maxAliasCount: 100 }) as unknown,
      places: positionsIn(document, lines),
    }));
  } catch (cause) {
    if (cause instanceof ReferenceError) throw new ScsError(code, `${file} is not YAML: ${cause.message}`);
    throw cause;
  }
};

/** The same, for a text that must be one document. */
export const parseYaml = (text: string, file: string, code: ErrorCode): ParsedYaml => {
  const [document, second] = parseYamlDocuments(text, file, code);
  if (!document) throw new ScsError(code, `${file} is not valid: it is empty.`);
  if (!second) return document;
  throw new ScsError(
    code,
    `${file} holds several YAML documents: the second begins in line ${second.places.lineOf([])}. Give each in a file of its own.`,
  );
};

/**
 * Explains a character that only looks like a space, as copied from a web page or word processor.
 */
const unusualSpaceHint = (text: string): string => {
  const at = text.search(/[\u00a0\u2000-\u200b\u202f\u3000]/);
  return at < 0
    ? ''
    : `\nLine ${text.slice(0, at).split('\n').length} has a character that only looks like a space: type it again.`;
};

const lineAt = (lines: LineCounter, node: unknown): number =>
  lines.linePos(isNode(node) ? (node.range?.[0] ?? 0) : 0).line;

const positionsIn = (document: Document, lines: LineCounter): YamlPositions => {
  const nodeAt = (path: Path): Node | undefined => {
    let at: unknown = document.contents;
    for (const step of path) {
      const next: unknown = isCollection(at) ? at.get(step, true) : undefined;
      if (!isNode(next)) break;
      at = next;
    }
    return isNode(at) ? at : undefined;
  };
  return {
    lineOf: (path) => lineAt(lines, nodeAt(path)),
    keyOf: (path, key) => {
      const around = nodeAt(path);
      const pair = isMap(around)
        ? around.items.find((item) => isScalar(item.key) && String(item.key.value) === key)
        : undefined;
      if (!isMap(around) || !pair || !isScalar(pair.key)) return undefined;
      return {
        line: lineAt(lines, pair.key),
        written: pair.key.source ?? key,
        cutOff: around.flow === true && pair.value === null,
      };
    },
  };
};

/** Returns the positions for paths that are relative to one top-level field. */
export const positionsWithin = (places: YamlPositions, part: string): YamlPositions => ({
  lineOf: (path) => places.lineOf([part, ...path]),
  keyOf: (path, key) => places.keyOf([part, ...path], key),
});

const ADVICE: readonly (readonly [RegExp, string])[] = [
  [/expected string, received (number|boolean)$/, ': put it in quotes'],
  [/expected (number|int|boolean), received string$/, ': write it without quotes'],
];
/** Adds advice where zod's own message doesn't say what to do. */
const adviceOn = (issue: z.core.$ZodIssue, places: YamlPositions): string => {
  if (issue.code === 'unrecognized_keys') {
    const cutOffKey = issue.keys.map((key) => places.keyOf(issue.path, key)).find((found) => found?.cutOff);
    return cutOffKey === undefined
      ? ''
      : `. Inside { } a comma ends a value, so "${cutOffKey.written}" became a key: put a text that has a comma in quotes, and write numbers without commas`;
  }
  if (issue.code !== 'invalid_type') return '';
  return ADVICE.find(([message]) => message.test(issue.message))?.[1] ?? '';
};
const lineOf = (issue: z.core.$ZodIssue, places: YamlPositions): number => {
  const [key] = issue.code === 'unrecognized_keys' ? issue.keys : [];
  return (key === undefined ? undefined : places.keyOf(issue.path, key)?.line) ?? places.lineOf(issue.path);
};
const sentenceOn = (issue: z.core.$ZodIssue, places: YamlPositions | undefined): string => {
  const path = z.core.toDotPath(issue.path);
  const what = `✖ ${issue.message}${places ? adviceOn(issue, places) : ''}`;
  const where = [...(path ? [`at ${path}`] : []), ...(places ? [`line ${lineOf(issue, places)}`] : [])];
  return where.length === 0 ? what : `${what}\n  → ${where.join(', ')}`;
};

const KINDS: Readonly<Record<string, string>> = {
  string: 'a text',
  object: 'its fields',
  record: 'its fields',
  array: 'a list',
  boolean: 'true or false',
};
/** Replaces zod's message "received undefined". */
const missingFieldMessage: z.core.$ZodErrorMap = (issue) => {
  if (issue.input !== undefined) return undefined;
  if (issue.code === 'invalid_value') return `This field is missing: give ${issue.values.map(String).join(' or ')}`;
  return `This field is missing${issue.code === 'invalid_type' ? `: give ${KINDS[issue.expected] ?? `a ${issue.expected}`}` : ''}`;
};

/**
 * Throws a ScsError with `code` that names each invalid field, and its line if `places` knows it.
 */
export const parseWithSchema = <S extends z.ZodType>(
  schema: S,
  value: unknown,
  what: string,
  code: ErrorCode,
  places?: YamlPositions,
): z.infer<S> => {
  const parsed = schema.safeParse(value, { error: missingFieldMessage });
  if (parsed.success) return parsed.data;
  throw new ScsError(
    code,
    `${what} is not valid:\n${parsed.error.issues.map((issue) => sentenceOn(issue, places)).join('\n')}`,
  );
};

/** The same for a value that a program wrote. `problem` begins the message. */
export const parseAs = <T>(schema: z.ZodType<T>, value: unknown, code: ErrorCode, problem: string): T => {
  const parsed = schema.safeParse(value);
  if (parsed.success) return parsed.data;
  throw new ScsError(code, `${problem}:\n${z.prettifyError(parsed.error)}`);
};

/** Returns the faults of `parseWithSchema` as a list, for a caller that has more to add. */
export const schemaFaults = (schema: z.ZodType, { value, places }: ParsedYaml): readonly string[] =>
  schema.safeParse(value, { error: missingFieldMessage }).error?.issues.map((issue) => sentenceOn(issue, places)) ?? [];

export const parseYamlWithSchema = <S extends z.ZodType>(
  schema: S,
  text: string,
  file: string,
  code: ErrorCode,
): z.infer<S> => {
  const { value, places } = parseYaml(text, file, code);
  return parseWithSchema(schema, value, file, code, places);
};
