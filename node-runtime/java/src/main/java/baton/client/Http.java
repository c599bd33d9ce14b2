package baton.client;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Properties;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;

/** The JDK's HTTP client, and what the settings of the JVM make it do. */
final class Http {
  static final Executor THREADS = Executors.newCachedThreadPool(Thread.ofPlatform().name("baton-client").daemon().factory());
  private static final Pattern LOOPBACK = Pattern.compile("(?i)127(\\.\\d{1,3}){3}|\\[::1\\]|(.+\\.)?localhost");
  private static final String RESEND = "jdk.httpclient.enableAllMethodRetry";
  private static final boolean RESENDS_AT_START = isSet(RESEND);

  private Http() {}

  /** API12: whether a request to this address would leave the host unencrypted. */
  static boolean isPlainToOtherHost(String url, ProxySelector proxy) {
    URI uri = URI.create(url);
    if (uri.getScheme().equals("https")) return false;
    return !LOOPBACK.matcher(uri.getHost()).matches() || proxy != null && proxy.select(uri).stream()
        .anyMatch(one -> one.address() instanceof InetSocketAddress at && !LOOPBACK.matcher(at.getHostString()).matches());
  }

  /** Each may be null. The caller shuts the client down. */
  static HttpClient client(SSLContext tls, ProxySelector proxy) {
    var builder = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(Duration.ofSeconds(2)).executor(THREADS);
    if (tls != null) builder.sslContext(tls);
    return builder.proxy(proxy == null ? HttpClient.Builder.NO_PROXY : proxy).build();
  }

  /**
   * API32: whether the JDK sends a POST again when its connection has closed, and reports only what came of the last one. It reads the property at its
   * first request, so a program can still set it after it has built a client.
   */
  static boolean resends() {
    return RESENDS_AT_START || isOn(System.getProperty(RESEND));
  }

  /** As the JDK reads it: from the system properties, or else from its own file. */
  private static boolean isSet(String name) {
    var defaults = new Properties();
    try (var file = Files.newInputStream(Path.of(System.getProperty("java.home", ""), "conf", "net.properties"))) {
      defaults.load(file);
    } catch (IOException | IllegalArgumentException unreadable) {
      // The JDK goes on without the file too.
    }
    return isOn(System.getProperty(name, defaults.getProperty(name)));
  }

  private static boolean isOn(String value) {
    return value != null && (value.isEmpty() || Boolean.parseBoolean(value));
  }
}
