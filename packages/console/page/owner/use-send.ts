import { useState } from 'preact/hooks';
import type { ApiProblem, ApiReply } from '../../src/api.ts';

/** Sends an owner's decision once. After a failure, it keeps the problem and allows another try. */
export const useSend = (onDone: () => void) => {
  const [isSent, setSent] = useState(false);
  const [problem, setProblem] = useState<ApiProblem>();
  const send = async (call: () => Promise<ApiReply<unknown>>) => {
    if (isSent) return;
    setSent(true);
    const reply = await call();
    if ('value' in reply) return onDone();
    setProblem(reply.problem);
    setSent(false);
  };
  return { send, isSent, problem };
};
