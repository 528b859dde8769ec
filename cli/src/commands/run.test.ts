/** Dispatch, help, exit codes, and that errors read well. */
import { describe, expect, expectTypeOf, test, vi } from 'vitest';
import { commands } from './index.ts';
import { defineCommand, invoke, outputOption, type Invocation, type InvocationOf } from '../shell/command.ts';
import { symphony, NOW } from '../testing/cli.ts';

describe('help', () => {
  test.each([[], ['help'], ['--help'], ['-h']])('the default help fits a screen: %j', async (...args: string[]) => {
    const { code, out } = await symphony(args);
    const lines = out.split('\n');
    expect(code).toBe(0);
    expect(out).toMatch(/^For analysts:$.*^ {2}sql .*^For owners of data:$.*^ {2}vault import .*help --all/ms);
    expect(lines.length).toBeLessThanOrEqual(24);
    expect(lines.filter((line) => line.length > 80)).toEqual([]);
  });
  test.each(['help', '--help'])('%s --all names every command once', async (word) => {
    const lines = (await symphony([word, '--all'])).out.split('\n').filter((line) => line.startsWith('  '));
    const names = commands.map(({ words }) => words.join(' '));
    expect(lines.map((line) => line.trim().replace(/ +/g, ' '))).toEqual(
      commands.map(({ summary }, i) => `${names[i]} ${summary}`),
    );
    expect(new Set(names).size).toBe(names.length);
  });
  test.each(commands.map((command) => [command.words.join(' '), command] as const))(
    '%s --help',
    async (name, { words, load }) => {
      const command = await load();
      for (const args of [
        [...words, '--help'],
        [...words, '-h'],
        ['help', ...words],
      ]) {
        const { code, out } = await symphony(args);
        expect(code).toBe(0);
        expect(out).toContain(`kubectl symphony ${name}`);
      }
      const synopsis = command.usage.replaceAll(/\| kubectl .*/g, '');
      for (const option of synopsis.match(/(?<=--)[\w-]+/g) ?? []) expect(command.options).toHaveProperty(option);
      expect(Math.max(...command.help.split('\n').map((line) => line.length))).toBeLessThanOrEqual(130);
      expect(command.help.trimEnd()).toBe(command.help);
    },
  );
  test('each common command shows an example', async () => {
    for (const { words } of commands.filter(({ common }) => common))
      expect((await symphony(['help', ...words])).out).toContain(`Example:\n  kubectl symphony ${words.join(' ')}`);
  });
  test.each([
    ['sql --help', /^Options:\n {2}-f.*^Budget and precision:\n {2}--within.*^Group and cluster:$/ms],
    ['account --help', /^kubectl symphony account \[ADDRESS].*^ {2}account deposit /ms],
    ['masters recover --help', /^For operators of a group:\n {2}masters recover claim /],
    ['masters recover', /^There is no command "masters recover".*masters recover claim/s],
  ])('%s', async (typed, printed) => {
    const { out, err } = await symphony(typed.split(' '));
    expect(out + err).toMatch(printed);
  });
  test('a group of commands by its first words', async () => {
    const { code, out } = await symphony(['group', 'genesis', '--help']);
    expect([code, out.includes('genesis build'), out.includes('genesis show'), out.includes('keygen')]).toEqual([
      0,
      true,
      true,
      false,
    ]);
  });
  test('after -- nothing is an option', async () => {
    expect((await symphony(['status', '--', '--help'])).code).toBe(2);
  });
});

