/**
 * Rejected requests, each with its reason and advice. The tour shows them, and e2e asserts
 * them.
 */
import type { Task } from '@scs/protocol/resources';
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

const failedSubmission = (stderr: string): Observation => ({ lines: [stderr.trim()], asExpected: false });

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
    if (submitted.code !== 0) return failedSubmission(submitted.stderr);
    const { status } = await followToEnd(scenario, taskName, TIMEOUT_MS, undefined, submitter);
    return { lines: statusLines(status), asExpected: status?.state === 'rejected' && status.reason === reason };
  },
});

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
    const kubectl = await kubectlOf(scenario.as.stranger);
    await kubectl.applyText(forged);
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
    const kubectl = await kubectlOf(scenario.as.roastery);
    await kubectl.applyText(altered);
    const { status } = await followToEnd(scenario, name, TIMEOUT_MS);
    return { lines: statusLines(status), asExpected: status?.reason === 'SignatureInvalid' };
  },
};

/**
 * The youngest of six age bands has few households. The task is paid and spends budget, but its
 * small cells are suppressed.
 */
const suppressed: RefusalCase = {
  what: 'cells under the minimum cardinality: suppressed, paid, budget spent',
  expected: 'at least one suppressed cell, and a charge',
  show: async (scenario) => {
    const name = 'coffee-by-band';
    const manifest = campaign((spec) => {
      spec.query.groupBy = 'age_band';
    });
    const submitted = await submit(scenario, name, manifest);
    if (submitted.code !== 0) return failedSubmission(submitted.stderr);
    const { status } = await followToEnd(scenario, name, TIMEOUT_MS);
    const { stdout } = await scenario.group.trySymphony(
      ['result', `task/${name}`, '--keys', scenario.group.keys('submitter-roastery'), '-n', 'roastery'],
      { KUBECONFIG: scenario.as.roastery },
    );
    return {
      lines: [...stdout.trimEnd().split('\n'), `charged ${status?.fee?.charged} SYM`],
      asExpected: status?.state === 'completed' && /suppressed/.test(stdout) && status.fee?.charged !== undefined,
    };
  },
};

const outcomeLine = ({ metadata, status }: Task): string => {
  const reason = status?.reason ? ` (${status.reason})` : '';
  return `${metadata.name}: ${status?.state}${reason}`;
};

/** Lists how each task ended, and then the advice of the first one that was refused. */
const observeExhaustion = (tasks: readonly Task[]): Observation => {
  const lines = tasks.map(outcomeLine);
  const refused = tasks.filter(({ status }) => status?.state !== 'completed');
  const [firstRefused] = refused;
  if (!firstRefused) return { lines, asExpected: false };
  lines.push(firstRefused.status?.message ?? '');
  return { lines, asExpected: refused.every(({ status }) => status?.reason === 'BudgetExhausted') };
};

/**
 * The roastery's share of each Vault covers four tasks of epsilon 0.5. A new epoch replenishes it,
 * so exhausting it may take more.
 */
const MAX_TRIES = 12;

/** Submits three tasks at a time, until one is rejected. */
const exhausted: RefusalCase = {
  what: 'the same query again and again: the budget ends',
  expected: 'BudgetExhausted',
  show: async (scenario) => {
    const ended: Task[] = [];
    while (ended.length < MAX_TRIES && !ended.some(({ status }) => status?.state === 'rejected')) {
      const names = [1, 2, 3].map((n) => `again-${ended.length + n}`);
      for (const name of names) {
        const { code, stderr } = await submit(scenario, name, campaign());
        if (code !== 0) return failedSubmission(stderr);
      }
      const round = await Promise.all(names.map((name) => followToEnd(scenario, name, TIMEOUT_MS)));
      ended.push(...round);
    }
    return observeExhaustion(ended);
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
  suppressed,
  exhausted,
];
