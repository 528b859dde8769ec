/** Namespace, name and the spec as it is written identify a question. */
import { hash } from 'node:crypto';

const withSortedKeys = (_key: string, value: unknown): unknown =>
  typeof value === 'object' && value !== null && !Array.isArray(value)
    ? Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)))
    : value;

/**
 * A digest that fits into a label. Signers store it, so a change would ask every question again.
 */
export const questionId = (namespace: string, name: string, spec: unknown): string =>
  hash('sha256', JSON.stringify([namespace, name, spec], withSortedKeys)).slice(0, 40);
