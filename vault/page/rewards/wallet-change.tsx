/** Replacing a wallet, and the notices that must not be missed (rule K6). */
import { useState } from 'preact/hooks';
import { Actions, Button, Card, Dialog, Hint } from '../parts.tsx';
import type { Key } from '../session/key.ts';
import { codeOf } from '../session/session.ts';
import { change as texts, closing, common, wallet } from '../texts.ts';
import type { Money, MoneyProps } from './money.ts';
import { CreateWallet, ExistingKey } from './wallet-key.tsx';

export const Notices = ({ session, money, reload }: Omit<MoneyProps, 'money'> & { money: Money | undefined }) => {
  const waiting = money?.wallets?.find(({ state }) => state === 'waiting');
  const cancel = async () => {
    try {
      await session.ask('DELETE', '/v1/account/change');
    } catch (error) {
      throw codeOf(error) === 'NotFound' ? new Error(texts.noneWaits) : error;
    } finally {
      await reload();
    }
    return texts.cancelled;
  };
  return (
    <>
      {waiting && (
        <Card title={texts.waitingTitle} kind="notice">
          <p>{texts.waiting(waiting.address, waiting.since!, waiting.activeAt!)}</p>
          <Hint>{texts.notYou}</Hint>
          <Actions>
            <Button kind="danger" does={cancel}>
              {texts.cancel}
            </Button>
          </Actions>
        </Card>
      )}
      {session.service.retired && (
        <Card title={closing.title} kind="notice">
          <p>
            {closing.about} {money?.account && closing.collect}
          </p>
        </Card>
      )}
    </>
  );
};

interface Props extends Omit<MoneyProps, 'reload'> {
  readonly onCreated: (key: Key, needsBackup: boolean) => Promise<void>;
}

export const ChangeWallet = ({ session, money, onCreated }: Props) => {
  const [step, setStep] = useState<'closed' | 'asking' | { oldKey?: Key }>('closed');
  const { address } = money.account!;
  const close = () => setStep('closed');
  const prove = (oldKey: Key) => {
    if (oldKey.address !== address) throw new Error(wallet.otherKey);
    setStep({ oldKey });
  };
  const oldKey = typeof step === 'object' ? step.oldKey : undefined;
  const finish = async (key: Key, needsBackup: boolean) => {
    await onCreated(key, needsBackup);
    close();
    scrollTo(0, 0);
  };
  return (
    <>
      <Actions>
        <Button does={() => setStep('asking')}>{texts.button}</Button>
      </Actions>
      {step !== 'closed' && (
        <Dialog title={texts.button} onClose={close}>
          {step === 'asking' ? (
            <>
              <p>{texts.askOldKey}</p>
              <Actions>
                <ExistingKey session={session} use={prove} kind="primary" />
                <Button does={() => setStep({})}>{texts.lostKey}</Button>
              </Actions>
            </>
          ) : (
            <>
              <p>
                {oldKey ? texts.atOnce : texts.afterAWeek} {texts.earlierPayouts}
              </p>
              <CreateWallet session={session} oldKey={oldKey} onCreated={finish} />
            </>
          )}
          <Actions>
            <Button kind="quiet" does={close}>
              {common.cancel}
            </Button>
          </Actions>
        </Dialog>
      )}
    </>
  );
};
