/**
 * The page of a data subject (rule C4): receipts, rewards, offers, consent, export and erasure. A
 * visitor who signs in with only a wallet's key has the role `producer`, and sees only rewards.
 */
import { render } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { followHistory, mayLeave, turnTo } from './navigation.ts';
import { Button, Screen } from './parts.tsx';
import { WalletAlone } from './rewards/rewards.tsx';
import { endLogin } from './session/login.ts';
import { Session } from './session/session.ts';
import { SignedIn } from './signed-in.tsx';
import { act, messageOf, say, Status } from './status.tsx';
import { signIn } from './texts.ts';
import { Welcome } from './welcome.tsx';

const Page = ({ session }: { session: Session }) => {
  const [identity, setIdentity] = useState(session.identity);
  const [isStarting, setStarting] = useState(true);
  useLayoutEffect(() => {
    session.onChange = setIdentity;
    session.onExpired = () => say(signIn.expired);
    const { login } = session.service;
    void act(async () => {
      const token = login && (await endLogin(login));
      if (token) session.become({ token, role: 'subject', isByKey: false });
    }).then(() => setStarting(false));
  }, []);
  const signOut = async () => {
    if (!mayLeave()) return undefined;
    const ending = session.signOut();
    turnTo('home');
    return (await ending) ? signIn.signedOut : signIn.signedOutHere;
  };
  return (
    <>
      <header>
        <h1>{session.company}</h1>
        {identity && (
          <Button kind="quiet" does={signOut}>
            {signIn.signOut}
          </Button>
        )}
      </header>
      {!identity && !isStarting && <Welcome session={session} />}
      {identity?.role === 'subject' && <SignedIn key={identity.token} session={session} />}
      {identity?.role === 'producer' && (
        <Screen name="wallet">
          <WalletAlone session={session} />
        </Screen>
      )}
      <footer>
        <Status />
      </footer>
    </>
  );
};

followHistory();
const root = document.getElementById('page')!;
Session.open().then(
  (session) => render(<Page session={session} />, root),
  (error: unknown) => render(<p role="alert">{messageOf(error)}</p>, root),
);
