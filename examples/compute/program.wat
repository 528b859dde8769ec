;; The program of own-program.yaml, in WebAssembly's text format. docs/guides/compute.md has other languages.
;; A household that began with coffee has "switched" if it ended with tea, and else it has "stayed".
(module
  (memory (export "memory") 1)
  (global (export "output") i32 (i32.const 0))
  (global (export "parameters") i32 (i32.const 8))
  ;; A record is 12 bytes: week, product group (0 is coffee, 1 is tea) and cents. Records are sorted.
  (global (export "input") i32 (i32.const 16))
  (func (export "run") (param $records i32)
    (local $last i32)
    (if (i32.load offset=4 (i32.const 16)) (then (return)))
    (local.set $last (i32.add (i32.const 4) (i32.mul (local.get $records) (i32.const 12))))
    (i32.store (i32.const 0) (i32.load offset=4 (local.get $last)))
    (i32.store (i32.const 4) (i32.eqz (i32.load offset=4 (local.get $last))))))
