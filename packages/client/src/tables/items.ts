/**
 * Reads YAML without its guesses. Each scalar keeps the text that was typed, so `no`, `01` and
 * `2020-01-01` are not turned into anything else.
 */
import { Heaviest } from '@scs/protocol/catalogue';
import { isAlias, isMap, isNode, isScalar, isSeq, LineCounter, parseAllDocuments } from 'yaml';
import type * as z from 'zod';
import { nearestName } from '@scs/protocol/core';
import { yamlSizeFault } from '../files/yaml-file.ts';

/** A YAML node with its line. A text is plain if it has no quotes, block style or tag. */
export type Item = { readonly line: number } & (
  | { readonly kind: 'text'; readonly text: string; readonly isPlain: boolean }
  | { readonly kind: 'list'; readonly items: readonly Item[] }
  | { readonly kind: 'map'; readonly entries: ReadonlyMap<string, Item> }
);

/** A fault at one line of the file. Its message says what to write. */
export class LineFault extends Error {
  readonly line: number;
  constructor({ line }: Pick<Item, 'line'>, message: string) {
    super(message);
    this.line = line;
  }
}

interface Documents {
  readonly documents: readonly Item[];
  readonly faults: readonly LineFault[];
}

/** Turns the parser's nodes into items, in the order of the file, and collects the faults. */
class ItemBuilder {
  readonly faults: LineFault[] = [];
  readonly #lines: LineCounter;
  readonly #anchors = new Map<string, Item>();

  constructor(lines: LineCounter) {
    this.#lines = lines;
  }

  lineOf(node: unknown, fallback: number): number {
    return isNode(node) && node.range ? this.#lines.linePos(node.range[0]).line : fallback;
  }

  itemOf(node: unknown, line: number): Item {
    const item = this.#contentOf(node, line);
    if (isNode(node) && node.anchor) this.#anchors.set(node.anchor, item);
    return item;
  }

  #contentOf(node: unknown, line: number): Item {
    if (isSeq(node)) {
      const items = node.items.map((child) => this.itemOf(child, this.lineOf(child, line)));
      return { line, kind: 'list', items };
    }
    if (isMap(node)) {
      const entries = new Map<string, Item>();
      for (const { key, value } of node.items) {
        const name = String(isScalar(key) ? key.value : key);
        const keyLine = this.lineOf(key, line);
        if (entries.has(name)) this.faults.push(new LineFault({ line: keyLine }, 'this name is there twice; keep one'));
        entries.set(name, this.itemOf(value, keyLine));
      }
      return { line, kind: 'map', entries };
    }
    if (isAlias(node)) {
      const anchored = this.#anchors.get(node.source);
      if (anchored) return { ...anchored, line };
      this.faults.push(
        new LineFault({ line }, `no &${node.source} comes before this; put a text that begins with * in quotes`),
      );
    }
    if (!isScalar(node)) return { line, kind: 'text', text: '', isPlain: true };
    const text = typeof node.value === 'string' ? node.value : '';
    return { line, kind: 'text', text, isPlain: node.type === 'PLAIN' && node.tag === undefined };
  }
}

const LONE_CARRIAGE_RETURN = /\r(?!\n)/g;

const parseDocuments = (text: string): Documents => {
  const sizeFault = yamlSizeFault(text);
  if (sizeFault) return { documents: [], faults: [new LineFault({ line: 1 }, `the file ${sizeFault}`)] };
  const lines = new LineCounter();
  // The parser's own search for repeated keys compares each pair, and would take minutes for a very wide table.
  const options = { schema: 'failsafe', lineCounter: lines, prettyErrors: false, uniqueKeys: false };
  const parsed = [...parseAllDocuments(text.replace(LONE_CARRIAGE_RETURN, '\n'), options)];
  const syntaxFaults = parsed
    .flatMap(({ errors }) => errors)
    .map(({ pos, message }) => new LineFault(lines.linePos(pos[0]), `this is not YAML: ${message}`));
  const builder = new ItemBuilder(lines);
  const documents = parsed
    .map(({ contents }) => builder.itemOf(contents, builder.lineOf(contents, 1)))
    .filter((item) => !isEmpty(item));
  return { documents, faults: [...syntaxFaults, ...builder.faults] };
};

/**
 * Caches the last text. A command first asks what kind of file it has, and then reads the same text
 * again.
 */
let last: { readonly text: string; readonly read: Documents } | undefined;

/** Returns the documents that are not empty. They mean nothing if there are faults. */
export const readDocuments = (text: string): Documents => {
  if (last?.text !== text) last = { text, read: parseDocuments(text) };
  return last.read;
};

export const isEmpty = (item: Item): boolean => item.kind === 'text' && item.text === '' && item.isPlain;

