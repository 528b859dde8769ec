/**
 * Reads YAML without its guesses. Each scalar keeps the text that was typed, so `no`, `01` and
 * `2020-01-01` are not turned into anything else.
 */
import { isAlias, isMap, isNode, isScalar, isSeq, LineCounter, parseAllDocuments } from 'yaml';
import type * as z from 'zod';
import { nearestName } from '@scs/protocol/core';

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

const parseDocuments = (text: string): Documents => {
  const lines = new LineCounter();
  const options = { schema: 'failsafe', lineCounter: lines, prettyErrors: false };
  const parsed = [...parseAllDocuments(text.replace(/\r(?!\n)/g, '\n'), options)];
  const at = (offset: number) => ({ line: lines.linePos(offset).line });
  const faults = parsed.flatMap(({ errors }) =>
    errors.map(
      ({ pos, code, message }) =>
        new LineFault(
          at(pos[0]),
          code === 'DUPLICATE_KEY' ? 'this name is there twice; keep one' : `this is not YAML: ${message}`,
        ),
    ),
  );
  const anchors = new Map<string, Item>();
  const contentOf = (node: unknown, line: number): Item => {
    if (isSeq(node)) return { line, kind: 'list', items: node.items.map((item) => itemOf(item, lineOf(item, line))) };
    if (isMap(node)) {
      const entries = node.items.map(
        ({ key, value }) => [String(isScalar(key) ? key.value : key), itemOf(value, lineOf(key, line))] as const,
      );
      return { line, kind: 'map', entries: new Map(entries) };
    }
    if (isAlias(node)) {
      const item = anchors.get(node.source);
      if (item) return { ...item, line };
      faults.push(
        new LineFault({ line }, `no &${node.source} comes before this; put a text that begins with * in quotes`),
      );
    }
    const isPlain = !isScalar(node) || (node.type === 'PLAIN' && node.tag === undefined);
    return { line, kind: 'text', text: isScalar(node) && typeof node.value === 'string' ? node.value : '', isPlain };
  };
  const lineOf = (node: unknown, otherwise: number): number =>
    isNode(node) && node.range ? at(node.range[0]).line : otherwise;
  const itemOf = (node: unknown, line: number): Item => {
    const item = contentOf(node, line);
    if (isNode(node) && node.anchor) anchors.set(node.anchor, item);
    return item;
  };
  const documents = parsed
    .map(({ contents }) => itemOf(contents, lineOf(contents, 1)))
    .filter((item) => !isEmpty(item));
  return { documents, faults };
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
export const integerOf = (item: Item, example: string): number => {
  if (item.kind !== 'text' || !/^(0|-?[1-9]\d{0,14})$/.test(item.text))
    throw new LineFault(item, `write a whole number here, as in ${example}`);
  return Number(item.text);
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

/**
 * Validates a value by one of the protocol's schemas, which hold the limits of sizes and lengths.
 */
export const within = <Schema extends z.ZodType>(schema: Schema, value: unknown, item: Item): z.infer<Schema> => {
  const parsed = schema.safeParse(value);
  if (parsed.success) return parsed.data;
  const problems = parsed.error.issues.slice(0, 3).map(({ path, message }) => {
    const part = path
      .filter((step) => step !== 'derivation' && step !== 'granularity')
      .map((step) => (typeof step === 'number' ? `item ${step + 1}` : String(step)));
    return [...(part.length > 0 ? [part.join(', ')] : []), message].join(': ');
  });
  throw new LineFault(item, problems.join('; '));
};

const unfitName = (suggestion: string, item: Item): LineFault =>
  new LineFault(item, `a name has lowercase letters, digits and _, and begins with a letter; write ${suggestion}`);

/** Checks the name of a table. */
export const nameOf = (name: string, item: Item): string => {
  if (/^[a-z][a-z0-9_]*(\.[a-z][a-z0-9_]*)*$/.test(name)) return name;
  const words = name.toLowerCase().match(/[a-z0-9.]+/g) ?? ['name'];
  throw unfitName(words.join('_').replace(/^(?![a-z])/, 'n'), item);
};
/** Checks the name of a column or a field, which may have the letters of any script. */
export const columnNameOf = (written: string, item: Item): string => {
  const name = written.normalize('NFC');
  if (!/[A-Z]/.test(name) && /^\p{L}[\p{L}\p{M}\p{Nd}_]*(\.\p{L}[\p{L}\p{M}\p{Nd}_]*)*$/u.test(name)) return name;
  const words = name.toLowerCase().match(/[\p{L}\p{M}\p{Nd}.]+/gu) ?? ['name'];
  throw unfitName(words.join('_').replace(/^(?!\p{L})/u, 'n'), item);
};
export const namesOf = (item: Item, example: string): string[] =>
  (item.kind === 'list' ? item.items : [item]).map((one) => nameOf(textOf(one, example), one));
