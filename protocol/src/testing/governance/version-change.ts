/** Moves a running test group to the next protocol version (rule X4). */
import { signStatement } from '../../core/statements.ts';
import { masterKey } from '../keys.ts';
import type { World } from '../world.ts';

/** All masters announce the version and two approve it. It takes effect when the epoch ends. */
export const approveVersion = (world: World, version: number): void => {
  const signed = (master: number, purpose: 'version.announce' | 'version.activate', statement: object): string =>
    signStatement(masterKey(master).seed, purpose, world.genesisDigest, statement);
  for (const master of [0, 1, 2]) {
    const sequence = (world.state.get('version', String(master))?.sequence ?? 0) + 1;
    const statement = { master, newest: version, sequence };
    world.block({ type: 'version.announce', statement, signature: signed(master, 'version.announce', statement) });
  }
  const statement = { version };
  const approvals = [0, 1].map((master) => ({ master, signature: signed(master, 'version.activate', statement) }));
  world.block({ type: 'version.activate', statement, approvals });
};

export const moveToVersion = (world: World, version: number): void => {
  approveVersion(world, version);
  const { epochStart } = world.state.must('meta');
  world.advance(epochStart + world.genesis.policy.epoch.lengthMs - world.time);
  world.observe();
};