/** This and the following functions throw LineFault. `example` shows what to write. */
export const textOf = (item: Item, example: string): string => {
  if (item.kind !== 'text' || isEmpty(item)) throw new LineFault(item, `write one value here, as in ${example}`);
  return item.text;
};
export const itemsOf = (item: Item, example: string): readonly Item[] => {
  if (item.kind !== 'list') throw new LineFault(item, `write a list here, as in ${example}`);
  return item.items;
};
export const entriesOf = (item: Item, example: string): ReadonlyMap<string, Item> => {
  if (item.kind !== 'map') throw new LineFault(item, `write names with values here, as in ${example}`);
  return item.entries;
};
/** A JavaScript number holds every integer of up to 15 digits exactly. */
const SAFE_INTEGER = /^(0|-?[1-9]\d{0,14})$/;
export const integerOf = (item: Item, example: string): number => {
  if (item.kind !== 'text' || !SAFE_INTEGER.test(item.text))
    throw new LineFault(item, `write a whole number here, as in ${example}`);
  return Number(item.text);
};
/** Reads `heaviest: 8%` as 8. */
export const heaviestOf = (item: Item): number => {
  const percent = item.kind === 'text' ? Number(/^(\d+) ?%$/.exec(item.text)?.[1]) : NaN;
  if (!Heaviest.safeParse(percent).success)
    throw new LineFault(item, `write a whole percentage from ${Heaviest.minValue} to 100 here, as in heaviest: 8%`);
  return percent;
};
export const wordOf = <Word extends string>(item: Item, key: string, words: readonly Word[]): Word => {
  const word = words.find((one) => item.kind === 'text' && one === item.text);
  if (word === undefined) throw new LineFault(item, `${key} takes one of ${words.join(', ')}`);
  return word;
};

/** Returns the setting as an object to spread, which is empty if the file lacks it. */
export const optional = <Key extends string, Value>(
  settings: ReadonlyMap<string, Item>,
  key: Key,
  read: (item: Item) => Value,
): Partial<Record<Key, Value>> => {
  const item = settings.get(key);
  return item ? ({ [key]: read(item) } as Record<Key, Value>) : {};
};

/** Returns a fault for each key that is not known. */
export const unknownKeys = (entries: ReadonlyMap<string, Item>, known: readonly string[]): LineFault[] =>
  [...entries]
    .filter(([key]) => !known.includes(key))
    .map(([key, item]) => {
      if (isEmpty(item))
        return new LineFault(
          item,
          `"${key}" stands alone; inside { } a comma ends a value, so put a text with a comma in quotes`,
        );
      const nearest = nearestName(key, known);
      const advice = nearest === undefined ? `it takes ${known.join(', ')}` : `did you mean ${nearest}?`;
      return new LineFault(item, `${key} does not belong here; ${advice}`);
    });

const MAX_SHOWN_ISSUES = 3;

/** Prefixes the message with its path, less the schema's levels that a table file does not have. */
const issueText = ({ path, message }: z.ZodError['issues'][number]): string => {
  const steps = path
    .filter((step) => step !== 'derivation' && step !== 'granularity')
    .map((step) => (typeof step === 'number' ? `item ${step + 1}` : String(step)));
  return steps.length > 0 ? `${steps.join(', ')}: ${message}` : message;
};

/**
 * Validates a value by one of the protocol's schemas, which hold the limits of sizes and lengths.
 */
export const within = <Schema extends z.ZodType>(schema: Schema, value: unknown, item: Item): z.infer<Schema> => {
  const parsed = schema.safeParse(value);
  if (parsed.success) return parsed.data;
  const problems = parsed.error.issues.slice(0, MAX_SHOWN_ISSUES).map(issueText);
  throw new LineFault(item, problems.join('; '));
};

/** A name is words with dots between them, and each word begins with a letter. */
const TABLE_NAME = /^[a-z][a-z0-9_]*(\.[a-z][a-z0-9_]*)*$/;
const COLUMN_NAME = /^\p{L}[\p{L}\p{M}\p{Nd}_]*(\.\p{L}[\p{L}\p{M}\p{Nd}_]*)*$/u;

/** Suggests a name from the usable words of an invalid one: `n2nd_visit` for "2nd Visit". */
const invalidName = (words: readonly string[], item: Item): LineFault => {
  const joined = words.join('_');
  const beginsWithLetter = /^\p{L}/u.test(joined);
  const suggestion = beginsWithLetter ? joined : `n${joined}`;
  return new LineFault(
    item,
    `a name has lowercase letters, digits and _, and begins with a letter; write ${suggestion}`,
  );
};

/** Checks the name of a table. */
export const nameOf = (name: string, item: Item): string => {
  if (TABLE_NAME.test(name)) return name;
  const words = name.toLowerCase().match(/[a-z0-9.]+/g) ?? ['name'];
  throw invalidName(words, item);
};
/** Checks the name of a column or a field, which may have the letters of any script. */
export const columnNameOf = (written: string, item: Item): string => {
  const name = written.normalize('NFC');
  if (!/[A-Z]/.test(name) && COLUMN_NAME.test(name)) return name;
  const words = name.toLowerCase().match(/[\p{L}\p{M}\p{Nd}.]+/gu) ?? ['name'];
  throw invalidName(words, item);
};
export const namesOf = (item: Item, example: string): string[] =>
  (item.kind === 'list' ? item.items : [item]).map((one) => nameOf(textOf(one, example), one));
