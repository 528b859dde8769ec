/**
 * A seeded year of schedules and batches of them, other questions, edits, outages and restarts, hour by hour. A model of
 * the promise judges it by what the masters were paid and what the Tasks show. It has its own calendar, and reads no record.
 */
import { DAY_MS } from '@scs/protocol/core';
import type { Policy } from '@scs/protocol/governance';
import { seeded } from '@scs/runtime/testing/random.ts';
import { CalendarMasters } from './calendar-masters.ts';
import { RUNNING } from './fake-masters.ts';
import { SHORT, TestSigner } from './test-signer.ts';

const HOUR_MS = 3_600_000;
const START_MS = Date.UTC(2030, 0, 1, 15);
/** Berlin's summer time. */
const SUMMER = [Date.UTC(2030, 2, 31, 1), Date.UTC(2030, 9, 27, 1)] as const;
const OFFSET_HOURS: Readonly<Record<string, (timeMs: number) => number>> = {
  UTC: () => 0,
  'Asia/Tokyo': () => 9,
  'Europe/Berlin': (timeMs) => (timeMs >= SUMMER[0] && timeMs < SUMMER[1] ? 2 : 1),
};
const MOST_REPORTS = 3;
const BATCH = { sizes: [3, 5], days: [9, 20] };
const OWN_LIMITS = /ScheduleLimitReached|BudgetHeldBack|DailyLimitReached|SignerLimitExceeded/;
const BUDGET_ADVICE = /unless you set spec.privacy.budget to (\S+%)|lower spec.privacy.budget/i;

interface Report {
  readonly name: string;
  readonly weekdays: readonly number[];
  readonly timeZone: string;
  hour: number;
  /** It came with others of the same spec, and all go at this time. */
  readonly batchEndsMs?: number | undefined;
  /** The present period: the day that began it, its paid answers, and whether the group has worked in it. */
  period: { day?: number; answers: number; hasWorked: boolean };
  shown?: { readonly percent: number; readonly budgetPeriod: number } | undefined;
  /** The schedules that were added or changed since it was last looked at. */
  readonly changed: Set<string>;
}

const scheduleOf = ({ hour, weekdays }: Report): string => `0 ${hour} * * ${weekdays.join()}`;

export class Year {
  /** Each broken promise, with its first case. */
  readonly broken = new Map<string, string>();
  /** How often each situation came up, so that a test can see that its promise was tried. */
  readonly seen = new Map<string, number>();
  readonly #signer: TestSigner;
  readonly #masters: CalendarMasters;
  readonly #random: () => number;
  readonly #rhythms: readonly (readonly number[])[];
  readonly #reports = new Map<string, Report>();
  /** The questions without a schedule that have no answer yet. */
  readonly #open = new Set<string>();
  readonly #answered = new Set<string>();
  readonly #scheduled = new Map<number, number>();
  readonly #deleted: string[] = [];
  #names = 0;
  #judged = 0;
  #troubleEndsMs = 0;
  #isSignerDown = false;
  /** Until then, the signer restarts after each reconcile, and so between any two steps. */
  #restartsUntilMs = 0;
  #pluginSpentIn: number | undefined;

  constructor(seed: number, policy: Policy, rhythms: readonly (readonly number[])[]) {
    const limits = { SCS_MAX_EPSILON_PER_DAY: undefined, SCS_MAX_FEE_PER_DAY: '999' };
    this.#signer = new TestSigner(limits, (clock) => new CalendarMasters(clock, policy));
    this.#masters = this.#signer.masters as CalendarMasters;
    this.#masters.firstStatus = RUNNING;
    this.#random = seeded(seed);
    this.#rhythms = rhythms;
    this.#signer.clock.advance(START_MS - this.#nowMs);
  }

