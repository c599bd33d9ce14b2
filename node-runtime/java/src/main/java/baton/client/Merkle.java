package baton.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.List;

/** The trees of a block's transactions and receipts (RFC 6962), and the tree of the state. */
final class Merkle {
  private static final byte[] LEAF = {0};
  private static final byte[] NODE = {1};
  private static final int HASH = 32;
  /** Below these, a large bucket splits. The proof chooses the depth, and only one fits: no node can pass for a bucket. */
  private static final int FIXED_LEVELS = 4;
  private static final int LEVELS_MAX = 12;

  static final String EMPTY = Bytes.hash();

  private Merkle() {}

  static String root(List<byte[]> leaves) {
    return leaves.isEmpty() ? EMPTY : Bytes.hex(rootOf(leaves));
  }

  private static byte[] rootOf(List<byte[]> leaves) {
    if (leaves.size() == 1) return Bytes.sha256(LEAF, leaves.get(0));
    int left = Integer.highestOneBit(leaves.size() - 1);
    return Bytes.sha256(NODE, rootOf(leaves.subList(0, left)), rootOf(leaves.subList(left, leaves.size())));
  }

  static boolean includes(String root, byte[] leaf, Value proof) {
    long at = proof.get("index").count();
    long size = proof.get("size").count();
    var path = proof.get("path").list(64, step -> Bytes.fromHex(step.hash())).iterator();
    if (at >= size) return false;
    byte[] hash = Bytes.sha256(LEAF, leaf);
    for (; size > 1; size = (size + 1) / 2, at /= 2) {
      if ((at ^ 1) >= size) continue;
      if (!path.hasNext()) return false;
      hash = at % 2 == 0 ? Bytes.sha256(NODE, hash, path.next()) : Bytes.sha256(NODE, path.next(), hash);
    }
    return !path.hasNext() && Bytes.hex(hash).equals(root);
  }

  /** Whether the state with this root has the value under the key. A null value: whether it has none. */
  static boolean stateHas(String root, String key, byte[] value, Value proof) {
    byte[] keyHash = Bytes.sha256(key.getBytes(UTF_8));
    byte[] leaves = proof.get("leaves").bytes();
    List<byte[]> siblings = proof.get("siblings").list(LEVELS_MAX, level -> level.bytes(15 * HASH));
    if (siblings.size() < FIXED_LEVELS || leaves.length % (2 * HASH) != 0) return false;
    byte[] found = null;
    for (int at = 0; at < leaves.length; at += 2 * HASH) {
      if (at > 0 && Arrays.compareUnsigned(leaves, at - 2 * HASH, at - HASH, leaves, at, at + HASH) >= 0) return false;
      if (Arrays.equals(leaves, at, at + HASH, keyHash, 0, HASH)) found = Arrays.copyOfRange(leaves, at + HASH, at + 2 * HASH);
    }
    if (!Arrays.equals(found, value == null ? null : Bytes.sha256(value))) return false;
    String digits = Bytes.hex(keyHash);
    byte[] hash = Bytes.sha256(LEAF, leaves);
    int depth = siblings.size();
    for (byte[] level : siblings) {
      int before = Character.digit(digits.charAt(--depth), 16) * HASH;
      hash = Bytes.sha256(NODE, Arrays.copyOfRange(level, 0, before), hash, Arrays.copyOfRange(level, before, level.length));
    }
    return Bytes.hex(hash).equals(root);
  }
}
