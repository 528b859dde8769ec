//! Vector commitments over ristretto255 (RFC 9496), as a WebAssembly module without imports.
//!
//! The group is curve25519-dalek's. The sum of multiples is written here, because the library's
//! walks all 253 bits of each number, and most of ours have 20 or 120.
//!
//! The caller asks for `room`, writes its input there and calls a function. A point that comes out
//! replaces the first 32 bytes. `protocol/src/sums/curve.ts` is the only caller.
use curve25519_dalek::constants::RISTRETTO_BASEPOINT_POINT;
use curve25519_dalek::ristretto::CompressedRistretto;
use curve25519_dalek::traits::Identity;
use curve25519_dalek::{RistrettoPoint, Scalar};
use std::cell::RefCell;

thread_local! {
    static ROOM: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
    static GENERATORS: RefCell<Vec<RistrettoPoint>> = const { RefCell::new(Vec::new()) };
}

fn point(bytes: &[u8]) -> Option<RistrettoPoint> {
    CompressedRistretto::from_slice(bytes).ok()?.decompress()
}

fn scalar(bytes: &[u8]) -> Option<Scalar> {
    Some(Scalar::from_bytes_mod_order(bytes.try_into().ok()?))
}

/// Wipes the input and leaves the point in its place. False if there is no point.
fn answer(compute: impl FnOnce(&[u8]) -> Option<RistrettoPoint>) -> bool {
    ROOM.with_borrow_mut(|room| {
        let found = compute(room);
        room.fill(0);
        found.is_some_and(|point| {
            room[..32].copy_from_slice(point.compress().as_bytes());
            true
        })
    })
}

/// A bit of a little-endian number in two's complement. Above its end, each bit is the sign.
fn bit(number: &[u8], at: usize) -> i32 {
    let at = at.min(8 * number.len() - 1);
    i32::from(number[at / 8] >> (at % 8) & 1)
}

/// Booth's signed digit of the `width` bits that begin at `from`; at most 2^(width - 1) in size.
fn digit(number: &[u8], from: usize, width: usize) -> i32 {
    let low: i32 = (0..width - 1).map(|i| bit(number, from + i) << i).sum();
    let carry = if from == 0 { 0 } else { bit(number, from - 1) };
    low + carry - (bit(number, from + width - 1) << (width - 1))
}

/// The first point in a bucket costs no addition.
fn put(bucket: &mut Option<RistrettoPoint>, point: &RistrettoPoint) {
    match bucket {
        Some(sum) => *sum += point,
        None => *bucket = Some(*point),
    }
}

/// Pippenger's bucket method. Each number takes whole 64-bit words and has `bits` with its sign.
fn multiples(numbers: &[u8], bits: usize, generators: &[RistrettoPoint]) -> Option<RistrettoPoint> {
    let numbers = numbers.chunks_exact(8 * bits.div_ceil(64));
    let generators = generators.get(..numbers.len())?;
    let additions = |width: &usize| bits.div_ceil(*width) * (numbers.len() + (1 << (width - 1)));
    let width = (2..=14).min_by_key(additions)?;
    let mut sum = RistrettoPoint::identity();
    for from in (0..bits).step_by(width).rev() {
        for _ in 0..width {
            sum = sum + sum;
        }
        let mut buckets = vec![None; 1 << (width - 1)];
        for (number, generator) in numbers.clone().zip(generators) {
            match digit(number, from, width) {
                0 => {}
                d if d > 0 => put(&mut buckets[d as usize - 1], generator),
                d => put(&mut buckets[-d as usize - 1], &-generator),
            }
        }
        let mut above = None;
        for bucket in buckets.iter().rev() {
            if let Some(bucket) = bucket {
                put(&mut above, bucket);
            }
            if let Some(above) = &above {
                sum += above;
            }
        }
    }
    Some(sum)
}

/// The address at which the caller writes `length` bytes of input.
#[unsafe(no_mangle)]
pub extern "C" fn room(length: usize) -> *mut u8 {
    ROOM.with_borrow_mut(|room| {
        room.resize(length, 0);
        room.as_mut_ptr()
    })
}

/// Input: 64 uniform bytes for each further generator.
#[unsafe(no_mangle)]
pub extern "C" fn extend() {
    ROOM.with_borrow(|room| {
        let (seeds, _) = room.as_chunks();
        let further = seeds.iter().map(RistrettoPoint::from_uniform_bytes);
        GENERATORS.with_borrow_mut(|generators| generators.extend(further));
    })
}

/// Input: the blinding, then the numbers.
#[unsafe(no_mangle)]
pub extern "C" fn commit(bits: usize) -> bool {
    answer(|input| {
        let (blinding, numbers) = input.split_at(32);
        let sum = GENERATORS.with_borrow(|generators| multiples(numbers, bits, generators))?;
        Some(sum + scalar(blinding)? * RISTRETTO_BASEPOINT_POINT)
    })
}

/// Input: one point or more.
#[unsafe(no_mangle)]
pub extern "C" fn add() -> bool {
    answer(|input| input.chunks_exact(32).map(point).sum())
}

/// Input: a scalar, then a point.
#[unsafe(no_mangle)]
pub extern "C" fn multiply() -> bool {
    answer(|input| Some(scalar(&input[..32])? * point(&input[32..])?))
}
