/**
 * The enclave that repeats a join whose result was challenged (rule J4). It joins the rows that the
 * slices' reviewers have computed again, and compares the result with the first joiner's
 * commitment, `record.joined`. Only that finding leaves the enclave.
 *
 * `session.subject` is the enterprise that hosts this enclave. `reviewAt` gives that enterprise's
 * running review, or undefined if none is running.
 */
import { JOIN, reviewAt, type TaskRecord } from '@scs/protocol/task';
import {
  becomeReady,
  forEachMailbox,
  reportReplay,
  runWhile,
  type EnclaveEnding,
  type EnclaveSession,
} from '../session.ts';
import { joinSet } from './joiner.ts';

const replay = async (session: EnclaveSession, record: TaskRecord): Promise<void> => {
  session.enter('collecting');
  const outcome = await joinSet(session, record);
  if (outcome?.kind !== 'joined') return;
  const finding = outcome.commitment === record.joined ? 'ReplayMatches' : 'ReplayDiffers';
  session.log.info({ finding }, 'the join was reviewed');
  // `JOIN` names the joiner's step, in the field where a slice's review names its Vault.
  await reportReplay(session, { task: session.task, vault: JOIN, finding }, (now) => !reviewAt(now, session.subject));
};

const review = async (session: EnclaveSession): Promise<void> => {
  const isReady = (record: TaskRecord) => reviewAt(record, session.subject)?.enclave?.sealKey === session.keys.sealKey;
  if ((await becomeReady(session, isReady)).decided === 'decided') await forEachMailbox(session, replay);
};

/** Runs until the review has ended or another enclave has taken it. */
export const runJoinReview = async (session: EnclaveSession): Promise<EnclaveEnding> => {
  const { subject, keys, view, signal } = session;
  const isOurs = (record: TaskRecord): boolean => {
    const running = reviewAt(record, subject);
    return running !== undefined && !running.formerEnclaves?.includes(keys.sealKey);
  };
  const hasBegun = ({ reviews = [] }: TaskRecord): boolean =>
    reviews.some(({ host, stage }) => host === subject && stage !== 'waiting');
  if (await view.until(hasBegun, signal)) await runWhile(session, isOurs, review);
  return signal.aborted ? 'Stopped' : 'TaskEnded';
};
