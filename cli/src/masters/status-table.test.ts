import { expect, test } from 'vitest';
import { links } from '../testing/master-links.ts';
import { groupLines, summarizeGroup } from './status-table.ts';
import { type MasterMetricValues, parseMetrics } from './metrics.ts';

const mastersLines = (figures: readonly MasterMetricValues[]): readonly string[] => groupLines(summarizeGroup(figures));

const text = (primary: number, condition?: string): string =>
  [
    '# HELP scs_log_height Height of the last decided block.',
    'scs_log_height 12',
    `scs_log_primary ${primary}`,
    'scs_register_height 12',
    'scs_agreement_turn 1',
    'scs_log_live_from 5',
    'scs_archive_bytes 1572864',
    `scs_agreement_condition{code="PeersAway"} ${condition === 'PeersAway' ? 1 : 0}`,
    'a line that is none',
  ].join('\n');

test('N7: how far each is, who proposes next and who writes, what hinders any', () => {
  const figures = [parseMetrics(`${text(1)}\n${links()}`), parseMetrics(text(0, 'PeersAway')), parseMetrics(text(0))];
  expect(mastersLines(figures)).toEqual([
    'master  height  chain  live from  archive  role      condition',
    '0       12      12     5          1.5 MiB  writes    fine',
    '1       12      12     5          1.5 MiB  proposes  PeersAway',
    '2       12      12     5          1.5 MiB            fine',
    '',
    'Two of three take part: one more lost, and nothing is decided.',
    'PeersAway: see docs/troubleshooting.md#peersaway',
  ]);
});
test('for scripts: the same as figures, and what a master does not tell is not there', () => {
  const { masters, notes } = summarizeGroup([parseMetrics(text(1)), parseMetrics('scs_log_height 4'), undefined]);
  expect(masters).toEqual([
    {
      master: 0,
      condition: 'fine',
      primary: true,
      height: 12,
      liveFrom: 5,
      archiveBytes: 1572864,
      chainHeight: 12,
      proposes: false,
    },
    { master: 1, condition: 'fine', primary: false, height: 4 },
    { master: 2, condition: 'MasterAway', primary: false },
  ]);
  expect(notes[0]).toBe(
    'Two of three take part: one more lost, and nothing is decided. It may be worse, because not all links of masters 0 and 1 are reported.',
  );
});
test('G4: a proof of two votes is told', () => {
  const figures = parseMetrics(`${text(1)}\n${links()}`);
  const holder = parseMetrics(`${text(0)}\nscs_offences 1`);
  expect(mastersLines([figures, figures, figures]).at(-1)).toBe('One of three may fail.');
  expect(mastersLines([figures, holder, figures]).at(-1)).toContain('MasterVotedTwice');
});
test('X1: a master that lacks blocks of the log is told of', () => {
  const figures = parseMetrics(text(1));
  const lacks = parseMetrics(`${text(0)}\nscs_archive_missing_blocks 256`);
  expect(mastersLines([figures, lacks, figures]).at(-1)).toContain('Master 1 lacks 256 decided blocks');
});
test('masters that are away, and one that tells little', () => {
  const lines = mastersLines([parseMetrics('scs_log_height 5\nscs_log_primary 1'), undefined, undefined]);
  expect(lines.slice(1, 3)).toEqual([
    '0       5                -      -          -        writes  fine',
    '1       does not answer',
  ]);
  expect(lines.slice(-2)).toEqual([
    'Fewer than two answer, so it is not known whether the group decides.',
    'MasterAway: see docs/troubleshooting.md#masteraway',
  ]);
  expect(mastersLines([parseMetrics(text(1, 'PeersAway')), undefined, undefined])).toContain(
    'Fewer than two take part: the group is read-only.',
  );
});
test('what a master says can put nothing else on the terminal', () => {
  const figures = parseMetrics('scs_agreement_condition{code="\u001b[31mX"} 1\nscs_log_height 1e309');
  expect(mastersLines([figures, undefined, undefined]).join('')).not.toContain('\u001b');
});
test.each([
  ['the other masters', [212, 12, 212], 12],
  ['its own chain node', [12, 12, 12], 212],
])('a master that is 200 blocks behind %s is not fine', (_, heights, chain) => {
  const figures = heights.map((height, i) =>
    parseMetrics(`scs_log_height ${height}\nscs_register_height ${i === 1 ? chain : height}\n${links()}`),
  );
  const { masters, notes } = summarizeGroup(figures);
  expect(masters.map(({ condition }) => condition)).toEqual(['fine', 'MasterBehind', 'fine']);
  expect(notes).toEqual([
    'Two of three take part: one more lost, and nothing is decided.',
    'MasterBehind: see docs/troubleshooting.md#masterbehind',
    'Master 1 is 200 blocks behind.',
  ]);
});

