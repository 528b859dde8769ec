/** The manual's `site.yaml` is all that the masters' chart needs beside the values of `group new`. */
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { aChainlessGenesis } from '@scs/protocol/testing/pilot.ts';
import { ManualPage } from '../../group/manual-page.ts';
import { openHelm } from './helm.ts';

const helm = await openHelm();
afterAll(() => helm.close());

test.each([
  ['install.md', 'Found the group', 'study-masters'],
  ['seats.md', 'Install your seat', 'north-master'],
])('%s has one site.yaml under "%s", with the bucket that Helm demands', async (page, heading, bucket) => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'scs-site-'));
  const values = join(folder.path, 'site.yaml');
  await writeFile(values, new ManualPage(`docs/operate/${page}`).block(heading, 'publicDomain'));
  const set = ['submitterNamespaces={analysts}', 'masters.requireBackup=true'];
  expect(JSON.stringify(await helm.template('scs', { genesis: aChainlessGenesis(), set, values }))).toContain(bucket);
});
