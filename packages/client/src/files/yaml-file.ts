/**
 * Parses hand-written YAML as kubectl does, with line numbers in errors, and prints YAML for
 * kubectl.
 */
import {
  Document,
  isCollection,
  isMap,
  isNode,
  isScalar,
  LineCounter,
  parseAllDocuments,
  Scalar,
  visit,
  type Node,
  type ToStringOptions,
} from 'yaml';
import * as z from 'zod';
import type { ErrorCode } from '@scs/protocol/core';
import { escapeForYaml, needsYamlEscapes } from '@scs/runtime/escapes';
import { ScsError } from '../errors.ts';

/** kubectl reads YAML 1.1, in which a plain `no` is false, so such strings are quoted. */
export const yamlDocument = (value: unknown): Document =>
  new Document(value, { compat: 'yaml-1.1', aliasDuplicateObjects: false });

/** Prints a value or a `yamlDocument`, so that kubectl reads each text back as it is. */
export const printYaml = (value: unknown, options?: ToStringOptions): string => {
  const document = value instanceof Document ? value : yamlDocument(value);
  visit(document, {
    Scalar: (_, node) => {
      if (typeof node.value === 'string' && needsYamlEscapes(node.value)) node.type = Scalar.QUOTE_DOUBLE;
    },
  });
  return escapeForYaml(document.toString(options)).trimEnd();
};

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
 * The parser takes about 60 bytes of memory for each character. A group stores nothing of a tenth of
 * this size: a catalogue has at most 1 MiB, and a Kubernetes object 1.5 MiB.
 */
const MAX_YAML_LENGTH = 16 * 1024 ** 2;

/**
 * No group stores comments or indentation, so a usable file may have any amount of them. A regular
 * expression can overflow its stack on a line of this length.
 */
const contentLength = (text: string): number => {
  let length = 0;
  let inComment = false;
  for (const character of text) {
    if (character === '\n' || character === '\r') inComment = false;
    else if (character === '#') inComment = true;
    else if (!inComment && character !== ' ' && character !== '\t') length += character.length;
  }
  return length;
};

/** Completes a sentence that begins with the file. Undefined if the text is short enough. */
export const yamlSizeFault = (text: string, maxLength = MAX_YAML_LENGTH): string | undefined =>
  text.length > maxLength && contentLength(text) > maxLength
    ? `has ${text.length} characters, and a YAML file may have ${maxLength}`
    : undefined;

/**
 * Throws ScsError with `code` when the text is not YAML. Empty documents don't count, as for
 * kubectl; duplicate keys and alias bombs are refused.
 */
export const parseYamlDocuments = (text: string, file: string, code: ErrorCode, maxLength?: number): ParsedYaml[] => {
  const sizeFault = yamlSizeFault(text, maxLength);
  if (sizeFault) throw new ScsError(code, `${file} ${sizeFault}.`);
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
export const parseYaml = (text: string, file: string, code: ErrorCode, maxLength?: number): ParsedYaml => {
  const [document, second] = parseYamlDocuments(text, file, code, maxLength);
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
      const map = nodeAt(path);
      if (!isMap(map)) return undefined;
      const pair = map.items.find((item) => isScalar(item.key) && String(item.key.value) === key);
      if (!pair || !isScalar(pair.key)) return undefined;
      return {
        line: lineAt(lines, pair.key),
        written: pair.key.source ?? key,
        cutOff: map.flow === true && pair.value === null,
      };
    },
  };
};

/** Returns the positions for paths that are relative to one top-level field. */
export const positionsWithin = (places: YamlPositions, part: string): YamlPositions => ({
  lineOf: (path) => places.lineOf([part, ...path]),
  keyOf: (path, key) => places.keyOf([part, ...path], key),
});

/** Adds advice where zod's own message doesn't say what to do. */
const adviceFor = (issue: z.core.$ZodIssue, places: YamlPositions): string => {
  if (issue.code === 'unrecognized_keys') {
    const cutOffKey = issue.keys.map((key) => places.keyOf(issue.path, key)).find((found) => found?.cutOff);
    return cutOffKey === undefined
      ? ''
      : `. Inside { } a comma ends a value, so "${cutOffKey.written}" became a key: put a text that has a comma in quotes, and write numbers without commas`;
  }
  if (issue.code !== 'invalid_type') return '';
  if (/expected string, received (number|boolean)$/.test(issue.message)) return ': put it in quotes';
  if (/expected (number|int|boolean), received string$/.test(issue.message)) return ': write it without quotes';
  return '';
};

/** Zod reports an unknown key at the enclosing map, so the key's own line is looked up. */
const lineOfIssue = (issue: z.core.$ZodIssue, places: YamlPositions): number => {
  const unknownKey = issue.code === 'unrecognized_keys' ? issue.keys[0] : undefined;
  if (unknownKey === undefined) return places.lineOf(issue.path);
  return places.keyOf(issue.path, unknownKey)?.line ?? places.lineOf(issue.path);
};

const issueText = (issue: z.core.$ZodIssue, places: YamlPositions | undefined): string => {
  const advice = places ? adviceFor(issue, places) : '';
  const problem = `✖ ${issue.message}${advice}`;
  const path = z.core.toDotPath(issue.path);
  const location: string[] = [];
  if (path) location.push(`at ${path}`);
  if (places) location.push(`line ${lineOfIssue(issue, places)}`);
  return location.length === 0 ? problem : `${problem}\n  → ${location.join(', ')}`;
};

const TYPE_NAMES: Readonly<Record<string, string>> = {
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
  if (issue.code !== 'invalid_type') return 'This field is missing';
  const expected = TYPE_NAMES[issue.expected] ?? `a ${issue.expected}`;
  return `This field is missing: give ${expected}`;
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
    `${what} is not valid:\n${parsed.error.issues.map((issue) => issueText(issue, places)).join('\n')}`,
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
  schema.safeParse(value, { error: missingFieldMessage }).error?.issues.map((issue) => issueText(issue, places)) ?? [];

export const parseYamlWithSchema = <S extends z.ZodType>(
  schema: S,
  text: string,
  file: string,
  code: ErrorCode,
): z.infer<S> => {
  const { value, places } = parseYaml(text, file, code);
  return parseWithSchema(schema, value, file, code, places);
};
