/** Proposals and votes, for tests (rule G5). */
import type { Command } from '../../log/commands.ts';
import { signStatement } from '../../core/statements.ts';
import type { Change, Proposal } from '../../governance/proposal.ts';
import { masterKey } from '../keys.ts';
import type { World } from '../world.ts';

export const aProposal = (change: Change, name = 'change'): Proposal => ({ name, reason: 'It is time.', change });

export const aVote = (
  { genesisDigest, time }: Pick<World, 'genesisDigest' | 'time'>,
  proposal: Proposal,
  master: number,
  approve = true,
): Extract<Command, { type: 'proposal.vote' }> => {
  const { seed, publicKey: key } = masterKey(master);
  const statement = { proposal, key, approve, expiry: time + 3_600_000 };
  return {
    type: 'proposal.vote',
    statement,
    signature: signStatement(seed, 'proposal.vote', genesisDigest, statement),
  };
};

/** Masters 0 and 1 vote yes. Returns the proposal's name. */
export const accept = (world: World, change: Change, name = `change-${world.height}`): string => {
  world.block(...[0, 1].map((master) => aVote(world, aProposal(change, name), master)));
  return name;
};
/** The masters close the epoch; no time passes. */
export const closeEpoch = (world: World): void => {
  accept(world, { kind: 'closeEpoch' });
  world.followUp();
};
export const enact = (world: World, change: Change): string => {
  const name = accept(world, change);
  closeEpoch(world);
  return name;
};
