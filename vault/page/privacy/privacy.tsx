/** A person's rights (rule C4). Revoking and erasing work even if her records fail to load. */
import type { Reply } from '../api.ts';
import { Choices } from '../consent.tsx';
import { timeText } from '../format.ts';
import { useLoaded } from '../loading.tsx';
import { Card, Details, Hint, Rows } from '../parts.tsx';
import { common, consent, uses as texts } from '../texts.ts';
import type { Visit } from '../visit.ts';
import { Erase } from './erase.tsx';
import { Held } from './held.tsx';
import { SignInKeys } from './sign-in-keys.tsx';
import { Budgets, Uses } from './uses.tsx';

const paragraphs = (sentences: readonly string[]) => sentences.map((sentence) => <Hint>{sentence}</Hint>);
const ruleRow = ({ heading, sentences }: Reply<'words'>['policy'][number]) => (
  <Details line={heading}>{paragraphs(sentences)}</Details>
);
const decisionRow = ({ usage, state, time, notice, basis }: Reply<'consents'>['history'][number]) => (
  <>
    {consent.changed(usage, state === 'granted')} {timeText(time)}
    <Hint>{basis ? consent.ground(basis) : notice}</Hint>
  </>
);

const Records = ({ visit }: { visit: Visit }) => {
  const { session, words, consents } = visit;
  const { company, service } = session;
  const { value, reload, placeholder } = useLoaded(() =>
    Promise.all([session.get('held'), session.get('uses'), session.get('keys')]),
  );
  if (!value) return placeholder;
  const [held, uses, { keys }] = value;
  const accessRow = ({ time, what, by }: (typeof uses.accesses)[number]) =>
    `${texts.actor(by, company)} ${texts.access(what)}, ${timeText(time)}`;
  return (
    <>
      <Held visit={visit} held={held} />
      <Uses {...uses} />
      <section>
        <Details
          line={
            <>
              <strong>{common.details}</strong>
              <small>{texts.detailsAbout}</small>
            </>
          }
        >
          <Hint>{texts.keptIn(company, service.vault)}</Hint>
          <Budgets {...uses} />
          {paragraphs(words.limit)}
          <h3>{texts.rules}</h3>
          <Rows label={texts.rules} items={words.policy} row={ruleRow} />
          <h3>{texts.accesses}</h3>
          <Rows label={texts.accesses} items={uses.accesses.toReversed()} row={accessRow} />
          <h3>{consent.history}</h3>
          <Rows label={consent.history} items={consents.history.toReversed()} row={decisionRow} />
          {service.subjectKeys && <SignInKeys session={session} keys={keys} reload={reload} />}
        </Details>
      </section>
    </>
  );
};

export const Privacy = ({ visit }: { visit: Visit }) => (
  <>
    <Card title={consent.title}>
      <Hint>{consent.about}</Hint>
      <Choices visit={visit} />
    </Card>
    <Records visit={visit} />
    <Erase session={visit.session} />
  </>
);
