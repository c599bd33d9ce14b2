package baton.client;

import static baton.client.NotProvenException.require;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * A transaction of a decided block with its certified result, both verified from genesis. Its actions took effect only if {@code receipt().ok()}, and
 * an approval names only its proposal: {@link BatonClient#effects} says what happened.
 *
 * @param time the date of its block, by the proposer's clock
 */
public record Transaction(String id, long height, int index, Instant time, Account sender, List<Action> actions, Receipt receipt) {
  /** Of bytes that are proven to be in this block, and a receipt that is proven to be among its results. */
  static Transaction of(Genesis genesis, Header block, byte[] bytes, Receipt receipt) {
    byte[] signed = SignedTransaction.signedPart(bytes);
    // A path in a Merkle tree fits several positions, so the receipt could be that of a neighbor.
    require(receipt.id().equals(Bytes.hash(signed)) && receipt.height() == block.height(), "the receipt is of another transaction");
    Value items = Cbor.decode(signed);
    boolean isFormat1 = items.size() == 5;
    items.tagged(isFormat1 ? "baton-tx/1" : "baton-tx/2", isFormat1 ? 5 : 7);
    // ID10: where votes do not name genesis, this still shows whose block it is.
    require(isFormat1 || items.at(2).hash().equals(genesis.hash()), "it is from another network of this name, such as a rehearsal");
    List<Action> actions = isFormat1 ? List.of(ActionCodec.decode(items.at(4))) : items.at(6).list(ActionCodec.ACTIONS_MAX, ActionCodec::decode);
    Account sender = items.at(isFormat1 ? 2 : 3).key();
    return new Transaction(receipt.id(), block.height(), receipt.index(), Instant.ofEpochMilli(block.time()), sender, actions, receipt);
  }

  /** The events that it has emitted, in order. */
  public List<Event> events() {
    var events = new ArrayList<Event>();
    for (int part = 0; receipt.ok() && part < actions.size(); part++) {
      if (!(actions.get(part) instanceof Action.Call && field(dataOf(part), "events") instanceof List<?> emitted)) continue;
      for (Object one : emitted) if (field(one, "topic") instanceof String topic) events.add(new Event(topic, field(one, "data"), height, id, sender));
    }
    return List.copyOf(events);
  }

  /** In the order of execution. @param proposals finds the transaction of a proposal; where it returns null, those effects are missing */
  List<Effect> effects(Function<String, Transaction> proposals) {
    var effects = new ArrayList<Effect>();
    for (int part = 0; receipt.ok() && part < actions.size(); part++) {
      Action action = actions.get(part);
      Object data = dataOf(part);
      if (action instanceof Action.Withdraw || action instanceof Action.OfMembers) continue;
      if (!(action instanceof Action.Propose || action instanceof Action.Approve)) {
        effects.add(new Effect(action, sender, null, data));
        continue;
      }
      if (!Boolean.TRUE.equals(field(data, "executed"))) continue;
      String proposal = action instanceof Action.Approve approve ? approve.proposal() : null;
      Transaction made = proposal == null ? this : proposals.apply(proposal);
      if (made == null) continue;
      // Of several proposals in one transaction, all but the last were executed at once.
      List<Action> executed = List.of();
      for (Action one : proposal == null ? List.of(action) : made.actions) if (one instanceof Action.Propose propose) executed = propose.actions();
      for (int i = 0; i < executed.size(); i++) effects.add(new Effect(executed.get(i), made.sender, proposal, part(field(data, "data"), i, executed.size())));
    }
    return List.copyOf(effects);
  }

  boolean hasExecutedProposal() {
    for (int part = 0; receipt.ok() && part < actions.size(); part++) {
      if (actions.get(part) instanceof Action.Approve && Boolean.TRUE.equals(field(dataOf(part), "executed"))) return true;
    }
    return false;
  }

  private Object dataOf(int part) {
    return part(receipt.data(), part, actions.size());
  }

  /** LE15: the data of one action is not in a list. */
  private static Object part(Object data, int part, int parts) {
    return parts == 1 ? data : data instanceof List<?> list && part < list.size() ? list.get(part) : null;
  }

  static Object field(Object data, String name) {
    return data instanceof Map<?, ?> fields ? fields.get(name) : null;
  }
}
