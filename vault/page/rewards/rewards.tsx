/** Shows what a person has earned, and where each part of it is (rules K4 to K6). */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { sumOf, symText } from '../format.ts';
import { useLoaded } from '../loading.tsx';
import { Actions, Button, Card, Details, Facts, Hint, save, type Fact } from '../parts.tsx';
import type { Session } from '../session/session.ts';
import { common, rewards as texts, wallet as walletTexts } from '../texts.ts';
import { proofsFile, readMoney, type Money } from './money.ts';
import { WalletActions } from './wallet-actions.tsx';
import { CreateWallet, saveKeyFile, useWalletKey } from './wallet-key.tsx';

const WALLET_AMOUNTS = ['unpublished', 'collectable', 'withheld', 'balance', 'staked', 'lost'] as const;

/**
 * Lists the amounts that are not zero. `pending` waits for the next payout, and `published` was
 * paid out, whether collected or not. `lapsed` was missed for lack of an account. If the wallet
 * could be read from the chain, its more detailed amounts replace `published`.
 */
const amountsOf = ({ pending, published, lapsed, terms, wallet }: Money): Fact[] => {
  const facts: Fact[] = [];
  const add = (label: string, amount = '0'): void => {
    if (amount !== '0') facts.push({ label, text: symText(amount) });
  };
  add(texts.pending(terms?.nextPayoutAt), pending);
  if (wallet) {
    for (const name of WALLET_AMOUNTS) add(texts[name], wallet[name]);
    if (wallet.unstaking) add(texts.unstaking(wallet.unstaking.readyAt), wallet.unstaking.amount);
  } else {
    add(texts.published, published);
  }
  add(texts.lapsed, lapsed);
  return facts;
};

interface Props {
  readonly session: Session;
  readonly money: Money;
  readonly reload: () => Promise<void>;
  readonly createWallet: ComponentChildren;
}
/** The actions and details of an account whose key the person has proved to hold. */
const OwnWallet = ({ session, money, reload, createWallet }: Props) => {
  const { account, wallet, walletProblem, terms, published = '0' } = money;
  const { withKey, dialog } = useWalletKey(session, account!.address);
  const isSubject = session.identity?.role === 'subject';
  const canCollect = (wallet?.collectable ?? published) !== '0';
  const saveProofs = async () =>
    save(await proofsFile(session, isSubject ? 'earnings' : 'dividends'), 'dividends.json');
  return (
    <>
      {wallet && <WalletActions session={session} wallet={wallet} withKey={withKey} reload={reload} />}
      {walletProblem && <Hint>{walletProblem}</Hint>}
      {!session.service.sponsor && published !== '0' && <Hint>{texts.noSponsor}</Hint>}
      {terms && canCollect && <Hint>{texts.deadline(terms.claimSeconds)}</Hint>}
      <Details line={common.details}>
        <Hint>{texts.about}</Hint>
        <Hint>
          {terms?.receiptsPerWeek !== undefined && texts.weeklyLimit(terms.receiptsPerWeek)}{' '}
          {wallet && texts.quota(wallet.transactionsLeft)}
        </Hint>
        <Hint>{walletTexts.trust(session.company)}</Hint>
        <Hint>
          {texts.address}
          <code>{account!.address}</code>
        </Hint>
        <Actions>
          <Button does={() => withKey(saveKeyFile)}>{walletTexts.backup}</Button>
          <Button does={saveProofs}>{texts.proofs}</Button>
        </Actions>
        <Hint>
          {texts.ownGas}
          <code>{texts.command(session.service.contract!)}</code>
        </Hint>
        {isSubject && (
          <Details line={walletTexts.replace}>
            <Hint>{walletTexts.replaceWhy}</Hint>
            {createWallet}
          </Details>
        )}
      </Details>
      {dialog}
    </>
  );
};

export const Rewards = ({ session }: { session: Session }) => {
  const { value: money, reload, placeholder } = useLoaded(() => readMoney(session));
  const [needsBackup, setNeedsBackup] = useState(false);
  if (!money) return placeholder;
  const { account, terms } = money;
  const createWallet = (
    <CreateWallet session={session} onCreated={(isNew) => reload().then(() => setNeedsBackup(isNew))} />
  );
  const backUp = () => {
    setNeedsBackup(false);
    return saveKeyFile(session.key!);
  };
  return (
    <Card title={account?.proved === false ? texts.titleOfPending : texts.title} kind="hero rewards">
      <p class="figure">{symText(sumOf(money.pending, money.published))}</p>
      <Facts facts={amountsOf(money)} />
      {terms && terms.stake !== '0' && <Hint>{texts.stakeRule(terms.stake)}</Hint>}
      {needsBackup && (
        <>
          <Hint>{walletTexts.backupWhy}</Hint>
          <Actions>
            <Button kind="primary" does={backUp}>
              {walletTexts.backup}
            </Button>
          </Actions>
        </>
      )}
      {account?.proved ? (
        <OwnWallet session={session} money={money} reload={reload} createWallet={createWallet} />
      ) : (
        <>
          <Hint>{account ? walletTexts.unproved(account.address) : walletTexts.why}</Hint>
          {createWallet}
        </>
      )}
    </Card>
  );
};
