/** StrykerJS' instrumenter writes all mutants into the sources, each behind a switch. */
import { hash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { RefusalMutants, type Location, type Source } from './refusal-mutants.ts';

export interface Mutant {
  /** The number of its switch. */
  readonly id: number;
  /** A name that stays when other lines change. */
  readonly key: string;
  readonly file: string;
  readonly description: string;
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

/** A message has three plain words in a row, and none of SQL's keywords. */
export const isMessage = (literal: string): boolean =>
  /[a-z]+ [A-Z]?[a-z]+ [A-Z]?[a-z]+/.test(literal) &&
  !/\b(SELECT|FROM|WHERE|INSERT|UPDATE|CREATE|JOIN|AND|OR|AS)\b/.test(literal);

/**
 * Stryker replaces `() => x` while its module loads, which takes a new process. It empties
 * `() => { return x; }` at each call, to the same effect.
 */
const giveArrowABlock = ({ node }: BabelPath): void => {
  if (node.type !== 'ArrowFunctionExpression' || node.body.type === 'BlockStatement') return;
  const statement = { type: 'ReturnStatement', argument: node.body, loc: node.loc };
  const block = { type: 'BlockStatement', body: [statement], directives: [], loc: node.loc };
  node.body = block;
};

/** Replaces Stryker's calls for activation and coverage by the state in state.ts. */
const withOwnSwitches = (code: string): string =>
  `import { mutation } from '${import.meta.resolve('./state.ts')}';\n${code}`
    .replaceAll(/stryMutAct_9fa48\("(\d+)"\)/g, '(mutation.active === $1 && mutation.hit())')
    .replaceAll(/stryCov_9fa48(\(.*?\))/g, (_, ids: string) => ids.replaceAll(/"(\d+)"/g, 'mutation.reached[$1] = 1'));

const shorten = (code: string): string => code.replaceAll(/\s+/g, ' ').replace(/(?<=^.{100}).+/, '…');

const mutantsOf = (
  { name: file, content }: Source,
  strykerMutants: readonly StrykerMutant[],
  refusals: RefusalMutants,
): Mutant[] => {
  const lines = content.split('\n');
  const changes: string[] = [];
  return strykerMutants.flatMap(({ id, fileName, mutatorName, replacement, location: { start, end } }) => {
    if (fileName !== file) return [];
    const upToEnd = [...lines.slice(start.line, end.line), lines[end.line]!.slice(0, end.column)].join('\n');
    const original = upToEnd.slice(start.column);
    if (mutatorName === 'StringLiteral' && isMessage(original)) return [];
    const change = `${file} ${lines[start.line]} ${start.column} ${replacement}`;
    changes.push(change);
    const occurrence = changes.filter((other) => other === change).length;
    const key = hash('sha256', `${change} ${occurrence}`, 'base64url').slice(0, 8);
    const place = `${file}:${start.line + 1}:${start.column + 1}`;
    const description = `${place}  ${shorten(original)}  →  ${shorten(replacement)}`;
    const switchesRefusalOff = refusals.has(file, { start, end }, replacement);
    return { id: Number(id), key, file, description, switchesRefusalOff };
  });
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
