#!/bin/sh
# Lets a Baton cluster be one sealer of a Clique chain: geth runs on every host, without --mine. Called by Baton with fence, promote, demote or probe.
# Reads clique.env beside it:
#   RPC         HTTP address of this host's geth, with the modules eth, net and miner
#   AGE_MAX     seconds: a client whose last block is older is not in step
#   POWER_OFF   optional: a program that succeeds when no other host of this cluster can seal any more
set -eu
cd "$(dirname "$0")"
. ./clique.env

fail() { echo "$1" && exit 1; }

# Prints the result, and fails for an error.
rpc() {
  answer=$(curl -fsS --max-time 5 -H 'content-type: application/json' -d "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"$1\",\"params\":[${2:-}]}" "$RPC") &&
    printf %s "$answer" | jq -r 'if .error then error(.error.message) else .result end'
}

in_step() {
  [ "$(rpc eth_syncing)" = false ] || fail "geth fetches blocks, or does not answer"
  [ "$(rpc net_peerCount)" != 0x0 ] || fail "geth has no peers"
  # eth_syncing is also false before a client has begun to fetch.
  sealed=$(rpc eth_getBlockByNumber '"latest",false' | jq -r .timestamp)
  [ $(($(date +%s) - sealed)) -le "$AGE_MAX" ] || fail "the last block of geth is older than $AGE_MAX s"
}

case $1 in
  fence)
    if [ -n "${POWER_OFF:-}" ]; then exec "$POWER_OFF"; fi
    # The word of an operator counts for one mastership.
    [ -e "fenced-$BATON_EPOCH" ] || fail "make sure that no other host of $BATON_CLUSTER seals, then: touch $PWD/fenced-$BATON_EPOCH"
    ;;
  promote)
    in_step
    rpc miner_start
    ;;
  demote) rpc miner_stop ;;
  probe)
    in_step
    [ "$BATON_ROLE" != master ] || [ "$(rpc eth_mining)" = true ] || fail "geth does not seal"
    ;;
  *) fail "usage: $0 fence|promote|demote|probe" ;;
esac
