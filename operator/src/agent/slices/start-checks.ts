/**
 * Asks each warm pod of a Vault for a start report, or notes why the pod does not start. It runs
 * only on hardware. The result is advice for the Vault's status: no Task waits for it, and a pod
 * takes tasks whatever it says.
 */
import { randomBytes } from 'node:crypto';
import { StartReport, type Attestation } from '@scs/protocol/attestation';
import { errorCode } from '@scs/runtime';
import { rfc3339 } from '../../kube/conditions.ts';
import type { Pod } from '../../kube/objects.ts';
import { awaitsSandbox, diagnoseGuest, type PodEvent } from '../guest-diagnosis.ts';
import { isReady } from '../pod-diagnosis.ts';
import {
  checking,
  judgeStartReport,
  onNode,
  overallVerdict,
  withoutAttestation,
  type MastersRules,
  type Verdict,
} from './start-verdict.ts';

export interface StartCheckContext {
  /** Returns the JSON of the pod's StartReport. */
  readonly attest: (pod: Pod, nonce: string) => Promise<string>;
  readonly eventsOf: (pod: Pod) => Promise<readonly PodEvent[]>;
  /** Returns undefined if no master answers. */
  readonly rules: (signal: AbortSignal) => Promise<MastersRules | undefined>;
  readonly now: () => number;
  /** Lets the agent fetch a machine's collateral before its first Task. */
  readonly onAttestation?: (attestation: Attestation) => void;
  /** Called when the Vault's verdict may have changed. */
  readonly onNews: (vault: string) => void;
}

/** A refused pod attests again after this time, so that a repair shows. */
const RETRY_MS = 30_000;
/** An accepted pod attests again after this time, because it can lose its collateral or its device. */
const CONFIRM_MS = 10 * 60_000;
/** A living pod has missed three reports by then, and its last verdict no longer counts. */
const OVERDUE_MS = 3.5 * CONFIRM_MS;
/** Firmware and collateral change, so a Vault without Tasks gets a new pod after this time. */
const FRESH_FOR_MS = 24 * 3_600_000;
/** If no new pod has come by then, the old verdict says nothing. */
const VALID_FOR_MS = FRESH_FOR_MS + 3_600_000;

const UNJUDGED = checking('The pod has attested, and the policy in force is not known yet.');

interface Outcome {
  readonly node: string | undefined;
  readonly at: number;
  readonly attested?: { readonly report: StartReport; readonly nonce: string };
  /** A report is judged again whenever the status is, because a vote may have changed the policy. */
  verdict: Verdict;
  /** The time of the report behind `verdict`. It is older than `at` while no master gives the policy. */
  evidenceAt: number;
  /** When the pod was last seen to exist. */
  seenAt: number;
}

const currentVerdict = ({ at, attested, verdict, evidenceAt, seenAt }: Outcome): Verdict => {
  if (!attested || seenAt - evidenceAt < OVERDUE_MS) return verdict;
  const message =
    seenAt - at < OVERDUE_MS
      ? 'The pod attests, but no master gives the policy to judge its reports by.'
      : `The pod has given no report since ${rfc3339(at)}.`;
  return { status: 'Unknown', reason: 'StartReportOverdue', message };
};

const isSettled = (outcome: Outcome): boolean => currentVerdict(outcome).status === 'True';

export class StartChecks {
  readonly #context: StartCheckContext;
  /** Each Vault's outcomes by pod. That of a pod that is gone stays until another pod has one. */
  readonly #outcomes = new Map<string, Map<string, Outcome>>();
  /** The template of the pods that gave each Vault's outcomes. */
  readonly #templates = new Map<string, string | undefined>();
  /** The pods with a call under way. */
  readonly #busy = new Set<string>();

  constructor(context: StartCheckContext) {
    this.#context = context;
  }

