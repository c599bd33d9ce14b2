package baton.client;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Deterministic CBOR (RFC 8949, section 4.2) of plain data. General libraries accept several encodings of one value, which a hash must not. */
final class Cbor {
  static final long LARGEST = (1L << 53) - 1;
  private static final int VALUES_MAX = 64 * 1024;
  private static final int LEVELS_MAX = 1_000;

  private final byte[] bytes;
  private int at;
  private int values;

  private Cbor(byte[] bytes) {
    this.bytes = bytes;
  }

  static byte[] array(Object... items) {
    return encode(Arrays.asList(items));
  }

  static byte[] encode(Object value) {
    var out = new ByteArrayOutputStream();
    write(out, value);
    return out.toByteArray();
  }

  static Value decode(byte[] bytes) {
    Object value = new Cbor(bytes).read(0);
    if (!Arrays.equals(encode(value), bytes)) throw Value.malformed("CBOR is not in its one form");
    return new Value(value, false, "CBOR");
  }

  private static void write(ByteArrayOutputStream out, Object value) {
    switch (value) {
      case null -> out.write(0xf6);
      case Boolean flag -> out.write(flag ? 0xf5 : 0xf4);
      case Long _, Integer _ -> {
        long number = ((Number) value).longValue();
        if (number > LARGEST || number < -LARGEST) throw new IllegalArgumentException(number + " has more than 53 bits");
        head(out, number < 0 ? 1 : 0, number < 0 ? -1 - number : number);
      }
      case byte[] bytes -> string(out, 2, bytes);
      case String text -> string(out, 3, Bytes.utf8(text));
      case List<?> items -> {
        head(out, 4, items.size());
        for (Object item : items) write(out, item);
      }
      case Map<?, ?> map -> {
        var sorted = new TreeMap<byte[], Object>(Arrays::compareUnsigned);
        map.forEach((name, item) -> sorted.put(encode(name), item));
        head(out, 5, sorted.size());
        sorted.forEach((name, item) -> {
          out.writeBytes(name);
          write(out, item);
        });
      }
      default -> throw new IllegalArgumentException("a " + value.getClass().getSimpleName() + " cannot be encoded");
    }
  }

  private static void string(ByteArrayOutputStream out, int major, byte[] content) {
    head(out, major, content.length);
    out.writeBytes(content);
  }

  private static void head(ByteArrayOutputStream out, int major, long number) {
    int size = number < 24 ? 0 : number < 1 << 8 ? 1 : number < 1 << 16 ? 2 : number < 1L << 32 ? 4 : 8;
    out.write(major << 5 | (size == 0 ? (int) number : 24 + Integer.numberOfTrailingZeros(size)));
    for (int i = size - 1; i >= 0; i--) out.write((int) (number >>> 8 * i));
  }

  private Object read(int level) {
    if (++values > VALUES_MAX || level > LEVELS_MAX) throw Value.malformed("CBOR has too many values");
    int first = take(1)[0] & 0xff;
    if (first == 0xf6) return null;
    if (first == 0xf4 || first == 0xf5) return first == 0xf5;
    int info = first & 31;
    if (first >> 5 > 5 || info > 27) throw Value.malformed("CBOR has an item that Baton does not use");
    long number = info < 24 ? info : 0;
    if (info >= 24) for (byte next : take(1 << info - 24)) number = number << 8 | next & 0xff;
    if (number < 0 || number + (first >> 5) % 2 > LARGEST) throw Value.malformed("a number has more than 53 bits");
    return switch (first >> 5) {
      case 0 -> number;
      case 1 -> -1 - number;
      case 2 -> take(number);
      case 3 -> Bytes.fromUtf8(take(number));
      case 4 -> {
        var items = new ArrayList<>();
        for (long i = 0; i < number; i++) items.add(read(level + 1));
        yield Collections.unmodifiableList(items);
      }
      default -> {
        var map = new LinkedHashMap<String, Object>();
        for (long i = 0; i < number; i++) {
          if (!(read(level + 1) instanceof String name)) throw Value.malformed("the key of a map is no text");
          map.put(name, read(level + 1));
        }
        yield Collections.unmodifiableMap(map);
      }
    };
  }

  private byte[] take(long count) {
    if (count > bytes.length - at) throw Value.malformed("CBOR ends early");
    at += (int) count;
    return Arrays.copyOfRange(bytes, at - (int) count, at);
  }
}
