"""Proves the receipt of a transaction from genesis, by shared/formats/proofs.md. Follows the changes of the members.

It reads no notices of owners and no continuations. So it refuses what a new key of an owner, an arbiter node or the authority has signed, and does not
know that a key was retired or a block given up. The libraries for Java and TypeScript do.
"""
import hashlib
import itertools
import json
from base64 import urlsafe_b64decode as unbase64

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey

P = 2**255 - 19
ORDER_8_Y = 0x05FC536D880238B13933C6D305ACDFD5F098EFF289F4C345B027B2C28F95E826
YEAR_MS = 366 * 86_400_000


class NotProven(Exception):
    """Ask another node."""


def require(holds, otherwise):
    if not holds:
        raise NotProven(otherwise)


def sha256(data):
    return hashlib.sha256(data).digest()


def cbor(value):
    def head(major, number):
        if number < 24:
            return bytes([major << 5 | number])
        power = next(power for power in range(4) if number < 1 << (8 << power))
        return bytes([major << 5 | 24 + power]) + number.to_bytes(1 << power)

    if value is None:
        return b'\xf6'
    if isinstance(value, bool):
        return b'\xf5' if value else b'\xf4'
    if isinstance(value, int):
        return head(0, value) if value >= 0 else head(1, -1 - value)
    if isinstance(value, bytes):
        return head(2, len(value)) + value
    if isinstance(value, str):
        return head(3, len(value.encode())) + value.encode()
    if isinstance(value, dict):
        return head(5, len(value)) + b''.join(sorted(cbor(name) + cbor(item) for name, item in value.items()))
    return head(4, len(value)) + b''.join(map(cbor, value))


def decode(data):
    def read(at):
        major, number, at = data[at] >> 5, data[at] & 31, at + 1
        if major == 7:
            return {20: False, 21: True, 22: None}[number], at
        if number >= 24:
            size = 1 << number - 24
            number, at = int.from_bytes(data[at:at + size]), at + size
        if major < 2:
            return -1 - number if major else number, at
        if major < 4:
            return data[at:at + number].decode() if major == 3 else data[at:at + number], at + number
        items = []
        for _ in range(number * (major - 3)):
            item, at = read(at)
            items.append(item)
        return items if major == 4 else dict(itertools.batched(items, 2)), at

    value = read(0)[0]
    require(cbor(value) == data, 'CBOR is not in its one form')
    return value


def verifies(key, message, signature):
    """OpenSSL checks the equation without the cofactor, and that S is below L."""
    for point in key, signature[:32]:
        y = int.from_bytes(point, 'little') & (1 << 255) - 1
        if y >= P or y in (0, 1, P - 1, ORDER_8_Y, P - ORDER_8_Y):
            return False
    try:
        Ed25519PublicKey.from_public_bytes(key).verify(signature, message)
        return True
    except (InvalidSignature, ValueError):
        return False


def peek(jws, part=1):
    return json.loads(unbase64(jws.split('.')[part]))


def includes(root, leaf, proof):
    at, size, path, node = proof['index'], proof['size'], [bytes.fromhex(step) for step in proof['path']], sha256(b'\0' + leaf)
    require(0 <= at < size < 2**53, 'a leaf is outside of its tree')
    while size > 1:
        if at ^ 1 < size:
            node = sha256(b'\1' + (path.pop(0) + node if at % 2 else node + path.pop(0)))
        at, size = at // 2, (size + 1) // 2
    return not path and node == root


