/**
 * Has StrykerJS' instrumenter write all mutants into the sources, each behind a numbered switch.
 * `a < b` becomes, in effect, `mutation.active === 7 ? a <= b : a < b`.
 */
import { hash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { RefusalMutants, type Location, type Source } from './refusal-mutants.ts';

export interface Mutant {
  /** The number of its switch. */
  readonly id: number;
  /** A name that stays when other lines change. */
  readonly key: string;
  readonly file: string;
  /** The line on which it begins, counted from 1. */
  readonly line: number;
  readonly description: string;
  /** Whether it disables a check that refuses something (see refusals.ts). */
  readonly switchesRefusalOff: boolean;
}

interface StrykerMutant {
  readonly id: string;
  readonly fileName: string;
  readonly mutatorName: string;
  readonly replacement: string;
  readonly location: Location;
}
interface Stryker {
  readonly Instrumenter: new (logger: object) => {
    instrument(files: readonly Source[], options: object): Promise<{ files: Source[]; mutants: StrykerMutant[] }>;
  };
}
interface BabelPath {
  readonly node: { readonly type: string; readonly loc: object; body: { readonly type: string } };
}

/** Only the spare clone has this package, so the compiler must not look for it. */
const INSTRUMENTER = '@stryker-mutator/instrumenter';
const NO_LOG = { debug: () => {}, info: () => {}, warn: console.warn, isDebugEnabled: () => false };

const THREE_PLAIN_WORDS = /[a-z]+ [A-Z]?[a-z]+ [A-Z]?[a-z]+/;
const SQL_KEYWORD = /\b(SELECT|FROM|WHERE|INSERT|UPDATE|CREATE|JOIN|AND|OR|AS)\b/;

/** Whether a string literal is a text for people. */
export const isMessage = (literal: string): boolean => THREE_PLAIN_WORDS.test(literal) && !SQL_KEYWORD.test(literal);

/**
 * Turns `() => x` into `() => { return x; }`. Stryker replaces the first form while its module
 * loads, which takes a new process. It empties the second at each call, to the same effect.
 */
const giveArrowABlock = ({ node }: BabelPath): void => {
  if (node.type !== 'ArrowFunctionExpression' || node.body.type === 'BlockStatement') return;
  const statement = { type: 'ReturnStatement', argument: node.body, loc: node.loc };
  const block = { type: 'BlockStatement', body: [statement], directives: [], loc: node.loc };
  node.body = block;
};

/** Stryker asks whether mutant 7 is active with `stryMutAct_9fa48("7")`. */
const ACTIVATION_CALL = /stryMutAct_9fa48\("(\d+)"\)/g;
/** Stryker notes that mutants 7 and 8 were reached with `stryCov_9fa48("7", "8")`. */
const COVERAGE_CALL = /stryCov_9fa48(\(.*?\))/g;
const QUOTED_ID = /"(\d+)"/g;

/** Replaces Stryker's calls, which are too slow for tight loops, by the state in state.ts. */
const withOwnSwitches = (code: string): string => {
  const rewritten = code
    .replaceAll(ACTIVATION_CALL, '(mutation.active === $1 && mutation.hit())')
    .replaceAll(COVERAGE_CALL, (_, ids: string) => ids.replaceAll(QUOTED_ID, 'mutation.reached[$1] = 1'));
  return `import { mutation } from '${import.meta.resolve('./state.ts')}';\n${rewritten}`;
};

const MAX_EXCERPT_LENGTH = 100;
const KEY_LENGTH = 8;

const excerpt = (code: string): string => {
  const oneLine = code.replaceAll(/\s+/g, ' ');
  return oneLine.length > MAX_EXCERPT_LENGTH ? `${oneLine.slice(0, MAX_EXCERPT_LENGTH)}…` : oneLine;
};

/** Stryker counts lines and columns from 0. */
const textAt = (lines: readonly string[], { start, end }: Location): string => {
  const lastLine = lines[end.line]!.slice(0, end.column);
  return [...lines.slice(start.line, end.line), lastLine].join('\n').slice(start.column);
};

const descriptionOf = ({ fileName, location, replacement }: StrykerMutant, original: string): string => {
  const { line, column } = location.start;
  return `${fileName}:${line + 1}:${column + 1}  ${excerpt(original)}  →  ${excerpt(replacement)}`;
};

/**
 * Hashes the text of the mutant's line, and not its number. Equal changes of equal lines are told
 * apart by counting them in `occurrences`.
 */
const nextKey = (
  { fileName, location, replacement }: StrykerMutant,
  lines: readonly string[],
  occurrences: Map<string, number>,
): string => {
  const { line, column } = location.start;
  const change = `${fileName} ${lines[line]} ${column} ${replacement}`;
  const occurrence = (occurrences.get(change) ?? 0) + 1;
  occurrences.set(change, occurrence);
  return hash('sha256', `${change} ${occurrence}`, 'base64url').slice(0, KEY_LENGTH);
};

const mutantsOf = (source: Source, strykerMutants: readonly StrykerMutant[], refusals: RefusalMutants): Mutant[] => {
  const lines = source.content.split('\n');
  const occurrences = new Map<string, number>();
  const mutants: Mutant[] = [];
  for (const mutant of strykerMutants) {
    if (mutant.fileName !== source.name) continue;
    const original = textAt(lines, mutant.location);
    if (mutant.mutatorName === 'StringLiteral' && isMessage(original)) continue;
    mutants.push({
      id: Number(mutant.id),
      key: nextKey(mutant, lines, occurrences),
      file: source.name,
      line: mutant.location.start.line + 1,
      description: descriptionOf(mutant, original),
      switchesRefusalOff: refusals.has(source.name, mutant.location, mutant.replacement),
    });
  }
  return mutants;
};

/** Rewrites the files in place. Mutants of messages are not returned. */
export const instrument = async (names: readonly string[]): Promise<Mutant[]> => {
  const { Instrumenter } = (await import(INSTRUMENTER)) as Stryker;
  const sources = names.map((name) => ({ name, content: readFileSync(name, 'utf8'), mutate: true }));
  const refusals = new RefusalMutants(sources);
  // An ignorer is the only hook that sees a node before it is mutated.
  const options = {
    plugins: null,
    noHeader: true,
    excludedMutations: [],
    ignorers: [{ shouldIgnore: giveArrowABlock }, { shouldIgnore: refusals.visit.bind(refusals) }],
  };
  const { files, mutants } = await new Instrumenter(NO_LOG).instrument(sources, options);
  for (const { name, content } of files) writeFileSync(name, withOwnSwitches(content));
  const kept = sources.flatMap((source) => mutantsOf(source, mutants, refusals));
  const missing = refusals.size - kept.filter((mutant) => mutant.switchesRefusalOff).length;
  if (missing > 0) throw new Error(`Stryker made no mutant for ${missing} reasons to refuse.`);
  return kept;
};
