/** The page's layout and its routing. */
import { render, type ComponentChildren } from 'preact';
import { Budget } from './budget.tsx';
import { DashboardPage } from './dashboard/dashboard-page.tsx';
import { FormPage } from './form/form-page.tsx';
import { HealthPage } from './health.tsx';
import { useHash } from './hooks.ts';
import { MoneyPage } from './money.tsx';
import { Heading } from './parts.tsx';
import { useApi, useTasks, type Around } from './server.ts';
import { SqlPage } from './sql/sql-page.tsx';
import { TaskList } from './task-list.tsx';
import { TaskPage } from './task.tsx';
import { ProblemNotice } from './trouble.tsx';
import { HasMoney } from './has-money.ts';

const SCREENS = {
  sql: 'SQL',
  ask: 'Form',
  dashboard: 'Dashboard',
  tasks: 'Questions',
  money: 'Money',
  health: 'Health',
};
const IN_TRIAL = new Set(['sql', 'dashboard']);

/** Bookmarks may have the earlier name of the health screen. */
const pathOf = (hash: string): readonly string[] => (hash === '#/run' ? ['health'] : hash.split('/').slice(1));

const Screen = ({
  path: [screen, namespace, name],
  session,
  tasks,
}: Around & { readonly path: readonly string[] }): ComponentChildren => {
  if (screen === 'dashboard') return <DashboardPage session={session} tasks={tasks} />;
  if (screen === 'sql' || session.trial) return <SqlPage session={session} tasks={tasks} />;
  if (screen === 'ask') return <FormPage session={session} tasks={tasks} />;
  if (screen === 'money' && !session.chainless) return <MoneyPage actor={session.actor} />;
  if (screen === 'health') return <HealthPage />;
  return namespace && name ? (
    <TaskPage key={`${namespace}/${name}`} named={{ namespace, name }} session={session} tasks={tasks} />
  ) : (
    <TaskList tasks={tasks} />
  );
};

interface NavigationProps {
  /** The screen that the address names, if any. */
  readonly chosen: string | undefined;
  readonly isTrial: boolean;
  readonly hasMoney: boolean;
  readonly seesHealth: boolean;
}
const Navigation = ({ chosen, isTrial, hasMoney, seesHealth }: NavigationProps): ComponentChildren => {
  const current = chosen ?? (isTrial ? 'sql' : 'tasks');
  const isOffered = (screen: string): boolean => {
    if (isTrial) return IN_TRIAL.has(screen);
    if (screen === 'money') return hasMoney;
    if (screen === 'health') return seesHealth;
    return true;
  };
  const offered = Object.entries(SCREENS).filter(([screen]) => isOffered(screen));
  return (
    <nav>
      {offered.map(([screen, label]) => (
        <a key={screen} href={`#/${screen}`} aria-current={screen === current && 'page'}>
          {label}
        </a>
      ))}
    </nav>
  );
};

const Console = (): ComponentChildren => {
  const path = pathOf(useHash());
  const tasks = useTasks();
  const { value: session, problem } = useApi('session');
  const rights = useApi('rights');
  // While the cluster is away, nobody's rights are known, and its health is of most interest.
  const seesHealth = rights.value?.health ?? rights.problem !== undefined;
  const isTrial = Boolean(session?.trial);
  const hasMoney = session !== undefined && !session.chainless && !isTrial;
  const actor = session && 'value' in session.actor ? session.actor.value : undefined;
  return (
    <HasMoney.Provider value={hasMoney}>
      <header class="pinned">
        <p class="row brand">
          <img src="icon.svg" alt="" width={26} height={26} />
          Symphony
        </p>
        <Navigation chosen={path[0]} isTrial={isTrial} hasMoney={hasMoney} seesHealth={seesHealth} />
        {actor && !isTrial && <Budget tasks={tasks} />}
        {session && (
          <p class="who quiet">
            <b>{actor ? actor.name : 'No keys'}</b> · {session.context}
          </p>
        )}
      </header>
      <main>
        {problem && <Heading title="Console" />}
        <ProblemNotice problem={problem} />
        {session && <Screen path={path} session={session} tasks={tasks} />}
      </main>
    </HasMoney.Provider>
  );
};

render(<Console />, document.body);
