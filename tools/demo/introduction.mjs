/**
 * `introduction.mjs demo|tour [CONTEXT]` says what will happen. It runs before npm installs anything.
 */
import { styleText } from 'node:util';
import { podRuntime } from '../scripts/host/needs.mjs';

const DEMO = `This demo installs SCS on Kubernetes, and asks it a question. It takes about 3 minutes and 5 GiB of memory.
Three retailers (alder, birch and cedar) each keep their shoppers' purchases in a Vault.
A coffee roastery learns what sells there, without seeing any purchase. It pays in SYM, the group's token.
Three servers, the masters, certify each step and settle the fee on a test blockchain.`;

const TOUR = `The tour goes on from the demo, and takes about 6 minutes and 6 GiB of memory.
It follows a shopper's receipt, coupon and dividends. A proof, a join, a new member and refusals come next.`;

const [target, context] = process.argv.slice(2);
console.log(target === 'tour' ? TOUR : DEMO);
if (!context && podRuntime() === 'processes')
  console.log('Pods run as your own processes here, and nothing isolates them from each other or from your files.');
if (!context && process.env.REGISTRY) console.log('Without CONTEXT, the demo takes its own cluster and no REGISTRY.');
if (target === 'demo') console.log(`\n${styleText('bold', '[1/5] Download missing packages, and load the code')}`);
