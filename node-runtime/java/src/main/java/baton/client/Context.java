package baton.client;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** ID13: the one file that gives a program access to a network: addresses, genesis, trust and tokens. {@code baton operator create} writes it. */
public final class Context {
  private static final int ITEMS_MAX = 1_024;

  /** {@code until} is the end of a replaced key, in milliseconds since 1970. */
  record OwnerKey(Account key, long until) {}

  /** {@code token} may be null. */
  record Cluster(String name, List<String> urls, List<OwnerKey> ownerKeys, String token) {
    @Override
    public String toString() {
      return name;
    }
  }

  final List<Cluster> clusters;
  /** PEM, or null. */
  final String ca;
  private final Genesis genesis;

  private Context(Value document) {
    if (!"baton-context/1".equals(document.get("format").plain())) throw Value.malformed("its format is not baton-context/1");
    genesis = new Genesis(document.get("genesis"));
    ca = document.get("ca").isNull() ? null : document.get("ca").text();
    clusters = document.get("clusters").list(ITEMS_MAX, one -> new Cluster(
        one.get("cluster").id(),
        one.get("urls").list(ITEMS_MAX, Value::text),
        one.get("ownerKeys").list(ITEMS_MAX, key -> new OwnerKey(key.get("key").key(), key.get("until").isNull() ? Long.MAX_VALUE : key.get("until").count())),
        one.get("apiToken").isNull() ? null : one.get("apiToken").text()));
    if (clusters.isEmpty()) throw Value.malformed("it has no cluster");
  }

  /**
   * Reads a file such as {@code app.context.json}.
   *
   * @throws BatonException {@code CONFIG_INVALID}
   */
  public static Context read(Path file) throws IOException {
    return of(KeyFiles.read(file));
  }

  /**
   * Reads the text of such a file.
   *
   * @throws BatonException {@code CONFIG_INVALID}
   */
  public static Context parse(String json) {
    return of(Bytes.utf8(json));
  }

  private static Context of(byte[] json) {
    try {
      return new Context(Json.parse(json));
    } catch (NotProvenException error) {
      throw new BatonException("CONFIG_INVALID", "this is not a context of baton operator create: " + error.getMessage(), error);
    }
  }

  /** The genesis document of the network. */
  public Genesis genesis() {
    return genesis;
  }

  /** The cluster that lists this address, or else the first. */
  Cluster clusterAt(String url) {
    return clusters.stream().filter(cluster -> cluster.urls.contains(url)).findFirst().orElse(clusters.get(0));
  }
}
