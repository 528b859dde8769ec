/**
 * Tests `account statement` on seeded histories. The masters' real rules decide the batches, the real contracts settle
 * them in the Move VM, and the node has no indexer. The test keeps its own books.
 */
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { accountOf, Ledger } from '@scs/client/cluster';
import { testApiServer } from '@scs/client/testing/api-server.ts';
import { challengeStatus } from '@scs/operator/internal/master/challenges/status.ts';
import { settlementObject } from '@scs/operator/internal/master/projection/settlement-object.ts';
import { taskStatus } from '@scs/operator/internal/master/projection/task-status.ts';
import { DAY_MS, formatSym, parseSym } from '@scs/protocol/core';
import { batchKey } from '@scs/protocol/economy';
import { chainOf, encodeGenesis } from '@scs/protocol/governance';
import { API_VERSION } from '@scs/protocol/resources';
import { challenge, replay } from '@scs/protocol/testing/challenges.ts';
import { aGenesis, vaultNames } from '@scs/protocol/testing/genesis.ts';
import { actorKey, testKey } from '@scs/protocol/testing/keys.ts';
import { certifiedLeaf } from '@scs/protocol/testing/log.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { seeded } from '@scs/runtime/testing/random.ts';
import type { Statement } from '../../cli/src/money/statement.ts';
import { symphony } from '../../cli/src/testing/cli.ts';
import { advanceTime, startDevnet } from '../../contracts/devnet/testing/devnet.ts';
import { CALM, Gateway } from '../../contracts/devnet/testing/gateway.ts';
import { contractGenesisOf } from '../../contracts/initialize.ts';
import { publishScs } from '../../contracts/publish.ts';
import { certified } from './person/chain.ts';

const DELAY_SECONDS = 4000;
const DAY_SECONDS = 86_400;
/** The masters' clock is ahead of the chain's, so that their first Task comes after the contracts. */
const START_MS = (Math.floor(Date.now() / DAY_MS) + 2) * DAY_MS;
const genesis = aGenesis({
  time: START_MS,
  chain: { ...chainOf(aGenesis()), escrowDelaySeconds: BigInt(DELAY_SECONDS) },
});
const [HER, STRANGER, PUBLISHER] = [actorKey('roastery'), actorKey('stranger'), testKey('publisher')];
const SLICE = { target: 'slice', vault: vaultNames[0]! } as const;

/** An entry of the test's own books. */
type Booked = readonly [kind: string, amount: bigint, object?: string];
const sumOf = (books: readonly Booked[]): bigint => books.reduce((sum, [, amount]) => sum + amount, 0n);
const shown = (books: readonly Booked[]) => books.map(([kind, amount, object]) => [kind, formatSym(amount), object]);
const entriesOf = ({ entries }: Statement) =>
  entries.map(({ kind, amount, objects }) => [kind, amount, objects?.join()]);

/** The masters' rules, the chain and the API server. */
const aGroup = async (ending: AsyncDisposableStack) => {
  const devnet = ending.adopt(await startDevnet(), ({ stop }) => stop());
  const { aptos } = devnet;
  for (const { address: accountAddress } of [HER, STRANGER, PUBLISHER])
    await aptos.fundAccount({ accountAddress, amount: 10 ** 10, options: { waitForIndexer: false } });
  await publishScs({ aptos, publisher: accountOf(PUBLISHER.seed), genesis: contractGenesisOf(genesis) });
  const ledger = new Ledger(`${devnet.url}/v1`, genesis);
  const world = World.ready(genesis);
  for (const name of ['roastery', 'stranger']) world.fund(name, '900');
  /** The objects of her namespace, and the version at which each batch landed. */
  const objects = { tasks: new Set<string>(), challenges: new Set<string>(), events: new Set<string>() };
  const versions = new Map<number, string>();

  const taskObject = (uid: string) => {
    const { name, namespace, spec } = world.task(uid);
    const status = taskStatus(world.task(uid), undefined);
    const settlement = status.settlement && { ...status.settlement, version: versions.get(status.settlement.batch) };
    return {
      apiVersion: API_VERSION,
      kind: 'Task',
      metadata: { name, namespace, uid },
      spec,
      status: { ...status, settlement },
    };
  };
  const challengeObject = (id: string) => {
    const record = world.state.must('challenge', id);
    const status = challengeStatus(record, certifiedLeaf(world, `challenge/${id}`));
    return { metadata: { name: record.name }, spec: record.spec, status };
  };
  const eventObject = (uid: string) => ({ metadata: {}, involvedObject: { uid, name: world.task(uid).name } });
  const server = ending.use(
    await testApiServer((path) => {
      const name = path.split('/').at(-1)!;
      const listed = { tasks: taskObject, challenges: challengeObject, events: eventObject };
      for (const kind of ['tasks', 'challenges', 'events'] as const)
        if (name === kind) return { body: { items: [...objects[kind]].map((id) => listed[kind](id)) } };
      const body = settlementObject({ genesis, state: world.state, leaf: (key) => certifiedLeaf(world, key) }, name);
      return body && { body };
    }),
  );
  const gateway = ending.use(await new Gateway(devnet).listen());
  const kubeconfig = join(ending.use(mkdtempDisposableSync(join(tmpdir(), 'scs-statement-'))).path, 'kubeconfig');
  writeFileSync(kubeconfig, server.kubeconfig);
  writeFileSync(`${kubeconfig}.genesis`, encodeGenesis(genesis));

  const printed = async (...args: string[]): Promise<string> => {
    const { code, out, err } = await symphony(
      ['account', 'statement', HER.address, '--kubeconfig', kubeconfig, ...args],
      {
        environment: { SCS_CHAIN_URL: gateway.url, SCS_GENESIS: `${kubeconfig}.genesis` },
      },
    );
    expect([code, err]).toEqual([0, '']);
    return out;
  };
  return {
    devnet,
    gateway,
    world,
    objects,
    printed,
    statement: async (...args: string[]) => JSON.parse(await printed('-o', 'json', ...args)) as Statement,
    call: (name: string, args: bigint[] = [], { seed } = HER) => ledger.call(seed, { name, args }),
    escrow: async () => (await ledger.view('escrow::account', [HER.address])).map((one) => BigInt(String(one))),
    /** Lets the masters decide all batches that are due, and settles them on the chain. */
    settle: async (): Promise<void> => {
      world.settle();
      for (let number = BigInt(versions.size + 1); number < world.state.must('meta').nextBatch; number++) {
        const args = certified(genesis, batchKey(number), world.state.map.get(batchKey(number))!);
        await ledger.call(PUBLISHER.seed, { name: 'settlement::settle', args });
        versions.set(Number(number), `${devnet.chain.tip().lastVersion}`);
      }
    },
  };
};
type Group = Awaited<ReturnType<typeof aGroup>>;

