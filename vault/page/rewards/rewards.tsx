/** Shows what a person has earned, and where each part of it is (rules K4 to K6). */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { exactSymText, symText } from '../format.ts';
import { useLoaded } from '../loading.tsx';
import { Actions, Button, Card, Details, Facts, Hint, save } from '../parts.tsx';
import type { Key } from '../session/key.ts';
import type { Session } from '../session/session.ts';
import { change, common, rewards as texts, wallet as walletTexts } from '../texts.ts';
import { amountsOf, earnedOf, hasOldPayouts, mayBeHalved } from './amounts.ts';
import { proofsFile, readEarnings, readMoney, type Money, type MoneyProps } from './money.ts';
import { WalletActions } from './wallet-actions.tsx';
import { ChangeWallet, Notices } from './wallet-change.tsx';
import { CreateWallet, saveKeyFile, saveOtherKeyFile, useWalletKey } from './wallet-key.tsx';

const titleOf = (money: Money): string => {
  if (money.account?.proved === false) return texts.titleOfPending;
  const title = mayBeHalved(money) ? texts.titleOfLeast : texts.title;
  return money.wallets?.some(hasOldPayouts) ? texts.withThisWallet(title) : title;
};

/** Another device may have changed her wallet. An outage must not keep her from her key. */
const saveIfActive = async ({ session, money, reload }: MoneyProps, key: Key): Promise<string> => {
  const isSubject = session.identity?.role === 'subject';
  const { account } = isSubject ? await readEarnings(session).catch(() => money) : money;
  if (account?.address === key.address) return saveKeyFile(key);
  await reload();
  throw new Error(walletTexts.changed);
};

/** Offers to save a new passkey's key, for as long as its wallet is hers or is about to be. */
const Backup = ({ created, onSaved, ...props }: MoneyProps & { created: Key; onSaved: () => void }) => {
  const { state } = props.money.wallets?.findLast(({ address }) => address === created.address) ?? {};
  if (state !== 'active' && state !== 'waiting') return null;
  const backUp = async () => {
    const outcome = state === 'active' ? await saveIfActive(props, created) : saveOtherKeyFile(created);
    onSaved();
    return outcome;
  };
  return (
    <>
      <Hint>{walletTexts.backupWhy}</Hint>
      <Actions>
        <Button kind="primary" does={backUp}>
          {state === 'active' ? walletTexts.backup : change.backupWaiting}
        </Button>
      </Actions>
    </>
  );
};

/** The actions and details of an account whose key the person has proved to hold. */
const OwnWallet = ({ session, money, reload, children }: MoneyProps & { children: ComponentChildren }) => {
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
      {terms && canCollect && (
        <Hint>
          {texts.isPublic} {texts.deadline(terms.claimSeconds)}
        </Hint>
      )}
      <Details line={common.details}>
        <Facts
          facts={[{ label: titleOf(money), text: exactSymText(earnedOf(money)) }, ...amountsOf(money, exactSymText)]}
        />
        {isSubject && children}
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
          <Button does={() => withKey((key) => saveIfActive({ session, money, reload }, key))}>
            {walletTexts.backup}
          </Button>
          <Button does={saveProofs}>{texts.proofs}</Button>
        </Actions>
        <Hint>
          {texts.ownGas}
          <code>{texts.command(session.service.contract!)}</code>
        </Hint>
      </Details>
      {dialog}
    </>
  );
};

export const Rewards = (props: MoneyProps) => {
  const { session, money, reload } = props;
  const { account, terms } = money;
  const [unsaved, setUnsaved] = useState<Key | undefined>(undefined);
  const onCreated = async (key: Key, needsBackup: boolean) => {
    await reload();
    setUnsaved(needsBackup ? key : undefined);
  };
  return (
    <Card title={account ? titleOf(money) : walletTexts.first} kind={account ? 'hero rewards' : 'hero'}>
      {account && <p class="figure">{symText(earnedOf(money))}</p>}
      <Facts facts={amountsOf(money, symText)} />
      {account && terms && terms.stake !== '0' && <Hint>{texts.stakeRule(terms.stake)}</Hint>}
      {unsaved && <Backup {...props} created={unsaved} onSaved={() => setUnsaved(undefined)} />}
      {account?.proved ? (
        <OwnWallet {...props}>
          <ChangeWallet session={session} money={money} onCreated={onCreated} />
        </OwnWallet>
      ) : (
        <>
          <Hint>{account ? walletTexts.unproved(account.address) : walletTexts.why}</Hint>
          <CreateWallet session={session} onCreated={onCreated} />
        </>
      )}
    </Card>
  );
};

/** The screen of a visitor who signed in with only a wallet's key. */
export const WalletAlone = ({ session }: { session: Session }) => {
  const { value: money, reload, placeholder } = useLoaded(() => readMoney(session));
  if (!money) return placeholder;
  return (
    <>
      <Notices session={session} money={money} reload={reload} />
      <Rewards session={session} money={money} reload={reload} />
    </>
  );
};
