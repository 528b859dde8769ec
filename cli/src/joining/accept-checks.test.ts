import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { createServer } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { masterIdentity } from '@scs/proto';
import { certify } from '@scs/proto/testing/parties.ts';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { freePort } from '@scs/runtime/testing/ports.ts';
import { checkMasters, warnOfOtherHome } from './accept-checks.ts';

const { genesis, identities } = await certify(aGenesis());

/** Returns the three addresses, at which only these masters listen. */
const mastersUp = (...running: number[]): Promise<string[]> =>
  Promise.all(
    [0, 1, 2].map(async (master) => {
      if (!running.includes(master)) return `127.0.0.1:${await freePort()}`;
      const { certificatePem, keyPem } = identities.get(masterIdentity(master))!;
      const server = createServer({ cert: certificatePem, key: keyPem, ALPNProtocols: ['h2'] });
      await once(server.listen(0, '127.0.0.1'), 'listening');
      onTestFinished(() => void server.close());
      return `127.0.0.1:${(server.address() as AddressInfo).port}`;
    }),
  );

const warningsOn = async (masters: string[]): Promise<string[]> => {
  const warnings: string[] = [];
  await checkMasters({ err: (line) => warnings.push(line) }, { masters }, genesis);
  return warnings;
};

test('N1: join needs two masters, and warns of the third', async () => {
  expect(await warningsOn(await mastersUp(0, 1, 2))).toEqual([]);
  const two = await mastersUp(0, 2);
  expect(await warningsOn(two)).toEqual([expect.stringContaining(`Warning: no master answers at ${two[1]}.`)]);
  const one = await mastersUp(1);
  await expect(warningsOn(one)).rejects.toThrow(`No master answers at ${one[0]}, ${one[2]}, and you need two`);
});

test("a submitter's invitation names no masters", async () => expect(await warningsOn([])).toEqual([]));

test.each([
  ['a group in one cluster', undefined, undefined, []],
  ['one of its homes', 1, [1, 2], []],
  [
    'another home',
    1,
    [2],
    [expect.stringMatching(/no home of mill.* by a vote.* if the cluster of master 2 still works/)],
  ],
])('N11: a member is invited into %s', (_, home, chosen, expected) => {
  const warnings: string[] = [];
  warnOfOtherHome(
    { err: (line) => warnings.push(line) },
    { name: 'mill', ...(home !== undefined && { home }) },
    chosen,
  );
  expect(warnings).toEqual(expected);
});
