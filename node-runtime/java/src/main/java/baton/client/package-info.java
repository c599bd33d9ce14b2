/**
 * Pays, reads and follows the chain of a Baton network. Begin with {@link baton.client.BatonClient}.
 *
 * <p>What the client reads is verified from the network's {@link baton.client.Genesis}, so no node has to be trusted. A wrong argument is an
 * {@link java.lang.IllegalArgumentException} before anything is sent. Every other failure is a {@link baton.client.BatonException}.
 *
 * <p>Hashes and ids of transactions are 64 lower-case hex digits. Amounts are whole numbers of minor units, such as cents. <i>Plain data</i> is
 * null, a {@code Boolean}, {@code Long}, {@code String} or {@code byte[]}, or a {@code List} or {@code Map} of plain data.
 */
package baton.client;
