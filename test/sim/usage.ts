/** The output of `npm run sim -- --help`. */
export const USAGE = `npm run sim -- [options]: runs the corpus, then seeds of the simulator, and reports what broke.

  --seeds 1000 --first 1 --json   seeds 1 to 1000 (default: 100 seeds from 1)
  --hours 8                       as many seeds as fit
  --seed 7                        one seed, with everything that happened
  --hashes                        the hash of the events of each entry of the corpus, to compare two versions of the core
  --mutants                       plants defects in the core, one at a time, and reports what caught them
  --links                         cuts every combination of a cluster's directed links

What is run:
  --network 4x3                   clusters x nodes, instead of a drawn size
  --without kill,cut              leaves out these kinds of faults; also "majorities" (arbiter nodes) and "changes" (of members)
  --changes                       every seed changes the members (default: half of them)
  --validator                     every seed has one validator, which loses a host, twice, and must vote with no operator; then an operator errs
  --giving-up                     every seed restores all nodes from backups that are older than changes of the members
  --restoring                     odd seeds move a cluster to empty, old and rival control planes; even ones lose any disks and registries at once
  --records                       in every seed, programs keep their write-ahead logs in the clusters (default: in a fifth); also with --restoring
  --staying                       in every seed the faults stay (default: in a quarter of them, unless an option of this list is given)
  --ailing                        in every seed, nodes that run and are linked are slow or wrong (default: in half of those whose faults stay)
  --safety MS                     duration of the safety mode in ms, instead of a drawn one
  --real                          with the real codec and real Ed25519
  --no-liveness, --no-corpus      leaves out that part
  --twice-all                     runs every seed twice (default: one in 20); both runs must have the same hash
  --only NAME,NAME                only these mutants
  --part 1/4                      only this part of the mutants
  --every N                       with --links: one combination in N

How:
  --jobs N                        number of processes (default: one per core)
  --json                          prints the report as one line of JSON
  --help                          prints this text

The exit status is 1 when anything broke, 2 when the command is invalid.`
