/** Hardware attestations are judged by the task's protocol version and times (rules A5, X4). */
import { expect, test } from 'vitest';
import { reportData, type Attestation, type EnclaveIdentity } from '../../attestation/attestation.ts';
import { MEASUREMENT } from '../../testing/genesis.ts';
import { onHardware } from '../../testing/enclaves/hardware.ts';
import { attestSnp, testChip, withOtherS } from '../../testing/enclaves/snp-certificates.ts';
import { stepUp } from '../../testing/governance/version-change.ts';
import { sliceReadyCommand } from '../../testing/statements.ts';
import { aTask } from '../../testing/task.ts';
import { attestTdx, PPID, TDX_ROOT } from '../../testing/enclaves/tdx.ts';
import { World } from '../../testing/world.ts';

const chip = testChip('c1'.repeat(64), 1n);
const venice = testChip('c2'.repeat(8), 1n);
type Attest = (identity: EnclaveIdentity, dispatchedAt: number) => Attestation;
const dispatched = (protocolVersion: number, attest: Attest) => {
  const genesis = onHardware([TDX_ROOT, chip.root, venice.root], [PPID, chip.chipId, venice.chipId]);
  const world = World.ready({ ...genesis, protocolVersion });
  const { uid } = world.runTo(world.submit(aTask()), 'dispatched');
  const { time } = world;
  // ECDSA signs differently each time, and an enclave shows one report throughout.
  const made: Record<string, Attestation> = {};
  Object.assign(world, {
    attest: (identity: EnclaveIdentity) => (made[reportData(identity)] ??= attest(identity, time)),
  });
  return { world, uid };
};
const expiringIn =
  (ms: number): Attest =>
  (identity, time) =>
    attestTdx(reportData(identity), { valid: { tcb: { from: 0, until: time + ms } } });
const higherS: Attest = (identity) => {
  const lower = attestSnp(chip, identity, MEASUREMENT);
  return { ...lower, report: withOtherS(lower.report) };
};

test('A5: a task on TDX whose collateral expires while it runs completes', () => {
  const { world, uid } = dispatched(11, expiringIn(1));
  world.advance(100);
  expect(world.runTo(uid, 'completed').state).toBe('completed');
});

test.each([
  ['TDX whose collateral had expired at dispatch', expiringIn(0)],
  ['the higher s', higherS],
])('A5: an enclave on %s is refused', (_, attest) => {
  const { world, uid } = dispatched(11, attest);
  expect(world.faultOf(sliceReadyCommand(world, world.task(uid), 'alder/shoppers'))).toBe('AttestationInvalid');
});

const onVenice: Attest = (identity) => attestSnp(venice, identity, MEASUREMENT, { version: 5, cpuid: '1a5000' });

test('X4: enclaves that the masters accepted finish their task, although the next version refuses their kind', () => {
  const { world, uid } = dispatched(9, onVenice);
  world.ready(uid);
  world.release(uid);
  world.aggregatorReady(uid);
  stepUp(world);
  world.aggregate(uid);
  expect(world.runTo(uid, 'completed').state).toBe('completed');
});

test('X4: a new enclave of a running task is judged by the version in force', () => {
  const { world, uid } = dispatched(9, onVenice);
  stepUp(world);
  expect(world.faultOf(sliceReadyCommand(world, world.task(uid), 'alder/shoppers'))).toBe('AttestationInvalid');
});

test('X4: evidence with another report than the accepted one is judged by the version in force', () => {
  const { world, uid } = dispatched(11, (identity) => attestSnp(chip, identity, MEASUREMENT));
  world.ready(uid);
  world.aggregatorReady(uid);
  const made: Record<string, Attestation> = {};
  const { attest } = world as World & { attest: (identity: EnclaveIdentity) => Attestation };
  Object.assign(world, {
    attest: (identity: EnclaveIdentity) =>
      identity.role === 'slice' ? (made[reportData(identity)] ??= onVenice(identity, 0)) : attest(identity),
  });
  world.release(uid);
  expect(() => world.aggregate(uid)).toThrow(/alder\/shoppers does not hold: the report is from an EPYC Venice/);
});
