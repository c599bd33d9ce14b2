package payments;

import baton.client.BatonClient;
import baton.client.Genesis;
import baton.client.Signer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.context.annotation.Bean;
import org.springframework.util.Assert;

/** Pays from one account, and keeps the statement of that account in its own database. */
@SpringBootApplication
@EnableConfigurationProperties(PaymentsApplication.Settings.class)
public class PaymentsApplication {
  /**
   * {@code tokenFile} and {@code authority} are only for nodes that ask for a token, or have TLS.
   *
   * @param gapAfter the height after which the statement may pass blocks that no node keeps. The default, 0, is that of a new statement
   */
  @ConfigurationProperties("baton")
  record Settings(String genesis, List<String> nodes, String key, String asset, String tokenFile, String authority,
      @DefaultValue("0") long gapAfter) {
    Settings {
      Assert.noNullElements(new Object[] {genesis, nodes, key, asset}, "give baton.genesis, baton.nodes, baton.key and baton.asset");
    }
  }

  public static void main(String[] words) {
    SpringApplication.run(PaymentsApplication.class, words);
  }

  @Bean
  BatonClient client(Settings settings) throws IOException {
    var builder = BatonClient.builder(Genesis.read(Path.of(settings.genesis()))).nodes(settings.nodes());
    if (settings.tokenFile() != null) builder.token(Files.readString(Path.of(settings.tokenFile())));
    if (settings.authority() != null) builder.tls(Path.of(settings.authority()));
    return builder.build();
  }

  @Bean
  Signer signer(Settings settings) throws IOException {
    return Signer.fromFile(Path.of(settings.key()));
  }
}