/** All that can happen to an escrow. Each step adds to the books what it should cost. */
const stepsIn = (group: Group, books: Booked[], draw: (below: number) => number) => {
  const { world, objects, call, settle } = group;
  let count = 0;
  const submit = (name: string, by = 'roastery'): string => {
    world.observe();
    const expiry = new Date(world.time + 3_600_000).toISOString();
    const task = aTask()
      .by(by)
      .in(by)
      .named(`${name}-${++count}`)
      .epsilon(`0.0${1 + draw(9)}`);
    const uid = world.submit(task.expiring(expiry));
    if (by === 'roastery') objects.tasks.add(uid);
    return uid;
  };
  const verified = (name: string, by?: string): string => world.runTo(submit(name, by), 'awaiting_settlement').uid;
  const cancelled = (): string => {
    const { uid } = world.runTo(submit('cancelled'), 'dispatched');
    world.ready(uid);
    world.block({ type: 'task.cancel', uid });
    objects.tasks.delete(uid);
    objects.events.add(uid);
    return uid;
  };
  const challenged = (uid: string): string => {
    const id = challenge(world, uid, SLICE);
    objects.challenges.add(id);
    return id;
  };
  const book = (kind: string, uid: string, isNamed = true): void => {
    const { name, charge } = world.task(uid);
    expect(charge).toBeGreaterThan(0n);
    books.push(isNamed ? [kind, -charge!, `task/${name}`] : [kind, -charge!]);
  };
  const deposit = async (amount = BigInt(1 + draw(2e9))): Promise<void> => {
    await call('escrow::deposit', [amount]);
    books.push(['deposit', amount]);
  };
  const steps = {
    deposit: () => deposit(),
    withdrawal: async () => {
      await deposit(parseSym('100'));
      const amount = BigInt(1 + draw(Number(sumOf(books))));
      await call('escrow::request_withdrawal', [amount]);
      await advanceTime(group.devnet.url, DELAY_SECONDS);
      await call('escrow::withdraw');
      books.push(['withdrawal', -amount]);
    },
    "two Tasks in a batch with a stranger's": async () => {
      await call('escrow::deposit', [7n], STRANGER);
      const uids = [verified('first'), verified('other', 'stranger'), verified('second')];
      await settle();
      for (const uid of [uids[0]!, uids[2]!]) book('fee', uid);
    },
    'a deposit that equals the next fee, of a Task that is then deleted': async () => {
      const uid = verified('deleted');
      await deposit(world.task(uid).charge);
      await settle();
      objects.tasks.delete(uid);
      book('unnamed', uid, false);
    },
    'a cancelled run beside a finished one': async () => {
      const [finished, uid] = [verified('finished'), cancelled()];
      await settle();
      const isFirst = world.task(uid).batch! < world.task(finished).batch!;
      if (isFirst) book('cancelled', uid);
      book('fee', finished);
      if (!isFirst) book('cancelled', uid);
    },
    'a cancelled run whose event has expired': async () => {
      const uid = cancelled();
      objects.events.delete(uid);
      await settle();
      book('unnamed', uid, false);
    },
    'a refund of all': async () => {
      const uid = verified('wrong');
      challenged(uid);
      replay(world, uid, SLICE.vault, 'ReplayDiffers');
      await settle();
    },
    'a forfeited bond': async () => {
      const uid = verified('right');
      const id = challenged(uid);
      replay(world, uid, SLICE.vault, 'ReplayMatches');
      await settle();
      const { name, bond } = world.state.must('challenge', id);
      books.push(['bond', -bond!.amount, `challenge/${name}`]);
      book('fee', uid);
    },
  };
  return { steps: Object.values(steps), verified, challenged, submit };
};

