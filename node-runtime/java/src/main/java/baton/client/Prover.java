package baton.client;

import static baton.client.NotProvenException.require;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** API21: derives what a reader has asked from the proofs of one node. Nothing that the node merely says reaches the caller. */
final class Prover {
  static final Pattern PLACE = Pattern.compile("\\d{1,12}\\.\\d{1,4}");
  /** LE52: the newest version of state proofs that this library verifies. */
  private static final int PROOF_VERSION = 2;
  private static final int BLOCK_TRANSACTIONS = 2_000;
  private static final int PAGE_MAX = 100;
  private static final int ENTRIES_MAX = 100;

  interface Source {
    Value get(String path);

    /** Waits before the node is asked again for the next block, and throws when that block is overdue. */
    void awaitBlock();
  }

  /** @param mark of the block that certifies the state */
  record State<T>(T value, long height, Instant time, Header.Mark mark) {}

  private final Trust trust;
  private final Source source;
  private final Map<String, Transaction> executed = new HashMap<>();

  Prover(Trust trust, Source source) {
    this.trust = trust;
    this.source = source;
  }

  <T> State<T> query(Query<T> query) {
    Value answer;
    try {
      answer = source.get("/v1/query?path=" + Filter.escaped(query.path) + "&proofVersion=" + PROOF_VERSION);
    } catch (BatonException error) {
      // A refusal must not pass for a proven absence.
      if (error.code().equals("NOT_FOUND") || error.code().equals("BAD_REQUEST")) throw new NotProvenException("the node refuses the query: " + error.getMessage());
      throw error;
    }
    Value reads = answer.get("reads");
    Value parts = (reads.isNull() ? answer.get("proof") : reads).get("result");
    var said = new ArrayList<Value>(reads.isNull() ? List.of() : reads.get("entries").list(ENTRIES_MAX, one -> one));
    if (!answer.get("proof").isNull()) said.add(answer.get("proof"));
    Header header = trust.verify(header(parts.get("height").count() + 1));
    require(resultHash(parts).equals(header.result()), "it differs from the result that the network agreed on");
    var entries = new HashMap<String, byte[]>();
    for (Value entry : said) {
      byte[] value = entry.get("value").orNull(Value::bytes);
      require(Merkle.stateHas(parts.get("state").hash(), entry.get("key").text(), value, entry.get("state")), "it differs from the state that the network agreed on");
      entries.put(entry.get("key").text(), value);
    }
    // Only transactions change what an application can read.
    long height = header.isEmpty() ? header.height() : parts.get("height").count();
    T value = query.answer.apply(new Ledger(trust.genesis, entries, id -> {
      Transaction transaction = named(id);
      require(transaction.height() <= height, "transaction " + id + " is above height " + height);
      return transaction;
    }));
    return new State<>(value, height, Instant.ofEpochMilli(header.time()), header.mark());
  }

  private Value header(long height) {
    for (; ; source.awaitBlock()) {
      try {
        return source.get("/v1/blocks/" + height + "/header");
      } catch (NotFoundException error) {
        if (!error.code().equals("NOT_FOUND")) throw error;
      }
    }
  }

  /** The request for the next header brings that block about. Only once, because a node may show it and still certify nothing. */
  private void awaitBlockAfter(long height, int tries) {
    if (tries == 0) header(height + 1);
    else source.awaitBlock();
  }

  Transaction transaction(String id) {
    if (executed.containsKey(id)) return executed.get(id);
    Value answer = source.get("/v1/transactions/" + id);
    for (int tries = 0; answer.get("evidence").get("next").isNull(); answer = source.get("/v1/transactions/" + id)) {
      awaitBlockAfter(answer.get("height").count(), tries++);
    }
    Header block = trust.verify(answer.get("evidence").get("block"));
    Transaction transaction = included(trust.genesis, block, trust.verify(answer.get("evidence").get("next")), answer);
    require(transaction.id().equals(id), "the answer has another transaction");
    executed.put(id, transaction);
    return transaction;
  }

  /** A transaction that something else names, so a node that lacks it has failed. */
  Transaction named(String id) {
    try {
      return transaction(id);
    } catch (NotFoundException error) {
      throw error.code().equals("NOT_FOUND") ? new NotProvenException("it lacks transaction " + id) : error;
    }
  }

  Block block(long height) {
    for (int tries = 0; ; awaitBlockAfter(height, tries++)) {
      Block block = blockIn(source.get("/v1/blocks/" + height), height);
      if (block != null) return block;
    }
  }

