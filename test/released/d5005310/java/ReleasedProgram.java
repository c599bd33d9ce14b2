import baton.client.*;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * A program of a user of the Java library. It pays, reads, follows and seals, and prints one line for each result.
 * Arguments: genesis, the address of a node, the owner key of c1, another key, and a reading key. The network runs the sample of shipments.
 */
public class ReleasedProgram {
  private static final String ASSET = "c1/eur";

  public static void main(String[] args) throws Exception {
    Genesis genesis = Genesis.read(Path.of(args[0]));
    Signer owner = Signer.fromFile(Path.of(args[2]));
    Account payee = Account.parse(Signer.fromFile(Path.of(args[3])).account().toString());
    BatonClient.Builder builder = BatonClient.builder(genesis).nodes(args[1]);
    try (BatonClient client = builder.attemptTimeout(Duration.ofSeconds(10)).retryFor(Duration.ofMinutes(1)).build()) {
      Receipt paid = pay(client, owner, payee);
      read(client, payee, paid);
      follow(client, owner, payee, paid);
      seal(client, owner, ReadingKey.fromFile(Path.of(args[4])));
    }
  }

  private static Receipt pay(BatonClient client, Signer owner, Account payee) {
    client.execute(owner, new Action.Asset(ASSET, 1_000, 2, null), Action.issue(owner.account(), 100, ASSET));
    List<Action> actions = List.of(Action.pay(payee, 30, ASSET), Action.put("invoice/1", "paid"));
    SignedTransaction signed = client.sign(owner, "order-1", actions);
    Receipt paid = client.submit(SignedTransaction.of(signed.bytes()));
    print("paid", paid.ok(), paid.id().equals(signed.id()), paid.repeated());
    Receipt again = client.execute(owner, "order-1", actions);
    print("again", again.id().equals(paid.id()), again.repeated());
    try {
      client.execute(owner, "order-2", Action.pay(payee, 500, ASSET));
    } catch (RefusedException refused) {
      print("refused", refused.code());
    } catch (OutcomeUnknownException | UnavailableException | NotProvenException | NotFoundException failure) {
      print("failed", failure.code());
    }
    return paid;
  }

  private static void read(BatonClient client, Account payee, Receipt paid) {
    Proven<Long> balance = client.read(Query.balance(payee, ASSET).minHeight(paid.height()).maxAge(Duration.ofMinutes(1)));
    print("balance", balance.value(), balance.height() >= paid.height());
    Query.Asset asset = client.read(Query.asset(ASSET)).value().orElseThrow();
    print("asset", asset.limit(), asset.issued(), asset.decimals());
    Query.Version record = client.read(Query.record("invoice/1")).value().orElseThrow();
    print("record", record.version(), record.value(), client.read(Query.history("invoice/1")).value().versions().size());
    Transaction transaction = client.transaction(paid.id());
    for (Effect effect : client.effects(transaction)) {
      if (effect.action() instanceof Action.Pay pay) print("effect", pay.amount(), pay.asset(), pay.to().equals(payee));
    }
    print("state", client.state(paid.id()), client.block(paid.height()).transactions().get(paid.index()).id().equals(paid.id()));
    print("voters", client.members().sets().get(0).voters());
  }

  private static void follow(BatonClient client, Signer owner, Account payee, Receipt paid) {
    Checkpoint stored = Checkpoint.parse(Checkpoint.after(paid.height() - 1).toString());
    try (Subscription<Block> blocks = client.follow(stored, Filter.account(payee))) {
      Block block = blocks.iterator().next();
      print("followed", block.transactions().get(0).id().equals(paid.id()), blocks.checkpoint().height() == block.height());
    }
    client.execute(owner, new Action.Call("register", Map.of("id", "s1", "kilograms", 7L)));
    try (Subscription<Event> events = client.events(Checkpoint.start(), "shipment/")) {
      print("event", events.iterator().next().topic());
    }
  }

  private static void seal(BatonClient client, Signer owner, ReadingKey key) {
    SealedRecords sealed = client.sealedRecords();
    Receipt receipt = client.execute(owner, "loan-8", Action.seal("loan/8", "rate 2.90", sealed.publish(owner, key, null)));
    String value = client.read(Query.record("loan/8").minHeight(receipt.height())).value().orElseThrow().value();
    print("sealed", value.contains("rate 2.90"), sealed.open("loan/8", value, key).text());
  }

  private static void print(String what, Object... values) {
    System.out.println(what + " " + List.of(values));
  }
}
