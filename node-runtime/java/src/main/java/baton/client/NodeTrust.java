package baton.client;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/** ID12: accepts a server that proves to be a node of one cluster. Any other needs a certificate authority, and the right host name. */
final class NodeTrust extends X509ExtendedTrustManager {
  /** The extension with the owner's statement about the node key. */
  private static final String STATEMENT = "1.3.6.1.3.22766.1";
  /** The tag of an octet string, and a length of two bytes: every statement is longer than 255. */
  private static final int DER_HEAD = 4;

  private final Genesis genesis;
  private final Context.Cluster cluster;
  private final X509ExtendedTrustManager usual;
  private final boolean needsProof;

  private NodeTrust(Context context, Context.Cluster cluster, boolean needsProof) throws GeneralSecurityException, IOException {
    this.needsProof = needsProof;
    this.genesis = context.genesis();
    this.cluster = cluster;
    KeyStore authorities = null;
    if (context.ca != null) {
      authorities = KeyStore.getInstance(KeyStore.getDefaultType());
      authorities.load(null, null);
      for (Certificate one : CertificateFactory.getInstance("X.509").generateCertificates(new ByteArrayInputStream(Bytes.utf8(context.ca)))) {
        authorities.setCertificateEntry("authority " + authorities.size(), one);
      }
    }
    var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(authorities);
    usual = (X509ExtendedTrustManager) factory.getTrustManagers()[0];
  }

  static SSLContext of(Context context, Context.Cluster cluster, boolean needsProof) {
    try {
      SSLContext tls = SSLContext.getInstance("TLS");
      tls.init(null, new TrustManager[] {new NodeTrust(context, cluster, needsProof)}, null);
      return tls;
    } catch (GeneralSecurityException | IOException error) {
      throw new BatonException("CONFIG_INVALID", "TLS cannot use the context: " + error.getMessage(), error);
    }
  }

  /** Anybody can copy the owner's statement into a certificate, but only the node can sign one that has it. */
  private boolean isNode(X509Certificate shown) throws CertificateException {
    byte[] extension = shown.getExtensionValue(STATEMENT);
    if (extension == null || extension.length <= DER_HEAD) return false;
    long now = System.currentTimeMillis();
    List<Account> owners = cluster.ownerKeys().stream().filter(owner -> now < owner.until()).map(Context.OwnerKey::key).toList();
    try {
      Statement said = Statement.read("certificate", new String(extension, DER_HEAD, extension.length - DER_HEAD, StandardCharsets.US_ASCII));
      Value renewUntil = Credential.verifyFirst(said, genesis, owners).renewUntil();
      long end = Math.max(said.get("expiresAt").count(), renewUntil.isNull() ? 0 : renewUntil.count());
      return said.member().equals(cluster.name()) && now < end && Ed25519.verifies(said.get("key").key().bytes(), shown.getTBSCertificate(), shown.getSignature());
    } catch (NotProvenException notOfThisCluster) {
      return false;
    }
  }

  private boolean needsAuthority(X509Certificate shown) throws CertificateException {
    if (isNode(shown)) return false;
    if (needsProof) throw new CertificateException("the server is no node of " + cluster.name() + ", and the context does not list its address");
    return true;
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
    if (needsAuthority(chain[0])) usual.checkServerTrusted(chain, type, engine);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
    if (needsAuthority(chain[0])) usual.checkServerTrusted(chain, type, socket);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    if (needsAuthority(chain[0])) usual.checkServerTrusted(chain, type);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
    checkClientTrusted(chain, type);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
    checkClientTrusted(chain, type);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    throw new CertificateException("a client has no clients");
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return usual.getAcceptedIssuers();
  }
}
