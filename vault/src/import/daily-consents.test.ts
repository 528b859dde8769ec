/** Only the daily read of consents without a schedule forgives a missing file (rule C4). */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { SourceLoader } from '../loading.ts';
import { aLoadingVault, CHANGES_HEADER, WHOLE_FILE } from '../testing/a-loading-vault.ts';

const { schedule: _, ...UNSCHEDULED } = WHOLE_FILE;
const stateOf = ({ report }: SourceLoader): string => report!.sources.map(({ state }) => state).join();

test.each([
  ['a daily read', UNSCHEDULED, false, 'Current'],
  ['a scheduled read', WHOLE_FILE, false, 'Failed'],
  ["an operator's read", UNSCHEDULED, true, 'Failed'],
])('after %s finds no file, and after the next: %#', async (_name, source, isAsked, state) => {
  const vault = await aLoadingVault(source);
  await vault.volume.put(WHOLE_FILE.path, [CHANGES_HEADER, 'bob,revoked,,']);
  await vault.after(0);
  await rm(join(vault.volume.importFolder, WHOLE_FILE.path));
  await (isAsked ? vault.loader.readAll(() => undefined).catch(() => undefined) : vault.after(24));
  expect(stateOf(vault.loader)).toBe(state);
  await vault.after(24);
  expect(stateOf(vault.loader)).toBe(state);
});
