/** The switches of the instrumented sources. Stryker's own are too slow for tight loops. */
const MAX_MUTANTS = 2 ** 18;
const HITS_BETWEEN_CHECKS = 1024;

export const cpuSeconds = (): number => {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
};

export const mutation = {
  active: -1,
  hits: 0,
  cpuDeadline: Infinity,
  reached: new Uint8Array(MAX_MUTANTS),

  /** The active mutant calls this. Throwing ends an endless loop without the loss of the worker. */
  hit(): true {
    this.hits += 1;
    const isChecked = this.hits < HITS_BETWEEN_CHECKS || this.hits % HITS_BETWEEN_CHECKS === 0;
    if (isChecked && cpuSeconds() > this.cpuDeadline) throw new Error('The mutant has used up its CPU time.');
    return true;
  },

  /** Lists the mutants that were reached since the last call. */
  takeReached(): number[] {
    const ids: number[] = [];
    for (let id = this.reached.indexOf(1); id >= 0; id = this.reached.indexOf(1, id + 1)) ids.push(id);
    this.reached.fill(0);
    return ids;
  },
};
