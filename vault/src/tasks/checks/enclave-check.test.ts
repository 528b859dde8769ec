/** A2, H3, J2: the Vault checks each enclave that is to read its records. */
import { expect, test } from 'vitest';
import { firstPolicy } from '@scs/protocol/governance';
import { JOIN, type EnclaveReady, type HelperEnclave, type Review, type TaskRecord } from '@scs/protocol/task';
import { MEASUREMENT } from '@scs/protocol/testing/genesis.ts';
import { readyCommand } from '@scs/protocol/testing/statements.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { PolicyCache } from '@scs/proto';
import { ENTERPRISE, manifestOf, mastersOf, OURS } from '../../testing/a-group.ts';
import { enclaveRefusal, joinerRefusal, reviewerRefusal } from './enclave-check.ts';

const world = World.ready();
const task = world.runTo(world.submit(aTask()), 'dispatched');
const { genesis, genesisDigest, time } = world;
const OTHER_PROGRAM = 'ee'.repeat(48);
// Policy 2 allows only another program, and there is no policy 3.
const policy = { ...genesis.policy, version: 2, enclave: { ...genesis.policy.enclave, measurements: [OTHER_PROGRAM] } };
world.state = world.state.put('policy', '2', { ...firstPolicy(genesis), policy });

const judge = { genesis, genesisDigest, manifest: manifestOf(), store: { vault: OURS } };
const learning = () => ({ ...judge, policies: new PolicyCache(genesis, mastersOf(world)) });
const enclaveOf = (role: EnclaveReady['role'], subject = OURS, start = 0, uid = task.uid): EnclaveReady =>
  readyCommand(world, { ...task, uid }, role, subject, 'alder', start).statement;
const keysOf = ({ signKey, sealKey, attestation }: EnclaveReady): HelperEnclave => ({ signKey, sealKey, attestation });
const slice = enclaveOf('slice');
const withPart = (change: object): TaskRecord => ({
  ...task,
  parts: [{ ...task.parts[0]!, enclave: slice, ...change }],
});

test.each<[string, TaskRecord, string | undefined]>([
  ['a reserved part', withPart({ state: 'reserved' }), undefined],
  ['a ready part', withPart({ state: 'ready' }), undefined],
  ['a released part', withPart({ state: 'released' }), undefined],
  ['a late part', withPart({ state: 'late' }), 'TooLate'],
  ['a task that has timed out', { ...withPart({}), state: 'timed_out' }, 'TooLate'],
  ['no part', { ...task, parts: [] }, 'TooLate'],
  ['no enclave', task, 'EnclaveMissing'],
  ['a later enclave', withPart({ enclave: enclaveOf('slice', OURS, 1) }), 'EnclaveReplaced'],
  ['no attestation', withPart({ enclave: { ...slice, attestation: undefined } }), 'AttestationInvalid'],
  ['an unknown policy', { ...withPart({}), policyVersion: 3 }, 'PolicyUnknown'],
])('a slice asks under a record with %s', (_, record, code) => {
  expect(enclaveRefusal(record, slice.sealKey, judge, OURS)?.code).toBe(code);
});

test.each([
  ['role', enclaveOf('review')],
  ['Vault', enclaveOf('slice', 'alder/other')],
  ['task', enclaveOf('slice', OURS, 0, 'ab')],
])('a genuine enclave of another %s is neither the slice nor its helper', (_, enclave) => {
  expect(enclaveRefusal(withPart({ enclave }), enclave.sealKey, judge, OURS)?.message).toMatch(/another slice/);
  expect(enclaveRefusal(withPart({}), slice.sealKey, judge, OURS, keysOf(enclave))?.code).toBe('AttestationInvalid');
});

test.each([
  [[OTHER_PROGRAM, MEASUREMENT], undefined],
  [[OTHER_PROGRAM], 'AttestationInvalid'],
])("a slice and its helper need a measurement from the manifest's list (%#)", (measurements, code) => {
  const strict = { ...judge, manifest: manifestOf({ measurements }) };
  const helper = keysOf(enclaveOf('slice', OURS, 1));
  expect(enclaveRefusal(withPart({}), slice.sealKey, strict, OURS, helper)?.code).toBe(code);
});

const reviewer = keysOf(enclaveOf('review'));
const judgedUnder = (policyVersion: number) => ({ judged: { policyVersion, time } });
const reviewed = (change: Partial<Review>): TaskRecord => ({
  ...task,
  reviews: [
    { challenge: '', step: OURS, enterprise: ENTERPRISE, stage: 'running', deadline: 0, enclave: reviewer, ...change },
  ],
});

test.each<[string, Partial<Review>, string | undefined]>([
  ['is running', judgedUnder(1), undefined],
  ['has ended', { ...judgedUnder(1), stage: 'ended' }, 'EnclaveMissing'],
  ['names no policy', {}, 'EnclaveMissing'],
  ['has another enclave', { ...judgedUnder(1), enclave: keysOf(enclaveOf('review', OURS, 1)) }, 'EnclaveMissing'],
  ["has a slice's attestation", { ...judgedUnder(1), enclave: keysOf(slice) }, 'AttestationInvalid'],
  ['has a later policy against its program', judgedUnder(2), 'AttestationInvalid'],
  ['has a policy that no master shows', judgedUnder(3), 'NotReady'],
])('a reviewer asks for a review that %s', async (_, review, code) => {
  expect((await reviewerRefusal(reviewed(review), reviewer.sealKey, learning(), OURS))?.code).toBe(code);
});

test.each([
  { role: 'aggregator', isReplay: false, version: 2, code: undefined },
  { role: 'aggregator', isReplay: true, version: 1, code: 'AttestationInvalid' },
  { role: 'review', isReplay: false, version: 1, code: 'AttestationInvalid' },
  { role: 'review', isReplay: true, version: 1, code: undefined },
  { role: 'review', isReplay: true, version: undefined, code: undefined },
  { role: 'review', isReplay: true, version: 2, code: 'AttestationInvalid' },
  { role: 'review', isReplay: true, version: 3, code: 'NotReady' },
] as const)(
  'a joiner as $role, replay $isReplay, review under policy $version: $code',
  async ({ role, isReplay, version, code }) => {
    const joiner = { ...enclaveOf(role, ENTERPRISE), period: { from: time, until: time } };
    const record = version ? reviewed({ step: JOIN, ...judgedUnder(version) }) : task;
    const set = { mailbox: '', members: [], joiner, isReplay };
    expect((await joinerRefusal(record, set, genesis.actors[0]!, version ? learning() : judge))?.code).toBe(code);
  },
);