  /** Whether the Vault lacks a recent accepted report, and so needs a pod even without Tasks. */
  needsPod(vault: string): boolean {
    const outcomes = [...this.#outcomesOf(vault).values()];
    return !outcomes.some((outcome) => isSettled(outcome) && this.#context.now() - outcome.at < FRESH_FOR_MS);
  }

  /**
   * Looks at the Vault's current warm pods, and calls them in the background. Returns whether one
   * of them needs another look soon.
   */
  observe(vault: string, template: string | undefined, pods: readonly Pod[]): boolean {
    // Other images, initdata or memory give another report.
    if (this.#templates.get(vault) !== template && this.#outcomes.delete(vault)) this.#context.onNews(vault);
    this.#templates.set(vault, template);
    const outcomes = this.#outcomesOf(vault);
    const living = pods.filter(({ metadata }) => !metadata.deletionTimestamp);
    const names = new Set(living.map(({ metadata }) => metadata.name));
    const gone = [...outcomes.keys()].filter((name) => !names.has(name));
    if (gone.length > 0 && gone.length < outcomes.size) {
      for (const name of gone) outcomes.delete(name);
      this.#context.onNews(vault);
    }
    for (const [name, outcome] of outcomes) if (names.has(name)) outcome.seenAt = this.#context.now();

    const isChecking = living.some(({ metadata }) => {
      const known = outcomes.get(metadata.name);
      return !known || !isSettled(known);
    });
    for (const pod of living) this.#look(vault, pod);
    return isChecking;
  }

  /** `measurements` is the Vault's own list. */
  async verdictOf(vault: string, measurements: readonly string[], signal: AbortSignal): Promise<Verdict> {
    const hasReport = [...this.#outcomesOf(vault).values()].some(({ attested }) => attested);
    const rules = hasReport ? await this.#context.rules(signal) : undefined;
    const now = this.#context.now();
    const outcomes = [...this.#outcomesOf(vault).values()].filter(({ at }) => now - at < VALID_FOR_MS);
    for (const outcome of outcomes) {
      const { attested } = outcome;
      if (!rules || !attested) continue;
      outcome.verdict = judgeStartReport(attested.report, attested.nonce, { ...rules, measurements }, now);
      outcome.evidenceAt = outcome.at;
    }
    return overallVerdict(outcomes.map((outcome) => onNode(outcome.node, currentVerdict(outcome))));
  }

  forget(vault: string): void {
    this.#outcomes.delete(vault);
    this.#templates.delete(vault);
  }

  #look(vault: string, pod: Pod): void {
    const { now, eventsOf } = this.#context;
    const known = this.#outcomesOf(vault).get(pod.metadata.name);
    if (isReady(pod)) {
      const isDue = !known?.attested || now() - known.at >= (isSettled(known) ? CONFIRM_MS : RETRY_MS);
      if (isDue) this.#inBackground(pod, () => this.#attest(vault, pod));
      return;
    }
    // A pod that has attested did start. If it ends later, its Tasks say why.
    if (known?.attested) return;
    const diagnose = (events: readonly PodEvent[]): void => {
      const diagnosis = diagnoseGuest(pod, events, now());
      if (diagnosis) this.#record(vault, pod, { status: 'False', ...diagnosis });
    };
    if (awaitsSandbox(pod)) this.#inBackground(pod, () => eventsOf(pod).then(diagnose, () => diagnose([])));
    else diagnose([]);
  }

  async #attest(vault: string, pod: Pod): Promise<void> {
    const nonce = randomBytes(32).toString('hex');
    const known = this.#outcomesOf(vault).get(pod.metadata.name);
    const template = this.#templates.get(vault);
    try {
      const report = StartReport.parse(JSON.parse(await this.#context.attest(pod, nonce)));
      if (template !== this.#templates.get(vault)) return;
      const attested = { report, nonce };
      if (!report.attestation) return this.#record(vault, pod, withoutAttestation(report), attested);
      this.#context.onAttestation?.(report.attestation);
      // The last verdict stands until the next, so that the condition does not flicker.
      if (known?.attested) this.#record(vault, pod, known.verdict, attested, known.evidenceAt);
      else this.#record(vault, pod, UNJUDGED, attested);
    } catch (error) {
      const silent = checking(`The pod is ready, and has given its agent no report (${errorCode(error)}).`);
      if (!known?.attested) this.#record(vault, pod, silent);
    }
  }

  #inBackground({ metadata: { name } }: Pod, work: () => Promise<void>): void {
    if (this.#busy.has(name)) return;
    this.#busy.add(name);
    void work().finally(() => this.#busy.delete(name));
  }

  #record(vault: string, pod: Pod, verdict: Verdict, attested?: Outcome['attested'], evidenceAt?: number): void {
    const outcomes = this.#outcomesOf(vault);
    const before = outcomes.get(pod.metadata.name);
    const at = this.#context.now();
    const times = { at, seenAt: at, evidenceAt: evidenceAt ?? at };
    outcomes.set(pod.metadata.name, { node: pod.spec?.nodeName, ...times, verdict, ...(attested && { attested }) });
    if (attested || before?.verdict.message !== verdict.message) this.#context.onNews(vault);
  }

  #outcomesOf(vault: string): Map<string, Outcome> {
    const outcomes = this.#outcomes.get(vault) ?? new Map<string, Outcome>();
    this.#outcomes.set(vault, outcomes);
    return outcomes;
  }
}
