import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Command } from '../../log/commands.ts';
import { type AggregateEvidence } from '../../task/evidence.ts';
import { signStatement } from '../../core/statements.ts';
import { commitTo } from '../../task/masked-sums/curve.ts';
import type { DropCode, SetReport, SumProof } from '../../task/masked-sums/statements.ts';
import { aGenesis, aPolicy, vaultNames } from '../../testing/genesis.ts';
import { stepUp } from '../../testing/governance/version-change.ts';
import { aggregateCommand, enclaveKey, reportCommand, sliceReadyCommand, sumProof } from '../../testing/statements.ts';
import { aTask } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import { maskingMs } from './mask-set.ts';
import { offenceReportFor } from '../challenges/offences.ts';
import { failedPrice, priceOf } from '../admission/pricing.ts';

const [alder, birch, cedar] = vaultNames as [string, string, string];
const policy = aPolicy();
const COMPLETE = { kind: 'complete' } as const;
const dropping = (code: DropCode, ...vaults: string[]): SetReport['finding'] => ({ kind: 'drop', code, vaults });

/** All three have released, and the aggregator is there. */
const summing = (quorum = 2, genesis = aGenesis(), asked = aTask()) => {
  const world = World.ready(genesis);
  const uid = world.submit(asked.quorum(quorum));
  world.answer(uid);
  world.aggregatorReady(uid);
  world.ready(uid);
  world.release(uid);
  const task = () => world.task(uid);
  return {
    world,
    uid,
    task,
    report: (finding: SetReport['finding']) => reportCommand(world, task(), finding),
    restart: (vault: string, start = 1) => world.propose(sliceReadyCommand(world, task(), vault, start)),
    evidence: () => aggregateCommand(world, task(), world.aggregator(uid).address),
  };
};

test('M3: the last release certifies the set; one that can spare no Vault needs no closing', () => {
  expect(summing(2).task().maskSet).toMatchObject({
    number: 1,
    stage: 'open',
    members: vaultNames.map((vault) => ({ vault })),
  });
  expect(summing(3).task().maskSet).toMatchObject({ number: 1, stage: 'fixed' });
});

test('M3: a restarted slice makes a new set, and what was said of the old one counts no more', () => {
  const { world, task, report, restart, evidence } = summing();
  const late = [report(COMPLETE), report(dropping('OutputMisfit', birch)), evidence()];
  restart(birch);
  expect(task().maskSet).toMatchObject({
    number: 2,
    stage: 'open',
    members: task().parts.map((p) => ({ sealKey: p.enclave!.sealKey })),
  });
  expect(world.propose(...late)).toEqual(['SetReplaced', 'SetReplaced', 'SetReplaced']);
});

test('M3: a closed set outlasts a slice; a new aggregator gets a fixed set of the same Vaults', () => {
  const { world, uid, task, report, restart } = summing();
  expect(world.propose(report(COMPLETE), report(COMPLETE))).toEqual(['AlreadyDecided']);
  restart(birch);
  expect(task().maskSet).toMatchObject({ number: 1, stage: 'closed' });
  world.aggregatorReady(uid, 1);
  expect(task()).toMatchObject({ survivors: vaultNames, maskSet: { number: 2, stage: 'fixed' } });
  world.advance(maskingMs(policy));
  expect(world.faultOf(report(dropping('OutputMissing', birch)))).toBe('Conflicts');
});

test('M3, K10: a silent slice is dropped when its time is over, and nobody pays for it', () => {
  const { world, uid, task, report, restart } = summing();
  expect(world.faultOf(report(dropping('OutputMissing', birch)))).toBe('NotDue');
  world.advance(maskingMs(policy));
  expect(world.faultOf(report(dropping('OutputMissing', birch, cedar)))).toBe('Conflicts');
  world.block(report(dropping('OutputMissing', birch)));
  expect(task()).toMatchObject({ survivors: [alder, cedar], maskSet: { number: 2, stage: 'fixed' } });
  expect(task().parts[1]).toMatchObject({
    state: 'late',
    refusal: { code: 'OutputMissing' },
    release: { microRho: task().plan!.microRho },
  });
  expect(restart(birch)).toEqual(['TooLate']);
  world.aggregate(uid);
  expect(world.runTo(uid, 'completed').charge).toBe(priceOf(policy, task().parts.toSpliced(1, 1), task().plan!));
});

test('M3, K10: a misfit in a closed set ends the task, and only the other Vaults are paid', () => {
  const { world, task, report } = summing();
  world.block(report(COMPLETE), report(dropping('OutputMisfit', birch)));
  expect(task()).toMatchObject({
    state: 'rejected',
    rejection: { code: 'EvidenceInvalid', problem: expect.stringContaining(birch) as string },
  });
  expect(task().charge).toBe(failedPrice(policy, task().parts.toSpliced(1, 1), task().plan!));
});

