/** Moves a running test group to a later protocol version (rule X4). */
import { signStatement } from '../../core/statements.ts';
import { masterKey } from '../keys.ts';
import type { World } from '../world.ts';
import { accept, closeEpoch } from './proposals.ts';

const signed = (world: World, master: number, purpose: 'version.announce' | 'version.activate', statement: object) =>
  signStatement(masterKey(master).seed, purpose, world.genesisDigest, statement);

export const announceVersion = (world: World, newest: number, masters: readonly number[] = [0, 1, 2]): void => {
  for (const master of masters) {
    const sequence = (world.state.get('version', String(master))?.sequence ?? 0) + 1;
    const statement = { master, newest, sequence };
    const signature = signed(world, master, 'version.announce', statement);
    world.block({ type: 'version.announce', statement, signature });
  }
};

/** All masters announce the version and two approve it. It takes effect when the epoch ends. */
export const approveVersion = (world: World, version: number): void => {
  announceVersion(world, version);
  const statement = { version };
  const approvals = [0, 1].map((master) => ({
    master,
    signature: signed(world, master, 'version.activate', statement),
  }));
  world.block({ type: 'version.activate', statement, approvals });
};

export const moveToVersion = (world: World, version: number): void => {
  approveVersion(world, version);
  const { epochStart } = world.state.must('meta');
  world.advance(epochStart + world.genesis.policy.epoch.lengthMs - world.time);
  world.observe();
};

/** Takes a group of a frozen version to version 11 by vote, without time passing. */
export const stepUp = (world: World): void => {
  announceVersion(world, 11);
  accept(world, { kind: 'protocol', version: 11 });
  closeEpoch(world);
  const { protocolVersion } = world.state.must('meta');
  if (protocolVersion !== 11) throw new Error(`the group stays at version ${protocolVersion}`);
};
