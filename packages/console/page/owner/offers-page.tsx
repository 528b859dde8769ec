/** The screen on which owners show an offer to an audience, or withdraw it. */
import { useState } from 'preact/hooks';
import type { AudienceCard } from '../../src/owner/api.ts';
import { Card, FactList, Heading, LoadedView } from '../parts.tsx';
import { callApi, useApi } from '../server.ts';
import { ProblemNotice } from '../trouble.tsx';
import { useSend } from './use-send.ts';

const dayOf = (time: string): string => time.slice(0, 10);
const inUtc = (time: string): string => `${dayOf(time)} ${time.slice(11, 16)} UTC`;

interface AudienceProps {
  readonly audience: AudienceCard;
  readonly onChanged: () => void;
}

const Audience = ({ audience: { task, name, submitter, expires, offer }, onChanged }: AudienceProps) => {
  const [draft, setDraft] = useState({ text: '', code: '', until: '' });
  const { send, isSent, problem } = useSend(onChanged);
  const show = (event: Event) => {
    event.preventDefault();
    void send(() => callApi('owner/offer', { task, ...draft, until: draft.until || undefined }));
  };
  const field = (key: keyof typeof draft) => ({
    value: draft[key],
    onInput: ({ currentTarget: { value } }: { currentTarget: HTMLInputElement }) =>
      setDraft((old) => ({ ...old, [key]: value })),
  });
  return (
    <Card
      title={name}
      beside={
        <p class="quiet">
          Chosen by {submitter}, kept until {inUtc(expires)}
        </p>
      }
    >
      <ProblemNotice problem={problem} />
      {offer ? (
        <>
          <FactList
            rows={[
              ['offer', offer.text],
              ['code', offer.code],
              ['shown until', inUtc(offer.expires)],
            ]}
          />
          <div class="row">
            <button aria-disabled={isSent} onClick={() => void send(() => callApi('owner/withdraw-offer', { task }))}>
              Withdraw
            </button>
          </div>
        </>
      ) : (
        <form class="stack close" onSubmit={show}>
          <label class="field">
            Text
            <input type="text" required maxLength={500} {...field('text')} />
          </label>
          <label class="field">
            Code, the same for everybody
            <input type="text" required maxLength={64} {...field('code')} />
          </label>
          <label class="field">
            Last day, if the offer ends before the audience
            <input type="date" max={dayOf(expires)} {...field('until')} />
          </label>
          <div class="row">
            <button class="primary" aria-disabled={isSent}>
              Show the offer
            </button>
          </div>
        </form>
      )}
    </Card>
  );
};

export const OffersPage = () => {
  const [changes, setChanges] = useState(0);
  const audiences = useApi('owner/audiences', undefined, { everyMs: 30_000, version: changes });
  return (
    <>
      <Heading title="Offers">
        An audience's members find its offer on their page, while they consent to marketing. No name leaves the Vault.
      </Heading>
      <LoadedView loaded={audiences} doing="Asking the Vault">
        {(cards) => (
          <>
            {cards.length === 0 && (
              <p class="card empty">The Vault keeps no audience. One appears here when a submitter has selected it.</p>
            )}
            {cards.map((audience) => (
              <Audience key={JSON.stringify(audience)} audience={audience} onChanged={() => setChanges((n) => n + 1)} />
            ))}
          </>
        )}
      </LoadedView>
    </>
  );
};
