import { styleText } from 'node:util';
import { printLine } from '../scripts/host/progress.ts';

export const say = (line = ''): void => printLine(process.stdout, line);
export const title = (text: string): void => say(`\n${styleText('bold', text)}`);
