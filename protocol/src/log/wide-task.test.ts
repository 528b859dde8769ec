import { describe, expect, test } from 'vitest';
import { hex } from '../core/encoding/bytes.ts';
import { MerkleMap } from '../core/merkle.ts';
import { applyBlock } from '../rules/apply.ts';
import { initialState } from '../rules/genesis-state.ts';
import { challenge, replay, reviewerCommand } from '../testing/challenges.ts';
import { aWideTask, aWorldOfEnterprises } from '../testing/many-vaults.ts';
import { reportCommand, sliceReadyCommand } from '../testing/statements.ts';
import type { World } from '../testing/world.ts';
import { State } from './state.ts';
import { isWideLeaf, listDigest, piecesToSend, provenPieces, taskOfLeaf, type TaskReading } from './task-leaf.ts';

const vault = (i: number): string => `shop-000${i}/shoppers`;
/** The state as a master has it after a restart, with nothing remembered. */
const restarted = ({ map }: State): State =>
  new State([...map.entries()].reduce((all, [key, value]) => all.set(key, value.slice()), MerkleMap.empty));
const dispatched = (): { world: World; uid: string } => {
  const world = aWorldOfEnterprises(10);
  const { uid } = world.runTo(world.submit(aWideTask()), 'dispatched');
  return { world, uid };
};

test.each([
  [8, false],
  [9, true],
])('N6: a task over %i Vaults lies in pieces: %s', (count, isWide) => {
  const world = aWorldOfEnterprises(count);
  const uid = world.submit(aWideTask());
  expect(world.state.pieceKeys(uid)).toHaveLength(isWide ? count + 1 : 0);
  expect(isWideLeaf({ value: hex(world.state.map.get(`task/${uid}`)!) })).toBe(isWide);
  expect(world.runTo(uid, 'completed').survivors).toHaveLength(count);
});

test("N6: a Vault's statement rewrites the head and that Vault's pieces alone", () => {
  const { world, uid } = dispatched();
  const before = world.state.map;
  world.ready(uid, [vault(3)]);
  expect([...world.state.map.changedSince(before)].filter((key) => key.includes(uid)).toSorted()).toEqual([
    `piece/${uid}/attestation/${vault(3)}`,
    `piece/${uid}/part/${vault(3)}`,
    `task/${uid}`,
  ]);
});

test('X2: a master that restarts before every block has the same records and roots', () => {
  const world = aWorldOfEnterprises(10);
  const uid = world.submit(aWideTask());
  world.refuse(uid, vault(0));
  world.answer(uid);
  world.ready(uid);
  world.block(sliceReadyCommand(world, world.task(uid), vault(1), 1));
  world.release(uid);
  world.aggregatorReady(uid);
  world.block(reportCommand(world, world.task(uid), { kind: 'drop', code: 'OutputMisfit', vaults: [vault(2)] }));
  world.aggregate(uid);
  world.followUp();
  challenge(world, uid, { target: 'slice', vault: vault(7) });
  challenge(world, uid);
  for (const one of world.task(uid).survivors!) replay(world, uid, one, 'ReplayMatches');
  world.settle();
  expect(world.task(uid)).toMatchObject({ state: 'completed', reviews: { length: 8, 0: { step: vault(7) } } });

  let running = initialState(world.genesis);
  let restarting = initialState(world.genesis);
  for (const block of world.blocks) {
    const one = applyBlock(running, block, world);
    const other = applyBlock(restarted(restarting), block, world);
    if (!one.ok || !other.ok) throw new Error(`block ${block.height} is refused`);
    [running, restarting] = [one.state, other.state];
    expect(JSON.stringify(running.get('task', uid)?.spec)).toBe(JSON.stringify(restarting.get('task', uid)?.spec));
    expect(restarted(restarting).get('task', uid)).toStrictEqual(running.get('task', uid));
    expect(hex(restarting.root())).toBe(hex(running.root()));
  }
  expect(world.state.pieceKeys(uid).filter((key) => key.includes('/attestation/'))).toEqual([]);
  expect([...world.state.drop('task', uid).map.keys()].filter((key) => key.includes(uid))).toEqual([`envelope/${uid}`]);
});

describe('a reader of a wide task', () => {
  const { world, uid } = dispatched();
  world.ready(uid);
  const earlier = piecesToSend(world.state, uid, { vaults: ['*'], attestations: true });
  world.release(uid);
  const whole = world.task(uid);
  const { state } = world;
  const leaf = { value: hex(state.map.get(`task/${uid}`)!) };
  const own: TaskReading = { vaults: [vault(3)], attestations: true, set: true };
  const read = (reading: TaskReading) =>
    taskOfLeaf({ ...leaf, pieces: provenPieces(leaf, reading, piecesToSend(state, uid, reading))! });

  test('N6: gets its own part whole, and the others in outline', () => {
    const outline = whole.parts.map(({ vault: name, enterprise, key, sizeBand, state: at }) => ({
      vault: name,
      enterprise,
      key,
      sizeBand,
      state: at,
    }));
    expect(read(own)).toEqual({ ...whole, parts: outline.with(3, whole.parts[3]!) });
    expect(read({ vaults: ['shop-0003/*'] }).parts.filter(({ release }) => release)).toMatchObject([
      { vault: vault(3) },
    ]);
    expect(read({ vaults: ['*'], attestations: true, set: true })).toEqual(whole);
  });

  test('is not sent the lists that it has', () => {
    const known = piecesToSend(state, uid, { set: true }).map(listDigest);
    expect(piecesToSend(state, uid, { set: true }, known)).toEqual([]);
  });

  test.each(piecesToSend(state, uid, own).map(({ name }) => name))('N1: notices a missing or altered %s', (name) => {
    const pieces = piecesToSend(state, uid, own);
    const others = pieces.filter((piece) => piece.name !== name);
    const piece = pieces.find((one) => one.name === name)!;
    expect(provenPieces(leaf, own, others)).toBeUndefined();
    expect(provenPieces(leaf, own, [...others, { ...piece, value: piece.value.with(20, 0x78) }])).toBeUndefined();
  });

  test("N1: notices an earlier part, and another Vault's", () => {
    const lists = piecesToSend(state, uid, { set: true });
    const renamed = piecesToSend(state, uid, { vaults: [vault(4)], attestations: true }).map((piece) => ({
      ...piece,
      name: piece.name.replace(vault(4), vault(3)),
    }));
    expect(provenPieces(leaf, own, [...lists, ...earlier])).toBeUndefined();
    expect(provenPieces(leaf, own, [...lists, ...renamed])).toBeUndefined();
  });

  test('H3: gets the review of its own Vault', () => {
    world.aggregatorReady(uid);
    world.aggregate(uid);
    world.followUp();
    challenge(world, uid);
    world.block(reviewerCommand(world, uid, vault(3)));
    const head = { value: hex(world.state.map.get(`task/${uid}`)!) };
    const pieces = provenPieces(head, own, piecesToSend(world.state, uid, own))!;
    expect(taskOfLeaf({ ...head, pieces }).reviews).toEqual([world.task(uid).reviews![3]]);
  });
});
