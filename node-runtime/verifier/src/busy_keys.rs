//! Which keys have a table. A key earns its table with valid signatures, and must earn it again after an eviction. So whatever keys sign,
//! building tables takes a small, fixed share of the time.

use crate::{Key, table::Table};
use std::{collections::HashMap, sync::Arc};

/// 131 kB. Building it takes as long as four verifications without it.
pub type KeyTable = Table<5>;

const SIGNATURES_FOR_TABLE: u32 = 48;
/// 17 MB.
const TABLES_MAX: usize = 128;
/// Of keys without a table. Then all counts start again.
const COUNTS_MAX: usize = 8_192;

struct Kept {
    table: Arc<KeyTable>,
    used_at: u64,
}

#[derive(Default)]
pub struct BusyKeys {
    tables: HashMap<Key, Kept>,
    counts: HashMap<Key, u32>,
    /// Advances with each valid signature and each new table.
    clock: u64,
}

impl BusyKeys {
    pub fn table(&self, key: &Key) -> Option<Arc<KeyTable>> {
        self.tables.get(key).map(|kept| kept.table.clone())
    }

    /// Counts the valid signatures of a batch. Returns a key that has earned a table: only one, so that no batch takes much longer than others.
    pub fn count<'a>(&mut self, signers: impl Iterator<Item = &'a Key>) -> Option<Key> {
        let mut earned = None;
        for key in signers {
            self.clock += 1;
            if let Some(kept) = self.tables.get_mut(key) {
                kept.used_at = self.clock;
                continue;
            }
            if self.counts.len() >= COUNTS_MAX {
                self.counts.clear();
            }
            let count = self.counts.entry(*key).or_default();
            *count = count.saturating_add(1);
            if *count >= SIGNATURES_FOR_TABLE {
                earned = Some(*key);
            }
        }
        earned.inspect(|key| _ = self.counts.remove(key))
    }

    /// Evicts the table that was not used for the longest time, if there are too many.
    pub fn keep(&mut self, key: Key, table: KeyTable) {
        self.clock += 1;
        self.tables.insert(key, Kept { table: Arc::new(table), used_at: self.clock });
        if self.tables.len() > TABLES_MAX {
            let (&oldest, _) = self.tables.iter().min_by_key(|(_, kept)| kept.used_at).unwrap();
            self.tables.remove(&oldest);
        }
    }
}
