package baton.client;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.json.JsonFactory;

/** Reads JSON as plain data. A number that is not whole, or has more than 53 bits, becomes a Double. */
final class Json {
  private static final JsonFactory FACTORY = JsonFactory.builder().disable(JsonFactory.Feature.INTERN_PROPERTY_NAMES).build();
  private static final int VALUES_MAX = 6_000_000;
  private static final int LEVELS_MAX = 128;

  private final JsonParser parser;
  private int values;

  private Json(JsonParser parser) {
    this.parser = parser;
  }

  static Value parse(byte[] bytes) {
    try (JsonParser parser = FACTORY.createParser(ObjectReadContext.empty(), bytes)) {
      Object value = new Json(parser).read(parser.nextToken(), 0);
      if (parser.nextToken() != null) throw Value.malformed("JSON goes on after its end");
      return new Value(value, true, "JSON");
    } catch (JacksonException _) {
      // The message of the parser quotes the text, which may be a private key.
      throw Value.malformed("it is not JSON");
    }
  }

  private Object read(JsonToken token, int level) {
    if (token == null) throw Value.malformed("JSON ends early");
    if (++values > VALUES_MAX || level > LEVELS_MAX) throw Value.malformed("JSON has too many values");
    switch (token) {
      case START_ARRAY:
        var items = new ArrayList<>();
        for (JsonToken next; (next = parser.nextToken()) != JsonToken.END_ARRAY; ) items.add(read(next, level + 1));
        return Collections.unmodifiableList(items);
      case START_OBJECT:
        var fields = new LinkedHashMap<String, Object>();
        for (String name; (name = parser.nextName()) != null; ) fields.put(name, read(parser.nextToken(), level + 1));
        return Collections.unmodifiableMap(fields);
      case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT:
        double number = parser.getDoubleValue();
        if (number == Math.rint(number) && Math.abs(number) <= Cbor.LARGEST) return (long) number;
        return number;
      case VALUE_TRUE, VALUE_FALSE:
        return token == JsonToken.VALUE_TRUE;
      case VALUE_NULL:
        return null;
      default:
        return parser.getString();
    }
  }
}
