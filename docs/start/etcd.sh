#!/bin/sh
# Lets a Baton cluster be one member of an etcd cluster: etcd runs only beside the master. Called by Baton with fence, promote, demote or probe.
# Needs Linux. Reads etcd.env beside it:
#   OTHERS      client addresses of the other members, separated by commas
#   OWN_PEERS   peer addresses of all nodes of this Baton cluster, separated by spaces
#   PEER_URL, CLIENT_URL, DATA   of this node
set -eu
folder=$(dirname "$0")
cd "$folder"
# shellcheck source=/dev/null
. ./etcd.env
: "${OTHERS:?}" "${OWN_PEERS:?}" "${PEER_URL:?}" "${CLIENT_URL:?}" "${DATA:?}"

fail() {
  echo "$1" >&2
  exit 1
}

# A client certificate and further options of a real cluster belong here.
ctl() { ETCDCTL_API=3 etcdctl --command-timeout=5s "$@"; }

# Sets `other` to a member that has all that the majority has decided. One that is cut off still lists members, but as they once were.
find_other() {
  rest=$OTHERS,
  while [ -n "$rest" ]; do
    other=${rest%%,*}
    rest=${rest#*,}
    if ctl --endpoints="$other" endpoint health >/dev/null 2>&1; then return; fi
  done
  fail "no other member of etcd answers with a majority behind it: $OTHERS"
}

# Whether process `pid` is the etcd of this node. After a reboot, another program may have the id.
runs() {
  status=0
  grep -qsF -e "$PEER_URL" "/proc/$pid/cmdline" || status=$?
  [ "$status" -le 1 ] || { [ -d /proc/self ] && [ ! -e "/proc/$pid" ]; } || fail "process $pid cannot be inspected"
  return "$status"
}

case ${1:-} in
  fence)
    find_other
    members=$(ctl --endpoints="$other" member list)
    # Ids of the members that are nodes of this Baton cluster: one that was added and has not started yet has no name.
    own=$(awk -F ', ' -v name="$BATON_CLUSTER" -v urls="$OWN_PEERS" '
      NF < 5 || $1 !~ /^[0-9a-f]+$/ { print "the list of members cannot be read: " $0 > "/dev/stderr"; exit 1 }
      { is_own = $3 == name
        for (at = split(urls, url, " "); at > 0; at--) if (index("," $4 ",", "," url[at] ",")) is_own = 1
        if (is_own) print $1 }' <<END
$members
END
    )
    # A removed member can neither vote nor answer, wherever its process still runs. It ends itself.
    for id in $own; do ctl --endpoints="$other" member remove "$id"; done
    echo "removed: ${own:-none}"
    ;;
  promote)
    find_other
    # A new member needs an empty folder. The old one may hold the last copy of the data.
    if [ -e "$DATA" ]; then
      aside=$(mktemp -d "${DATA%/}.before-epoch-$BATON_EPOCH.XXXXXX")
      mv "$DATA" "$aside/" || {
        rmdir "$aside"
        fail "$DATA cannot be moved to $aside"
      }
    fi
    added=$(ctl --endpoints="$other" member add "$BATON_CLUSTER" --peer-urls="$PEER_URL")
    cluster=${added#*ETCD_INITIAL_CLUSTER=\"}
    [ "$cluster" != "$added" ] || fail "etcdctl has not named the members: $added"
    nohup etcd --name "$BATON_CLUSTER" --data-dir "$DATA" --initial-cluster "${cluster%%\"*}" --initial-cluster-state existing \
      --listen-peer-urls "$PEER_URL" --initial-advertise-peer-urls "$PEER_URL" \
      --listen-client-urls "$CLIENT_URL" --advertise-client-urls "$CLIENT_URL" >>etcd.log 2>&1 &
    pid=$!
    echo "$pid" >etcd.pid
    until ctl --endpoints="$CLIENT_URL" endpoint health >/dev/null 2>&1; do
      # One that has ended is added anew at once.
      kill -0 "$pid" 2>/dev/null || fail "etcd has ended: $(tail -n 1 etcd.log)"
      sleep 0.2
    done
    echo "etcd answers at $CLIENT_URL"
    ;;
  demote)
    # The last member of a cluster whose others are gone does not end by itself.
    if [ -s etcd.pid ]; then
      read -r pid <etcd.pid
      for signal in TERM KILL KILL KILL; do
        runs || break
        kill -s "$signal" "$pid"
        sleep 1
      done
      if runs; then fail "etcd still runs as process $pid"; fi
      rm etcd.pid
    fi
    echo 'etcd does not run here'
    ;;
  probe)
    # A standby has nothing to follow: it needs only another member through which it can be added.
    if [ "$BATON_ROLE" = master ]; then
      ctl --endpoints="$CLIENT_URL" endpoint health
    else
      find_other
      echo "$other answers"
    fi
    ;;
  *) fail "usage: $0 fence|promote|demote|probe" ;;
esac
