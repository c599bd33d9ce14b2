#!/bin/sh
# Writes v1/sdkd, and v2/sdkd, which knows the upgrade "v2", into the current folder. Arguments go to `go build`.
set -eu
mkdir source
cp "$(dirname "$0")/main.go" source
cd source
go mod init sdkd
go mod edit -require github.com/cosmos/cosmos-sdk@v0.53.9 -require cosmossdk.io/x/evidence@v0.2.0 -require cosmossdk.io/x/upgrade@v0.2.0 \
  -replace github.com/99designs/keyring=github.com/cosmos/keyring@v1.2.0 -replace github.com/cometbft/cometbft=github.com/cometbft/cometbft@v0.38.25
fetch() { (cd / && go mod download "$1") && echo "$(go env GOMODCACHE)/$1"; }
copy() { cp -r "$(fetch "$1")" "$2" && chmod -R u+w "$2" && go mod edit -replace "${1%@*}=./$2"; }

# With CometBFT's own versions, Go reuses the packages that it has compiled for CometBFT.
awk '/^\t[a-z]/ && $2 ~ /^v/ && $1 !~ /cockroachdb|sentry|x\/exp/ { print "replace", $1, "=>", $1, $2 }' "$(fetch github.com/cometbft/cometbft@v0.38.25)/go.mod" >>go.mod
# These edits leave out the largest dependencies: PebbleDB, a JSON compiler, and the clients of three clouds.
copy github.com/cosmos/cosmos-db@v1.1.3 db
copy cosmossdk.io/log@v1.6.1 log
copy cosmossdk.io/x/upgrade@v0.2.0 upgrade
rm db/pebble*.go upgrade/module.go upgrade/autocli.go
sed -i 's|"github.com/bytedance/sonic"|sonic "encoding/json"|' log/*.go

quick='-N -l -dwarf=false'
for version in v1 v2; do
  go build "$@" -mod=mod -gcflags "cosmossdk.io/...=$quick" -gcflags "github.com/cosmos/cosmos-sdk/...=$quick" -gcflags "github.com/cockroachdb/...=$quick" \
    -ldflags "-s -w -X main.version=$version" -o "../$version/sdkd" .
done
rm -r ../source
