#!/bin/sh
# sh keys.sh NAME…: creates the key NAME.json for each name, and writes its public key wherever the files of this folder say <NAME>. The file `keys`
# then has all public keys, as NAME=KEY.
set -eu
for name; do
  created=$(baton key create --out "$name.json")
  key=${created##* }
  for file in ./*; do
    [ -f "$file" ] || continue
    # Status 1 says that the file does not have the name.
    count=$(grep -cF "<$name>" "$file") || [ "$count" = 0 ]
    [ "$count" != 0 ] || continue
    sed "s/<$name>/$key/g" "$file" > "$file.new"
    mv "$file.new" "$file"
  done
  echo "$name=$key" >> keys
done