describe('wrong usage: exit code 2 and a way on', () => {
  test.each([
    [['fly'], 'There is no command "fly".'],
    [['help', 'fly'], 'There is no command "fly".'],
    [['group', 'genesis'], 'There is no command "group genesis".'],
    [
      ['group', 'genesis', 'build', '--shape', 'x'],
      "Unknown option '--shape'. See kubectl symphony group genesis build --help. (Usage)",
    ],
    [
      ['group', 'genesis', 'build', '--out'],
      'argument missing. See kubectl symphony group genesis build --help. (Usage)',
    ],
    [
      ['group', 'genesis', 'build', '--out', 'x'],
      '--file is required. See kubectl symphony group genesis build --help. (Usage)',
    ],
    [
      ['submit', 'task.yaml'],
      "Unexpected argument 'task.yaml'. Did you mean -f task.yaml? See kubectl symphony submit",
    ],
    [['try', 'north.csv', 'SELECT 1'], 'Give each file its own --data, as in --data north.csv.'],
    [['try', '--data', 'north.csv', 'south.csv', 'SELECT 1'], 'as in --data south.csv.'],
    [['try', import.meta.dirname, 'SELECT 1'], `as in --data ${import.meta.dirname}.`],
    [['fit', 'linear', 'north.csv', 'SELECT 1'], 'as in --data north.csv.'],
    [['try', 'SELECT', 'age'], "Unexpected argument 'age'. See"],
    [
      ['keygen'],
      'Keys of what? Kinds: master, enterprise, agent, submitter, producer, publisher, recovery, simulated-root. (Usage)',
    ],
    [['keygen', 'pirate', 'x'], 'There is no keygen pirate. Kinds: master,'],
    [['keygen', 'master', '3'], 'keygen master needs the index 0, 1 or 2. (Usage)'],
    [['keygen', 'secrets'], 'Which folder?'],
    [['verify'], 'Which task? Give task/NAME. (Usage)'],
    [['result', 'task/'], 'Which task? Give task/NAME. (Usage)'],
    [['status', 'task/UPPER'], "UPPER is not a task's name. (Usage)"],
    [['verify', 'task/x', '-o', 'yaml'], '-o takes text, json, not yaml. (Usage)'],
    [['account', 'deposit'], 'How much? kubectl symphony account deposit AMOUNT, in SYM. (Usage)'],
    [['account', 'claim', '5'], "Unexpected argument '5'."],
    [['resolve', '-f', 'x', '--vaults', 'big'], '--vaults takes size bands, one a Vault, such as 1,1,2. (Usage)'],
    [['sign', '-f', 'x', '--keys', 'y', '--valid-for', '1.5'], '--valid-for takes 1 to 86400 seconds. (Usage)'],
  ])('%j', async (args, sentence) => {
    const { code, out, err } = await symphony(args);
    expect({ code, out }).toEqual({ code: 2, out: '' });
    expect(err).toContain(sentence);
  });
});

describe('what the user can fix: exit code 1', () => {
  test.each([
    [
      ['account'],
      'Which account? Give --keys FOLDER (made by kubectl symphony keygen), --wallet-secret [NAMESPACE/]NAME, or set SCS_KEYS or SCS_WALLET_KEY. (KeysMissing)',
    ],
    [
      ['account', 'deposit', '1e3', '--keys', 'x'],
      '1e3 is not an amount of SYM: not a decimal with at most 8 digits after the point: 1e3. (AmountInvalid)',
    ],
    [
      ['sql', 'SELECT 1'],
      'kubectl symphony join --invitation FILE. Without a group, use kubectl symphony try --data FILE.',
    ],
    [['group', 'genesis', 'show'], 'Which genesis? Give its FILE or set SCS_GENESIS. (GenesisMissing)'],
    [['group', 'genesis', 'show', '/no/such/file'], "The genesis file /no/such/file can't be read:"],
    [
      ['sign', '-f', '/no/task.yaml', '--keys', 'x', '--genesis', '/no/genesis.bin'],
      "The genesis file /no/genesis.bin can't be read:",
    ],
    [['status', 'task/x', '--kubeconfig', '/no/kubeconfig'], "The kubeconfig /no/kubeconfig can't be read: ENOENT"],
  ])('%j', async (args, sentence) => {
    const { code, err } = await symphony(args);
    expect(code).toBe(1);
    expect(err).toContain(sentence);
  });
});

