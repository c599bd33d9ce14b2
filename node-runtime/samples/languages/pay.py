"""Pays once, however often it is run: python3 pay.py NODE,NODE,... KEY-FILE ACCOUNT AMOUNT ASSET REFERENCE [GENESIS-FILE]

With genesis, it proves the receipt. Needs Python 3.15, the package cryptography, and proof.py. shared/formats/signing.md specifies the bytes.
"""
import hashlib
import http.client
import itertools
import json
import os
import secrets
import sys
import time
import unicodedata
import urllib.error
import urllib.parse
import urllib.request

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from proof import FAILURES, Trust, cbor, decode, unbase64

ATTEMPT_SECONDS = 5
CALL_SECONDS = 60
USAGE, REFUSED, UNKNOWN = 64, 65, 75


class Refused(Exception):
    """Another attempt with the same request would fail too."""


class Nodes:
    def __init__(self, addresses, token_file):
        self.urls = itertools.cycle(one if '://' in one else f'http://{one}' for one in addresses)
        self.url = next(self.urls)
        self.headers = {'Content-Type': 'application/cbor'}
        if token_file:
            with open(token_file, encoding='ascii') as file:
                self.headers['Authorization'] = f'Bearer {file.read().strip()}'
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

    def call(self, path, body=None, is_good=lambda answer: True):
        """Sends the same request to one node after the other, until one answers. That is all it takes to follow a switch."""
        deadline = time.monotonic() + CALL_SECONDS
        while True:
            try:
                request = urllib.request.Request(self.url + path, body, self.headers)
                with self.opener.open(request, timeout=ATTEMPT_SECONDS) as response:
                    answer = json.load(response)
                if is_good(answer):
                    return answer
                why = 'it is behind'
            except urllib.error.HTTPError as error:
                why = f'status {error.code}'
                # 404: this node is behind. 408, 429: the request was not read.
                if error.code < 500 and error.code not in (404, 408, 429):
                    raise Refused(error.read().decode(errors='replace')) from None
            except (OSError, http.client.HTTPException, *FAILURES) as error:
                why = repr(error)
            print(f'{self.url}: {why}', file=sys.stderr)
            if time.monotonic() > deadline:
                raise TimeoutError('no node has answered')
            self.url = next(self.urls)
            time.sleep(0.2)


def key_of(account):
    """The public key in an account: Bech32m with the prefix baton."""
    text = account.replace(' ', '').lower()
    words = ['qpzry9x8gf2tvdw0s3jn54khce6mua7l'.find(letter) for letter in text[6:]]
    check = 1
    for word in [3, 3, 3, 3, 3, 0, 2, 1, 20, 15, 14] + words:
        top, check = check >> 25, (check & 0x1FFFFFF) << 5 ^ word
        for bit, factor in enumerate([0x3B6A57B2, 0x26508E6D, 0x1EA119FA, 0x3D4233DD, 0x2A1462B3]):
            check ^= factor if top >> bit & 1 else 0
    if not text.startswith('baton1') or len(words) != 58 or -1 in words or check != 0x2BC830A3 or words[51] & 15:
        raise ValueError('the account is mistyped')
    return (int(''.join(f'{word:05b}' for word in words[:52]), 2) >> 4).to_bytes(32)


def proven(nodes, trust, wanted, sender, action):
    """The receipt of a transaction that has made this payment. A node that cannot prove it counts as failed."""
    def take_changes(page):
        for line in page['changes']:
            trust.add_change(line)
        return True

    def has_paid(answer):
        while nodes.call(f'/v1/members/proofs?after={len(trust.sets) - 1}', is_good=take_changes)['more']:
            pass
        if answer['evidence']['next'] is None or not trust.receipt(wanted, answer)['ok']:
            return False
        signed = decode(unbase64(answer['signed'])[:-64])
        return signed[3] == sender and (action in signed[6] or [*action[:4], sender, action[5]] in signed[6])

    return trust.receipt(wanted, nodes.call(f'/v1/transactions/{wanted}', is_good=has_paid))


def pay(nodes, key, action, trust):
    private = Ed25519PrivateKey.from_private_bytes(unbase64(key['d']))
    sender = unbase64(key['x'])
    status = nodes.call('/v1/status')
    network, genesis = (trust.genesis['network'], trust.hash) if trust else (status['network'], bytes.fromhex(status['genesis']))
    signed = cbor(['baton-tx/2', network, genesis, sender, secrets.token_hex(12), status['height'] + 10_000, [action]])
    print(f'submitting {hashlib.sha256(signed).hexdigest()}', file=sys.stderr)

    # The same bytes execute once, so every attempt sends these.
    receipt = nodes.call('/v1/transactions', signed + private.sign(signed))['receipt']
    if receipt['ok']:
        return 'paid', proven(nodes, trust, receipt['id'], sender, action) if trust else receipt
    if receipt['code'] != 'ALREADY_EXECUTED':
        raise Refused(f"{receipt['code']}: {receipt['why']}")

    # An earlier run has paid, with other bytes. The reference leads to its receipt.
    path = urllib.parse.quote(f"reference/{key['x']}/{action[-1]}", safe='')
    used = nodes.call(f'/v1/query?path={path}', is_good=lambda answer: answer['value'])['value']
    if trust:
        return 'paid before', proven(nodes, trust, used['transaction'], sender, action)
    return 'paid before', nodes.call(f"/v1/transactions/{used['transaction']}")['receipt']


def main():
    try:
        if sys.version_info < (3, 15):
            raise ValueError('this Python is older than 3.15')
        addresses, key_file, account, amount, asset, reference, *genesis_file = sys.argv[1:]
        if len(genesis_file) > 1:
            raise ValueError('there are too many arguments')
        if not (amount.isascii() and amount.isdigit() and 0 < int(amount) < 2**53):
            raise ValueError('the amount must be a whole number of minor units')
        if not reference.isprintable() or reference != unicodedata.normalize('NFC', reference.strip()):
            raise ValueError('the reference has characters that would make it differ unseen')
        action = ['pay', key_of(account), int(amount), asset, None, reference]
        with open(key_file, encoding='utf-8') as file:
            key = json.load(file)
        trust = None
        if genesis_file:
            with open(genesis_file[0], encoding='utf-8') as file:
                trust = Trust(json.load(file))
        nodes = Nodes(addresses.split(','), os.environ.get('BATON_API_TOKEN_FILE'))
    except (OSError, *FAILURES) as error:
        print(f'{error}\n{__doc__}', file=sys.stderr)
        return USAGE
    try:
        outcome, receipt = pay(nodes, key, action, trust)
    except Refused as error:
        print(f'refused: {error}', file=sys.stderr)
        return REFUSED
    except OSError as error:
        print(f'outcome unknown: {error}. Run it again with the same reference.', file=sys.stderr)
        return UNKNOWN
    print(f"{outcome} in transaction {receipt['id']} at height {receipt['height']}{', proven from genesis' if trust else ''}")
    return 0


if __name__ == '__main__':
    sys.exit(main())
