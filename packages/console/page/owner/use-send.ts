import { useState } from 'preact/hooks';
import type { ApiProblem, ApiReply } from '../../src/api.ts';

/** The sentences about a decision that took effect, or the problem of one that came too late. */
export type Ending = ApiReply<readonly string[]>;

/**
 * Sends an owner's decision once. After a failure, it keeps the problem and allows another try. A stale decision ends
 * like one that took effect, because the page must load the change and may then no longer have this form.
 */
export const useSend = (onEnded: (ending: Ending) => void) => {
  const [isSent, setSent] = useState(false);
  const [problem, setProblem] = useState<ApiProblem>();
  /** `told` returns the sentences for the owner, or undefined if the decision is not made yet. */
  const send = async <T>(call: () => Promise<ApiReply<T>>, told: (value: T) => readonly string[] | undefined) => {
    if (isSent) return;
    setSent(true);
    const reply = await call();
    const failure = 'problem' in reply ? reply.problem : undefined;
    const sentences = 'value' in reply && told(reply.value);
    setProblem(failure?.code === 'DecisionStale' ? undefined : failure);
    if (sentences) return onEnded({ value: sentences });
    setSent(false);
    if (failure?.code === 'DecisionStale') onEnded({ problem: failure });
  };
  return { send, isSent, problem };
};
