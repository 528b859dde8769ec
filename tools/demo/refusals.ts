/**
 * Rejected requests, each with its reason and advice. The tour shows them, and e2e asserts
 * them.
 */
import type { Task } from '@scs/protocol/resources';
import { kubectlOf } from '../cluster/kubectl.ts';
import { campaign, followToEnd, signedManifest, submit, type DemoScenario, type TaskManifest } from './scenario.ts';

export interface RefusalCase {
  readonly what: string;
  readonly expected: string;
  readonly show: (
    scenario: DemoScenario,
  ) => Promise<{ readonly lines: readonly string[]; readonly asExpected: boolean }>;
}
const TIMEOUT_MS = 600_000;

/** A task that ends rejected with a stable reason; `kubectl describe` shows reason and advice. */
const rejected = (
  what: string,
  reason: string,
  name: string,
  change: (spec: TaskManifest['spec']) => void,
  as: 'roastery' | 'stranger' = 'roastery',
): RefusalCase => ({
  what,
  expected: reason,
  show: async (scenario) => {
    const manifest = campaign(change);
    manifest.metadata.namespace = as;
    const submitted = await submit(scenario, name, manifest, as);
    if (submitted.code !== 0) return { lines: [submitted.stderr.trim()], asExpected: false };
    const { status } = await followToEnd(scenario, name, TIMEOUT_MS, undefined, as);
    return {
      lines: [`${status?.state}: ${status?.reason}`, status?.message ?? ''],
      asExpected: status?.state === 'rejected' && status.reason === reason,
    };
  },
});

const namedByAnother: RefusalCase = {
  what: 'a submitter named by somebody else',
  expected: 'PresenterNotAllowed',
  show: async (scenario) => {
    const task = campaign();
    task.metadata.namespace = 'stranger';
    const manifest = await signedManifest(scenario, 'not-mine', task, 'stranger');
    const named = manifest.replaceAll(
      scenario.group.addressOf('submitter-stranger'),
      scenario.group.addressOf('submitter-roastery'),
    );
    await (await kubectlOf(scenario.as.stranger)).applyText(named);
    const { status } = await followToEnd(scenario, 'not-mine', TIMEOUT_MS, undefined, 'stranger');
    return {
      lines: [`${status?.state}: ${status?.reason}`, status?.message ?? ''],
      asExpected: status?.reason === 'PresenterNotAllowed',
    };
  },
};

/** The manifest is signed, then altered, and applied with plain kubectl. */
const alteredAfterSigning: RefusalCase = {
  what: 'a signature that does not fit: altered after signing',
  expected: 'SignatureInvalid',
  show: async (scenario) => {
    const name = 'altered';
    const manifest = await signedManifest(scenario, name, campaign());
    await (
      await kubectlOf(scenario.as.roastery)
    ).applyText(manifest.replace(/epsilon: ["']?0\.5["']?/, 'epsilon: "0.25"'));
    const { status } = await followToEnd(scenario, name, TIMEOUT_MS);
    return {
      lines: [`${status?.state}: ${status?.reason}`, status?.message ?? ''],
      asExpected: status?.reason === 'SignatureInvalid',
    };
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
    const submitted = await submit(
      scenario,
      name,
      campaign((spec) => {
        spec.query.groupBy = 'age_band';
      }),
    );
    if (submitted.code !== 0) return { lines: [submitted.stderr.trim()], asExpected: false };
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

/**
 * The roastery's share of each Vault covers four tasks of epsilon 0.5. A new epoch replenishes it,
 * so exhausting it may take more.
 */
const MAX_TRIES = 12;
const exhausted: RefusalCase = {
  what: 'the same query again and again: the budget ends',
  expected: 'BudgetExhausted',
  show: async (scenario) => {
    const ended: Task[] = [];
    while (ended.length < MAX_TRIES && !ended.some(({ status }) => status?.state === 'rejected')) {
      const names = [1, 2, 3].map((n) => `again-${ended.length + n}`);
      for (const name of names) {
        const { code, stderr } = await submit(scenario, name, campaign());
        if (code !== 0) return { lines: [stderr.trim()], asExpected: false };
      }
      ended.push(...(await Promise.all(names.map((name) => followToEnd(scenario, name, TIMEOUT_MS)))));
    }
    const refused = ended.filter(({ status }) => status?.state !== 'completed');
    return {
      lines: [
        ...ended.map((t) => `${t.metadata.name}: ${t.status?.state}${t.status?.reason ? ` (${t.status.reason})` : ''}`),
        ...refused.slice(0, 1).map((t) => t.status?.message ?? ''),
      ],
      asExpected: refused.length > 0 && refused.every(({ status }) => status?.reason === 'BudgetExhausted'),
    };
  },
};

export const refusals: readonly RefusalCase[] = [
  namedByAnother,
  alteredAfterSigning,
  rejected('a predicate finer than its granularity', 'GranularityExceeded', 'one-day', (spec) => {
    spec.query.where = [{ attribute: 'purchase_day', from: '2017-12-24', until: '2017-12-25' }];
  }),
  rejected('a usage that no Vault offers', 'UsageNotOffered', 'for-personal', (spec) => {
    spec.usage = 'personal';
  }),
  rejected('an actor whom the Vaults do not permit', 'ActorNotPermitted', 'stranger-asks', () => undefined, 'stranger'),
  rejected('a fee above maxFee', 'FeeAboveMaximum', 'too-cheap', (spec) => {
    spec.maxFee = '1';
  }),
  rejected('an escrow too small', 'EscrowInsufficient', 'too-dear', (spec) => {
    spec.maxFee = '100000';
  }),
  suppressed,
  exhausted,
];
