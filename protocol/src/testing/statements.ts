/**
 * Test builders for the statements that Vaults, enclaves and aggregators sign, based on the
 * masters' decided state.
 */
import { attest } from '../attestation/simulated-enclave.ts';
import {
  blobDigest,
  outputCommitment,
  sliceEvidenceDigest,
  type SignedSliceEvidence,
  type SliceOutput,
} from '../task/evidence.ts';
import { signStatement } from '../core/statements.ts';
import { utf8 } from '../core/encoding/bytes.ts';
import type { Command, VaultOffer } from '../log/commands.ts';
import type { EnclaveReady } from '../task/evidence.ts';
import type { Attestation, EnclaveIdentity } from '../attestation/attestation.ts';
import type { State } from '../log/state.ts';
import type { EnclaveRecord, TaskRecord } from '../task/task-record.ts';
import { identityOf } from '../rules/execution/enclave-ready.ts';
import { outputLength } from '../plan/output-layout.ts';
import { keepsInVault, reportOf } from '../plan/plan.ts';
import { IDENTITY_POINT } from '../task/masked-sums/curve.ts';
import { releasedSum, setDigest } from '../task/masked-sums/public-check.ts';
import type { MaskSet, SetReport, SumProof } from '../task/masked-sums/statements.ts';
import { chipOf, enterprises, MEASUREMENT } from './genesis.ts';
import { unitsOf } from '../sql/mechanism.ts';
import { actorKey, digestOf, knownSeed, testKey, vaultKey } from './keys.ts';

type CommandOf<T extends Command['type']> = Extract<Command, { type: T }>;
interface Group {
  /** The digest of the genesis, in hex. */
  readonly genesisDigest: string;
  /** Replaces attestation by the simulated chips. */
  readonly attest?: (identity: EnclaveIdentity) => Attestation;
}
const enterpriseOf = (vault: string): string => vault.split('/')[0]!;

/**
 * Builds an offer for a Vault of the enterprise that its namespace names. It offers marketing and
 * analytics to the submitter `roastery`.
 */
export const anOffer = (vault: string, changes: Partial<VaultOffer> = {}): VaultOffer => ({
  vault,
  uid: digestOf(`vault uid ${vault}`).slice(0, 32),
  enterprise: actorKey(enterpriseOf(vault)).address,
  publicKey: vaultKey(vault).publicKey,
  noiseKeyCommitment: digestOf(`noise ${vault}`),
  domains: [{ name: 'retail.purchase', usages: ['marketing', 'analytics'], classes: ['query'] }],
  actors: [actorKey('roastery').address],
  sizeBand: 1,
  revision: 0,
  journal: { sequence: 0n, head: digestOf(`journal ${vault} 0`) },
  ...changes,
});
export const registerCommand = (group: Group, offer: VaultOffer): CommandOf<'vault.register'> => ({
  type: 'vault.register',
  offer,
  signature: signStatement(actorKey(enterpriseOf(offer.vault)).seed, 'vault.register', group.genesisDigest, offer),
});

/** Removes the Vault's current registration. */
export const removeCommand = (group: Group & { readonly state: State }, vault: string): CommandOf<'vault.remove'> => {
  const statement = { vault, revision: group.state.must('vault', vault).revision };
  const { seed } = actorKey(enterpriseOf(vault));
  return {
    type: 'vault.remove',
    statement,
    signature: signStatement(seed, 'vault.remove', group.genesisDigest, statement),
  };
};

/** Appoints `key` as the key of the enterprise's agent. `by` signs the statement. */
export const appointCommand = (
  group: Group,
  enterprise: string,
  key: string,
  number: number,
  by = actorKey(enterprise).seed, // prettier-ignore
): CommandOf<'agent.appoint'> => {
  const statement = { enterprise: actorKey(enterprise).address, key, number };
  return {
    type: 'agent.appoint',
    statement,
    signature: signStatement(by, 'agent.appoint', group.genesisDigest, statement),
  };
};

/** `sequence` is the journal's after this entry. */
const journalAt = (vault: string, sequence: bigint) => ({ sequence, head: digestOf(`journal ${vault} ${sequence}`) });

