/** Parse tasks in the log (T1, K1), and the pot that their scores earn (K4). */
import { describe, expect, test } from 'vitest';
import type { Command } from '../../log/commands.ts';
import { encodeCanonical } from '../../core/encoding/canonical.ts';
import { signStatement } from '../../core/statements.ts';
import { parseAnswer, qualityClaim, receiptFingerprint } from '../../task/parse-messages.ts';
import { dayOf, type ParseBatch } from '../../task/parse.ts';
import type { ReadReceipt } from '../../task/receipt-reading.ts';
import { aPolicy, GENESIS_TIME, vaultNames } from '../../testing/genesis.ts';
import { digestOf, vaultKey } from '../../testing/keys.ts';
import {
  aBatchOfMarks,
  aReader,
  aReadingGenesis,
  aReadingOffer,
  aReceipt,
  DIGEST_KEY,
  sure,
} from '../../testing/parse.ts';
import { anOffer, registerCommand } from '../../testing/statements.ts';
import { aTask } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import { economyIn } from '../settlement/chain-leaves.ts';

const [alder, birch, cedar] = vaultNames as [string, string, string];
const EPOCH = aPolicy().epoch.lengthMs;
const ORDER = {
  nonce: digestOf('nonce'),
  replyKey: digestOf('reply'),
  day: dayOf(GENESIS_TIME),
  digestKey: DIGEST_KEY,
};

const aWorld = (genesis = aReadingGenesis()): World => {
  const world = new World(genesis);
  world.block(
    ...[aReadingOffer(alder), aReadingOffer(birch), anOffer(cedar)].map((offer) => registerCommand(world, offer)),
  );
  return world;
};
const batchOf = (world: World, vault: string, receipts: readonly ReadReceipt[], order = ORDER): ParseBatch => {
  const { enclave, sign } = aReader(world.genesisDigest, vault);
  const tasks = receipts
    .map((receipt, i) => parseAnswer(order, Uint8Array.of(i), receipt, sign))
    .map(({ claimed, bare }) => claimed ?? bare);
  return { vault, number: (world.state.get('parse', vault)?.batches ?? 0) + 1, enclave, tasks };
};
const signed = (world: World, statement: ParseBatch, signer = statement.vault): Command => ({
  type: 'parse.batch',
  statement,
  signature: signStatement(vaultKey(signer).seed, 'parse.batch', world.genesisDigest, statement),
});
const log = (world: World, vault: string, receipts: readonly ReadReceipt[], order = ORDER): string[] => {
  world.block(signed(world, batchOf(world, vault, receipts, order)));
  return world.state.must('parse', vault).last.map(({ verdict, score }) => `${verdict} ${score}`);
};
const at = (time: string): ReadReceipt => aReceipt({ time: sure(time) });

describe('K4: what an enclave claims of a receipt', () => {
  test.each<[string, Partial<ReadReceipt>, number[] | undefined]>([
    ['all is read, and adds up', {}, [10_000, 10_000, 10_000]],
    ['it adds up with its tax', { total: sure(1100), tax: sure(50) }, [10_000, 10_000, 10_000]],
    ['a line is missing', { total: sure(2000) }, [10_000, 7_500, 10_000]],
    ['blurred', { items: [], time: undefined, merchant: { value: 'L', confidence: 10 } }, [7_000, 2_500, 10_000]],
    ['eight days old', { date: sure('2025-12-24') }, [10_000, 10_000, 5_000]],
    ['90 days old', { date: sure('2025-10-03') }, [10_000, 10_000, 0]],
    ['91 days old', { date: sure('2025-10-02') }, undefined],
    ['of the day after tomorrow', { date: sure('2026-01-03') }, undefined],
    ['without a shop', { merchant: undefined }, undefined],
  ])('%s', (_, change, scores) => {
    const claim = qualityClaim(aReceipt(change), ORDER);
    expect(claim && [claim.parsability, claim.completeness, claim.freshness]).toEqual(scores);
  });
  test('another picture has the same mark, and another key gives another', () => {
    const mark = receiptFingerprint(DIGEST_KEY, aReceipt());
    expect(receiptFingerprint(DIGEST_KEY, aReceipt({ merchant: sure('*luckin c0ffee'), items: [] }))).toBe(mark);
    expect(receiptFingerprint('00', aReceipt())).not.toBe(mark);
  });
});

