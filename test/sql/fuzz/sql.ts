/** A statement as a tree, so that a failure can shrink by dropping or replacing any of its parts. */

export type Part = Sql | string;

export interface Sql {
  readonly parts: readonly Part[];
  /** Set for a list. A dropped item leaves the list, while any other dropped part takes its parent along. */
  readonly separator?: string;
  /** Set if the parent stays when this part is dropped. */
  readonly isOptional?: boolean;
  /** Parts of one kind, such as the type of an expression, can stand for each other. */
  readonly kind?: string;
  /** The oracle's form of this part, where a documented difference applies (differences.ts). */
  readonly oracle?: Sql;
}

export const sql = (texts: TemplateStringsArray, ...parts: readonly Part[]): Sql => ({
  parts: texts.flatMap((text, i) => [text, parts[i] ?? '']),
});
export const list = (parts: readonly Part[], separator = ', '): Sql => ({ parts, separator });
export const optional = (part: Part | false | undefined): Part => (part ? { parts: [part], isOptional: true } : '');
export const ofKind = (kind: string, part: Part): Sql => ({ parts: [part], kind });

/** Each part's replacement, or undefined if it is dropped. */
type Edits = ReadonlyMap<Sql, Sql | undefined>;
export type Reader = 'scs' | 'oracle';

const textOf = (part: Part | undefined, reader: Reader, edits: Edits): string | undefined => {
  if (typeof part !== 'object') return part;
  if (edits.has(part)) return textOf(edits.get(part), reader, edits) ?? (part.isOptional ? '' : undefined);
  if (part.oracle && reader === 'oracle') return textOf(part.oracle, reader, edits);
  const texts = part.parts.map((one) => textOf(one, reader, edits));
  if (part.separator !== undefined) return texts.filter(Boolean).join(part.separator) || undefined;
  if (!texts.includes(undefined)) return texts.join('');
  return part.isOptional ? '' : undefined;
};

export type Texts = Readonly<Record<Reader, string>>;

export const textsOf = (tree: Sql, edits: Edits = new Map()): Texts => ({
  scs: textOf(tree, 'scs', edits) ?? '',
  oracle: textOf(tree, 'oracle', edits) ?? '',
});

/** The parts that the edits have left, the outermost first. */
const partsOf = (part: Part | undefined, edits: Edits): Sql[] => {
  if (typeof part !== 'object') return [];
  if (edits.has(part)) return partsOf(edits.get(part), edits);
  return [part, ...part.parts.flatMap((one) => partsOf(one, edits))];
};

const SIMPLEST: Readonly<Record<string, string>> = { boolean: 'true', integer: '1', decimal: '1.5', text: "'a'" };

const replacementsOf = (part: Sql, edits: Edits): (Sql | undefined)[] => {
  const { kind } = part;
  const inner = partsOf(part, edits).filter((one) => kind !== undefined && one !== part && one.kind === kind);
  const simplest = SIMPLEST[kind ?? ''];
  return [undefined, ...(simplest ? [sql`${simplest}`] : []), ...inner];
};

/** Makes the statement shorter, one edit after the other, for as long as it still fails. */
export const shrunk = async (tree: Sql, stillFails: (texts: Texts) => Promise<boolean>): Promise<Texts> => {
  let edits: Edits = new Map();
  const tried = new Set(['']);
  for (let before: Edits | undefined; before !== edits;) {
    before = edits;
    for (const part of partsOf(tree, edits))
      for (const replacement of replacementsOf(part, edits)) {
        const next: Edits = new Map(edits).set(part, replacement);
        const texts = textsOf(tree, next);
        if (tried.has(texts.scs) || texts.scs.length >= textsOf(tree, edits).scs.length) continue;
        tried.add(texts.scs);
        if (await stillFails(texts)) edits = next;
      }
  }
  return textsOf(tree, edits);
};
