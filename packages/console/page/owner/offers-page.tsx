/** The screen on which owners show an offer to an audience, or withdraw it. */
import { useState } from 'preact/hooks';
import type { AudienceCard, ShownOffer } from '../../src/owner/api.ts';
import { inUtc } from '../../src/owner/utc.ts';
import { capitalizeFirst } from '../format.ts';
import { Card, FactList, Heading, LoadedView } from '../parts.tsx';
import { callApi, useApi } from '../server.ts';
import { ProblemNotice } from '../trouble.tsx';
import { useVaultDraft } from './drafts.ts';
import { EndingNotice } from './ending-notice.tsx';
import { useSend, type Ending } from './use-send.ts';

const NO_DRAFT = { text: '', code: '', until: '' };

interface AudienceProps {
  readonly audience: AudienceCard;
  readonly onChanged: (ending: Ending) => void;
}

const Audience = ({ audience: { task, name, submitter, expires, offer, obstacle }, onChanged }: AudienceProps) => {
  const [draft, setDraft] = useVaultDraft(`offer ${task}`, NO_DRAFT);
  const { send, isSent, problem } = useSend(onChanged);
  const show = (event: Event) => {
    event.preventDefault();
    void send(
      () => callApi('owner/offer', { task, ...draft, until: draft.until || undefined }),
      () => {
        setDraft(NO_DRAFT);
        return ['The offer is shown.'];
      },
    );
  };
  const withdraw = (seen: ShownOffer) =>
    void send(
      () => callApi('owner/withdraw-offer', { task, seen }),
      () => {
        // Withdrawing is the way to correct an offer, so its words return to the form.
        setDraft((typed) => (typed.text || typed.code ? typed : { ...typed, text: seen.text, code: seen.code }));
        return ['The offer is withdrawn.'];
      },
    );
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
      {obstacle && <p class="trouble">{capitalizeFirst(obstacle)}.</p>}
      {offer && (
        <>
          <FactList
            rows={[
              ['offer', offer.text],
              ['code', offer.code],
              ['shown until', inUtc(offer.expires)],
            ]}
          />
          <div class="row">
            <button aria-disabled={isSent} onClick={() => withdraw(offer)}>
              Withdraw
            </button>
            {draft.text && <p class="quiet">Your own text is kept, and returns if you withdraw this offer.</p>}
          </div>
        </>
      )}
      {!offer && !obstacle && (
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
            Last day (UTC), if the offer ends before the audience
            <input type="date" max={expires.slice(0, 10)} {...field('until')} />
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
  const [ending, setEnding] = useState<Ending>();
  const onChanged = (ended: Ending): void => {
    setEnding(ended);
    setChanges((n) => n + 1);
  };
  const audiences = useApi('owner/audiences', undefined, { everyMs: 30_000, version: changes });
  return (
    <>
      <Heading title="Offers">
        An audience's members find its offer on their page, while they consent to marketing. No name leaves the Vault.
      </Heading>
      <EndingNotice ending={ending} />
      <LoadedView loaded={audiences} doing="Asking the Vault">
        {(cards) => (
          <>
            {cards.length === 0 && (
              <p class="card empty">The Vault keeps no audience. One appears here when a submitter has selected it.</p>
            )}
            {cards.map((audience) => (
              <Audience key={JSON.stringify(audience)} audience={audience} onChanged={onChanged} />
            ))}
          </>
        )}
      </LoadedView>
    </>
  );
};
