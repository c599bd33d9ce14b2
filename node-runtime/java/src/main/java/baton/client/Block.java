package baton.client;

import java.time.Instant;
import java.util.List;

/**
 * A decided block with its certified results, verified from genesis.
 *
 * @param previous the hash of the block before it
 * @param time by the proposer's clock
 * @param transactions in order: all of them, or those that a subscription's filter has matched
 */
public record Block(long height, String hash, String previous, Instant time, String proposer, List<Transaction> transactions) {
  static Block of(Header header, List<Transaction> transactions) {
    return new Block(header.height(), header.hash(), header.previous(), Instant.ofEpochMilli(header.time()), header.proposer(), List.copyOf(transactions));
  }
}
