/** The keys that may sign a person in. Her wallet's key is none of them. */
import type { Reply } from '../api.ts';
import { Actions, Button, FileButton, Rows, save } from '../parts.tsx';
import { proofsFile } from '../rewards/money.ts';
import { keyOfFile, newKey, type Key } from '../session/key.ts';
import { codeOf, type Session } from '../session/session.ts';
import { common, keys as texts } from '../texts.ts';

export const SignInKeys = ({
  session,
  keys,
  reload,
}: Reply<'keys'> & { session: Session; reload: () => Promise<void> }) => {
  const add = async (key: Key) => {
    await session.register('POST', '/v1/keys', key);
    await reload();
    return texts.added;
  };
  const make = async () => {
    const key = await newKey();
    await add(key);
    save(key.seed, 'key.txt');
    return texts.made;
  };
  const remove = async (publicKey: string) => {
    if (!confirm(texts.confirmRemoval)) return undefined;
    await session.ask('DELETE', `/v1/keys/${publicKey}`);
    await reload();
    return texts.removed;
  };
  // An import may have named this key's account as the producer of its records.
  const saveProofs = async () => {
    const proofs = await proofsFile(session, 'dividends').catch((error: unknown) => {
      throw codeOf(error) === 'NotPermitted' ? new Error(texts.noDividends) : error;
    });
    return save(proofs, 'dividends.json');
  };
  const row = ({ publicKey, since }: (typeof keys)[number]) => (
    <>
      <code>{publicKey}</code>
      {texts.since(since)}{' '}
      <Button label={texts.remove(publicKey)} does={() => remove(publicKey)}>
        {common.remove}
      </Button>
    </>
  );
  return (
    <>
      <h3>{texts.title}</h3>
      <Rows label={texts.title} items={keys} row={row} />
      <Actions>
        <Button does={make}>{texts.make}</Button>
        <FileButton onFile={async (file) => add(await keyOfFile(file))}>{texts.add}</FileButton>
        {session.identity?.isByKey && !session.service.chainless && <Button does={saveProofs}>{texts.proofs}</Button>}
      </Actions>
    </>
  );
};