test('G3: a slice that is dropped later does not make an offence of honest evidence', () => {
  const { world, report, restart, evidence } = summing(3);
  const overtaken = evidence();
  restart(birch);
  world.block(report(dropping('OutputMisfit', birch)));
  expect(world.faultOf(offenceReportFor(overtaken)!)).toBe('EvidenceInvalid');
});

test('M3: masks that do not cancel are itemized in the next set, once', () => {
  const { world, task, report } = summing();
  world.block(report({ kind: 'uneven' }));
  expect(task().maskSet).toMatchObject({ number: 2, stage: 'open', itemized: true });
  expect(world.faultOf(report({ kind: 'uneven' }))).toBe('AlreadyDecided');
});

test('M3: a report counts from the aggregator alone, on members alone', () => {
  const { world, report } = summing();
  const forged = { ...report(dropping('OutputMisfit', birch)), signature: report(COMPLETE).signature };
  const wrong = [report(dropping('OutputMisfit', 'oak/shoppers')), report(dropping('OutputMisfit', birch, birch))];
  expect(world.propose(forged, ...wrong)).toEqual(['NotTheAggregator', 'EvidenceInvalid', 'EvidenceInvalid']);
});

test('M3: whatever aggregators report and whoever restarts, all sets that can be opened have the same Vaults', async () => {
  const { world, uid, task, report, restart } = summing(1);
  const { state, time } = world;
  const say = (finding: SetReport['finding']) => task().aggregatorEnclave && world.propose(report(finding));
  const steps: readonly ((vault: string, start: number) => unknown)[] = [
    () => say(COMPLETE),
    () => say({ kind: 'uneven' }),
    (vault) => say(dropping('OutputMissing', vault)),
    (vault) => say(dropping('OutputMisfit', vault)),
    () => world.advance(maskingMs(policy)),
    (_, start) => world.aggregatorReady(uid, start),
    restart,
  ];
  const walks = fc.array(fc.tuple(fc.constantFrom(...steps), fc.constantFrom(...vaultNames)), {
    minLength: 8,
    maxLength: 12,
  });
  await fc.assert(
    fc.property(walks, (walk) => {
      Object.assign(world, { state, time });
      const opened = new Set<string>();
      for (const [i, [step, vault]] of walk.entries()) {
        if (task().state === 'dispatched') step(vault, i + 1);
        const { stage, members } = task().maskSet!;
        if (stage !== 'open') opened.add(members.map((member) => member.vault).join());
      }
      expect(opened.size).toBeLessThanOrEqual(1);
    }),
    { seed: 1, numRuns: 40 },
  );
});

describe('M2, M3: the masters check the proof that an attested aggregator has signed', () => {
  const point = commitTo({ numbers: [1n], blinding: 0n });
  const signedWith = (
    { world, uid, evidence: honest }: ReturnType<typeof summing>,
    sum: SumProof | undefined,
  ): Command => {
    const { sum: _, ...rest } = honest().aggregate.evidence;
    const evidence: AggregateEvidence = { ...rest, ...(sum && { sum }) };
    const signature = signStatement(
      enclaveKey(uid, rest.enterprise, 0).seed,
      'aggregate.evidence',
      world.genesisDigest,
      evidence,
    );
    return { ...honest(), aggregate: { evidence, signature } };
  };
  const group = summing();
  const proof = group.evidence().aggregate.evidence.sum!;
  test.each<[string, SumProof | undefined]>([
    ['has no proof', undefined],
    ['not the sum of the released', { ...proof, commitment: point }],
    ['do not add up to nothing', sumProof(group.world, group.task(), group.task().maskSet!, point)],
    ['not signed by its enclave', { ...proof, members: proof.members.toReversed() }],
    ['not of the certified set', { ...proof, members: proof.members.slice(1) }],
  ])('%s', (problem, sum) => {
    expect(group.world.try(signedWith(group, sum))).toMatchObject({
      fault: { code: 'EvidenceInvalid', message: expect.stringContaining(problem) as string },
    });
  });
  test('X4: a task of the second version has no set and takes no proof, also after the step up', () => {
    const old = summing(2, aGenesis({ protocolVersion: 2 }), aTask().asking());
    stepUp(old.world);
    expect([old.task().masked, old.task().maskSet]).toEqual([undefined, undefined]);
    expect(old.world.propose(signedWith(old, proof), old.evidence())).toEqual(['EvidenceInvalid']);
  });
});
