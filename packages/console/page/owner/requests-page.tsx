/**
 * The screen on which owners approve and decline statements
 * (docs/design/governance.md, "Rules and approved statements").
 */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { RequestCard } from '../../src/owner/api.ts';
import { formatMoment } from '../format.ts';
import { Card, FactList, Heading, LoadedView } from '../parts.tsx';
import { callApi, type Loaded } from '../server.ts';
import { ProblemNotice } from '../trouble.tsx';
import { Badge } from './badge.tsx';
import { StudyReview } from './study-review.tsx';
import { useSend } from './use-send.ts';

interface DecisionProps {
  readonly request: RequestCard;
  readonly onDecided: () => void;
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
  /** Undefined closes the form. */
  readonly setReason: (reason: string | undefined) => void;
  readonly verb: string;
  readonly isSent: boolean;
  readonly decline: (event: Event) => void;
}
const ReasonForm = ({ reason, setReason, verb, isSent, decline }: ReasonFormProps): ComponentChildren => {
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
        <button type="button" onClick={() => setReason(undefined)}>
          Cancel
        </button>
      </div>
    </form>
  );
};

/** The buttons that approve or decline a waiting request, or withdraw an approved one. */
const Decision = ({ request: { number, state, parameters }, onDecided }: DecisionProps): ComponentChildren => {
  // The approval also covers statements that have other constants for these columns.
  const [openColumns, setOpenColumns] = useState<readonly string[]>([]);
  // The reason is undefined until the owner begins to decline.
  const [reason, setReason] = useState<string>();
  const { send, isSent, problem } = useSend(onDecided);
  const approve = () => void send(() => callApi('owner/approve', { number, parameters: openColumns }));
  const decline = (event: Event) => {
    event.preventDefault();
    void send(() => callApi('owner/decline', { number, reason: reason ?? '' }));
  };
  const toggle = (column: string) =>
    setOpenColumns(
      openColumns.includes(column) ? openColumns.filter((one) => one !== column) : [...openColumns, column],
    );
  const verb = state === 'approved' ? 'Withdraw' : 'Decline';
  return (
    <div class="stack close decision">
      <ProblemNotice problem={problem} />
      {reason === undefined ? (
        <>
          {parameters.map((column) => (
            <label class="row">
              <input type="checkbox" checked={openColumns.includes(column)} onChange={() => toggle(column)} />
              <span>
                Also with other values for <code>{column}</code>
              </span>
            </label>
          ))}
          <div class="row">
            {state === 'waiting' && (
              <button class="primary" aria-disabled={isSent} onClick={approve}>
                Approve
              </button>
            )}
            <button onClick={() => setReason('')}>{verb}…</button>
            {state === 'waiting' && (
              <p class="quiet">An approved statement can be asked as often as the budget allows.</p>
            )}
          </div>
        </>
      ) : (
        <ReasonForm reason={reason} setReason={setReason} verb={verb} isSent={isSent} decline={decline} />
      )}
    </div>
  );
};

const Decided = ({ request, onDecided }: DecisionProps): ComponentChildren => (
  <li>
    <details class="entry">
      <summary>
        <span class="quiet">{formatMoment(request.time)}</span>
        <b>{request.submitter}</b>
        <code>{request.statement ?? request.plan[0]}</code>
        <span class="quiet amount">Request {request.number}</span>
        <Badge state={request.state} />
      </summary>
      <div class="stack">
        <Statement request={request} />
        {request.state === 'approved' && <Decision request={request} onDecided={onDecided} />}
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
          beside={<p class="quiet">Waits until {formatMoment(request.time)}</p>}
        >
          <Statement request={request} />
          <Decision request={request} onDecided={onDecided} />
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
  readonly onDecided: () => void;
}
export const RequestsPage = ({ requests, onDecided }: RequestsPageProps): ComponentChildren => (
  <>
    <Heading title="Requests">A new statement of a submitter whose rule asks for approval waits here.</Heading>
    <LoadedView loaded={requests} doing="Asking the Vault">
      {(cards) => <RequestList cards={cards} onDecided={onDecided} />}
    </LoadedView>
    <StudyReview onDecided={onDecided} />
  </>
);
