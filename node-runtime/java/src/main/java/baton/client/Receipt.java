package baton.client;

/**
 * The result of a transaction.
 *
 * @param id of the transaction
 * @param index its position in the block of this height
 * @param ok false: the ledger has refused it, and none of its actions took effect
 * @param code without {@code ok}: the cause, for programs
 * @param why without {@code ok}: the cause, for people
 * @param data with {@code ok}: plain data of the action, or a list of that for several actions. May be null
 * @param repeated the reference of the call was executed before, and this is the receipt of that transaction
 */
public record Receipt(String id, long height, int index, boolean ok, String code, String why, Object data, boolean repeated) {
  static Receipt fromJson(Value said) {
    boolean ok = said.get("ok").flag();
    return new Receipt(said.get("id").hash(), said.get("height").count(), said.get("index").upTo(Integer.MAX_VALUE), ok,
        ok ? null : said.get("code").text(), ok ? null : said.get("why").text(), ok ? said.get("data").plain() : null, false);
  }

  static Receipt decode(byte[] bytes) {
    Value items = Cbor.decode(bytes);
    boolean ok = items.at(3).flag();
    items.ofSize(ok ? 5 : 6, ok ? 5 : 6);
    return new Receipt(items.at(0).hash(), items.at(1).count(), items.at(2).upTo(Integer.MAX_VALUE), ok,
        ok ? null : items.at(4).text(), ok ? null : items.at(5).text(), ok ? items.at(4).plain() : null, false);
  }
}
