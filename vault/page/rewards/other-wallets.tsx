/** Lists a person's other wallets, each with what its key can still collect (rule K6). */
import { addressText, exactSymText, symText } from '../format.ts';
import { useLoaded } from '../loading.tsx';
import { Actions, Button, Card, Details, Facts, Hint, Rows, save } from '../parts.tsx';
import type { Session } from '../session/session.ts';
import { change as texts, common, rewards } from '../texts.ts';
import { amountsOf, hasOldPayouts } from './amounts.ts';
import { proofsFile, type ListedWallet } from './money.ts';
import { WalletActions } from './wallet-actions.tsx';
import { saveOtherKeyFile, useWalletKey } from './wallet-key.tsx';

const Row = ({ session, listed }: { session: Session; listed: ListedWallet }) => {
  const { address, state, since, published } = listed;
  const isReadable = session.service.sponsor && published !== undefined;
  // Without the chain, the Vault's own sum is shown.
  const { value: wallet, reload } = useLoaded(async () =>
    isReadable ? session.get('wallet', `?account=${address}`) : undefined,
  );
  const { withKey, dialog } = useWalletKey(session, address);
  const money = { pending: '0', published, ...(wallet && { wallet }) };
  const facts = amountsOf(money, symText);
  const isUnknown = state === 'former' && published === undefined;
  const saveProofs = async () => save(await proofsFile(session, 'earnings', address), 'dividends.json');
  return (
    <>
      <strong>{addressText(address)}</strong>
      <Hint>
        {texts.state(state, since)} {facts.length === 0 && (isUnknown ? texts.needsKey : texts.nothingLeft)}
      </Hint>
      <Facts facts={facts} />
      {wallet && <WalletActions session={session} wallet={wallet} withKey={withKey} reload={reload} />}
      <Details line={common.details}>
        <Facts facts={amountsOf(money, exactSymText)} />
        <Hint>
          <code>{address}</code>
        </Hint>
        {hasOldPayouts(listed) && (
          <Actions>
            <Button does={() => withKey(saveOtherKeyFile)}>{texts.backupFormer}</Button>
            <Button does={saveProofs}>{rewards.proofs}</Button>
          </Actions>
        )}
      </Details>
      {dialog}
    </>
  );
};

export const OtherWallets = ({ session, wallets }: { session: Session; wallets: readonly ListedWallet[] }) => {
  const others = wallets.filter(({ state }) => state === 'former' || state === 'cancelled').toReversed();
  if (others.length === 0) return null;
  const row = (listed: ListedWallet) => <Row key={listed.address} session={session} listed={listed} />;
  return (
    <Card title={texts.others}>
      <Rows label={texts.others} items={others} row={row} />
    </Card>
  );
};
