#!/bin/sh
# Lets a Baton cluster be one sealer of a Clique chain: geth runs on every host, without --mine. Called by Baton with fence, promote, demote or probe.
# Reads clique.env beside it:
#   RPC         HTTP address of this host's geth, with the modules eth, net and miner
#   AGE_MAX     seconds: a client whose last block is older is not in step
#   POWER_OFF   optional: a program that succeeds when no other host of this cluster can seal any more
set -eu
folder=$(dirname "$0")
cd "$folder"
# shellcheck source=/dev/null
. ./clique.env

fail() {
  echo "$1" >&2
  exit 1
}

# rpc METHOD [PARAMETERS [FIELD]]: sets `result`, and ends the script unless geth has answered with one.
rpc() {
  answer=$(curl -fsS --max-time 5 -H 'content-type: application/json' -d "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"$1\",\"params\":[${2:-}]}" "$RPC")
  result=$(jq -nr --argjson answer "$answer" "\$answer | if has(\"result\") then .result${3:-} else error(tojson) end")
}

# Ends the script unless `result` is a number.
is_number() {
  case ${result#0x} in
    "$result" | '' | *[!0-9a-f]*) fail "geth answers with $result instead of a number" ;;
  esac
}

in_step() {
  rpc eth_syncing
  [ "$result" = false ] || fail "geth fetches blocks"
  rpc net_peerCount
  is_number
  [ $((result)) -gt 0 ] || fail "geth has no peers"
  # eth_syncing is also false before a client has begun to fetch.
  rpc eth_getBlockByNumber '"latest",false' .timestamp
  is_number
  now=$(date +%s)
  [ $((now - result)) -le "$AGE_MAX" ] || fail "the last block of geth is older than $AGE_MAX s"
}

case ${1:-} in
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
    if [ "$BATON_ROLE" = master ]; then
      rpc eth_mining
      [ "$result" = true ] || fail "geth does not seal"
    fi
    ;;
  *) fail "usage: $0 fence|promote|demote|probe" ;;
esac
