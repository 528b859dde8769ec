/** Waits for the owners whose Vaults refused a Task for want of approval (ADR 0119). */
import type { Task } from '@scs/protocol/resources';
import { questionOf, standingOf, type Standing } from '@scs/protocol/rules';
import { sleep } from '@scs/runtime';
import type { WaitOptions } from '../api.ts';
import { ScsError } from '../errors.ts';
import { ownRulesIn, type RuledVault } from './own-rules.ts';

/** An owner who could not check a text approves its Tasks one by one. */
export const MAX_APPROVALS = 4;

const refusing = ({ status }: Task, code: string) => status?.vaults?.filter(({ reason }) => reason === code) ?? [];

/** The statement of this rejected Task lies before some Vaults' owners. */
export class ApprovalPending extends ScsError {
  readonly task: Task;
  constructor(task: Task, message: string) {
    super('ApprovalPending', message);
    this.task = task;
  }
}

/** Returns the error for a Task that owners declined or have yet to approve, if it is one. */
export const approvalError = (task: Task): ScsError | undefined => {
  if (task.status?.envelopeDigest !== undefined) return undefined;
  const said = (code: string): string =>
    refusing(task, code)
      .map(({ vault, message }) => `${vault}: ${message?.replace(/[.]$/, '')}.`)
      .join(' ');
  const declined = said('ApprovalDeclined');
  if (declined) return new ScsError('ApprovalDeclined', `${declined} task/${task.metadata.name} cost nothing.`);
  const pending = said('ApprovalPending');
  return pending ? new ApprovalPending(task, `${pending} task/${task.metadata.name} cost nothing.`) : undefined;
};

interface Waiting extends Pick<WaitOptions, 'onProgress'> {
  /** Reads the Vaults' current offers. */
  readonly vaults: () => Promise<readonly RuledVault[]>;
  readonly keys: string;
  readonly signal: AbortSignal;
  readonly now: () => Date;
  readonly pollMs?: number;
}

const POLL_MS = 2_000;
/** A new request shows in its Vault's offer within this time. */
const ARRIVAL_MS = 90_000;

const standingsOf = async ({ spec, status }: Task, { vaults, keys, now }: Waiting): Promise<Map<string, Standing>> => {
  const asked = (await vaults()).filter(({ vault }) => status?.vaults?.some((part) => part.vault === vault));
  return new Map(
    (await ownRulesIn(asked, keys)).map(({ vault, rule, statements }) => [
      vault,
      rule.statements === 'approved'
        ? standingOf(questionOf(spec, vault), statements, now().getTime())
        : { state: 'approved' },
    ]),
  );
};

/**
 * Returns once it is worth asking again: all have approved, or one has declined. It throws
 * `pending` itself where no Vault tells of its decisions, as under version 4 of the protocol.
 */
export const waitForOwners = async (pending: ApprovalPending, waiting: Waiting): Promise<void> => {
  const { task } = pending;
  const { signal, now, onProgress, pollMs = POLL_MS } = waiting;
  const start = now().getTime();
  const deadlines = new Map<string, number>();
  let shown = '';
  for (let isFirst = true; !signal.aborted; isFirst = false) {
    // Days may pass, so a cluster that is out of reach ends nothing.
    const standings = await standingsOf(task, waiting).catch((error: unknown) => {
      if (isFirst || !(error instanceof ScsError)) throw error;
      return new Map<string, Standing>();
    });
    if (isFirst && standings.size === 0) throw pending;
    for (const [vault, standing] of standings)
      if (standing.state === 'waiting') deadlines.set(vault, standing.deadline);
    const expected = new Set([
      ...refusing(task, 'ApprovalPending').map(({ vault }) => vault),
      ...deadlines.keys(),
      ...standings.keys(),
    ]);
    const awaited = [...expected].filter((vault) => standings.get(vault)?.state !== 'approved');
    if (awaited.length === 0 || [...standings.values()].some(({ state }) => state === 'declined')) return;
    const time = now().getTime();
    const overdue = awaited.find((vault) => time >= (deadlines.get(vault) ?? start + ARRIVAL_MS));
    if (overdue !== undefined && !deadlines.has(overdue)) throw pending;
    if (overdue !== undefined)
      throw new ScsError(
        'ApprovalExpired',
        `The owners of ${overdue} did not decide in time. Nothing was paid. Asking again sends a new request.`,
      );
    const why = `the owners of ${awaited.join(', ')} have yet to decide. This costs nothing, and the request stays if you stop waiting.`;
    if (why !== shown)
      onProgress?.({ task: task.metadata.name, state: 'waiting for approval', why, seconds: (time - start) / 1000 });
    shown = why;
    await sleep(pollMs, signal);
  }
  throw new ScsError('Interrupted', 'Stopped waiting. The request stays with the owners; ask again later.');
};
