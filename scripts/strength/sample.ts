/**
 * Stryker can't draw a sample of its mutants. So this plugin acts as a checker, which rejects all
 * but SCS_TEST_SAMPLE of them, as if they did not compile.
 */
import { hash } from 'node:crypto';

interface Mutant {
  readonly id: string;
}

export const sampleOf = (ids: readonly string[], size: number, seed: string): string[] =>
  ids
    .map((id) => ({ id, rank: hash('sha256', `${seed} ${id}`) }))
    .toSorted((a, b) => (a.rank < b.rank ? -1 : 1))
    .slice(0, size)
    .map(({ id }) => id);

const idsOf = (mutants: readonly Mutant[]): string[] => mutants.map(({ id }) => id);

const checker = {
  init: (): Promise<void> => Promise.resolve(),
  group: (mutants: readonly Mutant[]): Promise<string[][]> => Promise.resolve([idsOf(mutants)]),
  check: (mutants: readonly Mutant[]): Promise<Record<string, object>> => {
    const { SCS_TEST_SAMPLE: size, SCS_TEST_SAMPLE_SEED: seed = '' } = process.env;
    const drawn = new Set(sampleOf(idsOf(mutants), Number(size), seed));
    const verdictOn = (id: string): object =>
      drawn.has(id) ? { status: 'passed' } : { status: 'compileError', reason: 'It is not in the sample.' };
    return Promise.resolve(Object.fromEntries(mutants.map(({ id }) => [id, verdictOn(id)])));
  },
};

export const strykerPlugins = [{ kind: 'Checker', name: 'sample', factory: () => checker }];
