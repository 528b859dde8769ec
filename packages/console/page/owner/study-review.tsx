/** The card in which an owner opens a study's file, reads or prints its page, and approves it. */
import { useEffect, useState } from 'preact/hooks';
import type { ApiReply } from '../../src/api.ts';
import type { StudyPage } from '../../src/owner/api.ts';
import { Card, FactList, PrintButton } from '../parts.tsx';
import { callApi, useApi } from '../server.ts';
import { ProblemNotice } from '../trouble.tsx';
import { ApproveButton } from './approve-button.tsx';
import type { Ending } from './use-send.ts';

type OnEnded = (ending: Ending) => void;

const Page = ({ page, onEnded }: { readonly page: StudyPage; readonly onEnded: OnEnded }) => (
  <div class="study-page">
    <Card title={page.heading}>
      <FactList rows={page.facts} />
      {page.canApprove ? (
        <ApproveButton label="Approve the study" review={page.review} done="The study is approved." onEnded={onEnded}>
          <PrintButton />
        </ApproveButton>
      ) : (
        <div class="row">
          <PrintButton />
        </div>
      )}
    </Card>
  </div>
);

export const StudyReview = ({ onDecided }: { readonly onDecided: OnEnded }) => {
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
  const onEnded = (ending: Ending) => {
    if ('value' in ending) setSubmitter('');
    // After a stale approval, the file is reviewed again.
    else setFile(file && { ...file });
    onDecided(ending);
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
      {reply && 'value' in reply && <Page key={reply.value.review} page={reply.value} onEnded={onEnded} />}
    </>
  );
};
