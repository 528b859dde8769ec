/** `join` refuses these invitations before it reaches a cluster. */
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { encodeGenesis } from '@scs/protocol/governance';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { masterKey } from '@scs/protocol/testing/keys.ts';
import { symphony } from '../testing/cli.ts';
import { invitationText, readInvitation, type Invitation } from './invitation.ts';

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

let home: string;
beforeEach(() => void (home = mkdtempSync(join(tmpdir(), 'scs-invitation-'))));
afterEach(() => rmSync(home, { recursive: true }));
const fileWith = (text: string): string => {
  writeFileSync(join(home, 'file'), text);
  return join(home, 'file');
};
const joinBy = (text: string, flags: readonly string[] = []) =>
  symphony(['join', '--invitation', fileWith(text), '--out', join(home, 'elm'), ...flags], {
    environment: { HOME: home },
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

test('no character can be changed unnoticed', () =>
  fc.assert(
    fc.asyncProperty(
      fc.oneof(fc.nat(250), fc.nat(TEXT.length - 1)),
      fc.constantFrom('0', 'a', '"', '}'),
      async (at, to) => {
        fc.pre(TEXT[at] !== to);
        const altered = TEXT.slice(0, at) + to + TEXT.slice(at + 1);
        await expect(readInvitation(fileWith(altered))).rejects.toThrow('was altered');
      },
    ),
  ));