  get #nowMs(): number {
    return this.#signer.clock.now();
  }

  async run(): Promise<this> {
    this.#addReport();
    await this.#look();
    for (let hour = 0; hour < 366 * 24; hour++) {
      this.#signer.clock.advance(HOUR_MS);
      if (this.#nowMs >= this.#troubleEndsMs) {
        this.#masters.endOutage();
        this.#isSignerDown = false;
      }
      for (const { name, batchEndsMs = Infinity } of this.#reports.values())
        if (this.#nowMs >= batchEndsMs) this.#delete(name);
      const struck = [...this.#reports.values()].filter((report) => this.#strikes(report));
      for (const report of struck) this.#beginPeriod(report, this.#localDay(report));
      const hasHappened = this.#happen();
      const sinceEndMs = this.#nowMs - this.#troubleEndsMs;
      // Retries need a look each hour.
      const isTroubled = sinceEndMs <= HOUR_MS && (sinceEndMs >= 0 || this.#waiting().length > 0);
      const isRenewal = new Date(this.#nowMs).toISOString().slice(8, 13) === '01T15';
      if (!this.#isSignerDown && (hasHappened || isTroubled || isRenewal || struck.length > 0)) await this.#look();
    }
    return this;
  }

  #pick<T>(items: readonly T[]): T {
    return items[Math.floor(this.#random() * items.length)]!;
  }

  #note(situation: string): void {
    this.seen.set(situation, (this.seen.get(situation) ?? 0) + 1);
  }

  #promise(promise: string, holds: boolean, name: string): void {
    if (holds || this.broken.has(promise)) return;
    const { reason, message } = this.#signer.task(name)?.status ?? {};
    this.broken.set(promise, `${new Date(this.#nowMs).toISOString()} ${name} ${reason}: ${message}`);
  }

  #localMs({ timeZone }: Report): number {
    return this.#nowMs + OFFSET_HOURS[timeZone]!(this.#nowMs) * HOUR_MS;
  }

  #localDay(report: Report): number {
    return Math.floor(this.#localMs(report) / DAY_MS);
  }

  /** A day has one run, wherever its hour is moved. */
  #strikes(report: Report): boolean {
    const local = new Date(this.#localMs(report));
    const isRunDay = report.weekdays.includes(local.getUTCDay());
    return isRunDay && local.getUTCHours() >= report.hour && report.period.day !== this.#localDay(report);
  }

  #beginPeriod(report: Report, day?: number): void {
    const { answers, hasWorked } = report.period;
    this.#promise('a period with a working group has an answer', answers > 0 || !hasWorked, report.name);
    report.period = { ...(day !== undefined && { day }), answers: 0, hasWorked: false };
  }

  #waiting(): string[] {
    return [...this.#reports.keys(), ...this.#open].filter((name) => !this.#signer.shown(name).startsWith('Ready'));
  }

  #changed({ name }: Report): void {
    for (const { changed } of this.#reports.values()) changed.add(name);
  }

  /** The reports that came alone. Only these are edited, so that those of a batch stay equal. */
  get #loneReports(): Report[] {
    return [...this.#reports.values()].filter(({ batchEndsMs }) => batchEndsMs === undefined);
  }

  #addReport(): void {
    if (this.#loneReports.length === MOST_REPORTS) return;
    const privacy =
      this.#reports.size > 0 ? this.#pick([undefined, undefined, { budget: '0.5%' }, { budget: '5%' }]) : undefined;
    this.#applyReports(1, { sql: this.#pick(['count(x)', 'sum(x)']), privacy });
  }

  /** As one sync from Git would. */
  #addBatch(): void {
    if (this.#reports.size > this.#loneReports.length) return;
    this.#note('batch');
    this.#applyReports(this.#pick(BATCH.sizes), { sql: 'sum(x)' }, this.#nowMs + this.#pick(BATCH.days) * DAY_MS);
  }

  #applyReports(count: number, spec: object, batchEndsMs?: number): void {
    const weekdays = this.#pick(this.#rhythms);
    const timeZone = this.#pick(Object.keys(OFFSET_HOURS));
    const hour = this.#pick([5, 6, 7]);
    for (let index = 0; index < count; index++) {
      const name = `report-${++this.#names}`;
      // An earlier schedule that still waits for its first run is new to this one too.
      const changed = new Set([...this.#reports.keys()].filter((other) => !this.#signer.task(other)!.status?.share));
      const period = { answers: 0, hasWorked: false };
      const report: Report = { name, weekdays, timeZone, hour, batchEndsMs, period, changed };
      this.#signer.apply({ ...SHORT, ...spec, schedule: scheduleOf(report), timeZone }, name);
      // A report that is applied after its hour waits for its next day.
      if (this.#strikes(report)) report.period.day = this.#localDay(report);
      this.#reports.set(name, report);
      this.#changed(report);
    }
  }

  #ask(endlessIn?: 'planning' | 'printing'): void {
    // Users give up on questions that wait for months.
    const [oldest] = this.#open;
    if (this.#open.size === MOST_REPORTS) this.#delete(oldest!);
    const name = `question-${++this.#names}`;
    const privacy = this.#pick([undefined, undefined, { budget: '2%' }]);
    this.#signer.apply({ ...SHORT, sql: this.#pick(['count(y)', 'sum(y)']), privacy }, name);
    this.#open.add(name);
    if (endlessIn) this.#masters.endless.set(name, endlessIn);
  }

  #delete(name: string): void {
    this.#signer.deleteTask(name);
    this.#open.delete(name);
    this.#reports.delete(name);
    this.#answered.delete(name);
    this.#deleted.push(name);
  }

  #respell(name: string): void {
    const sql = String(this.#signer.task(name)!.spec['sql']);
    this.#signer.edit(
      this.#pick([{ sql: sql.endsWith('\n') ? sql.trim() : `${sql}\n` }, { maxFee: this.#pick(['9', '19']) }]),
      name,
    );
    if (this.#answered.has(name)) this.#open.add(name);
  }

  #move(report: Report): void {
    report.hour = this.#pick([5, 6, 7, 8, 9]);
    this.#signer.edit({ schedule: scheduleOf(report) }, report.name);
    if (this.#strikes(report)) this.#beginPeriod(report, this.#localDay(report));
  }

  #rewrite(report: Report, fields: object): void {
    this.#signer.edit(fields, report.name);
    this.#changed(report);
    this.#beginPeriod(report, report.period.day);
  }

  #trouble(kind: 'vault' | 'escrow' | 'signer'): void {
    if (this.#nowMs < this.#troubleEndsMs + DAY_MS) return;
    this.#troubleEndsMs = this.#nowMs + this.#pick([6, 30, 80]) * HOUR_MS;
    this.#isSignerDown = kind === 'signer';
    if (kind === 'signer') this.#signer.restart();
    else this.#masters.outage = kind;
  }

  #spendByPlugin(): void {
    this.#masters.spend(Math.floor(this.#masters.budget().left * 0.6));
    this.#pluginSpentIn = this.#masters.periodAt(this.#nowMs);
  }

  /** Each event has its number in a year. */
  readonly #events: [number, (report: Report) => unknown][] = [
    [60, () => this.#ask()],
    [6, () => this.#ask(this.#pick(['planning', 'printing'] as const))],
    [5, () => this.#addReport()],
    [6, () => this.#addBatch()],
    [2, ({ name }) => this.#loneReports.length > 1 && this.#delete(name)],
    [8, ({ name }) => this.#respell(this.#pick([name, [...this.#answered].at(-1) ?? name]))],
    [8, (report) => this.#move(report)],
    [2, (report) => this.#rewrite(report, { sql: `count(x) -- ${++this.#names}` })],
    [3, ({ name }) => this.#masters.unprintable.add(name)],
    [14, () => this.#trouble(this.#pick(['vault', 'escrow', 'signer'] as const))],
    [12, () => this.#signer.restart()],
    [4, () => (this.#restartsUntilMs = this.#nowMs + 7 * DAY_MS)],
    [0.5, () => this.#spendByPlugin()],
  ];

  #happen(): boolean {
    const drawn = this.#events.find(([inAYear]) => this.#random() * 365 * 24 < inAYear);
    drawn?.[1](this.#pick(this.#loneReports));
    return drawn !== undefined;
  }

  /** Each Task signs its first step before any signs its second. */
  async #reconcileInRounds(names: readonly string[]): Promise<void> {
    let unsettled = names;
    while (unsettled.length > 0) {
      for (const name of unsettled) {
        await this.#signer.reconcile(name);
        if (this.#nowMs >= this.#restartsUntilMs) continue;
        if (this.#signer.writes.includes('send step')) this.#note('restart after a step');
        this.#signer.restart();
      }
      const isComputing = (name: string): boolean => this.#signer.shown(name) === 'Reconciling Computing';
      const isOpen = (name: string): boolean => this.#signer.task(name) !== undefined;
      unsettled = names.filter(this.#masters.completeRunning() ? isOpen : isComputing);
    }
  }

  async #look(): Promise<void> {
    const names = [...this.#deleted.splice(0), ...this.#open, ...this.#reports.keys()];
    const wasAway = this.#masters.obstacle !== undefined;
    const retrying = names.filter((name) => this.#signer.shown(name) === 'Reconciling Retrying');
    await this.#reconcileInRounds(names);
    // A later Task of this hour may have lowered an earlier one's share.
    if ([...this.#reports.values()].some(({ changed }) => changed.size > 0))
      await this.#reconcileInRounds([...this.#reports.keys()]);
    for (const { task } of this.#masters.admitted.slice(this.#judged)) {
      const { name, generation } = task.metadata;
      const isRetry = retrying.includes(name) && generation === 1;
      this.#promise('nothing is signed again while a Vault is visibly away', !(wasAway && isRetry), name);
    }
    this.#judgePayments();
    for (const report of this.#reports.values()) this.#judgeShare(report);
    this.#judgeBatch();
    for (const name of [...this.#open, ...this.#reports.keys()]) this.#judgeBegunRun(name);
    for (const name of [...this.#open, ...this.#reports.keys()]) await this.#judgeMessage(name);
  }

  #judgePayments(): void {
    const { admitted, certified, whole } = this.#masters;
    for (const { step, task } of admitted.slice(this.#judged).filter((one) => !certified.has(one.step.name))) {
      const { name } = task.metadata;
      const report = this.#reports.get(name);
      if (!report) {
        this.#promise('an endless plan is never paid for', this.#masters.endless.get(name) !== 'planning', name);
        this.#promise('a question is paid for once', !this.#answered.has(name), name);
        if (step.answers) this.#answered.add(name);
        continue;
      }
      const period = this.#masters.periodAt(this.#nowMs);
      this.#scheduled.set(period, (this.#scheduled.get(period) ?? 0) + step.microRho!);
      this.#promise('schedules take half of the budget at most', 2 * this.#scheduled.get(period)! <= whole, name);
      if (!step.answers) continue;
      this.#note('run');
      this.#promise('a period is paid for once', ++report.period.answers === 1, name);
      const bounds = admitted.findLast((one) => one.task.metadata.name === name && !one.step.answers);
      const microRho = step.microRho! + (String(task.spec['sql']).includes('sum(') ? bounds!.step.microRho! : 0);
      // A schedule that was added in the same hour may have lowered the share since.
      const isNearShare = (100 * microRho) / whole >= 0.9 * this.#shownPercent(name);
      this.#promise('a run gets 0.9 of the shown share', isNearShare, name);
    }
    this.#judged = admitted.length;
  }

  #judgeBatch(): void {
    const batch = [...this.#reports.values()].filter(({ batchEndsMs }) => batchEndsMs !== undefined);
    const percents = batch.map(({ name }) => this.#shownPercent(name)).filter((percent) => percent > 0);
    if (percents.length < 2) return;
    const areEqual = Math.min(...percents) >= 0.98 * Math.max(...percents);
    this.#promise('equal schedules get equal shares', areEqual, batch.at(-1)!.name);
  }

  /** A run that an outage has carried into the next period, or whose budget the plugin has taken, may wait. */
  #judgeBegunRun(name: string): void {
    const { admitted, certified } = this.#masters;
    const { step } = admitted.findLast((one) => one.task.metadata.name === name && !certified.has(one.step.name)) ?? {};
    if (step?.signedAtMs !== this.#nowMs) return;
    const isStopped = !step.answers && OWN_LIMITS.test(this.#signer.shown(name));
    this.#promise("nothing is paid for a run that the signer's limits then stop", !isStopped, name);
  }

  #shownPercent(name: string): number {
    return Number.parseFloat(this.#signer.task(name)!.status!.share?.perRun ?? '');
  }

  #judgeShare(report: Report): void {
    const { name, shown, changed, period } = report;
    const { share, message = '', reason } = this.#signer.task(name)!.status!;
    const budgetPeriod = this.#masters.periodAt(this.#nowMs);
    const percent = this.#shownPercent(name);
    if (shown?.budgetPeriod === budgetPeriod && percent < shown.percent && !changed.has(name)) {
      this.#note('lowered');
      const isExplained = [...changed].some((other) => message.includes(`to make room for task/${other}.`));
      this.#promise('a share falls only for a new schedule, and says so', isExplained, name);
    }
    report.shown = { percent, budgetPeriod };
    // A new schedule lowers others with its first signature, which it may have to wait for.
    for (const other of changed)
      if (!this.#reports.has(other) || this.#signer.task(other)!.status!.share) changed.delete(other);

    const blamesPlugin = message.includes("the plugin's");
    if (blamesPlugin) this.#note('plugin');
    this.#promise(
      'only what the plugin spent is blamed on it',
      !blamesPlugin || this.#pluginSpentIn === budgetPeriod,
      name,
    );
    const hasEnded = !share || Date.parse(share.endsAt ?? '') <= this.#nowMs;
    const isForetold = blamesPlugin || hasEnded || /later in the year|renewal that is due/.test(message);
    if (reason === 'ScheduleLimitReached' && isForetold) this.#note('unfunded');
    else if (this.#nowMs > this.#troubleEndsMs) period.hasWorked = true;
  }

  async #judgeMessage(name: string): Promise<void> {
    const { message = '', reason } = this.#signer.task(name)!.status!;
    if (reason === 'Retrying' || reason === 'EscrowInsufficient') this.#note('retry');
    const isOver = this.#nowMs > this.#troubleEndsMs;
    const untilMs = Date.parse(/waits until (\S+Z)/.exec(message)?.[1] ?? '');
    const isStale = (isOver && /birch|escrow/.test(message)) || untilMs < this.#nowMs - HOUR_MS;
    this.#promise('no status names a cause that ended over an hour ago', !isStale, name);
    this.#promise('no advice deletes an answer', !/delet/i.test(message), name);
    if (this.#answered.has(name)) this.#open.delete(name);

    const isEndless = reason === 'ComputeLimitExceeded';
    if (isEndless) this.#note('endless');
    this.#promise('only an endless statement is called so', !isEndless || this.#masters.endless.has(name), name);
    this.#promise(
      'an endless statement has no answer',
      reason !== 'Answered' || !this.#masters.endless.has(name),
      name,
    );
    if (reason === 'AnswerUnprintable') this.#note('unprintable');
    if (isOver && BUDGET_ADVICE.test(message) && this.#random() < 0.3) await this.#followAdvice(name);
  }

  /** A report lowers its budget by leaving it to the signer. */
  async #followAdvice(name: string): Promise<void> {
    // Later Tasks of this hour may have spent what the advice counted on.
    await this.#reconcileInRounds([name]);
    const [advice, budget] = BUDGET_ADVICE.exec(this.#signer.task(name)!.status!.message!) ?? [];
    if (advice === undefined) return;
    const report = this.#reports.get(name);
    this.#note(report ? 'advice to a report' : 'advice');
    if (report) this.#rewrite(report, { sql: `count(x) -- ${++this.#names}`, privacy: undefined });
    else this.#signer.edit({ privacy: { budget } }, name);
    await this.#reconcileInRounds([name]);
    this.#promise('advice works', /Answer|DailyLimitReached|ComputeLimit/.test(this.#signer.shown(name)), name);
    this.#judgePayments();
    if (report) await this.#look();
  }
}
