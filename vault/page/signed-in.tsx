/** Chooses the screen of a signed-in person. */
import { useState } from 'preact/hooks';
import { FirstConsent, hasGranted } from './consent.tsx';
import { useLoaded } from './loading.tsx';
import { Offers } from './offers.tsx';
import { Screen } from './parts.tsx';
import { Privacy } from './privacy/privacy.tsx';
import { AddReceipt, OpenReceipt, type ReceiptProps, type ReceiptStep } from './receipts/adding.tsx';
import { ReceiptList } from './receipts/list.tsx';
import { Rewards } from './rewards/rewards.tsx';
import type { Session } from './session/session.ts';
import { say } from './status.tsx';
import { common } from './texts.ts';
import { readOverview } from './visit.ts';

const Home = ({ visit, show }: ReceiptProps) => {
  const mayAdd = hasGranted(visit, 'personal');
  return (
    <Screen name={mayAdd ? 'home' : 'consent'}>
      {!mayAdd && <FirstConsent visit={visit} />}
      {visit.session.hasRewards && <Rewards session={visit.session} />}
      {mayAdd && <AddReceipt visit={visit} show={show} />}
      <Offers offers={visit.offers} />
      <ReceiptList visit={visit} show={show} />
    </Screen>
  );
};

export const SignedIn = ({ session }: { session: Session }) => {
  const { value, reload, placeholder } = useLoaded(() => readOverview(session));
  const [tab, setTab] = useState('home');
  // `step` is set while a receipt is being read or checked, and then replaces the tabs.
  const [step, show] = useState<ReceiptStep | undefined>(undefined);
  if (!value) return <main>{placeholder}</main>;
  const visit = { ...value, session, reload };
  // A Vault that takes no receipts has only one screen.
  if (!visit.receipts)
    return (
      <Screen name="privacy">
        <Offers offers={visit.offers} />
        <Privacy visit={visit} />
      </Screen>
    );
  if (step)
    return (
      <Screen name={step.name}>
        <OpenReceipt visit={visit} step={step} show={show} />
      </Screen>
    );
  const tabs = { home: session.hasRewards ? common.home : common.homeWithoutMoney, privacy: common.privacy };
  const turnTo = (name: string) => {
    say('');
    setTab(name);
  };
  return (
    <>
      <nav aria-label={common.sections}>
        {Object.entries(tabs).map(([name, text]) => (
          <button type="button" aria-current={name === tab} onClick={() => turnTo(name)}>
            {text}
          </button>
        ))}
      </nav>
      {tab === 'home' ? (
        <Home visit={visit} show={show} />
      ) : (
        <Screen name="privacy">
          <Privacy visit={visit} />
        </Screen>
      )}
    </>
  );
};
