/**
 * Logs of earlier versions of the protocol, as their own builds wrote them, replay to the states
 * that were certified (X1, X4).
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { hex } from '../core/encoding/bytes.ts';
import { decodeGenesis, genesisDigest } from '../governance/genesis.ts';
import { isHeld } from '../task/task-stages.ts';
import { replay } from '../testing/challenges.ts';
import { stepUp } from '../testing/governance/version-change.ts';
import { CEDAR } from '../testing/joins.ts';
import { releaseCommand } from '../testing/statements.ts';
import { aTask } from '../testing/task.ts';
import { World } from '../testing/world.ts';
import { isTerminal } from './common/lifecycle.ts';
import { replayNext, replayStart } from './replay.ts';
import { Plan } from '../plan/plan.ts';

const folder = join(import.meta.dirname, '../testing');

const replayed = (name: string) => {
  const text = gunzipSync(readFileSync(join(folder, `${name}-log.gz`))).toString('utf8');
  const [first, ...blocks] = text.trimEnd().split('\n');
  const genesis = decodeGenesis(Buffer.from(first!));
  const group = { genesis, genesisDigest: genesisDigest(genesis) };
  let at = replayStart(genesis);
  for (const line of blocks) {
    const step = replayNext(at, Buffer.from(line), group);
    if (!step.ok) throw new Error(`block ${at.blocks + 1n}: ${step.fault.message}`);
    at = step.replayed;
  }
  const world = new World(genesis);
  world.state = at.state;
  world.time = at.state.must('meta').time;
  return { ...at, world };
};

test.each([
  ['first-version', 167n, '7462c3518534c0c3fd47115d563517689b269abdb4059e8d18fdfa0c0a285b87'],
  // With a failed slice, a removed Vault and a budget that ends.
  ['second-version', 109n, 'b124e7d03479bbfa9edf6f5b834c021409daecc452c4c079484c27273929791d'],
  // With every task class, rejections, timeouts, challenges of each outcome, and votes.
  ['third-version', 444n, 'e03da35e73105933cefcea48dc64d8dbf8223fc80b28149de119aaf84c631a38'],
  // `fourth-version-log.md` lists its tasks.
  ['fourth-version', 739n, 'ad2ff499d57c8dc8c997c993ed7ce4f6acb5b6e6cd7774d93daf0d58a2a29ba0'],
  // `fifth-version-log.md` lists its tasks.
  ['fifth-version', 415n, '8a944b2e49cc1a545bd589919d9d22ffbf6d82f495d855cacb242442c337a3a7'],
  // `sixth-version-log.md` describes both.
  ['sixth-version', 484n, 'b1bce67a25388542f97f1c842ae264498f07915d5a3af7408f9930e5fa91b34f'],
  ['sixth-pilot', 507n, '8436dbb0c56717d9677847272ac83b8f6f43cfdd1bba6723eaf05598e7052325'],
  // `seventh-version-log.md` describes both.
  ['seventh-version', 228n, '51b40c706e7430c61b61c90cdabda09f292da55e6493f40582399e58c2b77bb2'],
  ['seventh-pilot', 512n, '7bb4e58fbde1cfed9ac5a1171ddc54875e718d60b61314dc2b1c1cf9519a6865'],
  // `eighth-version-log.md` describes both.
  ['eighth-version', 123n, 'abaf9d996a92f1fdffefcec146576f713bec30d2797bc05c4dc1783f936ee7b5'],
  ['eighth-group', 219n, 'c5c553a5e4d157f54f253cad29d93792cb5523deca6abc01e14f7fc27e44de84'],
  // `ninth-version-log.md` lists its tasks.
  ['ninth-version', 231n, '2a8647d832070c90202bffa0a10c67d6d13f7bc49302b871f836f92511478bdd'],
  // `tenth-version-log.md` lists its tasks.
  ['tenth-version', 153n, '10f50481cf010a8dbaf3ce913731d78c83f462230c090b9e3bdda06c824417e9'],
])('X1, X4: the %s log gives the same certified states, byte for byte, and steps up', (name, count, root) => {
  const { blocks, state, world } = replayed(name);
  expect(blocks).toBe(count);
  expect(hex(state.root())).toBe(root);

  // Today's code reads every stored plan as one of its kinds, and writes it back unchanged.
  const uids = [...state.map.entries()].flatMap(([key]) => (key.startsWith('task/') ? key.slice('task/'.length) : []));
  for (const uid of uids) {
    const task = state.must('task', uid);
    expect(Plan.optional().parse(task.plan)).toEqual(task.plan);
    expect(hex(state.put('task', uid, task).root())).toBe(root);
  }

  // Nobody answers after the step, so each open Task must end, unless it waits for the chain or for an owner.
  stepUp(world);
  world.advance(2 * 3_600_000);
  const tasks = [...world.state.map.keys()]
    .flatMap((key) => /^task\/(.*)/.exec(key)?.[1] ?? [])
    .map((uid) => world.task(uid));
  const running = tasks.filter(
    (task) => !isTerminal(task.state) && task.state !== 'awaiting_settlement' && !isHeld(task),
  );
  expect(running.map((task) => [task.name, task.state])).toEqual([]);
});

test.each([10, 11])(
  'the running task and the open challenge of the tenth-version log end under version %i',
  (version) => {
    const { world, state } = replayed('tenth-version');
    if (version === 11) stepUp(world);
    const [running, challenged] = [aTask().named('running').uid, aTask().named('challenged').uid];
    const states = () => [running, challenged].map((uid) => world.task(uid).state);
    expect(states()).toEqual(['dispatched', 'challenged']);

    replay(world, challenged, CEDAR, 'ReplayMatches');
    world.block(releaseCommand(world, world.task(running), CEDAR, state.must('journal', CEDAR).sequence + 1n));
    world.runTo(running, 'awaiting_settlement');
    expect(states()).toEqual(['awaiting_settlement', 'awaiting_settlement']);
  },
);
