/** Tests which statements `agent appoint` signs, and which it rejects. */
import { createPublicKey, hash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { symphony } from '../../testing/cli.ts';
import { genesisOf, keyGroup } from '../../testing/key-group.ts';

let folder: string;
let genesis: string;
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'scs-agent-'));
  genesis = await genesisOf(await keyGroup(folder));
  await symphony(['keygen', 'agent', '--enterprise', keys('enterprise-alder'), '--out', keys('')]);
  await symphony(['keygen', 'enterprise', 'stranger', '--out', keys('')]);
});
afterAll(() => rmSync(folder, { recursive: true }));
const keys = (name: string): string => join(folder, 'keys', name);
const appoint = (by: string, agent: string, ...more: string[]) =>
  symphony(['group', 'appoint-agent', '--keys', keys(by), '--agent', keys(agent), ...more], {
    environment: { SCS_GENESIS: genesis },
  });

test('without a number it is the first', async () => {
  const { code, out } = await appoint('enterprise-alder', 'agent-alder');
  expect(code).toBe(0);
  expect(JSON.parse(out)).toMatchObject({ type: 'agent.appoint', statement: { number: 1 } });
});
test.each([
  [
    'a key of something else',
    'enterprise-alder',
    'enterprise-birch',
    [],
    'is not the key folder of an agent. (KeyFolderKind)',
  ],
  [
    'an enterprise of another genesis',
    'enterprise-stranger',
    'agent-alder',
    [],
    'of no enterprise of this genesis. (WrongKey)',
  ],
  ["the agent's own word", 'agent-alder', 'agent-alder', [], 'it has no actor.key'],
  [
    'a number that is none',
    'enterprise-alder',
    'agent-alder',
    ['--number', '0'],
    '--number takes a whole number from 1 on',
  ],
])('refuses %s', async (_, by, agent, more, sentence) => {
  const { code, out, err } = await appoint(by, agent, ...more);
  expect([code > 0, out]).toEqual([true, '']);
  expect(err).toContain(sentence);
});

test('--revoke names the key of that certificate', async () => {
  const { out } = await appoint('enterprise-alder', 'agent-alder', '--revoke', keys('enterprise-alder/tls.crt'));
  const key = createPublicKey(readFileSync(keys('enterprise-alder/tls.key'))).export({ type: 'spki', format: 'der' });
  expect(JSON.parse(out)).toMatchObject({ statement: { revoked: [hash('sha256', key)] } });
});
test.each([
  ['agent-alder/tls.crt', "the new agent's own certificate"],
  ['enterprise-birch/tls.crt', 'no certificate of this enterprise'],
  ['agent-alder/public.json', 'is no certificate.'],
])('--revoke refuses %s', async (file, sentence) => {
  expect((await appoint('enterprise-alder', 'agent-alder', '--revoke', keys(file))).err).toContain(sentence);
});
