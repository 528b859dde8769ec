/** N3: `group admit` calls an enterprise a member only if it has the address that was given. */
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testApiServer } from '@scs/client/testing/api-server.ts';
import { symphony } from '../../testing/cli.ts';

const GROUP_FILE = join(import.meta.dirname, '../../../../examples/hospitals/group.yaml');
const ADDRESS = `0x${'12'.repeat(32)}`;
const ALDER = {
  spec: { address: ADDRESS, publicKey: 'ab'.repeat(32), role: 'enterprise', displayName: 'alder' },
  status: { state: 'active' },
};

test('a script gives the address, and learns that others have admitted another address under the name', async () => {
  using home = mkdtempDisposableSync(join(tmpdir(), 'scs-admit-'));
  const at = (path: string): string => join(home.path, path);
  const group = (...args: string[]) => symphony(['group', ...args], { environment: { HOME: home.path } });
  await group('new', '-f', GROUP_FILE, '--out', at('study'), '--allow', 'ab'.repeat(48));
  const binaryData = { 'genesis.bin': readFileSync(at('study/genesis.bin'), 'base64') };
  await using server = await testApiServer((path) => ({
    body: path.endsWith('/scs-genesis') ? { binaryData } : { items: path.endsWith('/actors') ? [ALDER] : [] },
  }));
  writeFileSync(at('kubeconfig'), server.kubeconfig);
  const admit = (applicant: string) => group('admit', applicant, '--kubeconfig', at('kubeconfig'));

  expect(await admit('alder')).toMatchObject({ code: 2, err: expect.stringContaining('give alder=ADDRESS') });
  expect(await admit(`alder=${ADDRESS}`)).toMatchObject({ code: 0, out: 'alder is a member.' });
  expect(await admit(`alder=0x${'34'.repeat(32)}`)).toMatchObject({
    code: 1,
    out: '',
    err: expect.stringContaining(`The name alder belongs to ${ADDRESS}`),
  });
});
