/** The results that earlier releases saved, with their keys and genesis. */
import { join } from 'node:path';
import { loadGenesis } from '../genesis/find-genesis.ts';
import { decodeSavedResult } from '../result/proof.ts';
import { readSavedResult } from '../result/saved-result.ts';

export const recordedFile = (format: number, file: string): string =>
  join(import.meta.dirname, `../../../../cli/src/testing/format-${format}`, file);

export const recordedProof = async (format: number, name: string) => ({
  proof: decodeSavedResult(await readSavedResult(recordedFile(format, `${name}.saved`))),
  genesis: await loadGenesis(recordedFile(format, 'genesis.bin')),
  keys: recordedFile(format, 'keys'),
});
