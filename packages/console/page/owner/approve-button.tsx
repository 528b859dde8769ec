/** Approves a request or a study. If that would undo a decline, it shows the decline and asks first. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { Overturned } from '../../src/owner/api.ts';
import { Paragraphs } from '../parts.tsx';
import { callApi } from '../server.ts';
import { ProblemNotice } from '../trouble.tsx';
import { useSend, type Ending } from './use-send.ts';

interface ApproveProps {
  readonly label: string;
  readonly review: string;
  readonly parameters?: readonly string[];
  /** The sentence that confirms the approval. */
  readonly done: string;
  readonly onEnded: (ending: Ending) => void;
  /** The other controls in the button's row. */
  readonly children?: ComponentChildren;
}

export const ApproveButton = ({ label, review, parameters = [], done, onEnded, children }: ApproveProps) => {
  const [declines, setDeclines] = useState<readonly Overturned[]>([]);
  const { send, isSent, problem } = useSend(onEnded);
  const approve = (): void =>
    void send(
      () => callApi('owner/approve', { review, parameters, overturns: declines.map((one) => one.review) }),
      (unconfirmed) => {
        if (unconfirmed.length === 0) return [done];
        setDeclines(unconfirmed);
        return undefined;
      },
    );
  return (
    <>
      <ProblemNotice problem={problem} />
      {declines.length > 0 && (
        <div class="trouble" role="alert">
          <strong>This would overturn a decline</strong>
          <Paragraphs of={declines.map(({ text }) => text)} />
          <div class="row">
            <button aria-disabled={isSent} onClick={approve}>
              Overturn and approve
            </button>
            <button onClick={() => setDeclines([])}>Keep the decline</button>
          </div>
        </div>
      )}
      {declines.length === 0 && (
        <div class="row">
          <button class="primary" aria-disabled={isSent} onClick={approve}>
            {label}
          </button>
          {children}
        </div>
      )}
    </>
  );
};