const seatOne = (own: string | undefined, ...series: string[]): readonly string[] => {
  const remote = ['scs_seat_remote{seat="0"} 1', 'scs_seat_remote{seat="2"} 1'];
  return mastersLines([undefined, parseMetrics([text(0, own), ...remote, ...series].join('\n')), undefined]);
};
const heard = (peer: number, code = 'fine', skew = 0): string =>
  `scs_peer_condition{peer="${peer}",code="${code}"} 1
scs_peer_height{peer="${peer}"} 11
scs_peer_clock_skew_seconds{peer="${peer}"} ${skew}`;

test('a master in another cluster shows only what is known of it', () =>
  expect(seatOne(undefined, heard(0), heard(2), links()).slice(1)).toEqual([
    '0       11      -      -          -        remote    fine',
    '1       12      12     5          1.5 MiB  proposes  fine',
    '2       11      -      -          -        remote    fine',
    '',
    'One of three may fail.',
  ]));

test.each([
  [undefined, [heard(0)], 'Two of three take part'],
  ['PeersAway', [], 'The other operators can tell whether the group decides.'],
  [undefined, [heard(0, 'ChainAway'), heard(2, 'DiskFull')], 'the group is read-only'],
  [undefined, [heard(0, 'ClockWrong', 3), heard(2)], "master 0 is at least 3 s ahead of master 1's"],
  [undefined, [heard(0), heard(2, 'ClockWrong', -0.9)], "master 1 is at least 0.9 s ahead of master 2's"],
  [undefined, [heard(0, 'ClockWrong', 3), heard(2, 'ClockWrong', -3)], "The masters' clocks differ"],
])('one seat judges the group (%#)', (own, peers, note) => expect(seatOne(own, ...peers).join('\n')).toContain(note));

test.each([
  [['0>2'], 'Not all masters hear each other: without master 1, nothing is decided.'],
  [['0>1', '2>1'], 'Not all masters hear each other: without master 0 or 2, nothing is decided.'],
  [['0>1', '1>2', '2>0'], 'No two masters that take part hear each other, so the group may decide nothing.'],
])('N1: three fine masters with the broken links %j', (broken, verdict) =>
  expect(seatOne(undefined, heard(0), heard(2), links(...broken)).slice(5)).toEqual([
    verdict,
    ...broken.map((link) => `Master ${link[0]} does not hear master ${link[2]}: the connection is refused.`),
    'MasterLinkDown: see docs/troubleshooting.md#masterlinkdown',
  ]),
);

test("a master's own word on its links goes before a peer's older copy", () => {
  const [stale, fresh] = [links('1>2'), links()].map((series) => parseMetrics(`${text(0)}\n${series}`));
  expect(mastersLines([stale, fresh, stale]).at(-1)).toBe('One of three may fail.');
});

test('a local master that is down gets no further notes for the links to it', () => {
  const figures = parseMetrics(`${text(0)}\n${links('0>2', '1>2')}`);
  expect(mastersLines([figures, figures, undefined]).join()).not.toMatch(/does not hear|MasterLinkDown/);
});

test.each([
  [[1, 1, 1], links(), 'One of three may fail.'],
  [[1, 0, 1], links(), 'because the register has not confirmed the log of master 1.'],
  [[0, 0, 0], links(), 'because the register has not confirmed the log of masters 0, 1 and 2.'],
  [[1, 1, 1], '', 'because not all links of masters 0, 1 and 2 are reported.'],
])('N7: a master may fail only on evidence, which those of %j in step give or lack', (inStep, series, ending) => {
  const verdict = mastersLines(inStep.map((is) => parseMetrics(`${text(0)}\nscs_log_in_step ${is}\n${series}`))).at(-1);
  expect(verdict).toBe(
    ending.startsWith('because') ? `It is not known whether the group can lose one, ${ending}` : ending,
  );
});