class Trust:
    def __init__(self, genesis):
        self.genesis, self.hash, self.is_bound = genesis, sha256(cbor(genesis)), genesis.get('rules', 1) >= 4
        self.members = {one['cluster']: one for one in genesis['clusters']}
        self.claims = {}
        # One for each change, and the first for genesis.
        self.sets = [{'from': 1, 'hash': self.hash, 'announces': None, 'voters': set(self.members), 'observers': set()}]

    def add_change(self, line):
        """Takes the proof of the next change of the members."""
        encoded, (header, certificate, credentials) = decode(unbase64(line.removeprefix('baton-change:v1:')))
        executed, last = decode(encoded), self.sets[-1]
        change, what, height = executed['change'], executed['change']['what'], executed['height']
        place = change['genesis'], change['number'], change['previous']
        require(place == (self.hash.hex(), len(self.sets), last['hash'].hex()) and height >= last['from'], 'it is not the next change')
        kind, name = what['kind'], {what.get('cluster') or what.get('member', {}).get('cluster')}
        voters = last['voters'] | name if kind == 'activate' else last['voters'] - name if kind == 'remove' else last['voters']
        observers = last['observers'] | name if kind == 'admit' else last['observers'] - name if kind in ('activate', 'remove') else last['observers']
        after = {'from': height + 2, 'hash': sha256(cbor(['baton-change/1', cbor(change)])), 'announces': sha256(encoded), 'voters': voters, 'observers': observers}
        require(self._header(header, certificate, credentials, self.sets + [after])['height'] == height + 1, 'the header does not announce the change')
        self.sets.append(after)
        if kind == 'admit':
            self.members[what['member']['cluster']] = what['member']
        elif kind == 'claim-owner':
            self.claims[what['cluster']] = what['key']
        elif kind == 'replace-owner':
            member = self.members[what['cluster']]
            self.members[what['cluster']] = {**member, 'ownerKeys': member['ownerKeys'] + [self.claims[what['cluster']]]}

    def _signed(self, kind, jws, keys, is_bound=True):
        """The payload of a statement that one of these keys has signed."""
        header, payload, (signed, _, signature) = peek(jws, 0), peek(jws), jws.rpartition('.')
        require((header['alg'], header['typ']) == ('Ed25519', f'baton-{kind}+jws') and 'crit' not in header, f'it is no {kind}')
        require(any(verifies(unbase64(key), signed.encode(), unbase64(signature)) for key in keys), f'the {kind} is not signed by a key that may')
        named = header.get('genesis', None if self.is_bound and kind != 'certificate' else self.hash.hex())
        require(payload['network'] == self.genesis['network'] and (named == self.hash.hex() or not is_bound), f'the {kind} is for another network')
        return payload

    def _certificate(self, jws, member):
        """With the date up to which it may be renewed."""
        if 'token' not in peek(jws):
            said = self._signed('certificate', jws, member['ownerKeys'])
            return said, said.get('renewUntil', 0)
        token = self._signed('join', peek(jws)['token'], member['ownerKeys'])
        said = self._signed('certificate', jws, [token['key']], False)
        fits = all(token.get(field, said[field]) == said[field] for field in ('cluster', 'site', 'node')) and 'renewUntil' not in said
        require(fits and token['issuedAt'] <= said['issuedAt'] < token['expiresAt'] and said['expiresAt'] - said['issuedAt'] <= YEAR_MS, 'the join token does not fit')
        return said, token.get('renewUntil', 0)

    def _master(self, grant, certificate):
        """The row of the token table that a credential proves, and the key that votes."""
        granted, authority = peek(grant), self.genesis['authorityKeys']
        member = self.members[granted['cluster']]
        if 'arbiter' in member:
            keys, votes = {one['node']: one['key'] for one in member['arbiter']['members']}, dict(peek(grant, 2))
            require(2 * len(votes) > len(keys), 'no majority of the arbiter nodes has granted')
            for node, signature in votes.items():
                self._signed('grant-vote', f"{grant.rpartition('.')[0]}.{signature}", [keys[node]])
        else:
            self._signed('grant', grant, authority)
        if peek(certificate, 0)['typ'] == 'baton-renewed-certificate+jws':
            outer = self._signed('renewed-certificate', certificate, authority, False)
            first, until = self._certificate(peek(outer['renewal'])['certificate'], member)
            renewal = self._signed('renewal', outer['renewal'], [first['key']], False)
            require(first['expiresAt'] < renewal['expiresAt'] <= min(until, renewal['issuedAt'] + YEAR_MS), 'the owner does not allow the renewal')
            said = [first, renewal, outer]
        else:
            said = [self._certificate(certificate, member)[0]]
        require(all((one['cluster'], one['node']) == (granted['cluster'], granted['node']) for one in said), 'the certificate is of another node')
        return [granted[field] for field in ('cluster', 'generation', 'epoch', 'recovering')], unbase64(said[0]['key'])

    def _late_key(self, late, token):
        for pair in late:
            try:
                row, key = self._master(*pair)
                if row[:3] == token:
                    return key
            except NotProven:
                continue
        raise NotProven('a vote has no credential')

    def _header(self, header, certificate, credentials, sets):
        domain, network, height, previous, _, _, transactions, _, tokens, result, _ = decode(header)
        _, certified_height, round_, block, votes, late = decode(certificate)
        require((domain, network, certified_height, block) == ('baton-block/1', self.genesis['network'], height, sha256(header)), 'the certificate is for another block')
        members = [one for one in sets if one['from'] <= height][-1]
        announces = next((one['announces'] for one in sets if one['from'] == height + 1), None)
        masters = [self._master(*pair) for pair in credentials]
        table = {row[0]: (row, key) for row, key in masters}
        require([row[0] for row, _ in masters] == sorted(table), 'the credentials are not sorted')
        require(all(name in members['voters'] or name in members['observers'] and row[3] for name, (row, _) in table.items()), 'a credential is of no voter')
        voters = {name: table[name][0] if name in table else [name, 0, 0, False] for name in sorted(members['voters'])}
        observers = [table[name][0] for name in table if name in members['observers']]
        form = ['baton-tokens/2', list(voters.values()), observers, announces] if announces or observers else ['baton-tokens/1', list(voters.values())]
        require(sha256(cbor(form)) == tokens, 'the token table is another one')
        require([vote[0] for vote in votes] == sorted({vote[0] for vote in votes} & members['voters']), 'the votes are not those of different voters')
        counted = [vote for vote in votes if vote[:3] >= voters[vote[0]][:3]]
        start = ['baton-vote/2', network, self.hash] if self.is_bound else ['baton-vote/1', network]
        for *token, signature in counted:
            key = table[token[0]][1] if token == voters[token[0]][:3] else self._late_key(late, token)
            require(verifies(key, cbor([*start, *token, height, round_, 'precommit', block]), signature), 'a vote is not signed')
        require(3 * len(counted) > 2 * len(voters), 'too few members have voted')
        return {'hash': block, 'height': height, 'previous': previous, 'transactions': transactions, 'result': result}

    def header(self, said):
        credentials = [(one['grant'], one['certificate']) for one in said['credentials']]
        return self._header(unbase64(said['header']), unbase64(said['certificate']), credentials, self.sets)

    def receipt(self, wanted, answer):
        """The receipt that an answer of /v1/transactions/ID proves."""
        require(answer['evidence']['next'], 'the next block, which certifies the receipt, is still to come')
        block, after = self.header(answer['evidence']['block']), self.header(answer['evidence']['next'])
        signed, encoded, proof = unbase64(answer['signed']), unbase64(answer['receiptBytes']), answer['proof']
        parts = [bytes.fromhex(proof['parts'][name]) for name in ('previous', 'state', 'receipts')]
        require(sha256(signed[:-64]).hex() == wanted and includes(block['transactions'], signed, proof['transaction']), 'the transaction is not in the block')
        require(decode(signed[:-64])[0] == 'baton-tx/1' or decode(signed[:-64])[2] == self.hash, 'the transaction is of another network')
        require(after['previous'] == block['hash'] and after['result'] == sha256(cbor(['baton-result/1', *parts, block['height']])), 'the result is another one')
        id_, height, index, ok, *rest = decode(encoded)
        require(includes(parts[2], encoded, proof['receipt']) and (id_.hex(), height) == (wanted, block['height']), 'the receipt is another one')
        return {'id': wanted, 'height': height, 'index': index, 'ok': ok, **({'data': rest[0]} if ok else {'code': rest[0], 'why': rest[1]})}


# What a malformed answer raises.
FAILURES = NotProven, LookupError, TypeError, ValueError, AttributeError, OverflowError, RecursionError, StopIteration
