"""A module under wasmtime with fuel: python3 under-wasmtime.py MODULE RECORDS.

RECORDS has ten records of three int32 for each subject. The loop over the subjects is WebAssembly
too, so that no call from Python is measured. Prints who was selected and the CPU time.
"""
import json
import sys
import time
from pathlib import Path

import wasmtime

LOOP = """(module
  (import "" "memory" (memory $program 1))
  (import "" "run" (func $run (param i32)))
  (memory $first 1)
  (memory $records (export "records") 2048)
  (func (export "all") (param $end i32) (result i32) (local $at i32) (local $sum i32)
    (memory.copy $first $program (i32.const 0) (i32.const 0) (i32.const 65536))
    (loop
      (memory.copy $program $first (i32.const 0) (i32.const 0) (i32.const 65536))
      (memory.copy $program $records (i32.const 4096) (local.get $at) (i32.const 120))
      (call $run (i32.const 10))
      (local.set $sum (i32.add (local.get $sum) (i32.load $program (i32.const 0))))
      (br_if 0 (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 120))) (local.get $end))))
    (local.get $sum)))"""

config = wasmtime.Config()
config.consume_fuel = True
store = wasmtime.Store(wasmtime.Engine(config))
store.set_fuel(2**62)
module, records = (Path(name).read_bytes() for name in sys.argv[1:])
program = wasmtime.Instance(store, wasmtime.Module(store.engine, module), []).exports(store)
imports = [program["memory"], program["run"]]
loop = wasmtime.Instance(store, wasmtime.Module(store.engine, LOOP), imports).exports(store)
loop["records"].write(store, records)
begun = time.process_time()
selected = loop["all"](store, len(records))
print(json.dumps({"selected": selected, "ms": 1000 * (time.process_time() - begun)}))
