/** N7: a master that did not sign the anchored block gets it from peers. One of them may lie. */
import { expect, onTestFinished, test } from 'vitest';
import { genesisDigest } from '@scs/protocol/governance';
import { blockDigest, committeeOf, encodeBlock, type Block } from '@scs/protocol/log';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { masterKey } from '@scs/protocol/testing/keys.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import type { Peer } from './peers.ts';
import { Replica } from './replica.ts';
import { openDisk } from './storage/sqlite-disk.ts';
import { toyCommand, toyRules } from './testing/toy-rules.ts';
import { VotePool } from './vote-pool.ts';
import { voteFor } from './voting.ts';

const genesis = aGenesis();
const group = genesisDigest(genesis);
const blockWith = (command: string): Block => ({
  height: 1n,
  generation: 0n,
  parent: group,
  time: genesis.time + 1,
  proposer: 1,
  commands: [toyCommand(command)],
});
const anchored = blockWith('anchored');
const forged = blockWith('forged');

/** Each peer answers with its block. Returns the digests of the blocks that get master 0's vote. */
const votedFor = async (answers: readonly Block[]): Promise<readonly string[]> => {
  const disk = openDisk({ file: ':memory:', genesis: group, master: 0 });
  onTestFinished(() => disk.close());
  const shared = { disk, genesis: group, committee: committeeOf(genesis) };
  const replica = new Replica({ ...shared, rules: toyRules, genesisTime: genesis.time, logger: silent });
  const votes = new VotePool({ ...shared, index: 0, seed: masterKey(0).seed, height: () => 0n, onOffence: () => {} });
  const voted = new Set<string>();
  const peers = answers.map((answer): Pick<Peer, 'body' | 'vote'> => ({
    body: async () => encodeBlock(answer),
    vote: async (head) => {
      voted.add(head.block);
      return {};
    },
  }));
  const { generation, height, parent } = anchored;
  const statement = { register: '0x1', genesis: group, generation, height, parent, block: blockDigest(anchored) };
  await voteFor({ replica, disk, votes, peers: peers as Peer[] }, { ...statement, expires: 1n, signatures: [] });
  return [...voted];
};

test('N7: a master votes for the anchored block, though a peer first sends another valid one', async () => {
  expect(await votedFor([forged, anchored])).toEqual([blockDigest(anchored)]);
});

test('N7: a master that gets only other blocks casts no vote', async () => {
  expect(await votedFor([forged])).toEqual([]);
});