describe('parse.batch', () => {
  test("K4: a shop's copies of its receipts neither tell who uses another Vault nor take that person's reward", () => {
    const world = aWorld();
    log(world, alder, [at('08:15')]);
    expect(log(world, birch, [at('08:15'), at('08:16')])).toEqual(['Scored 9000', 'Scored 9000']);
    expect(log(world, alder, [at('08:16')])).toEqual(['Scored 9000']);
    expect([alder, birch].map((vault) => world.state.must('pot', `0/${vault}`).quality?.points)).toEqual([
      18_000n,
      18_000n,
    ]);
  });
  test('K4: a receipt earns its enterprise points once', () => {
    const world = aWorld();
    const points = (epoch: number) => world.state.must('pot', `${epoch}/${alder}`).quality?.points;
    expect(log(world, alder, [at('08:00'), at('08:00')])).toEqual(['Scored 9000', 'Duplicate 9000']);
    expect(points(0)).toBe(9_000n);
    world.advance(EPOCH);
    log(world, alder, [at('08:00'), at('08:00')]);
    expect(points(1)).toBe(1n);
  });
  test.each([{ digestKey: 'ab' }, { day: ORDER.day + 3 }])('K4: a Vault that orders with %o earns nothing', (change) =>
    expect(log(aWorld(), alder, [aReceipt()], { ...ORDER, ...change })).toEqual(['Lapsed 0']),
  );
  test('K4: receipts are in demand until the epoch after a task read them', () => {
    const world = aWorld();
    world.state = world.state.put('odometer', `${alder}/marketing/retail.receipt`, {
      reserved: 0n,
      spent: 1n,
      byActor: {},
      epoch: 0,
    });
    world.advance(EPOCH);
    expect(log(world, alder, [at('08:00')])).toEqual(['Scored 10000']);
    world.advance(EPOCH);
    expect(log(world, alder, [at('09:00')])).toEqual(['Scored 9000']);
  });
  test('K1: tasks are free, up to the quota of a Vault and epoch', () => {
    const world = aWorld(aReadingGenesis(2));
    log(world, alder, [at('08:00'), at('09:00')]);
    const third = signed(world, batchOf(world, alder, [at('10:00')]));
    expect(world.faultOf(third)).toBe('NotDue');
    world.advance(EPOCH);
    world.block(third);
    expect(world.faultOf(third)).toBe('AlreadyDecided');
  });
  test.each<[string, string, (world: World, batch: ParseBatch) => Command]>([
    ['SignatureInvalid', 'another Vault signed', (w, b) => signed(w, b, birch)],
    ['VaultUnknown', 'there is no such Vault', (w, b) => signed(w, { ...b, vault: 'alder/other' })],
    ['OfferInvalid', 'it offers no parse', (w) => signed(w, batchOf(w, cedar, [aReceipt()]))],
    [
      'AttestationInvalid',
      "a further reader is another Vault's",
      (w, b) => {
        const { enclave, tasks } = batchOf(w, birch, [aReceipt()]);
        return signed(w, { ...b, otherReaders: [{ enclave, tasks }] });
      },
    ],
    ['Conflicts', 'a number is skipped', (w, b) => signed(w, { ...b, number: 2 })],
    ['AttestationInvalid', "the reader is another Vault's", (w, b) => signed(w, { ...b, vault: birch })],
    [
      'AttestationInvalid',
      'the program is another',
      (w, b) => signed(w, { ...b, enclave: { ...b.enclave, program: digestOf('x') } }),
    ],
    [
      'EvidenceInvalid',
      'the Vault changed a mark',
      (w, b) =>
        signed(w, { ...b, tasks: b.tasks.map((t) => ({ ...t, claim: { ...t.claim!, mark: '0'.repeat(32) } })) }),
    ],
  ])('T1: %s when %s', (code, _, commandOf) => {
    const world = aWorld();
    expect(world.faultOf(commandOf(world, batchOf(world, alder, [aReceipt()])))).toBe(code);
  });
  test.each([
    [[257, 1], undefined],
    [[2048, 1], 'Conflicts'],
    [[1000, 1], 'NotDue'],
  ])('K1: a batch whose readers have %j tasks gives %s', (sizes, code) => {
    const world = aWorld(aReadingGenesis());
    const { enclave, tasks, ...head } = batchOf(world, alder, [aReceipt()]);
    const [first, second] = sizes.map((length) => ({ enclave, tasks: Array.from({ length }, () => tasks[0]!) }));
    expect(world.faultOf(signed(world, { ...head, ...first!, ...(second && { otherReaders: [second] }) }))).toBe(code);
  });
  test('K4, X2: a list of marks stays canonical, and drops those of more than 95 days', () => {
    const world = aWorld();
    const claim = () => world.block(aBatchOfMarks(world, alder, ['a'.repeat(32)]));
    claim();
    const key = world.state.map.keys().find((name) => name.startsWith('index/marks/'))!;
    const [entry] = world.state.must('index', key.slice('index/'.length));
    const expired = `${entry!.slice(0, 28)}${ORDER.day - 96}`;
    const kept = [95, 0].map((age, i) => `${String(i).repeat(28)}${ORDER.day - age}`);
    world.state = world.state.putRaw(key, encodeCanonical([expired, ...kept]));
    claim();
    expect(world.state.map.get(key)).toEqual(encodeCanonical([...kept, entry]));
  });
});

test.each([
  ['nothing', 0n, false, [0n, 0n, undefined]],
  ['too little that was left over', 900n, false, [600n, 300n, undefined]],
  ['what was left over', 50_000n, false, [6_000n, 3_000n, undefined]],
  ['fees', 0n, true, [26_253_000n, 26_250_000n, 26_247_000n]],
])('K4, K9: the pot is filled from %s, and divided by the scores', (_, leftOver, isPaid, totals) => {
  const world = aWorld();
  world.fund('roastery', '100');
  world.leaveOver(leftOver);
  world.mint(1n);
  world.observe();
  log(world, alder, [at('08:00'), at('09:00')]);
  if (isPaid) world.runTo(world.submit(aTask().signed(world.genesis)), 'completed');
  log(world, birch, [at('10:00')]);
  world.advance(EPOCH);
  expect(vaultNames.map((vault) => world.state.get('pot', `0/${vault}`)?.total)).toEqual(totals);
  expect(economyIn(world.state).earmarked).toBe(totals.reduce<bigint>((sum, total = 0n) => sum + total, 0n));
});
