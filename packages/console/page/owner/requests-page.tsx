/**
 * The screen on which owners approve and decline statements
 * (docs/design/governance.md, "Rules and approved statements").
 */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { RequestCard } from '../../src/owner/api.ts';
import { inUtc } from '../../src/owner/utc.ts';
import { Card, FactList, Heading, LoadedView } from '../parts.tsx';
import { callApi, type Loaded } from '../server.ts';
import { ProblemNotice } from '../trouble.tsx';
import { ApproveButton } from './approve-button.tsx';
import { Badge } from './badge.tsx';
import { useVaultDraft } from './drafts.ts';
import { EndingNotice } from './ending-notice.tsx';
import { StudyReview } from './study-review.tsx';
import { useSend, type Ending } from './use-send.ts';

interface DecisionProps {
  readonly request: RequestCard;
  readonly onDecided: (ending: Ending) => void;
}

const Statement = ({
  request: { statement, problem, plan, facts, isStudy },
}: Pick<DecisionProps, 'request'>): ComponentChildren => (
  <>
    {statement !== undefined && <pre class="statement">{statement}</pre>}
    {problem !== undefined && <p class="trouble">The submitter's text is not shown, because {problem}.</p>}
    <details open={statement === undefined && !isStudy}>
      <summary>The plan that would run</summary>
      <pre>{plan.join('\n')}</pre>
    </details>
    <FactList rows={facts} />
  </>
);

interface ReasonFormProps {
  readonly reason: string;
  readonly setReason: (reason: string) => void;
  readonly close: () => void;
  readonly verb: string;
  readonly isSent: boolean;
  readonly decline: (event: Event) => void;
}
const ReasonForm = ({ reason, setReason, close, verb, isSent, decline }: ReasonFormProps): ComponentChildren => {
  const focusWhileEmpty = (input: HTMLInputElement | null): void => {
    if (reason === '') input?.focus();
  };
  return (
    <form class="stack close" onSubmit={decline}>
      <label class="field">
        Reason, which the submitter, the masters and other Vaults can read
        <input
          type="text"
          required
          maxLength={300}
          value={reason}
          ref={focusWhileEmpty}
          onInput={(event) => setReason(event.currentTarget.value)}
        />
      </label>
      <div class="row">
        <button class="primary" aria-disabled={isSent}>
          {verb}
        </button>
        <button type="button" onClick={close}>
          Cancel
        </button>
      </div>
    </form>
  );
};

interface Draft {
  /** The approval also covers statements that have other constants for these columns. */
  readonly openColumns: readonly string[];
  readonly reason: string;
  readonly isDeclining: boolean;
}
const NO_DRAFT: Draft = { openColumns: [], reason: '', isDeclining: false };

/** The buttons that approve a request, decline it, or withdraw its approval. */
const Decision = ({ request, onDecided }: DecisionProps): ComponentChildren => {
  const { review, number, state, parameters, canApprove } = request;
  const [draft, setDraft] = useVaultDraft(`request ${number}`, NO_DRAFT);
  const edit = (change: Partial<Draft>): void => setDraft({ ...draft, ...change });
  const onEnded = (ending: Ending): void => {
    if ('value' in ending) setDraft(NO_DRAFT);
    onDecided(ending);
  };
  const { send, isSent, problem } = useSend(onEnded);
  const decline = (event: Event) => {
    event.preventDefault();
    void send(
      () => callApi('owner/decline', { review, reason: draft.reason }),
      (sentences) => sentences,
    );
  };
  const openColumns = parameters.filter((column) => draft.openColumns.includes(column));
  const toggle = (column: string) =>
    edit({ openColumns: parameters.filter((one) => openColumns.includes(one) !== (one === column)) });
  const canDecline = state === 'waiting' || state === 'approved';
  const verb = state === 'approved' ? 'Withdraw' : 'Decline';
  const declineButton = canDecline && <button onClick={() => edit({ isDeclining: true })}>{verb}…</button>;
  if (canDecline && draft.isDeclining)
    return (
      <div class="stack close decision">
        <ProblemNotice problem={problem} />
        <ReasonForm
          reason={draft.reason}
          setReason={(reason) => edit({ reason })}
          close={() => edit({ isDeclining: false })}
          verb={verb}
          isSent={isSent}
          decline={decline}
        />
      </div>
    );
  return (
    <div class="stack close decision">
      {parameters.map((column) => (
        <label class="row">
          <input type="checkbox" checked={openColumns.includes(column)} onChange={() => toggle(column)} />
          <span>
            Also with other values for <code>{column}</code>
          </span>
        </label>
      ))}
      {canApprove ? (
        <ApproveButton
          label={state === 'declined' ? 'Approve…' : 'Approve'}
          review={review}
          parameters={openColumns}
          done={`Request ${number} is approved.`}
          onEnded={onEnded}
        >
          {declineButton}
          <p class="quiet">An approved statement can be asked as often as the budget allows.</p>
        </ApproveButton>
      ) : (
        <div class="row">
          {declineButton || <p class="quiet">To approve it again, give its entry in the manifest a new name.</p>}
        </div>
      )}
    </div>
  );
};

const Decided = ({ request, onDecided }: DecisionProps): ComponentChildren => (
  <li>
    <details class="entry">
      <summary>
        <span class="quiet">{inUtc(request.time)}</span>
        <b>{request.submitter}</b>
        <code>{request.statement ?? request.plan[0]}</code>
        <span class="quiet amount">Request {request.number}</span>
        <Badge state={request.state} />
      </summary>
      <div class="stack">
        <Statement request={request} />
        <Decision key={request.review} request={request} onDecided={onDecided} />
      </div>
    </details>
  </li>
);

interface RequestListProps extends Pick<DecisionProps, 'onDecided'> {
  readonly cards: readonly RequestCard[];
}
const RequestList = ({ cards, onDecided }: RequestListProps): ComponentChildren => {
  // A new request comes last, so that no button moves under the pointer.
  const waiting = cards.filter(({ state }) => state === 'waiting').toReversed();
  const decided = cards.filter(({ state }) => state !== 'waiting');
  return (
    <>
      {waiting.length === 0 && <p class="card empty">No request waits.</p>}
      {waiting.map((request) => (
        <Card
          key={request.number}
          title={`Request ${request.number} of ${request.submitter}`}
          beside={<p class="quiet">Waits until {inUtc(request.time)}</p>}
        >
          <Statement request={request} />
          <Decision key={request.review} request={request} onDecided={onDecided} />
        </Card>
      ))}
      {decided.length > 0 && (
        <>
          <h2>Decided</h2>
          <ul class="entries">
            {decided.map((request) => (
              <Decided key={`${request.number} ${request.state}`} request={request} onDecided={onDecided} />
            ))}
          </ul>
        </>
      )}
    </>
  );
};

interface RequestsPageProps {
  readonly requests: Loaded<readonly RequestCard[]>;
  readonly reload: () => void;
}
export const RequestsPage = ({ requests, reload }: RequestsPageProps): ComponentChildren => {
  const [ending, setEnding] = useState<Ending>();
  const onDecided = (ended: Ending): void => {
    setEnding(ended);
    reload();
  };
  return (
    <>
      <Heading title="Requests">A new statement of a submitter whose rule asks for approval waits here.</Heading>
      <EndingNotice ending={ending} />
      <LoadedView loaded={requests} doing="Asking the Vault">
        {(cards) => <RequestList cards={cards} onDecided={onDecided} />}
      </LoadedView>
      <StudyReview onDecided={onDecided} />
    </>
  );
};
