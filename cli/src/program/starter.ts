/** The files of a new program project: one rule in three languages, a task, and sample records. */
import { API_VERSION } from '@scs/protocol/resources';

const ABOUT = `// Is this subject a regular, who bought coffee often enough? If so, in how many weeks did it shop?
// The host calls run once for each subject, and gives each day as the first of its week.
// A record has the inputs of task.yaml, in their order, and the records come sorted by them.`;

const ASSEMBLYSCRIPT = `${ABOUT}
const MAX_RECORDS = 1000;
const MISSING = i32.MIN_VALUE;
const COFFEE = 0;

@unmanaged
class Purchase {
  day: i32;
  group: i32;
}

export const input: usize = memory.data(MAX_RECORDS * i32(offsetof<Purchase>()), 4);
export const output: usize = memory.data(2 * 4, 4);
export const parameters: usize = memory.data(4, 4);

export function run(records: i32): void {
  let coffees = 0;
  let weeks = 0;
  let last = MISSING;
  for (let i = 0; i < records; i++) {
    const purchase = changetype<Purchase>(input + i * offsetof<Purchase>());
    if (purchase.group == COFFEE) coffees++;
    if (purchase.day != last) weeks++;
    last = purchase.day;
  }
  const regular = coffees >= load<i32>(parameters);
  store<i32>(output, i32(regular));
  store<i32>(output, regular ? weeks : 0, 4);
}
`;
const PACKAGE = `{
  "private": true,
  "scripts": {
    "build": "asc program.ts -o program.wasm -O3 --runtime stub --use abort= --initialMemory 1"
  },
  "devDependencies": { "assemblyscript": "0.28.20" }
}
`;

const RUST = `${ABOUT}
#![no_std]
#![allow(non_upper_case_globals)]

const MAX_RECORDS: usize = 1000;
const MISSING: i32 = i32::MIN;
const COFFEE: i32 = 0;

#[repr(C)]
#[derive(Clone, Copy)]
pub struct Purchase {
    day: i32,
    group: i32,
}

fn judge(purchases: &[Purchase], [least_coffees]: [i32; 1]) -> [i32; 2] {
    let (mut coffees, mut weeks, mut last) = (0, 0, MISSING);
    for purchase in purchases {
        coffees += i32::from(purchase.group == COFFEE);
        weeks += i32::from(purchase.day != last);
        last = purchase.day;
    }
    if coffees >= least_coffees { [1, weeks] } else { [0, 0] }
}

#[unsafe(no_mangle)]
pub static mut input: [Purchase; MAX_RECORDS] = [Purchase { day: 0, group: 0 }; MAX_RECORDS];
#[unsafe(no_mangle)]
pub static mut output: [i32; 2] = [0; 2];
#[unsafe(no_mangle)]
pub static mut parameters: [i32; 1] = [0];

#[unsafe(no_mangle)]
pub extern "C" fn run(records: usize) {
    // There is one thread, and the host has written that many records.
    unsafe { output = judge(core::slice::from_raw_parts((&raw const input).cast(), records), parameters) }
}

#[panic_handler]
fn panic(_: &core::panic::PanicInfo) -> ! {
    core::arch::wasm32::unreachable()
}
`;
const CARGO = `[package]
name = "program"
version = "0.1.0"
edition = "2024"

[lib]
crate-type = ["cdylib"]

[profile.release]
lto = true
panic = "abort"
strip = true
`;
const CARGO_CONFIG = `[build]
target = "wasm32-unknown-unknown"
# With this stack the program fits one page of memory.
rustflags = ["-C", "link-arg=-zstack-size=8192"]
`;

const C = `${ABOUT}
enum { MAX_RECORDS = 1000, MISSING = -2147483647 - 1, COFFEE = 0 };

struct { int day, group; } input[MAX_RECORDS];
struct { int regulars, weeks; } output;
struct { int least_coffees; } parameters;

void run(int records) {
  int coffees = 0, weeks = 0, last = MISSING;
  for (int i = 0; i < records; i++) {
    coffees += input[i].group == COFFEE;
    weeks += input[i].day != last;
    last = input[i].day;
  }
  if (coffees < parameters.least_coffees) return;
  output.regulars = 1;
  output.weeks = weeks;
}
`;
const MAKEFILE = `EXPORTS = --export=run,--export=input,--export=output,--export=parameters

# With this stack the program fits one page of memory.
program.wasm: program.c
\tclang --target=wasm32 -O2 -mbulk-memory -nostdlib -Wl,--no-entry,--strip-all,-zstack-size=8192,$(EXPORTS) -o $@ $<
`;

interface Starter {
  readonly needs: string;
  readonly build: string;
  /** Where the build leaves the module. */
  readonly module: string;
  readonly files: Readonly<Record<string, string>>;
}
export const starters: ReadonlyMap<string, Starter> = new Map<string, Starter>([
  [
    'assemblyscript',
    {
      needs: 'Node.js',
      build: 'npm install && npm run build',
      module: 'program.wasm',
      files: { 'program.ts': ASSEMBLYSCRIPT, 'package.json': PACKAGE },
    },
  ],
  [
    'rust',
    {
      needs: 'Rust 1.100 or later (rustup target add wasm32-unknown-unknown)',
      build: 'cargo build --release',
      module: 'target/wasm32-unknown-unknown/release/program.wasm',
      files: { 'src/lib.rs': RUST, 'Cargo.toml': CARGO, '.cargo/config.toml': CARGO_CONFIG },
    },
  ],
  [
    'c',
    { needs: 'clang and lld', build: 'make', module: 'program.wasm', files: { 'program.c': C, Makefile: MAKEFILE } },
  ],
]);

const task = (
  module: string,
): string => `# In the words of the demo's catalogue. kubectl symphony resolve -f task.yaml shows the price, and
# which number the program sees for each product group.
apiVersion: ${API_VERSION}
kind: Task
metadata:
  name: coffee-regulars
spec:
  class: compute
  usage: analytics
  compute:
    domain: retail.purchase
    program:
      file: ${module}
      inputs: [purchase_day, product_group]
      parameters: [3]
      mostRecords: 1000
      fuel: 50000
    output:
      vector: { names: [regulars, weeks], bound: 54 }
  privacy:
    epsilon: "0.15"
    minimumResultCardinality: 20
  coordination:
    quorum: all
  maxFee: "10"
`;
const SAMPLE = `subject,purchase_day,product_group
ada,2017-03-02,0
ada,2017-03-09,0
ada,2017-03-02,2
ada,2017-03-23,0
ben,2017-03-02,1
ben,2017-03-16,0
cleo,2017-03-09,0
cleo,2017-03-09,0
cleo,,0
`;

export const filesOf = ({ files, module }: Starter): Readonly<Record<string, string>> => ({
  ...files,
  'task.yaml': task(module),
  'sample.csv': SAMPLE,
});
