/** The first screen says what a person gets, and signs her in. */
import { useState } from 'preact/hooks';
import { Actions, Button, Card, Details, FileButton, Form, Hint, Screen, textOf } from './parts.tsx';
import { saveKeyFile } from './rewards/wallet-key.tsx';
import { keyOfFile, keyOfText, type Key } from './session/key.ts';
import { beginLogin } from './session/login.ts';
import { keyOfPasskey } from './session/passkey.ts';
import type { Session } from './session/session.ts';
import { keys, signIn, wallet, welcome } from './texts.ts';

const ByKey = ({ session }: { session: Session }) => {
  const enter = async (key: Key | Promise<Key>) => {
    await session.signInWith(await key);
    return signIn.done;
  };
  // The Vault refuses a wallet's key once it lists no earnings for it, although the wallet may
  // still hold money. A passkey works only on this page, so after a refusal the page offers the key
  // as a file that a wallet app can open.
  const [isRefused, setRefused] = useState(false);
  const enterByPasskey = async () => {
    const key = await keyOfPasskey(session.service);
    return enter(key).catch((error: unknown) => {
      setRefused(true);
      throw error;
    });
  };
  return (
    <>
      {session.hasRewards && <Hint>{signIn.walletOnly}</Hint>}
      <Actions>
        {session.hasRewards && <Button does={enterByPasskey}>{keys.usePasskey}</Button>}
        <FileButton onFile={(file) => enter(keyOfFile(file))}>{keys.useFile}</FileButton>
      </Actions>
      {isRefused && (
        <>
          <Hint>{signIn.walletElsewhere}</Hint>
          <Actions>
            <Button does={() => keyOfPasskey(session.service).then(saveKeyFile)}>{wallet.backup}</Button>
          </Actions>
        </>
      )}
      {session.service.subjectKeys && (
        <Form does={(typed) => enter(keyOfText(textOf(typed, 'key')))}>
          <label>
            {signIn.key}
            <input name="key" type="password" autocomplete="off" required />
          </label>
          <button>{signIn.useKey}</button>
        </Form>
      )}
    </>
  );
};

export const Welcome = ({ session }: { session: Session }) => {
  // `login` is the OpenID Connect issuer, if any. A key can sign in too: either a key registered
  // for the subject (`subjectKeys`), or a wallet's key, unless the group has no blockchain
  // (`chainless`).
  const { login, subjectKeys, chainless } = session.service;
  const { title, points } = session.hasRewards ? welcome.withRewards : welcome.withoutRewards;
  return (
    <Screen name="welcome">
      <Card title={title} kind="hero welcome">
        <ol>
          {points.map(([head, text]) => (
            <li>
              <strong>{head}</strong>
              {text}
            </li>
          ))}
        </ol>
        {login && (
          <Actions>
            <Button kind="primary" does={() => beginLogin(login)}>
              {signIn.button}
            </Button>
          </Actions>
        )}
      </Card>
      {(subjectKeys || !chainless) && (
        <section>
          {login ? (
            <Details line={signIn.otherWays}>
              <ByKey session={session} />
            </Details>
          ) : (
            <ByKey session={session} />
          )}
        </section>
      )}
    </Screen>
  );
};