const options = {
  file: { short: 'f', value: 'FILE', help: 'a file, unlike\n--wrapped TEXT' },
  watch: { short: 'w', help: 'Flags take no value' },
  days: { value: 'N', default: '7', help: 'a number' },
  output: outputOption('text or json'),
};
type Given = InvocationOf<typeof options>;
const command = (run: (invocation: Given) => Promise<void>) => ({
  words: ['x'],
  ...defineCommand({ usage: 'x [--prose]', options, run }),
});
const around = (out: string[]) => ({
  out: (line: string) => void out.push(line),
  err: () => undefined,
  environment: { EMPTY: '', FULL: 'yes' },
  now: () => NOW,
  signal: new AbortController().signal,
  outBytes: () => undefined,
  input: () => Promise.resolve(''),
});
test.each([
  [[], [undefined, [], false, '7', 'text']],
  [
    ['-wf', 'a', '--file=b', '--days=', '-o', 'json'],
    ['b', ['a', 'b'], true, '', 'json'],
  ],
])('declared options are parsed: %j', (args, expected) =>
  invoke(
    command(async ({ text, texts, flag }) =>
      expect([text('file'), texts('file'), flag('watch'), text('days'), text('output')]).toEqual(expected),
    ),
    args,
    around([]),
  ),
);
test.each(['--prose', '--wrapped', '--system-namespace'])('%s is not declared, and is no option', (arg) =>
  expect(
    invoke(
      command(async () => {}),
      [arg],
      around([]),
    ),
  ).rejects.toThrow(`Unknown option '${arg}'`),
);
test('the help follows from the declaration', () => {
  expect(command(async () => {}).help).toBe(`x [--prose]

  -f, --file FILE       a file, unlike
                        --wrapped TEXT
  -w, --watch           Flags take no value
  --days N              a number
  -o, --output FORMAT   text or json`);
});
test('a command can call only code whose options it declares', () => {
  expectTypeOf<Given>().toExtend<Invocation<'file' | 'days', 'watch'>>();
  expectTypeOf<Given>().not.toExtend<Invocation<'today'>>();
  expectTypeOf<Given>().not.toExtend<Invocation<'watch'>>();
  expectTypeOf<Given>().not.toExtend<Invocation<never, 'file'>>();
});
test('an empty environment variable is no variable', async () => {
  await invoke(
    command(async ({ variable }) =>
      expect([variable('EMPTY'), variable('FULL'), variable('NONE')]).toEqual([undefined, 'yes', undefined]),
    ),
    [],
    around([]),
  );
});
test('control characters of others do not reach the terminal', async () => {
  const { err } = await symphony(['group', 'genesis', 'show', '/no/\u001b[31mred\u202e']);
  expect(err).toContain('/no/\ufffd[31mred\ufffd');
  expect(err).not.toContain('\u001b');
});
test.each([undefined, '/dev/null', '/no/such/file:/nor/this'])(
  'without a kubeconfig nothing is asked: KUBECONFIG=%s',
  async (value) => {
    vi.stubEnv('KUBECONFIG', value);
    vi.stubEnv('HOME', '/no/such/home');
    expect(await symphony(['status', 'task/x'])).toEqual({
      code: 1,
      out: '',
      err: 'There is no kubeconfig. Give --kubeconfig FILE, or set KUBECONFIG to a file that exists. (KubeconfigMissing)',
    });
    vi.unstubAllEnvs();
  },
);
test.each([
  ['is gone', '/no/such/file'],
  ['is no kubeconfig', import.meta.filename],
])('sign works where the file of KUBECONFIG %s', async (_, KUBECONFIG) => {
  vi.stubEnv('KUBECONFIG', KUBECONFIG);
  const at = (path: string): string => `${import.meta.dirname}/${path}`;
  const environment = {
    KUBECONFIG,
    SCS_GENESIS: at('../testing/format-3/genesis.bin'),
    SCS_KEYS: at('../testing/format-3/keys'),
  };
  const { code, out, err } = await symphony(['sign', '-f', at('../testing/query-task.yaml')], {
    environment,
  });
  vi.unstubAllEnvs();
  expect([code, out], err).toEqual([0, expect.stringContaining('signature:')]);
});

test.each(['postgresql://ann:hunter2@db.invalid/clinic', 'postgres://db.invalid/clinic?password=hunter2'])(
  'the refusal of a misplaced URL hides its password: %s',
  async (url) => {
    const { err } = await symphony(['version', url]);
    expect(err).toContain(url.replace('hunter2', '***'));
    expect(err).not.toContain('hunter2');
  },
);
