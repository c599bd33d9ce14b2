package baton.client;

import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * One step of a transaction. The manual's page on the ledger says who may do what. A component that is marked <i>optional</i> may be null.
 * An asset is named {@code MEMBER/NAME}, such as {@code c1/eur}. The client checks the values when it signs.
 */
public sealed interface Action {
  /** Pays from the signer's account. */
  static Pay pay(Account to, long amount, String asset) {
    return new Pay(to, amount, Objects.requireNonNull(asset, "asset"), null, null);
  }

  /** Creates an amount of an asset. */
  static Issue issue(Account to, long amount, String asset) {
    return new Issue(asset, to, amount, null);
  }

  /** Takes an amount out of the signer's account for ever. */
  static Redeem redeem(long amount, String asset) {
    return new Redeem(asset, amount, null, null);
  }

  /** Writes a record, whatever its version is. */
  static Put put(String key, String value) {
    return new Put(key, value, null);
  }

  /** Writes a record that only these readers can open. The writer is no reader unless it names itself. */
  static Seal seal(String key, String text, String... readers) {
    return new Seal(key, text, List.of(readers), null);
  }

  /** Pays. Optional: {@code asset} (the units of the network), {@code from} (the key that signed first), {@code reference}. */
  record Pay(Account to, long amount, String asset, Account from, String reference) implements Action {}

  /** Creates an amount of an asset, up to its limit. Optional: {@code reference}. */
  record Issue(String asset, Account to, long amount, String reference) implements Action {}

  /** Takes an amount out of an account, so that as much can be issued again. Optional: {@code from}, {@code reference}. */
  record Redeem(String asset, long amount, Account from, String reference) implements Action {}

  /** Creates an asset, or changes its limit or terms. Optional: {@code decimals}, {@code recovery}. */
  record Asset(String asset, long limit, Integer decimals, Writers recovery) implements Action {}

  /** Writes a record. With the optional {@code ifVersion}, only if the record has this version; 0: it must not exist. */
  record Put(String key, String value, Long ifVersion) implements Action {}

  /** Becomes the {@link Put} of a sealed value before it is signed: see {@link SealedRecords}. Optional: {@code ifVersion}. */
  record Seal(String key, String text, List<String> readers, Long ifVersion) implements Action {
    public Seal {
      readers = List.copyOf(readers);
    }

    /** Without the text, which must not reach a log. */
    @Override
    public String toString() {
      return "Seal[key=" + key + ", readers=" + readers + "]";
    }
  }

  /** Names new writers of a record. Optional: {@code recovery}, who can replace a frozen one. */
  record Give(String key, Writers writers, Writers recovery) implements Action {}

  /** Signs this version of a record without changing it. */
  record Countersign(String key, long version) implements Action {}

  /** Fails unless the record has this version; 0: it must not exist. */
  record Require(String key, long version) implements Action {}

  /** From now on, only keys of the member create records whose keys begin with {@code namespace/}. */
  record Reserve(String namespace, String member) implements Action {}

  /** Gives its transaction a reference. The client adds it by itself. {@code content} is the hash of the other actions. */
  record Once(String reference, String content) implements Action {}

  /** Admits a key for a member. An agent can sign for the member. */
  record Admit(String member, Account key, boolean agent) implements Action {}

  /** Ends an admission. */
  record Expel(String member, Account key) implements Action {}

  /** Replaces the signer as minter, and as agent of its member. */
  record ReplaceMinter(Account to) implements Action {}

  /** Changes a setting of the network. */
  record Set(String setting, long value) implements Action {}

  /** The guardian stops a key. Optional: {@code successor}, the key that takes its place. */
  record Freeze(Account key, Account successor) implements Action {}

  /** The guardian lets a key sign again. */
  record Unfreeze(Account key) implements Action {}

  /** Names the guardian of a key. Without the optional {@code member}, it has none. */
  record Entrust(Account key, String member) implements Action {}

  /** Moves the whole balance of a frozen key to its successor. Optional: {@code asset}. */
  record MoveBalance(Account from, Account to, String asset) implements Action {}

  /** Makes the successor of a frozen key a writer of the record in its place. */
  record MoveRecord(String key, Account from, Account to) implements Action {}

  /** Proposes actions that need more signatures, up to the height {@code until}. The id of its transaction names the proposal. */
  record Propose(List<Action> actions, long until) implements Action {
    public Propose {
      actions = List.copyOf(actions);
    }
  }

  /** Signs a proposal, and executes it if no signature is missing. */
  record Approve(String proposal) implements Action {}

  /** Removes a proposal. */
  record Withdraw(String proposal) implements Action {}

  /** An action of the network's own application. An argument is a text, a whole number, a flag, or a list of these. */
  record Call(String name, Map<String, ?> arguments) implements Action {
    public Call {
      arguments = Map.copyOf(arguments);
    }
  }

  /** Transfers units of the network, in format 1. {@code sequence} is the next number of the signer's account. */
  record Transfer(Account to, long amount, long sequence) implements Action {}

  /** Creates units of the network, in format 1. */
  record Mint(Account to, long amount) implements Action {}

  /** An action in a block that changes the members or the application. Baton's commands make these, and this library cannot sign one. */
  record OfMembers(String kind) implements Action {}
}
