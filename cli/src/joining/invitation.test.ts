/** `join` refuses these invitations before it reaches a cluster. */
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { encodeGenesis, genesisDigest } from '@scs/protocol/governance';
import { decodeGenesisFile, encodeGenesisFile } from '@scs/protocol/log';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { certificateOf, replacementCommand, replacementLink } from '@scs/protocol/testing/governance/replacement.ts';
import { masterKey } from '@scs/protocol/testing/keys.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { symphony, type RunOptions } from '../testing/cli.ts';
import { invitationDigest, invitationText, readInvitation, type Invitation } from './invitation.ts';

const genesis = aGenesis();
const expired: Invitation = {
  name: 'elm',
  role: 'enterprise',
  expires: '2025-12-31T00:00:00Z',
  namespace: 'elm',
  systemNamespace: 'scs',
  masters: [],
  cluster: { server: 'https://api.example' },
  token: 'the-secret',
  genesis: Buffer.from(encodeGenesis(genesis)).toString(),
};
const TEXT = invitationText(expired, genesis, masterKey(1).seed);
const AT_A_TERMINAL = { ask: () => Promise.resolve('y') };

let home: string;
beforeEach(() => void (home = mkdtempSync(join(tmpdir(), 'scs-invitation-'))));
afterEach(() => rmSync(home, { recursive: true }));
const fileWith = (text: string): string => {
  writeFileSync(join(home, 'file'), text);
  return join(home, 'file');
};
const joinBy = (text: string, flags: readonly string[] = [], options: RunOptions = AT_A_TERMINAL) =>
  symphony(['join', '--invitation', fileWith(text), '--out', join(home, 'elm'), ...flags], {
    environment: { HOME: home },
    ...options,
  });

test.each([
  ['has expired', TEXT, [], /expired at 2025-12-31.*for a new one/],
  ['has expired, and went through Windows', `\ufeff${TEXT.replaceAll('\n', '\r\n')}`, [], /expired at/],
  ['names another server', TEXT.replace('api.example', 'other.example'), [], /was altered/],
  ['is cut off', TEXT.slice(0, 300), [], /was altered/],
  ['no master signed', invitationText(expired, genesis, masterKey(7).seed), [], /was altered/],
  ["is another group's", TEXT, [`--digest=${'0'.repeat(64)}`], /is to another group/],
  ['comes with keys', TEXT, ['--keys=k'], /takes the place of --keys/],
])('an invitation that %s is refused, and leaves nothing', async (_, text, flags, message) => {
  const { out, err } = await joinBy(text, flags);
  expect(err).toMatch(message);
  expect(out + err).not.toContain(expired.token);
  expect(readdirSync(home)).toEqual(['file']);
});

test("another group's folder is left alone", async () => {
  mkdirSync(join(home, 'elm'));
  writeFileSync(join(home, 'elm/genesis.bin'), encodeGenesis(aGenesis({ name: 'other' })));
  expect((await joinBy(TEXT)).err).toContain("holds another group's genesis");
});

test('a script must give the digest', async () => {
  expect(await joinBy(TEXT, [], {})).toMatchObject({ code: 2, out: '', err: expect.stringContaining('Give --digest') });
  expect((await joinBy(TEXT, [`--digest=${genesisDigest(genesis)}`], {})).err).toContain('expired at');
});

describe('P5: after master 1 was replaced', () => {
  const world = World.ready(genesis);
  const group = world.genesisDigest;
  world.block(replacementCommand(group, { master: 1, key: 7 }));
  world.advance(genesis.policy.epoch.lengthMs);
  const certificate = certificateOf(world.blocks.at(-1)!, group, world.state, [[0, 0], [2, 2]]); // prettier-ignore
  const file = encodeGenesisFile(genesis, [replacementLink(world.state, certificate)]);
  const told = invitationDigest(decodeGenesisFile(file));
  const signedBy = (key: number) =>
    invitationText({ ...expired, genesis: Buffer.from(file).toString() }, genesis, masterKey(key).seed);

  test.each([
    ['the retired key, with the old genesis file', TEXT, told, /from masters that were replaced/],
    ['the retired key, with the new file', signedBy(1), told, /was altered/],
    ['the new key', signedBy(7), told, /expired at/],
    [
      "the new key, for a script that has the genesis' digest",
      signedBy(7),
      group,
      /does not show whether a replaced master has signed/,
    ],
  ])('an invitation of %s', async (_, text, digest, message) => {
    const { err } = await joinBy(text, [`--digest=${digest}`]);
    expect(err).toMatch(message);
    expect(err.includes('expired at')).toBe(message.test('expired at'));
  });

  test("a member's folder never goes back to the old masters", async () => {
    mkdirSync(join(home, 'elm'));
    writeFileSync(join(home, 'elm/genesis.bin'), file);
    expect((await joinBy(TEXT)).err).toContain('a retired key may have signed it');
  });
});

test('no character can be changed unnoticed', () =>
  fc.assert(
    fc.property(fc.oneof(fc.nat(250), fc.nat(TEXT.length - 1)), fc.constantFrom('0', 'a', '"', '}'), async (at, to) => {
      fc.pre(TEXT[at] !== to);
      const altered = TEXT.slice(0, at) + to + TEXT.slice(at + 1);
      await expect(readInvitation(fileWith(altered))).rejects.toThrow('was altered');
    }),
  ));
