/** Objects to a provisional result, and follows the challenges of a task. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { ApiProblem, ChallengesView, TaskName } from '../src/api.ts';
import { sym } from './format.ts';
import { Card, statusLines } from './parts.tsx';
import { callApi, useApi } from './server.ts';
import { ProblemNotice } from './trouble.tsx';

interface Objection {
  readonly reason: string;
  /** Empty for the whole result. */
  readonly vault: string;
}

/** Preact calls a ref again only if it is another function, so this one runs once per input. */
const focusOnce = (input: HTMLInputElement | null): void => queueMicrotask(() => input?.focus());

interface ObjectionFieldsProps {
  readonly draft: Objection;
  readonly vaults: readonly string[];
  readonly setDraft: (draft: Objection) => void;
}
const ObjectionFields = ({ draft, vaults, setDraft }: ObjectionFieldsProps): ComponentChildren => (
  <>
    <label class="field">
      Why do you doubt it? All members can read this.
      <input
        type="text"
        required
        maxLength={500}
        ref={focusOnce}
        value={draft.reason}
        onInput={(event) => setDraft({ ...draft, reason: event.currentTarget.value })}
      />
    </label>
    <label class="field">
      What to review
      <select value={draft.vault} onChange={(event) => setDraft({ ...draft, vault: event.currentTarget.value })}>
        <option value="">The whole result</option>
        {vaults.map((vault) => (
          <option value={vault}>The part of {vault}</option>
        ))}
      </select>
    </label>
  </>
);

const ChallengeTimeline = ({ name, reason, steps }: ChallengesView['challenges'][number]): ComponentChildren => (
  <div class="stack close">
    <p>
      <b>{name}</b> <span class="quiet">{reason}</span>
    </p>
    <ol class="lines timeline">{statusLines(steps)}</ol>
  </div>
);

/** After these problems, the request may or may not have arrived. */
const LOST_REPLY_CODES = new Set(['ConsoleAway', 'ClusterUnreachable']);

interface ChallengeProps {
  readonly named: TaskName;
  /** Whether the result can still be challenged with this console's keys. */
  readonly isOpen: boolean;
  readonly vaults: readonly string[];
}
const newId = (): string => crypto.randomUUID().slice(0, 8);

export const Challenges = ({ named, isOpen, vaults }: ChallengeProps): ComponentChildren => {
  const [id, setId] = useState(newId);
  const [draft, setDraft] = useState<Objection>();
  const [sending, setSending] = useState(false);
  const [problem, setProblem] = useState<ApiProblem>();
  const { value: view } = useApi('challenges', named, {
    version: [id, isOpen],
    everyMs: 1500,
    until: (seen) => !isOpen && seen.challenges.every(({ closed }) => closed),
  });
  const bond = view?.bond;
  const challenges = view?.challenges ?? [];
  // The user is asked to disclose the result only after an attempt has failed for lack of it.
  const disclose = problem?.code === 'DisclosureMissing';

  const send = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (sending || !draft || bond === undefined) return;
    setSending(true);
    const reply = await callApi('challenge', { ...named, ...draft, id, disclose, maxBond: bond });
    setProblem('problem' in reply ? reply.problem : undefined);
    // The id names the Challenge. It stays after a lost reply, so that a retry bonds nothing more.
    const isReplyLost = 'problem' in reply && LOST_REPLY_CODES.has(reply.problem.code);
    if (!isReplyLost) setId(newId());
    if ('value' in reply) setDraft(undefined);
    setSending(false);
  };

  const canBegin = isOpen && bond !== undefined && !draft;
  if (!canBegin && !draft && challenges.length === 0) return null;
  const begin = <button onClick={() => setDraft({ reason: '', vault: '' })}>Challenge this result</button>;
  return (
    <Card title="Challenge" beside={canBegin && begin}>
      {canBegin && challenges.length === 0 && (
        <p class="quiet">If you doubt this result, fresh enclaves can run its parts again, against a bond.</p>
      )}
      {challenges.map((challenge) => (
        <ChallengeTimeline key={challenge.name} {...challenge} />
      ))}
      {draft && bond !== undefined && (
        <form class="stack" onSubmit={(event) => void send(event)}>
          <ObjectionFields draft={draft} vaults={vaults} setDraft={setDraft} />
          <p class="quiet">
            The bond comes out of your escrow. <b>You lose it if the work was right.</b> If it was wrong, you get the
            bond back with a share of the penalty.
          </p>
          <ProblemNotice problem={problem} />
          <div class="row">
            <button class="primary" aria-disabled={sending}>
              {disclose ? 'Let the masters read this result, and bond' : 'Bond'} at most {sym(bond)}
            </button>
            <button type="button" onClick={() => setDraft(undefined)}>
              Cancel
            </button>
          </div>
        </form>
      )}
    </Card>
  );
};
