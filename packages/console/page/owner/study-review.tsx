/** The card in which an owner opens a study's file, reads or prints its page, and approves it. */
import { useEffect, useState } from 'preact/hooks';
import type { ApiReply } from '../../src/api.ts';
import type { StudyPage } from '../../src/owner/api.ts';
import { Card, FactList } from '../parts.tsx';
import { callApi, useApi } from '../server.ts';
import { ProblemNotice } from '../trouble.tsx';
import { useSend } from './use-send.ts';

const Page = ({ page, onApproved }: { readonly page: StudyPage; readonly onApproved: () => void }) => {
  const { send, isSent, problem } = useSend(onApproved);
  const approve = () => send(() => callApi('owner/approve-study', { review: page.review }));
  return (
    <div class="study-page">
      <Card title={page.heading}>
        <FactList rows={page.facts} />
        <ProblemNotice problem={problem} />
        <div class="row">
          <button class="primary" aria-disabled={isSent} onClick={() => void approve()}>
            Approve the study
          </button>
          <button onClick={() => window.print()}>Print</button>
        </div>
      </Card>
    </div>
  );
};

export const StudyReview = ({ onDecided }: { readonly onDecided: () => void }) => {
  const submitters = useApi('owner/submitters');
  const [submitter, setSubmitter] = useState('');
  const [file, setFile] = useState<{ readonly name: string; readonly text: string }>();
  const [reply, setReply] = useState<ApiReply<StudyPage>>();
  const isChosen = file !== undefined && submitter !== '';
  useEffect(() => {
    let isCurrent = true;
    setReply(undefined);
    if (isChosen) void callApi('owner/review-study', { ...file, submitter }).then((got) => isCurrent && setReply(got));
    return () => void (isCurrent = false);
  }, [file, submitter, isChosen]);
  const open = async (chosen: File | undefined) => setFile(chosen && { name: chosen.name, text: await chosen.text() });
  const onApproved = () => {
    setSubmitter('');
    onDecided();
  };
  return (
    <>
      <Card title="Review a study">
        <div class="row">
          <label class="field">
            The study's file
            <input type="file" accept=".yaml,.yml" onChange={(event) => void open(event.currentTarget.files?.[0])} />
          </label>
          <label class="field">
            Who may run it
            <select value={submitter} onChange={(event) => setSubmitter(event.currentTarget.value)}>
              <option value="">Choose…</option>
              {submitters.value?.map(({ name, address }) => (
                <option value={address}>{name}</option>
              ))}
            </select>
          </label>
        </div>
        {isChosen && !reply && (
          <p role="status" class="quiet">
            Planning its steps on this machine…
          </p>
        )}
        {reply && 'problem' in reply && <ProblemNotice problem={reply.problem} />}
      </Card>
      {reply && 'value' in reply && <Page key={reply.value.review} page={reply.value} onApproved={onApproved} />}
    </>
  );
};