export const answerCommand = (
  group: Group,
  task: TaskRecord,
  vault: string,
  sequence: bigint,
  said: { code: string; message: string } | { imports?: number } = {},
): CommandOf<'vault.answer'> => {
  const answer =
    'code' in said
      ? ({ kind: 'refused', ...said } as const)
      : ({
          kind: 'reserved',
          microRho: task.plan!.microRho,
          snapshotCommitment: digestOf(`snapshot ${vault} ${task.uid}`),
          consentCommitment: digestOf(`consent ${vault} ${task.uid}`),
          journal: journalAt(vault, sequence),
          ...said,
        } as const);
  return signedAnswer(group, { task: task.uid, vault, answer });
};
export const signedAnswer = (
  group: Group,
  statement: CommandOf<'vault.answer'>['statement'],
): CommandOf<'vault.answer'> => {
  const { vault } = statement;
  return {
    type: 'vault.answer',
    statement,
    signature: signStatement(vaultKey(vault).seed, 'vault.answer', group.genesisDigest, statement),
  };
};

/** Derives the enclave's keys. A different `start` stands for a restarted pod. */
export const enclaveKey = (task: string, subject: string, start: number) =>
  testKey(`enclave ${task} ${subject} ${start}`);

/**
 * `subject` is a Vault for a slice, or an enterprise's address for an aggregator. The enclave runs
 * on the chip of `enterprise`.
 */
export const readyCommand = (
  group: Group,
  task: TaskRecord,
  role: EnclaveReady['role'],
  subject: string,
  enterprise: string,
  start = 0,
): CommandOf<'enclave.ready'> => {
  const { seed, publicKey: signKey } = enclaveKey(task.uid, subject, start);
  const keys = {
    task: task.uid,
    role,
    subject,
    signKey,
    sealKey: testKey(`seal ${task.uid} ${subject} ${start}`).publicKey,
  };
  const identity = identityOf(keys, group.genesisDigest);
  const statement: EnclaveReady = {
    ...keys,
    attestation: group.attest?.(identity) ?? attest(chipOf(enterprise), identity, MEASUREMENT),
  };
  return {
    type: 'enclave.ready',
    statement,
    signature: signStatement(seed, 'enclave.ready', group.genesisDigest, statement),
  };
};
export const sliceReadyCommand = (
  group: Group,
  task: TaskRecord,
  vault: string,
  start = 0,
): CommandOf<'enclave.ready'> => readyCommand(group, task, 'slice', vault, enterpriseOf(vault), start);

/** Finds the start number of the enclave with that key. */
const startOf = (task: string, subject: string, signKey: string): number => {
  for (let start = 0; start < 64; start++) if (enclaveKey(task, subject, start).publicKey === signKey) return start;
  throw new Error(`no enclave of ${subject} has key ${signKey}`);
};
/**
 * The outputs of all asked Vaults add up to five fixed numbers. Any further numbers are zero and
 * omitted.
 */
export const outputOf = ({ uid, parts, plan, masked }: TaskRecord, vault: string): SliceOutput => {
  // A report counts in fractions of a person.
  const unit = reportOf(plan!) ? 1n << BigInt(unitsOf('1').shift) : 1n;
  const cells = [412n, 388n, 3n, 123_456n, 123_456n]
    .slice(0, outputLength(plan!))
    .map((count) => count * unit)
    .map((sum) => (vault === parts[0]!.vault ? sum - BigInt(parts.length - 1) : 1n));
  return { cells, nonce: digestOf(`output ${uid} ${vault}`), ...(masked && { additive: true }) };
};
export const evidenceAt = (
  group: Group,
  task: TaskRecord,
  vault: string,
  start: number,
  output = outputOf(task, vault),
): SignedSliceEvidence => {
  const { signKey, sealKey, attestation } = sliceReadyCommand(group, task, vault, start).statement;
  const part = task.parts.find((p) => p.vault === vault)!;
  const evidence = {
    envelope: task.envelope!,
    vault,
    round: 0,
    attestation,
    signKey,
    sealKey,
    program: digestOf('program'),
    snapshotCommitment: part.snapshotCommitment!,
    consentCommitment: part.consentCommitment!,
    outputCommitment: outputCommitment(output),
    ...(keepsInVault(task.plan!) && { audienceCommitment: digestOf(`audience ${task.uid} ${vault}`) }),
  };
  return {
    evidence,
    signature: signStatement(enclaveKey(task.uid, vault, start).seed, 'slice.evidence', group.genesisDigest, evidence),
  };
};
/**
 * Returns the evidence that the Vault's release statement names, or before the release, that of the
 * decided enclave.
 */
