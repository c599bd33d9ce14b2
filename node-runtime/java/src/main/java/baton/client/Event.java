package baton.client;

/**
 * What an action of the network's own application has emitted.
 *
 * @param data plain data, or null
 * @param transaction its id
 * @param sender the key that signed that transaction
 */
public record Event(String topic, Object data, long height, String transaction, Account sender) {}
