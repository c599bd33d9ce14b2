package baton.client;

/**
 * An action that took effect. A payment has its {@code from} filled in.
 *
 * @param signer the key that signed first: of a proposal, its proposer
 * @param proposal the transaction that proposed it, if an approval has executed it; otherwise null
 * @param data its part of the receipt, as plain data
 */
public record Effect(Action action, Account signer, String proposal, Object data) {
  public Effect {
    if (action instanceof Action.Pay pay && pay.from() == null) action = new Action.Pay(pay.to(), pay.amount(), pay.asset(), signer, pay.reference());
    if (action instanceof Action.Redeem one && one.from() == null) action = new Action.Redeem(one.asset(), one.amount(), signer, one.reference());
  }
}
