package baton.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;

/** The server-sent events of one connection. It reads from the network only what its caller takes, so a slow caller just falls behind. */
final class EventStream implements Flow.Subscriber<List<ByteBuffer>>, AutoCloseable {
  private static final int EVENT_BYTES = 256 * 1024 * 1024;
  /** The node has sent all that it has. */
  static final Message TIP = new Message("tip", null);

  record Message(String name, byte[] data) {}

  private final Node node;
  private final Nodes nodes;
  private final CompletableFuture<?> sent;
  /** The head of the answer, one piece of its body at a time, and an error as its end. */
  private final BlockingQueue<Object> arrived = new LinkedBlockingQueue<>();
  private final CompletableFuture<Flow.Subscription> flow = new CompletableFuture<>();
  private ByteArrayOutputStream line = new ByteArrayOutputStream();
  private byte[] piece = {};
  private int at;
  private String name = "";
  private byte[] data;
  /** When bytes were last taken. */
  long heardAt = Node.now();

  EventStream(Nodes nodes, Node node, String path) {
    this.nodes = nodes;
    this.node = node;
    var response = node.open(path, null, head -> {
      if (head.statusCode() != 200) return new Node.Bounded(Node.ANSWER_BYTES);
      arrived.add(new Node.Answer(200, head.headers(), null));
      return HttpResponse.BodySubscribers.fromSubscriber(this, ended -> null);
    });
    response.whenComplete((whole, error) -> arrived.add(error != null ? error
        : whole.statusCode() != 200 ? new Node.Answer(whole.statusCode(), whole.headers(), whole.body()) : new IOException("the connection closed")));
    sent = response;
    nodes.streams.add(this);
  }

  /** Null if nothing whole has arrived for a moment. An event that is cut off before its empty line is never returned. */
  Message poll() throws InterruptedException {
    if (at == piece.length) {
      Object next = arrived.poll(Nodes.LOOK_MS, MILLISECONDS);
      if (next instanceof Throwable error) throw node.unreachable(error);
      if (next instanceof Node.Answer head) {
        nodes.checkChain(node, head);
        if (head.status() != 200) node.read(head);
      }
      if (!(next instanceof byte[] bytes)) return null;
      heardAt = Node.now();
      piece = bytes;
      at = 0;
      flow.join().request(1);
    }
    while (at < piece.length) {
      int from = at;
      while (at < piece.length && piece[at] != '\n') at++;
      line.write(piece, from, at - from);
      if (line.size() > EVENT_BYTES) throw new NotProvenException(node.url + " has sent an event that is too long");
      if (at == piece.length) break;
      at++;
      byte[] whole = line.toByteArray();
      line = new ByteArrayOutputStream();
      Message message = take(whole);
      if (message != null) return message;
    }
    return null;
  }

  /** A node writes the data of an event on one line. */
  private Message take(byte[] whole) {
    String start = new String(whole, 0, Math.min(whole.length, 16), ISO_8859_1).stripTrailing();
    if (start.startsWith(": tip ")) return TIP;
    if (start.startsWith("event:")) name = start.substring("event:".length()).strip();
    if (start.startsWith("data:")) data = Arrays.copyOfRange(whole, "data:".length(), whole.length);
    if (!start.isEmpty()) return null;
    Message message = data != null && (name.equals("block") || name.equals("end")) ? new Message(name, data) : null;
    name = "";
    data = null;
    return message;
  }

  @Override
  public void close() {
    nodes.streams.remove(this);
    flow.thenAccept(Flow.Subscription::cancel);
    sent.cancel(true);
  }

  @Override
  public void onSubscribe(Flow.Subscription subscription) {
    flow.complete(subscription);
    subscription.request(1);
  }

  @Override
  public void onNext(List<ByteBuffer> buffers) {
    arrived.add(Node.bytesOf(buffers));
  }

  @Override
  public void onError(Throwable error) {
    arrived.add(error);
  }

  @Override
  public void onComplete() {
    // The answer completes next, which ends the stream.
  }
}
