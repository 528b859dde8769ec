/** The layout and the routing of the owners' page. */
import { render } from 'preact';
import { useState } from 'preact/hooks';
import { useHash } from '../hooks.ts';
import { Heading } from '../parts.tsx';
import { useApi, type ApiOutput } from '../server.ts';
import { ProblemNotice } from '../trouble.tsx';
import { VaultName } from './drafts.ts';
import { LogPage } from './log-page.tsx';
import { OffersPage } from './offers-page.tsx';
import { OverviewPage } from './overview-page.tsx';
import { RequestsPage } from './requests-page.tsx';
import { HasMoney } from '../has-money.ts';

const SCREENS = { overview: 'Overview', requests: 'Requests', offers: 'Offers', log: 'Log' };

const Frame = ({ session }: { readonly session: ApiOutput<'owner/session'> }) => {
  const hash = useHash();
  const screen = Object.keys(SCREENS).find((name) => hash === `#/${name}`) ?? 'overview';
  const [decisions, setDecisions] = useState(0);
  const requests = useApi('owner/requests', undefined, { everyMs: 30_000, version: decisions });
  const waiting = requests.value?.filter(({ state }) => state === 'waiting').length;
  return (
    <HasMoney.Provider value={!session.chainless}>
      <header>
        <p class="row brand">
          <img src="icon.svg" alt="" width={26} height={26} />
          Symphony
        </p>
        <nav>
          {Object.entries(SCREENS).map(([name, label]) => (
            <a href={`#/${name}`} aria-current={name === screen && 'page'}>
              {label} {name === 'requests' && Boolean(waiting) && <span class="count">{waiting}</span>}
            </a>
          ))}
        </nav>
        <p class="who quiet">
          <b>{session.vault}</b> · {session.context}
        </p>
      </header>
      <main>
        {screen === 'overview' && <OverviewPage vault={session.vault} waiting={waiting} />}
        {screen === 'requests' && <RequestsPage requests={requests} reload={() => setDecisions((n) => n + 1)} />}
        {screen === 'offers' && <OffersPage />}
        {screen === 'log' && <LogPage session={session} />}
      </main>
    </HasMoney.Provider>
  );
};

const OwnerConsole = () => {
  const { value: session, problem } = useApi('owner/session');
  if (session)
    return (
      <VaultName.Provider value={session.vault}>
        <Frame session={session} />
      </VaultName.Provider>
    );
  return (
    <main>
      {problem && <Heading title="Console" />}
      <ProblemNotice problem={problem} />
    </main>
  );
};

render(<OwnerConsole />, document.body);
