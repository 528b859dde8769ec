/**
 * The buttons that collect, send and stake a wallet's SYM. The company's sponsor service pays the
 * transaction fees, so a button appears only if the sponsor would accept its transaction now.
 */
import { useState } from 'preact/hooks';
import type { Wallet, WalletAction } from '../api.ts';
import { Actions, Button, Dialog, Form, Hint, textOf } from '../parts.tsx';
import type { Key } from '../session/key.ts';
import type { Session } from '../session/session.ts';
import type { Outcome } from '../status.tsx';
import { common, rewards, wallet as texts } from '../texts.ts';
import { transact } from './money.ts';
import type { WithKey } from './wallet-key.tsx';

const ADDRESS_PATTERN = String.raw`\s*0x[0-9a-fA-F]{64}\s*`;

const SendDialog = ({ amount, send, close }: { amount: string; send: (to: string) => Outcome; close: () => void }) => (
  <Dialog title={texts.sendTitle} onClose={close}>
    <Form does={(typed) => send(textOf(typed, 'to').toLowerCase())}>
      <label>
        {texts.recipient}
        <input
          name="to"
          required
          pattern={ADDRESS_PATTERN}
          title={texts.addressForm}
          autocomplete="off"
          spellcheck={false}
        />
      </label>
      <Hint>{texts.recipientHint}</Hint>
      <Actions>
        <button class="primary">{texts.sendAll(amount)}</button>
        <Button does={close}>{common.cancel}</Button>
      </Actions>
    </Form>
  </Dialog>
);

interface Props {
  readonly session: Session;
  readonly wallet: Wallet;
  readonly withKey: WithKey;
  readonly reload: () => Promise<void>;
}
export const WalletActions = ({ session, wallet, withKey, reload }: Props) => {
  // `sender` holds the wallet's key while the dialog for sending is open.
  const [sender, setSender] = useState<Key | undefined>(undefined);
  if (wallet.transactionsLeft === 0) return <Hint>{rewards.quotaUsed}</Hint>;
  const { collectable, balance, minimum, staked, unstaking } = wallet;
  const isEnough = (amount: string) => amount !== '0' && BigInt(amount) >= BigInt(minimum);
  const missingStake = BigInt(wallet.requiredStake) - BigInt(staked);
  const run = async (key: Key, action: WalletAction) => {
    try {
      await transact(session, key, action);
    } finally {
      await reload();
    }
  };
  const doing = (action: Exclude<WalletAction['action'], 'send'>, done: string) => () =>
    withKey((key) => run(key, { action }).then(() => done));
  const send = async (key: Key, to: string) => {
    // A key looks like an address, and could be pasted by mistake. SYM sent to a key is lost, and
    // the transaction would publish a secret key.
    if ([key.address, `0x${key.publicKey}`, `0x${key.seed}`].includes(to)) throw new Error(texts.notARecipient);
    await run(key, { action: 'send', to, amount: balance });
    setSender(undefined);
    return texts.sent(balance);
  };
  return (
    <>
      <Actions>
        {isEnough(collectable) && (
          <Button kind="primary" does={doing('collect', rewards.collected)}>
            {rewards.collect}
          </Button>
        )}
        {isEnough(balance) && <Button does={() => withKey(setSender)}>{texts.send}</Button>}
        {missingStake > 0n && BigInt(balance) >= missingStake && (
          <Button does={doing('stake', rewards.stakeDone)}>{rewards.stake(missingStake)}</Button>
        )}
        {staked !== '0' && !unstaking && (
          <Button does={doing('unstake', rewards.unstakeDone)}>{rewards.unstake}</Button>
        )}
        {unstaking?.isReady && <Button does={doing('withdraw', rewards.withdrawDone)}>{rewards.withdraw}</Button>}
      </Actions>
      {[collectable, balance].some((amount) => amount !== '0' && !isEnough(amount)) && (
        <Hint>{rewards.minimum(minimum)}</Hint>
      )}
      {sender && <SendDialog amount={balance} send={(to) => send(sender, to)} close={() => setSender(undefined)} />}
    </>
  );
};