  /** The first blocks of the range: at least one, without a gap. */
  List<Block> blocks(long from, long to) {
    var blocks = new ArrayList<Block>();
    for (Value said : source.get("/v1/blocks?from=" + from + "&to=" + to).get("blocks").ofSize(1, (int) Math.min(PAGE_MAX, to - from + 1)).list(PAGE_MAX, one -> one)) {
      Block block = blockIn(said, from + blocks.size());
      if (block == null) break;
      blocks.add(block);
    }
    return blocks.isEmpty() ? List.of(block(from)) : blocks;
  }

  /** Null while no block certifies its results. */
  private Block blockIn(Value said, long height) {
    Header header = trust.verify(said.get("evidence").get("block"));
    require(header.height() == height, "it is the block of height " + header.height());
    if (header.isEmpty()) return Block.of(header, List.of());
    Header next = said.get("evidence").get("next").orNull(trust::verify);
    return next == null ? null : whole(trust.genesis, header, next, said);
  }

  /** @param next the block after it, which certifies the results. Both are verified */
  static Block whole(Genesis genesis, Header block, Header next, Value said) {
    List<byte[]> signed = said.get("transactions").list(BLOCK_TRANSACTIONS, Value::bytes);
    List<byte[]> receipts = said.get("receipts").ofSize(signed.size(), signed.size()).list(BLOCK_TRANSACTIONS, Value::bytes);
    require(Merkle.root(signed).equals(block.transactionsRoot()), "it has other transactions");
    require(Merkle.root(receipts).equals(receiptsRoot(block, next, said.get("parts"))), "the receipts differ from the result that the network agreed on");
    var transactions = new ArrayList<Transaction>();
    for (int i = 0; i < signed.size(); i++) transactions.add(Transaction.of(genesis, block, signed.get(i), Receipt.decode(receipts.get(i))));
    return Block.of(block, transactions);
  }

  /** One transaction of a block, as {@link #whole}. */
  static Transaction included(Genesis genesis, Header block, Header next, Value said) {
    Value proof = said.get("proof");
    byte[] signed = said.get("signed").bytes();
    byte[] receipt = said.get("receiptBytes").bytes();
    require(Merkle.includes(block.transactionsRoot(), signed, proof.get("transaction")), "the transaction is not in the block");
    boolean isReceipt = proof.get("receipt").get("index").count() == proof.get("transaction").get("index").count()
        && Merkle.includes(receiptsRoot(block, next, proof.get("parts")), receipt, proof.get("receipt"));
    require(isReceipt, "the receipt differs from the result that the network agreed on");
    return Transaction.of(genesis, block, signed, Receipt.decode(receipt));
  }

  private static String receiptsRoot(Header block, Header next, Value parts) {
    require(next.previous().equals(block.hash()), "the next block follows another block");
    require(parts.get("height").count() == block.height() && resultHash(parts).equals(next.result()), "it differs from the result that the network agreed on");
    return parts.get("receipts").hash();
  }

  private static String resultHash(Value parts) {
    return Bytes.hash(Cbor.array("baton-result/1", Bytes.fromHex(parts.get("previous").hash()), Bytes.fromHex(parts.get("state").hash()),
        Bytes.fromHex(parts.get("receipts").hash()), parts.get("height").count()));
  }

  /** @param before null: from the newest on */
  Page search(Filter filter, String before) {
    Value page = source.get("/v1/transactions?" + filter + (before == null ? "" : "&before=" + before) + "&effects=true");
    long last = before == null ? Long.MAX_VALUE : placeIn(before);
    List<String> ids = page.get("transactions").list(PAGE_MAX, one -> one.get("id").hash());
    var found = new ArrayList<Transaction>();
    for (String id : ids) {
      Transaction transaction = named(id);
      boolean matches = filter.matches(transaction, transaction.effects(proposal -> null)) || filter.matches(transaction, transaction.effects(this::named));
      require(matches, "transaction " + id + " is not what was searched for");
      long place = placeIn(transaction.height() + "." + transaction.index());
      require(place < last, "its transactions are not in order, or not those of this page");
      last = place;
      found.add(transaction);
    }
    String next = page.get("next").orNull(one -> one.matching(PLACE));
    require(next == null || placeIn(next) < last || !found.isEmpty() && placeIn(next) == last, "its next page would repeat transactions");
    return new Page(List.copyOf(found), next, page.get("indexed").count());
  }

  private static long placeIn(String text) {
    String[] parts = text.split("\\.");
    return Long.parseLong(parts[0]) * 10_000 + Long.parseLong(parts[1]);
  }
}
