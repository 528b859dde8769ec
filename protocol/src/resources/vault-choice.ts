/**
 * A submitter's choice among the Vaults of a domain (rule C1; docs/design/budgets.md, "Many Vaults"). Manifests hold it
 * as an object. SQL, flags and the console write it as a text, such as `region=north, largest 10`.
 */
import * as z from 'zod';

const VAULT_NAME = /^[a-z0-9][-a-z0-9]*[/][a-z0-9][-a-z0-9.]*$/;
const LABEL = /^[A-Za-z0-9][-A-Za-z0-9_./]*=[A-Za-z0-9][-A-Za-z0-9_.]*$/;
const MAX_VAULTS = 1000;

/** A structural schema takes no map with checked keys, so a label is one text. */
export const VaultLabel = z.string().regex(LABEL, 'a key and a value, such as region=north').max(63);

export const VaultChoice = z.object({
  names: z
    .array(z.string().regex(VAULT_NAME, 'a namespace and a name, such as alder/shoppers').max(128))
    .min(1)
    .max(MAX_VAULTS)
    .optional()
    .describe('Only these Vaults, each as namespace/name.'),
  labels: z
    .array(VaultLabel)
    .min(1)
    .max(64)
    .optional()
    .describe('Only Vaults with these labels, such as region=north. If labels share a key, one is enough.'),
  largest: z
    .int()
    .min(1)
    .max(MAX_VAULTS)
    .optional()
    .describe('Only this many of the Vaults that take the task, by size band and then by name.'),
});
export type VaultChoice = z.infer<typeof VaultChoice>;

interface Labelled {
  readonly vault: string;
  readonly labels?: readonly string[] | undefined;
}

/** Returns the Vaults that have the chosen names and labels. */
export const matchingVaults = <V extends Labelled>(choice: VaultChoice | undefined, vaults: readonly V[]): V[] => {
  const names = choice?.names && new Set(choice.names);
  const labelsByKey = Map.groupBy(choice?.labels ?? [], (label) => label.split('=')[0]);
  const alternatives = [...labelsByKey.values()];
  return vaults.filter(({ vault, labels = [] }) => {
    if (names && !names.has(vault)) return false;
    return alternatives.every((anyOf) => anyOf.some((label) => labels.includes(label)));
  });
};

interface Sized {
  readonly vault: string;
  readonly sizeBand?: number | undefined;
}

const bySizeThenName = (a: Sized, b: Sized): number =>
  (b.sizeBand ?? 0) - (a.sizeBand ?? 0) || (a.vault < b.vault ? -1 : 1);

/** Applies `largest` to the Vaults that take the task, and keeps their order. */
export const largestVaults = <V extends Sized>(choice: VaultChoice | undefined, vaults: readonly V[]): V[] => {
  const ranked = vaults.toSorted(bySizeThenName);
  const kept = new Set(ranked.slice(0, choice?.largest));
  return vaults.filter((vault) => kept.has(vault));
};

/** Equal choices have the same text. It is empty where all Vaults are asked. */
export const vaultChoiceText = ({ names = [], labels = [], largest }: VaultChoice = {}): string => {
  const terms = [...new Set([...names.toSorted(), ...labels.toSorted()])];
  if (largest !== undefined) terms.push(`largest ${largest}`);
  return terms.join(', ');
};

export const VAULT_CHOICE_FORM =
  'a list with commas of names such as alder/shoppers, labels such as region=north, or largest 10';

const MAX_QUOTED_LENGTH = 130;

/** Splits at commas, and turns `region = north` into `region=north`. */
const termsOf = (text: string): string[] =>
  text
    .split(',')
    .map((term) => term.trim().replace(/ ?= ?/, '='))
    .filter((term) => term !== '');

/** Sorts the terms into names, labels and `largest`. The schema's limits are not checked yet. */
const choiceOfTerms = (terms: readonly string[]): VaultChoice => {
  const names = new Set<string>();
  const labels = new Set<string>();
  const counts: number[] = [];
  for (const term of terms) {
    const count = /^largest\s+(\d+)$/i.exec(term)?.[1];
    if (count !== undefined) counts.push(Number(count));
    else if (LABEL.test(term)) labels.add(term);
    else if (VAULT_NAME.test(term)) names.add(term);
    else throw new RangeError(`"${term.slice(0, MAX_QUOTED_LENGTH)}" chooses no Vaults. Write ${VAULT_CHOICE_FORM}.`);
  }
  if (counts.length > 1) throw new RangeError('A choice of Vaults says "largest" once.');
  const choice: VaultChoice = {};
  if (names.size > 0) choice.names = [...names].toSorted();
  if (labels.size > 0) choice.labels = [...labels].toSorted();
  if (counts.length > 0) choice.largest = counts[0];
  return choice;
};

/**
 * Returns undefined for `all` and for an empty text. Throws RangeError with a sentence that names
 * the wrong part.
 */
export const parseVaultChoice = (text: string): VaultChoice | undefined => {
  const terms = termsOf(text);
  if (terms.length === 0 || /^all$/i.test(terms.join())) return undefined;
  const { data } = VaultChoice.safeParse(choiceOfTerms(terms));
  if (data) return data;
  throw new RangeError(
    `A choice takes 1 to ${MAX_VAULTS} Vaults and up to 64 labels. A name has at most 128 characters, and a label 63.`,
  );
};
