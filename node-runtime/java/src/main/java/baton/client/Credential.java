package baton.client;

import static baton.client.NotProvenException.require;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** NW1: a grant and the certificate of its node. Together they prove which key votes for a member under a token. No date is compared (ID8). */
record Credential(String grant, String certificate) {
  record Master(Token token, boolean isRecovering, Account key) {}

  /** An object in JSON, a pair in CBOR. */
  static List<Credential> listOf(Value all) {
    return all.list(Members.MOST, one -> all.isJson()
        ? new Credential(one.get("grant").text(), one.get("certificate").text())
        : new Credential(one.ofSize(2, 2).at(0).text(), one.at(1).text()));
  }

  /** Not verified, and without a key. */
  Master peek() {
    Statement said = Statement.read(grant);
    return new Master(Token.of(said.payload()), said.get("recovering").flag(), null);
  }

  Master verify(Genesis genesis, Keys keys) {
    Statement granted = Statement.read(grant).boundTo(genesis);
    Token token = Token.of(granted.payload());
    Map<String, List<Account>> arbiters = keys.arbitersOf(token.member());
    require(token.epoch() > 0 && granted.is(arbiters.isEmpty() ? "grant" : "grant-vote"), "the grant is not by the arbiter of " + token.member());
    if (arbiters.isEmpty()) granted.signerAmong(keys.mayGrant(token));
    else verifyMajority(granted, arbiters);
    Statement certified = verifyCertificate(genesis, keys);
    require(isSameNode(granted, certified), "the grant and the certificate name different nodes");
    return new Master(token, granted.get("recovering").flag(), certified.get("key").key());
  }

  /** MJ1: in place of a signature, the grant has a list of them, sorted by node. */
  private static void verifyMajority(Statement granted, Map<String, List<Account>> arbiters) {
    List<Value> votes = Json.parse(granted.signature()).list(arbiters.size(), vote -> vote.ofSize(2, 2));
    String written = votes.stream().map(vote -> "[\"" + vote.at(0).id() + "\",\"" + vote.at(1).text() + "\"]").collect(Collectors.joining(",", "[", "]"));
    require(written.equals(Bytes.fromUtf8(granted.signature())), "the signatures of the arbiter nodes are not in their one form");
    require(arbiters.size() >= 3 && 2 * votes.size() > arbiters.size(), "no majority of the arbiter nodes has signed the grant");
    String last = "";
    for (Value vote : votes) {
      String node = vote.at(0).id();
      require(arbiters.containsKey(node) && last.compareTo(node) < 0, "the grant is not signed by different arbiter nodes, in their order");
      granted.withSignature(vote.at(1).bytes()).signerAmong(arbiters.get(node));
      last = node;
    }
  }

  private Statement verifyCertificate(Genesis genesis, Keys keys) {
    Statement outer = Statement.read(certificate);
    if (!outer.is("renewed-certificate")) return verifyFirst(Statement.read("certificate", certificate), genesis, keys).certificate;
    outer.signerAmong(keys.everAuthority());
    Statement renewal = Statement.read("renewal", outer.get("renewal").text());
    First first = verifyFirst(Statement.read("certificate", renewal.get("certificate").text()), genesis, keys);
    Statement base = first.certificate;
    require(renewal.isSignedBy(base.get("key").key()) && isSameNode(base, renewal) && isSameNode(base, outer), "the node has not signed its renewal");
    long end = renewal.get("expiresAt").count();
    boolean isAllowed = !first.renewUntil.isNull() && end <= first.renewUntil.count() && end > base.get("expiresAt").count();
    require(isAllowed && end - renewal.get("issuedAt").count() <= Keys.YEAR_MS, "the owner does not allow this renewal");
    return base;
  }

  record First(Statement certificate, Value renewUntil) {}

  private static First verifyFirst(Statement said, Genesis genesis, Keys keys) {
    return verifyFirst(said, genesis, keys.ownersOf(said.member()));
  }

  /** ID3: signed by the owner, or with the key of a join token that the owner has signed. */
  static First verifyFirst(Statement said, Genesis genesis, List<Account> owners) {
    if (said.get("token").isNull()) {
      said.boundTo(genesis).signerAmong(owners);
      return new First(said, said.get("renewUntil"));
    }
    Statement token = Statement.read("join", said.get("token").text()).boundTo(genesis);
    token.signerAmong(owners);
    boolean fits = isSame(token, said, "network") && isSame(token, said, "cluster")
        && (token.get("site").isNull() || isSame(token, said, "site")) && (token.get("node").isNull() || isSame(token, said, "node"));
    long issuedAt = said.get("issuedAt").count();
    boolean isInTime = issuedAt >= token.get("issuedAt").count() && issuedAt < token.get("expiresAt").count();
    boolean isLimited = said.get("renewUntil").isNull() && said.get("expiresAt").count() - issuedAt <= Keys.YEAR_MS;
    require(fits && isInTime && isLimited && said.isSignedBy(token.get("key").key()), "the join token has not issued this certificate");
    return new First(said, token.get("renewUntil"));
  }

  private static boolean isSameNode(Statement a, Statement b) {
    return isSame(a, b, "network") && isSame(a, b, "cluster") && isSame(a, b, "node");
  }

  private static boolean isSame(Statement a, Statement b, String field) {
    return a.get(field).id().equals(b.get(field).id());
  }
}
