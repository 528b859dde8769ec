import { hash } from 'node:crypto';

/** Draws `size` keys in a random order that depends only on the seed. */
export const sampleOf = (keys: readonly string[], size: number, seed: string): string[] =>
  keys
    .map((key) => ({ key, rank: hash('sha256', `${seed} ${key}`) }))
    .toSorted((a, b) => (a.rank < b.rank ? -1 : 1))
    .slice(0, size)
    .map(({ key }) => key);
