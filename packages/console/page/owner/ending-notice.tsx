import { useEffect, useRef } from 'preact/hooks';
import { Paragraphs } from '../parts.tsx';
import { ProblemNotice } from '../trouble.tsx';
import type { Ending } from './use-send.ts';

/** Takes the focus, because the button that was pressed is gone and may have been far below. */
export const EndingNotice = ({ ending }: { readonly ending: Ending | undefined }) => {
  const notice = useRef<HTMLDivElement>(null);
  useEffect(() => notice.current?.focus(), [ending]);
  if (!ending) return null;
  return (
    <div ref={notice} tabIndex={-1} class="ending">
      {'problem' in ending ? (
        <ProblemNotice problem={ending.problem} />
      ) : (
        <div class="verdict idle" role="status">
          <strong>Your last decision</strong>
          <Paragraphs of={ending.value} />
        </div>
      )}
    </div>
  );
};