describe.for([1, 2])('the history of seed %i', (seed) => {
  const ending = new AsyncDisposableStack();
  const books: Booked[] = [];
  let group: Group;
  /** The entries that are booked before the chain's clock jumps by two days, and the day that it skips. */
  let early: { count: number; skippedDay: string };
  let unsettled: object[];

  beforeAll(async () => {
    group = await aGroup(ending);
    const random = seeded(seed);
    const draw = (below: number): number => Math.floor(random() * below);
    const { steps, verified, challenged, submit } = stepsIn(group, books, draw);
    const shuffled = steps.map((step) => ({ step, key: draw(1e6) })).toSorted((a, b) => a.key - b.key);
    for (const [i, { step }] of shuffled.entries()) {
      await step();
      if (i !== 3) continue;
      const skippedDay = new Date(group.devnet.chain.nowUs() / 1000 + DAY_SECONDS * 1000).toISOString().slice(0, 10);
      early = { count: books.length, skippedDay };
      await advanceTime(group.devnet.url, 2 * DAY_SECONDS);
    }
    const { world } = group;
    const [running, doubted] = [submit('running'), verified('doubted')];
    const id = challenged(doubted);
    const { name, bond } = world.state.must('challenge', id);
    unsettled = [
      ...[running, doubted].map((uid) => [`task/${world.task(uid).name}`, world.task(uid).locked] as const),
      [`challenge/${name}`, bond!.amount] as const,
    ].map(([object, amount]) => ({ object, amount: formatSym(amount) }));
  });
  afterAll(() => ending.disposeAsync());

  const netOf = ({ escrow, debt }: Statement['opening']): bigint => parseSym(escrow) - parseSym(debt);

  test("lists each entry of the books, and they add up to the contract's balance", async () => {
    const statement = await group.statement();
    expect(entriesOf(statement)).toEqual(shown(books));
    const [balance, , , , debt] = await group.escrow();
    expect(balance! - debt!).toBe(sumOf(books));
    const totals = [...Map.groupBy(books, ([kind]) => kind)].map(([kind, some]) => [kind, formatSym(sumOf(some))]);
    expect(statement.totals).toEqual(Object.fromEntries(totals));
    expect(statement).toMatchObject({
      isPruned: false,
      opening: { escrow: '0', debt: '0' },
      closing: { escrow: formatSym(balance!), debt: formatSym(debt!) },
      unsettled,
      refunded: [{ object: expect.stringMatching(/^task\/wrong/) }],
    });
  });

  test('says in words what it could not name', async () => {
    const text = await group.printed();
    expect(text).toMatch(/ -[\d.]+ {2}cancelled task\/cancelled-\d+$/m);
    expect(text).toMatch(new RegExp(`^closing at \\S+ +${formatSym(sumOf(books))}\\b`, 'm'));
    expect(text).toContain('Unnamed charges are for Tasks or bonds that namespace retail does not show');
  });

  test('the chain alone gives the same sums, without names', async () => {
    const { totals, closing } = await group.statement('--chain-only');
    const ofKind = (kind: string): bigint => sumOf(books.filter((one) => one[0] === kind));
    const [deposit, withdrawal] = [ofKind('deposit'), ofKind('withdrawal')];
    const expected = { deposit, withdrawal, unnamed: sumOf(books) - deposit - withdrawal };
    expect(totals).toEqual(Object.fromEntries(Object.entries(expected).map(([kind, sum]) => [kind, formatSym(sum)])));
    expect(netOf(closing)).toBe(sumOf(books));
  });

  const expectLateOnly = (statement: Statement): void => {
    expect(netOf(statement.opening)).toBe(sumOf(books.slice(0, early.count)));
    expect(entriesOf(statement)).toEqual(shown(books.slice(early.count)));
  };

  test('--since carries the earlier entries as the opening balance', async () => {
    const statement = await group.statement('--since', early.skippedDay);
    expectLateOnly(statement);
    expect(statement.isPruned).toBe(false);
  });

  test.for([0, 5])('so does a node that prunes them after %i requests, and it says so', async (requests) => {
    const { gateway } = group;
    gateway.conditions = CALM;
    const before = gateway.asked.length;
    gateway.script = () => {
      if (gateway.asked.length > before + requests) gateway.conditions = { ...CALM, keptMs: DAY_SECONDS * 1000 };
      return undefined;
    };
    const statement = await group.statement();
    expectLateOnly(statement);
    expect(statement.isPruned).toBe(true);
  });
});
