/**
 * Measures how much open challenges slow other tasks in the rules, and how long a review takes on
 * the cluster.
 */
import assert from 'node:assert/strict';
import { applyBlock } from '@scs/protocol/rules';
import { challenge } from '@scs/protocol/testing/challenges.ts';
import { aGenesis, aPolicy, vaultNames } from '@scs/protocol/testing/genesis.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { step } from '../../scripts/host/progress.ts';
import { watchTasks } from '../demo/object-reader.ts';
import { campaign, followTo, submit } from '../demo/scenario.ts';
import { digits, median, seconds, times } from './figures.ts';
import { stageOf, USAGE } from './latency.ts';
import { processorMs } from './machine.ts';
import type { BenchReport } from './report.ts';

const TASKS = 30;
const verified = (world: World, name: string): string =>
  world.runTo(world.submit(aTask().named(name).epsilon('0.02')), 'awaiting_settlement').uid;

/**
 * Runs other tasks to their end. Gives their log time, and a function that times their blocks once
 * more.
 */
const otherTasks = (world: World, name: string) => {
  const {
    state: from,
    time,
    blocks: { length },
  } = world;
  const uids = Array.from({ length: TASKS }, (_, i) => verified(world, `${name}-${i}`));
  world.settle();
  assert(uids.every((uid) => world.task(uid).state === 'completed'));
  const blocks = world.blocks.slice(length);
  const applyMs = (): number => {
    const start = processorMs();
    let state = from;
    for (const block of blocks) {
      const applied = applyBlock(state, block, world);
      assert(applied.ok);
      (state = applied.state).root();
    }
    return (processorMs() - start) / TASKS;
  };
  const batched = blocks.findLast(({ commands }) => commands.some(({ type }) => type === 'settlement.batch'))!;
  return { applyMs, batchedMs: batched.time - time };
};

export const challenges = (quick: boolean): Promise<BenchReport> => {
  const policy = aPolicy();
  const subjectLimitMicroRho = { ...policy.privacy.subjectLimitMicroRho, marketing: 10n ** 12n };
  const world = World.ready(aGenesis({ policy: { ...policy, privacy: { ...policy.privacy, subjectLimitMicroRho } } }));
  world.fund('roastery', '100000');
  world.observe();
  const alone = otherTasks(world, 'alone');
  process.stderr.write('opening challenges\n');
  const ids = Array.from({ length: quick ? 10 : 334 }, (_, i) => verified(world, `doubted-${i}`)).flatMap((uid) =>
    vaultNames.map((vault) => challenge(world, uid, { target: 'slice', vault })),
  );
  const beside = otherTasks(world, 'beside');
  const states = ids.map((id) => world.state.must('challenge', id).state);
  assert(states.every((state) => state === 'opened' || state === 'reviewing'));
  const runs = Array.from({ length: 5 }, () => [alone.applyMs(), beside.applyMs()] as const);
  const [aloneMs, besideMs] = [median(runs.map(([ms]) => ms)), median(runs.map(([, ms]) => ms))];
  const rows = [
    ['0', '0', `${digits(aloneMs)} ms`, '1', seconds(alone.batchedMs)],
    [
      digits(ids.length, 4),
      `${states.filter((state) => state === 'reviewing').length}`,
      `${digits(besideMs)} ms`,
      times(besideMs, aloneMs),
      seconds(beside.batchedMs),
    ],
  ];
  return Promise.resolve({
    name: 'challenges',
    work: [
      `${TASKS} tasks over three Vaults go from admission to settlement, in the rules alone. Their blocks are applied five times more, with each state root. The figure is the median processor time.`,
    ],
    tables: [{ head: ['open challenges', 'reviews that run', 'another task', 'times', 'log time to its batch'], rows }],
  });
};

export const review = async (quick: boolean, attach: boolean): Promise<BenchReport> => {
  const { group, submitter, kubeconfig, stop } = await stageOf(attach);
  const watching = new AbortController();
  const tasks = watchTasks({ kubeconfig }, watching.signal);
  const once = async (name: string): Promise<number> => {
    await submit(
      { group, as: { roastery: submitter, stranger: '' } },
      name,
      campaign((spec) => {
        spec.privacy.epsilon = '0.02';
        spec.usage = USAGE;
      }),
    );
    await followTo({ tasks }, name, 'awaiting_settlement', 300_000);
    const start = Date.now();
    const as = ['--keys', group.keys('submitter-roastery'), '--kubeconfig', submitter, '-n', 'roastery'];
    assert.match(await group.symphony('challenge', `task/${name}`, '--reason', 'A benchmark.', ...as), /byte for byte/);
    return Date.now() - start;
  };
  try {
    const runs: number[] = [];
    while (runs.length < (quick ? 1 : 3))
      runs.push(await step(`review ${runs.length + 1}`, () => once(`review-${Date.now().toString(36)}`)));
    return {
      name: 'review',
      work: [
        `The embedded cluster with the demo's system and data. The whole result of the campaign's query is challenged ${runs.length} times. The time runs from the command until it prints the verdict.`,
      ],
      tables: [
        {
          head: ['review', 'median', 'least', 'most'],
          rows: [['three slices in new pods', ...[median(runs), Math.min(...runs), Math.max(...runs)].map(seconds)]],
        },
      ],
    };
  } finally {
    watching.abort();
    stop();
  }
};
