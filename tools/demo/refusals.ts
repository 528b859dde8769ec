/**
 * Rejected requests, each with its reason and advice. The tour shows them, and e2e asserts
 * them.
 */
import { parseDocument } from 'yaml';
import { SUBMITTED_BY, type Task } from '@scs/protocol/resources';
import { kubectlOf } from '../cluster/kubectl.ts';
import { campaign, followToEnd, signedManifest, submit, type DemoScenario, type TaskManifest } from './scenario.ts';

interface Observation {
  readonly lines: readonly string[];
  readonly asExpected: boolean;
}

export interface RefusalCase {
  readonly what: string;
  readonly expected: string;
  readonly show: (scenario: DemoScenario) => Promise<Observation>;
}

const TIMEOUT_MS = 600_000;

const statusLines = (status: Task['status']): string[] => [
  `${status?.state}: ${status?.reason}`,
  status?.message ?? '',
];

interface RejectedTask {
  readonly what: string;
  readonly reason: string;
  readonly taskName: string;
  /** Edits the example campaign's task. */
  readonly change?: (spec: TaskManifest['spec']) => void;
  readonly submitter?: 'roastery' | 'stranger';
}

/** A task that ends rejected with a stable reason; `kubectl describe` shows reason and advice. */
const rejected = ({
  what,
  reason,
  taskName,
  change = () => undefined,
  submitter = 'roastery',
}: RejectedTask): RefusalCase => ({
  what,
  expected: reason,
  show: async (scenario) => {
    const manifest = campaign(change);
    manifest.metadata.namespace = submitter;
    const submitted = await submit(scenario, taskName, manifest, submitter);
    if (submitted.code !== 0) return { lines: [submitted.stderr.trim()], asExpected: false };
    const { status } = await followToEnd(scenario, taskName, TIMEOUT_MS, undefined, submitter);
    return { lines: statusLines(status), asExpected: status?.state === 'rejected' && status.reason === reason };
  },
});

/** A signed Task must name its user. Only a cluster with MutatingAdmissionPolicy fills that in. */
const applySigned = async (scenario: DemoScenario, user: keyof DemoScenario['as'], manifest: string): Promise<void> => {
  const task = parseDocument(manifest);
  task.setIn(['metadata', 'annotations', SUBMITTED_BY], user);
  const kubectl = await kubectlOf(scenario.as[user]);
  await kubectl.applyText(task.toString());
};

/** The stranger signs a task, and then puts the roastery's address in place of its own. */
const namedByAnother: RefusalCase = {
  what: 'a submitter named by somebody else',
  expected: 'PresenterNotAllowed',
  show: async (scenario) => {
    const task = campaign();
    task.metadata.namespace = 'stranger';
    const manifest = await signedManifest(scenario, 'not-mine', task, 'stranger');
    const forged = manifest.replaceAll(
      scenario.group.addressOf('submitter-stranger'),
      scenario.group.addressOf('submitter-roastery'),
    );
    await applySigned(scenario, 'stranger', forged);
    const { status } = await followToEnd(scenario, 'not-mine', TIMEOUT_MS, undefined, 'stranger');
    return { lines: statusLines(status), asExpected: status?.reason === 'PresenterNotAllowed' };
  },
};

/** The manifest is signed, then altered, and applied with plain kubectl. */
const alteredAfterSigning: RefusalCase = {
  what: 'a signature that does not fit: altered after signing',
  expected: 'SignatureInvalid',
  show: async (scenario) => {
    const name = 'altered';
    const manifest = await signedManifest(scenario, name, campaign());
    const altered = manifest.replace(/epsilon: ["']?0\.5["']?/, 'epsilon: "0.25"');
    await applySigned(scenario, 'roastery', altered);
    const { status } = await followToEnd(scenario, name, TIMEOUT_MS);
    return { lines: statusLines(status), asExpected: status?.reason === 'SignatureInvalid' };
  },
};

export const refusals: readonly RefusalCase[] = [
  namedByAnother,
  alteredAfterSigning,
  rejected({
    what: 'a predicate finer than its granularity',
    reason: 'GranularityExceeded',
    taskName: 'one-day',
    change: (spec) => {
      spec.query.where = [{ attribute: 'purchase_day', from: '2017-12-24', until: '2017-12-25' }];
    },
  }),
  rejected({
    what: 'a usage that no Vault offers',
    reason: 'UsageNotOffered',
    taskName: 'for-personal',
    change: (spec) => {
      spec.usage = 'personal';
    },
  }),
  rejected({
    what: 'an actor whom the Vaults do not permit',
    reason: 'ActorNotPermitted',
    taskName: 'stranger-asks',
    submitter: 'stranger',
  }),
  rejected({
    what: 'a fee above maxFee',
    reason: 'FeeAboveMaximum',
    taskName: 'too-cheap',
    change: (spec) => {
      spec.maxFee = '1';
    },
  }),
  rejected({
    what: 'an escrow too small',
    reason: 'EscrowInsufficient',
    taskName: 'too-expensive',
    change: (spec) => {
      spec.maxFee = '100000';
    },
  }),
];
