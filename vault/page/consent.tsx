/**
 * The switches with which a person grants or revokes consent for each usage, such as marketing.
 * Each switch shows the Vault's notice for its usage. A grant carries the notice's digest, which
 * tells the Vault what text the person agreed to.
 */
import { Actions, Button, Card, Hint } from './parts.tsx';
import { act } from './status.tsx';
import { consent as texts } from './texts.ts';
import type { Visit } from './visit.ts';

export const hasGranted = ({ consents }: Visit, usage: string): boolean =>
  consents.consents.some((consent) => consent.usage === usage && consent.state === 'granted');
const noticeOf = ({ words }: Visit, usage: string) => words.notices.find((notice) => notice.usage === usage);

const decide = async (visit: Visit, usage: string, isGranted: boolean): Promise<void> => {
  const change = isGranted ? { state: 'granted', notice: noticeOf(visit, usage)?.digest } : { state: 'revoked' };
  await visit.session.ask('PUT', `/v1/consents/${usage}`, change);
  await visit.reload();
};

const Choice = ({ visit, usage }: { visit: Visit; usage: string }) => {
  const isGranted = hasGranted(visit, usage);
  const { consents, history } = visit.consents;
  const reason = consents.find((consent) => consent.usage === usage)?.reason;
  // A grant has a `basis` if the company recorded it on a stated ground, in place of the person.
  const basis = reason === 'basis' && history.findLast((entry) => entry.usage === usage)?.basis;
  const notice = noticeOf(visit, usage);
  // A usage can lose its notice, as `matching` does when the Vault turns that feature off. The
  // switch then stays only while there is a grant to revoke.
  if (!notice && !isGranted) return null;
  const id = `consent-${usage}`;
  const toggle = (event: Event) => {
    // The switch moves only once the Vault has stored the change.
    event.preventDefault();
    void act(() => decide(visit, usage, !isGranted).then(() => texts.changed(usage, !isGranted)));
  };
  return (
    <li class="choice">
      <label for={id}>{texts.usage(usage)}</label>
      <input
        id={id}
        type="checkbox"
        role="switch"
        checked={isGranted}
        aria-describedby={`${id}-notice`}
        onClick={toggle}
      />
      <small id={`${id}-notice`}>
        {notice?.text} {basis && texts.ground(basis)} {reason === 'objected' && texts.objected}
      </small>
    </li>
  );
};

export const Choices = ({ visit, except }: { visit: Visit; except?: string }) => (
  <ul class="rows">
    {visit.consents.consents.map(({ usage }) => usage !== except && <Choice key={usage} visit={visit} usage={usage} />)}
  </ul>
);

/** Asks for consent to the usage `personal`, without which a person can't add receipts. */
export const FirstConsent = ({ visit }: { visit: Visit }) => (
  <Card title={texts.firstTitle}>
    <p>{noticeOf(visit, 'personal')?.text}</p>
    <h3>{visit.session.hasRewards ? texts.optionalEarns : texts.optional}</h3>
    <Choices visit={visit} except="personal" />
    <Actions>
      <Button kind="primary" does={() => decide(visit, 'personal', true)}>
        {texts.agree}
      </Button>
    </Actions>
    <Hint>{texts.changeLater}</Hint>
  </Card>
);
