/** Short forms for tables of cases. */
import { expect } from 'vitest';
import { ScsError } from '../errors.ts';

/** Stands in for a large value, of which the code under test reads only these fields. */
export const stub = (fields: object = {}): never => fields as never;

export const containing = (text: string): string => expect.stringContaining(text) as string;

/** Gives "Code: message" of the ScsError that the work throws, or else "none". */
export const failureOf = async (work: () => unknown): Promise<string> => {
  try {
    await work();
    return 'none';
  } catch (error) {
    if (error instanceof ScsError) return `${error.code}: ${error.message}`;
    throw error;
  }
};
