/** Reads and matches the output of the money commands. */
import { expect } from 'vitest';
import type { CliRun } from '@scs/cli/testing/cli.ts';

export type Json = Record<string, unknown>;
export const jsonOf = async (ran: Promise<CliRun>): Promise<Json> => {
  const { code, out, err } = await ran;
  expect([code, err]).toEqual([0, '']);
  return JSON.parse(out) as Json;
};
export const refused = async (ran: Promise<CliRun>): Promise<string> => {
  const { code, out, err } = await ran;
  expect([code, out]).toEqual([1, '']);
  return err;
};
export const some = expect.stringMatching(/^\d+(\.\d+)?$/) as string;
export const hash = expect.stringMatching(/^0x[0-9a-f]{64}$/) as string;
export const when = expect.stringMatching(/^20\d\d-\d\d-\d\dT[0-9:.]+Z$/) as string;
export const gas = { units: some, price: some, fee: some };
