export const say = (line = ''): void => void process.stdout.write(`${line}\n`);
export const title = (text: string): void => say(`\n\u001b[1m${text}\u001b[0m`);
