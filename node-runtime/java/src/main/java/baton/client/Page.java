package baton.client;

import java.util.List;

/**
 * A page of a search, the newest transaction first. It may be short or empty before the end.
 *
 * @param next asks for the next page; null at the end. This is the node's word
 * @param indexed the height up to which the node says that it has searched
 */
public record Page(List<Transaction> transactions, String next, long indexed) {}
