package baton.client;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * Plain data from another party. Each method checks the shape that it reads, and throws {@link NotProvenException}.
 *
 * @param isJson bytes, hashes and keys are text
 * @param name where it was found, for messages
 */
record Value(Object plain, boolean isJson, String name) {
  static final Pattern NAME = Pattern.compile("[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?");

  static NotProvenException malformed(String why) {
    return new NotProvenException("it is malformed: " + why);
  }

  boolean isNull() {
    return plain == null;
  }

  /** A missing field counts as null. */
  Value get(String field) {
    return new Value(as(Map.class, "an object").get(field), isJson, field);
  }

  /** An item beyond the end counts as null. */
  Value at(int index) {
    return new Value(index < size() ? as(List.class, "a list").get(index) : null, isJson, name);
  }

  int size() {
    return as(List.class, "a list").size();
  }

  Value ofSize(int least, int most) {
    if (size() < least || size() > most) throw malformed(name + " has " + size() + " items");
    return this;
  }

  /** An array that begins with this text. */
  Value tagged(String domain, int size) {
    if (!domain.equals(ofSize(size, size).at(0).plain)) throw malformed(name + " is no " + domain);
    return this;
  }

  <T> List<T> list(int most, Function<Value, T> read) {
    var items = new ArrayList<T>(ofSize(0, most).size());
    for (int i = 0; i < size(); i++) items.add(read.apply(at(i)));
    return Collections.unmodifiableList(items);
  }

  <T> T orNull(Function<Value, T> read) {
    return isNull() ? null : read.apply(this);
  }

  boolean flag() {
    return as(Boolean.class, "true or false");
  }

  long count() {
    long count = as(Long.class, "a whole number");
    if (count < 0) throw malformed(name + " is negative");
    return count;
  }

  int upTo(int most) {
    if (count() > most) throw malformed(name + " is above " + most);
    return (int) count();
  }

  String text() {
    return as(String.class, "a text");
  }

  String matching(Pattern pattern) {
    if (!pattern.matcher(text()).matches()) throw malformed(name + " does not match " + pattern);
    return text();
  }

  /** The name of a network, member or node. */
  String id() {
    return matching(NAME);
  }

  byte[] bytes() {
    byte[] bytes = isJson ? Bytes.fromBase64(text()) : as(byte[].class, "bytes");
    if (bytes == null) throw malformed(name + " is not base64url");
    return bytes;
  }

  byte[] bytes(int length) {
    byte[] bytes = bytes();
    if (bytes.length != length) throw malformed(name + " does not have " + length + " bytes");
    return bytes;
  }

  String hash() {
    return isJson ? matching(Bytes.HASH) : Bytes.hex(bytes(32));
  }

  Account key() {
    return Account.of(bytes(32));
  }

  private <T> T as(Class<T> type, String what) {
    if (!type.isInstance(plain)) throw malformed(name + " is not " + what);
    return type.cast(plain);
  }
}
