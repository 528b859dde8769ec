/** The page's layout and its routing. */
import { render } from 'preact';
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

const Screen = ({ path: [screen, namespace, name], session, tasks }: Around & { readonly path: readonly string[] }) => {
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

const Console = () => {
  const path = pathOf(useHash());
  const tasks = useTasks();
  const { value: session, problem } = useApi('session');
  const rights = useApi('rights');
  // While the cluster is away, nobody's rights are known, and its health is of most interest.
  const seesHealth = rights.value?.health ?? rights.problem !== undefined;
  const hasMoney = session !== undefined && !session.chainless;
  return (
    <HasMoney.Provider value={hasMoney}>
      <header class="pinned">
        <p class="row brand">
          <img src="icon.svg" alt="" width={26} height={26} />
          Symphony
        </p>
        <nav>
          {Object.entries(SCREENS).map(
            ([screen, label]) =>
              (!session?.trial || IN_TRIAL.has(screen)) &&
              (screen !== 'money' || hasMoney) &&
              (screen !== 'health' || seesHealth) && (
                <a
                  href={`#/${screen}`}
                  aria-current={screen === (path[0] ?? (session?.trial ? 'sql' : 'tasks')) && 'page'}
                >
                  {label}
                </a>
              ),
          )}
        </nav>
        {session && !session.trial && 'value' in session.actor && <Budget tasks={tasks} />}
        {session && (
          <p class="who quiet">
            <b>{'value' in session.actor ? session.actor.value.name : 'No keys'}</b> · {session.context}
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
