package baton.client;

import java.lang.reflect.RecordComponent;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import tools.jackson.core.io.JsonStringEncoder;

/** Between the library's types and the JSON of the HTTP API, so that tests can compare the two libraries. */
final class Shown {
  private Shown() {}

  /** Without the fields that are null. */
  static Object plain(Object value) {
    if (value instanceof Optional<?> optional) return plain(optional.orElse(null));
    if (value instanceof Party party) return Ledger.text(party);
    if (value instanceof Instant time) return time.toEpochMilli();
    if (value instanceof Integer number) return number.longValue();
    if (value instanceof byte[] bytes) return Bytes.base64(bytes);
    if (value instanceof Checkpoint || value instanceof Enum) return value.toString();
    if (value instanceof List<?> list) return list.stream().map(Shown::plain).toList();
    var fields = new TreeMap<String, Object>();
    if (value instanceof Map<?, ?> map) map.forEach((name, one) -> fields.put((String) name, plain(one)));
    else if (value instanceof Record) for (RecordComponent one : value.getClass().getRecordComponents()) fields.put(one.getName(), plain(read(one, value)));
    else return value;
    if (value instanceof Action) fields.putIfAbsent("kind", kindOf(value.getClass()));
    if (value instanceof Receipt receipt && !receipt.repeated()) fields.remove("repeated");
    if (value instanceof Query.Signatures signatures && signatures.more() == 0) fields.remove("more");
    fields.values().removeIf(one -> one == null);
    return fields;
  }

  private static Object read(RecordComponent component, Object record) {
    try {
      return component.getAccessor().invoke(record);
    } catch (ReflectiveOperationException error) {
      throw new IllegalStateException(error);
    }
  }

  private static String kindOf(Class<?> action) {
    return action.getSimpleName().replaceAll("(?<=.)[A-Z]", "-$0").toLowerCase(Locale.ROOT);
  }

  static String json(Object plain) {
    if (plain instanceof String text) return '"' + new String(JsonStringEncoder.getInstance().quoteAsCharArray(text)) + '"';
    if (plain instanceof List<?> list) return list.stream().map(Shown::json).collect(Collectors.joining(",", "[", "]"));
    if (!(plain instanceof Map<?, ?> map)) return String.valueOf(plain);
    return map.entrySet().stream().map(one -> json(one.getKey()) + ":" + json(one.getValue())).collect(Collectors.joining(",", "{", "}"));
  }

  static Action action(Value json) {
    if (json.get("kind").text().equals("seal")) return new Action.Seal(json.get("key").text(), json.get("value").text(), json.get("readers").list(64, Value::text), null);
    for (Class<?> type : Action.class.getPermittedSubclasses()) {
      if (!kindOf(type).equals(json.get("kind").text())) continue;
      Object[] values = List.of(type.getRecordComponents()).stream().map(one -> json.get(one.getName()).orNull(value -> typed(one.getType(), value))).toArray();
      try {
        return (Action) type.getDeclaredConstructors()[0].newInstance(values);
      } catch (ReflectiveOperationException error) {
        throw new IllegalStateException(error);
      }
    }
    throw new IllegalArgumentException("no record for " + json.plain());
  }

  private static Object typed(Class<?> type, Value value) {
    if (type == Account.class) return value.key();
    if (type == Integer.class) return value.upTo(100);
    if (type == List.class) return value.list(1_000, Shown::action);
    if (type == Writers.class) return new Writers(value.get("parties").list(64, one -> party(one.text())), value.get("threshold").upTo(64));
    return value.plain();
  }

  private static Party party(String text) {
    return text.startsWith("member:") ? new Party.Member(text.substring("member:".length())) : Account.parse(text);
  }

  static Query<?> query(String path) {
    String rest = path.substring(path.indexOf('/') + 1);
    String[] two = rest.split("/", 2);
    return switch (path.substring(0, path.indexOf('/'))) {
      case "record" -> Query.record(rest);
      case "history" -> Query.history(rest);
      case "version" -> Query.version(two[0], two[1]);
      case "account" -> Query.units(Account.parse(rest));
      case "minter" -> Query.minter(Account.parse(rest));
      case "key" -> Query.admissions(Account.parse(rest));
      case "balance" -> Query.balance(Account.parse(two[0]), two[1]);
      case "asset" -> Query.asset(rest);
      case "signatures" -> Query.signatures(rest);
      case "signature" -> Query.signature(Account.parse(two[0]), two[1]);
      case "proposal" -> Query.proposal(rest);
      case "guardian" -> Query.guardian(Account.parse(rest));
      case "recovery" -> Query.recovery(rest);
      case "namespace" -> Query.namespace(rest);
      case "setting" -> Query.setting(rest);
      case "reference" -> Query.reference(party(two[0]), two[1]);
      default -> Query.entry(path, path);
    };
  }

  /** The value of a query as a node shows it. */
  static Object answer(String path, Object value) {
    return path.startsWith("signature/") && plain(value) != null ? Map.of("version", plain(value)) : plain(value);
  }
}