export const sliceEvidence = (group: Group, task: TaskRecord, vault: string): SignedSliceEvidence => {
  const { enclave, release, formerEnclaves } = task.parts.find((p) => p.vault === vault)!;
  const last = startOf(task.uid, vault, enclave!.signKey);
  const released = (start: number): SignedSliceEvidence | undefined => {
    const signed = evidenceAt(group, task, vault, start);
    return !release || sliceEvidenceDigest(signed) === release.evidence ? signed : undefined;
  };
  const now = released(last);
  if (now) return now;
  for (let start = 0; start <= formerEnclaves!.length; start++) {
    const before = released(start);
    if (before) return before;
  }
  return evidenceAt(group, task, vault, last);
};
export const releaseCommand = (
  group: Group,
  task: TaskRecord,
  vault: string,
  sequence: bigint,
): CommandOf<'slice.release'> => {
  const signed = sliceEvidence(group, task, vault);
  const receipt = {
    envelope: task.envelope!,
    task: task.uid,
    vault,
    evidence: sliceEvidenceDigest(signed),
    outputCommitment: signed.evidence.outputCommitment,
    committedMicroRho: task.plan!.microRho,
    journal: journalAt(vault, sequence),
  };
  return {
    type: 'slice.release',
    receipt,
    signature: signStatement(vaultKey(vault).seed, 'slice.release', group.genesisDigest, receipt),
    ...(task.wide && { evidence: signed }),
  };
};

/** Recreates an attestation, because a task keeps only its digest after leaving `dispatched`. */
const attestedAgain = (group: Group, enclave: EnclaveRecord): Attestation => {
  const name = enterprises.find((e) => actorKey(e).address === enclave.subject)!;
  return attest(chipOf(name), identityOf(enclave, group.genesisDigest), MEASUREMENT);
};

const seedOf = ({ uid }: TaskRecord, subject: string, signKey: string): string =>
  knownSeed(signKey) ?? enclaveKey(uid, subject, startOf(uid, subject, signKey)).seed;

/** Each member signs these masks. */
export const sumProof = (group: Group, task: TaskRecord, set: MaskSet, masks = IDENTITY_POINT): SumProof => ({
  set: set.number,
  commitment: releasedSum(task) ?? IDENTITY_POINT,
  members: set.members.map(({ vault, signKey }) => {
    const sent = digestOf(`sent ${task.uid} ${vault}`);
    const stated = { masks, sent, set: setDigest(task, set) };
    return {
      masks,
      sent,
      signature: signStatement(seedOf(task, vault, signKey), 'slice.masks', group.genesisDigest, stated),
    };
  }),
});

/** Builds a report by the current aggregator on the current set. */
export const reportCommand = (
  group: Group,
  task: TaskRecord,
  finding: SetReport['finding'],
): CommandOf<'set.report'> => {
  const { subject, signKey } = task.aggregatorEnclave!;
  const statement = { task: task.uid, set: task.maskSet!.number, finding };
  return {
    type: 'set.report',
    statement,
    signature: signStatement(seedOf(task, subject, signKey), 'set.report', group.genesisDigest, statement),
  };
};

export const aggregateCommand = (
  group: Group,
  task: TaskRecord,
  enterprise: string,
  sealedResult: Uint8Array = utf8(`sealed result of ${task.uid}`),
  /** Evidence of Vaults that these builders don't simulate. */
  others: readonly SignedSliceEvidence[] = [],
): CommandOf<'aggregate.evidence'> => {
  const { signKey, sealKey, attestation = attestedAgain(group, task.aggregatorEnclave!) } = task.aggregatorEnclave!;
  const survivors = task.parts.filter(({ vault }) => task.survivors!.includes(vault));
  const evidence = {
    envelope: task.envelope!,
    attestation,
    signKey,
    sealKey,
    enterprise,
    inputs: survivors.map(({ vault, release }) => ({ vault, outputCommitment: release!.outputCommitment })),
    sealedResult: blobDigest(sealedResult),
    ...(task.spec.round && {
      next: { model: btoa(task.uid), keys: survivors.map(({ vault }) => ({ vault, key: 'A'.repeat(80) })) },
    }),
    ...(task.plan?.kind === 'join'
      ? { joined: digestOf(`joined ${task.uid}`) }
      : task.maskSet && { sum: sumProof(group, task, task.maskSet) }),
  };
  const seed = seedOf(task, enterprise, signKey);
  return {
    type: 'aggregate.evidence',
    task: task.uid,
    aggregate: { evidence, signature: signStatement(seed, 'aggregate.evidence', group.genesisDigest, evidence) },
    slices: (task.wide ? [] : survivors).map(
      ({ vault }) => others.find(({ evidence: of }) => of.vault === vault) ?? sliceEvidence(group, task, vault),
    ),
  };
};

export const returnCommand = (
  group: Group & { readonly state: State },
  vault: string,
  signer = vault,
): CommandOf<'vault.return'> => {
  const statement = { vault, since: group.state.must('vault', vault).away?.since ?? 0n };
  const signature = signStatement(vaultKey(signer).seed, 'vault.return', group.genesisDigest, statement);
  return { type: 'vault.return', statement, signature };
};
