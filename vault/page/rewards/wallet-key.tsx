/** Creates a wallet's key, and asks for it again when an action needs it. */
import { useState } from 'preact/hooks';
import type { Reply } from '../api.ts';
import { Actions, Button, Details, Dialog, FileButton, Hint, save } from '../parts.tsx';
import { keyFileText, keyOfFile, newKey, type Key } from '../session/key.ts';
import { createPasskey, keyOfPasskey } from '../session/passkey.ts';
import type { Session } from '../session/session.ts';
import type { Outcome } from '../status.tsx';
import { change, common, keys, wallet as texts } from '../texts.ts';

type KeyUse = (key: Key) => Outcome;
export type WithKey = (use: KeyUse) => Outcome;

export const saveKeyFile = (key: Key): string => {
  save(keyFileText(key), 'wallet-key.txt');
  return texts.saved;
};

/** The name keeps this file from replacing that of her present wallet. */
export const saveOtherKeyFile = (key: Key): string => {
  save(keyFileText(key), `wallet-key-${key.address.slice(0, 6)}.txt`);
  return texts.saved;
};

export const ExistingKey = ({ session, use, kind }: { session: Session; use: KeyUse; kind?: string }) => (
  <>
    <Button kind={kind} does={async () => use(await keyOfPasskey(session.service))}>
      {keys.usePasskey}
    </Button>
    <FileButton onFile={async (file) => use(await keyOfFile(file))}>{keys.useFile}</FileButton>
  </>
);

interface Creation {
  readonly session: Session;
  /** The key of the wallet that is replaced. */
  readonly oldKey?: Key | undefined;
  readonly onCreated: (key: Key, needsBackup: boolean) => Promise<void>;
}

/** A new key file counts only once she has chosen it again, which shows that it was saved. */
export const CreateWallet = ({ session, oldKey, onCreated }: Creation) => {
  const adopt = async (key: Key, needsBackup = false) => {
    const { account } = await session.register<Reply<'setAccount'>>('PUT', '/v1/account', key, oldKey);
    session.key = key;
    await onCreated(key, needsBackup);
    return account?.address === key.address ? texts.ready : change.requested;
  };
  return (
    <>
      <Actions>
        <Button kind="primary" does={async () => adopt(await createPasskey(session.service), true)}>
          {texts.create}
        </Button>
      </Actions>
      <Details line={texts.otherWays}>
        <Hint>{texts.fileSteps}</Hint>
        <Actions>
          <Button does={async () => `${saveKeyFile(await newKey())} ${texts.useNewFile}`}>{texts.newFile}</Button>
          <ExistingKey session={session} use={adopt} />
        </Actions>
      </Details>
    </>
  );
};

/** The caller must show `dialog`, which asks for the key of `address` if the page lacks it. */
export const useWalletKey = (session: Session, address: string) => {
  const [waiting, setWaiting] = useState<{ use: KeyUse } | undefined>(undefined);
  const close = () => setWaiting(undefined);
  const withKey: WithKey = (use) => (session.key?.address === address ? use(session.key) : setWaiting({ use }));
  const unlock = async (key: Key) => {
    if (key.address !== address) throw new Error(texts.otherKey);
    session.key = key;
    try {
      return await waiting!.use(key);
    } finally {
      close();
    }
  };
  const dialog = waiting && (
    <Dialog title={texts.unlock} onClose={close}>
      <Actions>
        <ExistingKey session={session} use={unlock} kind="primary" />
        <Button does={close}>{common.cancel}</Button>
      </Actions>
    </Dialog>
  );
  return { withKey, dialog };
};
