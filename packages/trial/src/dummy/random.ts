/** A seeded generator, so that one statement always gets the same dummy rows. */
export type Random = () => number;

/** Marsaglia's xorshift. It gives numbers from 0 to below 1, and is good for nothing secret. */
export const seededRandom = (seed: number): Random => {
  let state = Math.imul(seed + 1, 0x9e_37_79_b1);
  return () => {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    return (state >>> 0) / 2 ** 32;
  };
};

/** `items` must not be empty. */
export const pick = <T>(items: readonly T[], random: Random): T => items[Math.floor(random() * items.length)]!;
