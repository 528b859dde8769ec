/**
 * G4: a master votes once a height; two votes make a certificate; two votes of one master prove
 * that it signed twice.
 */
import { certificateFault, decideMessage, sign, type Head } from '@scs/protocol/core';
import { genesisDigest } from '@scs/protocol/governance';
import { committeeOf, headOf, type Block } from '@scs/protocol/log';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { digestOf, masterKey } from '@scs/protocol/testing/keys.ts';
import { afterEach, expect, test } from 'vitest';
import { openDisk } from './storage/sqlite-disk.ts';
import { VotePool } from './vote-pool.ts';

const genesis = aGenesis();
const group = genesisDigest(genesis);
const committee = committeeOf(genesis);
const disks = [openDisk({ file: ':memory:', genesis: group, master: 0 })];
afterEach(() => disks.splice(1).forEach((disk) => disk.close()));

const open = () => {
  const disk = openDisk({ file: ':memory:', genesis: group, master: 0 });
  disks.push(disk);
  const offences: number[] = [];
  const onOffence = (master: number): void => void offences.push(master);
  const { seed } = masterKey(0);
  return {
    disk,
    offences,
    votes: new VotePool({ disk, genesis: group, committee, index: 0, seed, height: () => 0n, onOffence }),
  };
};
const block: Block = { height: 1n, generation: 0n, parent: group, time: 1, proposer: 0, commands: [] };
const headWith = (state: string): Head => headOf(block, group, digestOf(state));
const voteOf = (master: number, head: Head) => ({
  master,
  signature: sign(masterKey(master).seed, decideMessage(head)),
});
const evaluated = (state: string) => ({ head: headWith(state), bytes: new Uint8Array([1]) });

test('the own vote and one more are a certificate that everybody can check', () => {
  const { votes } = open();
  const head = headWith('one');
  votes.cast(evaluated('one'));
  expect(votes.certificate(head)).toBeUndefined();
  votes.add(head, voteOf(2, head));
  const certificate = votes.certificate(head)!;
  expect(certificate.votes.map(({ master }) => master)).toEqual([0, 2]);
  expect(certificateFault(certificate, group, committee)).toBeUndefined();
});
test('a second vote of its own for another block is refused, also after a restart', () => {
  const { disk, votes } = open();
  votes.cast(evaluated('one'));
  expect(() => votes.cast(evaluated('other'))).toThrow('never votes twice');
  const { seed } = masterKey(0);
  const again = new VotePool({
    disk,
    genesis: group,
    committee,
    index: 0,
    seed,
    height: () => 0n,
    onOffence: () => {},
  });
  expect(() => again.cast(evaluated('other'))).toThrow('never votes twice');
});
test('two votes of another master are kept as proof; what it did not sign is no vote', () => {
  const { disk, offences, votes } = open();
  const one = headWith('one');
  const other = headWith('other');
  votes.add(one, { ...voteOf(1, other), master: 1 });
  votes.add(one, voteOf(1, one));
  expect(offences).toEqual([]);
  for (const head of [other, headWith('third')]) votes.add(head, voteOf(1, head));
  expect([offences, disk.offences()]).toEqual([[1], 1]);
});
