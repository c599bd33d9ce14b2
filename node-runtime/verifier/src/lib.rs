//! Ed25519 without the cofactor, as OpenSSL and libsodium verify it: a signature (R, S) is valid if R is the encoding of [S]B − [h]A.
//! The caller refuses points of small order and keys that are not canonical (rule ID6). All inputs are public, so nothing runs in constant time.

mod busy_keys;
mod node_api;
mod table;

use busy_keys::{BusyKeys, KeyTable};
use curve25519_dalek::{EdwardsPoint, Scalar, constants::ED25519_BASEPOINT_POINT, edwards::CompressedEdwardsY};
use sha2::{Digest, Sha512};
use std::sync::{LazyLock, Mutex};
use table::Table;

const BATCH_MAX: usize = 256;

/// 655 kB.
static BASE: LazyLock<Table<8>> = LazyLock::new(|| Table::of(ED25519_BASEPOINT_POINT));
/// One for all threads of the process. No thread computes with points while it holds the lock.
static BUSY: LazyLock<Mutex<BusyKeys>> = LazyLock::new(Mutex::default);

type Key = [u8; 32];

struct Signed<'a> {
    key: &'a Key,
    r: &'a [u8; 32],
    s: &'a [u8; 32],
    message: &'a [u8],
}

/// Returns 1 for each valid signature of the batch, and 0 for each other. Panics if the batch is malformed or too long.
fn verify_all(batch: &[u8]) -> Vec<u8> {
    let all = unpack(batch).expect("a malformed batch");
    let tables: Vec<_> = {
        let busy = BUSY.lock().unwrap();
        all.iter().map(|signed| busy.table(signed.key)).collect()
    };
    let (places, points): (Vec<_>, Vec<_>) =
        (0..all.len()).filter_map(|at| Some((at, expected_r(&all[at], tables[at].as_deref())?))).unzip();
    let mut valid = vec![0; all.len()];
    // The signatures share only the inversion that encoding needs. Each has its own equation.
    for (at, encoded) in places.into_iter().zip(EdwardsPoint::compress_batch_alloc(&points)) {
        valid[at] = u8::from(encoded.as_bytes() == all[at].r);
    }
    let signers = all.iter().zip(&valid).filter(|(_, valid)| **valid == 1).map(|(signed, _)| signed.key);
    let earned = BUSY.lock().unwrap().count(signers);
    if let Some(key) = earned {
        let table = Table::of(negated(&key).expect("the key of a valid signature"));
        BUSY.lock().unwrap().keep(key, table);
    }
    valid
}

fn has_table(key: &[u8]) -> bool {
    key.try_into().is_ok_and(|key| BUSY.lock().unwrap().table(key).is_some())
}

/// Each entry is the length of its message (four bytes, little-endian), key, signature and message.
fn unpack(mut batch: &[u8]) -> Option<Vec<Signed<'_>>> {
    let mut all = Vec::new();
    while !batch.is_empty() && all.len() < BATCH_MAX {
        let (length, rest) = batch.split_first_chunk()?;
        let (key, rest) = rest.split_first_chunk()?;
        let (r, rest) = rest.split_first_chunk()?;
        let (s, rest) = rest.split_first_chunk()?;
        let (message, rest) = rest.split_at_checked(u32::from_le_bytes(*length) as usize)?;
        all.push(Signed { key, r, s, message });
        batch = rest;
    }
    batch.is_empty().then_some(all)
}

/// None if S is not below the order of B, or if the key is not on the curve.
fn expected_r(signed: &Signed, table: Option<&KeyTable>) -> Option<EdwardsPoint> {
    let s = Scalar::from_canonical_bytes(*signed.s).into_option()?;
    let h = || {
        let hash = Sha512::new().chain_update(signed.r).chain_update(signed.key).chain_update(signed.message);
        Scalar::from_bytes_mod_order_wide(&hash.finalize().into())
    };
    Some(match table {
        Some(table) => BASE.times(&s) + table.times(&h()),
        None => {
            let point = negated(signed.key)?;
            EdwardsPoint::vartime_double_scalar_mul_basepoint(&h(), &point, &s)
        }
    })
}

/// The point is negated, and never h: for a key of mixed order, [−h mod L]A is not −[h]A.
fn negated(key: &Key) -> Option<EdwardsPoint> {
    CompressedEdwardsY(*key).decompress().map(|point| -point)
}
