package baton.client;

import static baton.client.ActionCodec.check;

import baton.client.Action.Issue;
import baton.client.Action.Once;
import baton.client.Action.Pay;
import baton.client.Action.Propose;
import baton.client.Action.Put;
import baton.client.Action.Redeem;
import java.util.List;

/** API20: gives a transaction its reference in the same way as the TypeScript library, so that either can repeat a call of the other. */
final class References {
  private References() {}

  /** A single payment gets the reference itself. Other actions are followed by {@code once}. @param reference null: only checks the actions */
  static List<Action> with(List<? extends Action> given, String reference) {
    List<Action> actions = List.copyOf(given);
    check(!actions.isEmpty() && actions.size() + (reference == null ? 0 : 1) <= ActionCodec.ACTIONS_MAX, "actions: must be 1 to 1,000, or 999 with a reference");
    ActionCodec.encodeAll(actions);
    actions.forEach(References::checkOwn);
    if (reference == null) return actions;
    ActionCodec.reference(reference);
    Action first = actions.get(0);
    if (actions.size() > 1 || !(first instanceof Pay || first instanceof Issue || first instanceof Redeem)) {
      return Members.plus(actions, new Once(reference, Bytes.hash(Cbor.encode(ActionCodec.encodeAll(repeatable(actions))))));
    }
    check(of(first) == null || of(first).equals(reference), "reference: the payment has another one");
    return List.of(changed(first, reference, true));
  }

  private static List<Action> repeatable(List<Action> actions) {
    return actions.stream().map(action -> {
      if (action instanceof Propose propose) return new Propose(repeatable(propose.actions()), propose.until());
      if (!(action instanceof Put put)) return action;
      Envelope sealed = Envelope.in(put.value());
      return sealed == null ? put : new Put(put.key(), sealed.repeatable(), put.ifVersion());
    }).toList();
  }

  private static void checkOwn(Action action) {
    if (of(action) != null) ActionCodec.reference(of(action));
    if (action instanceof Propose propose) propose.actions().forEach(References::checkOwn);
  }

  static String of(Action action) {
    return switch (action) {
      case Pay a -> a.reference();
      case Issue a -> a.reference();
      case Redeem a -> a.reference();
      case Once a -> a.reference();
      case null, default -> null;
    };
  }

  /** The action whose reference stands for all of these, or null. */
  static Action ofAll(List<Action> actions) {
    Action last = actions.getLast();
    return of(last) != null && (actions.size() == 1 || last instanceof Once) ? last : null;
  }

  static Party payerOf(Action action, Account signer) {
    if (action instanceof Issue issue) return new Party.Member(issue.asset().substring(0, issue.asset().indexOf('/')));
    Account from = action instanceof Pay a ? a.from() : action instanceof Redeem a ? a.from() : null;
    return from == null ? signer : from;
  }

  /** The ledger stores the action without its payer. */
  static boolean isRepeat(Query.Reference used, Action action) {
    return used.action().equals(changed(action, of(action), false));
  }

  private static Action changed(Action action, String reference, boolean keepsPayer) {
    return switch (action) {
      case Pay a -> new Pay(a.to(), a.amount(), a.asset(), keepsPayer ? a.from() : null, reference);
      case Redeem a -> new Redeem(a.asset(), a.amount(), keepsPayer ? a.from() : null, reference);
      case Issue a -> new Issue(a.asset(), a.to(), a.amount(), reference);
      default -> action;
    };
  }

  /** The receipt as the caller's actions alone would have it, without the {@code once} that was added to them. */
  static Receipt forCaller(Receipt receipt, int given, int signed, boolean isRepeated) {
    Object data = receipt.data();
    if (signed > given && data instanceof List<?> parts && parts.size() == signed) data = given == 1 ? parts.get(0) : parts.subList(0, given);
    return new Receipt(receipt.id(), receipt.height(), receipt.index(), receipt.ok(), receipt.code(), receipt.why(), data, isRepeated);
  }
}
