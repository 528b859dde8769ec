/** An erasure first tells a person of her money, and then asks again (rule C4). */
import { useState } from 'preact/hooks';
import type { Reply } from '../api.ts';
import { Actions, Button, Card, Dialog, Form, Hint } from '../parts.tsx';
import { readMoney } from '../rewards/money.ts';
import type { Session } from '../session/session.ts';
import { erasure as texts } from '../texts.ts';
import { erasureOutcome, erasureWarnings } from './erasure-warnings.ts';

export const Erase = ({ session }: { session: Session }) => {
  const [warnings, setWarnings] = useState<readonly string[] | undefined>(undefined);
  // An outage of the earnings must not stop an erasure.
  const open = async () =>
    setWarnings(session.hasRewards ? await readMoney(session).then(erasureWarnings, () => [texts.unknown]) : []);
  const close = () => setWarnings(undefined);
  const erase = async () => {
    const reply = await session.ask<Reply<'erase'>>('POST', '/v1/erase', { confirm: 'erase' });
    // A key's session has ended with the key.
    if (session.identity?.isByKey) session.become(undefined);
    else await session.signOut();
    return erasureOutcome(reply);
  };
  return (
    <Card title={texts.title}>
      <Hint>{texts.about}</Hint>
      <Button kind="danger" does={open}>
        {texts.button}
      </Button>
      {warnings && (
        <Dialog title={texts.question} onClose={close}>
          {warnings.length > 0 && <p class="warning">{warnings.join(' ')}</p>}
          <Hint>{texts.onReturn(session.hasRewards)}</Hint>
          <Form does={erase}>
            <label>
              {texts.prompt}
              <input autocomplete="off" required pattern={texts.pattern} />
            </label>
            <Actions>
              <button class="danger">{texts.confirm}</button>
              <Button does={close}>{texts.keep}</Button>
            </Actions>
          </Form>
        </Dialog>
      )}
    </Card>
  );
};
