package payments;

import baton.client.Account;
import baton.client.Action;
import baton.client.BatonClient;
import baton.client.Block;
import baton.client.Checkpoint;
import baton.client.Effect;
import baton.client.GivenUpException;
import baton.client.NotFoundException;
import baton.client.Proven;
import baton.client.Query;
import baton.client.Signer;
import baton.client.Subscription;
import baton.client.Transaction;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.http.HttpStatus;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/** Follows the chain, and books what enters or leaves the account. Bookings and checkpoint are committed together, so each is booked once. */
@RestController
class Statement implements SmartLifecycle {
  private static final Logger LOG = LoggerFactory.getLogger(Statement.class);
  private static final long PAUSE_MS = 1_000;

  record Booking(String transactionId, long height, long amount, String reference) {}

  private final BatonClient client;
  private final JdbcClient database;
  private final TransactionTemplate together;
  private final Account account;
  private final String asset;
  private final long gapAfter;
  /** Why the statement cannot go on without a person, or null. */
  private volatile String stoppedBy;
  private volatile boolean isRunning;
  private volatile Subscription<Block> blocks;

  Statement(BatonClient client, JdbcClient database, TransactionTemplate together, Signer signer, PaymentsApplication.Settings settings) {
    this.client = client;
    this.database = database;
    this.together = together;
    account = signer.account();
    asset = settings.asset();
    gapAfter = settings.gapAfter();
  }

  /** The last bookings, the newest first. A statement that has stopped must not look complete. */
  @GetMapping("/bookings")
  List<Booking> bookings() {
    if (stoppedBy != null) throw new ResponseStatusException(HttpStatus.SERVICE_UNAVAILABLE, stoppedBy);
    return database.sql("select * from booking order by position desc limit 1000").query(Booking.class).list();
  }

  private void follow() throws InterruptedException {
    while (isRunning) {
      try {
        bookBlocks();
      } catch (GivenUpException error) {
        stopBy("Booked blocks are given up. The statement stops, until a person has reversed those bookings. " + error.getMessage());
        return;
      } catch (RuntimeException error) {
        LOG.warn("The statement is behind, and goes on from its checkpoint: {}", error.toString());
      }
      Thread.sleep(PAUSE_MS);
    }
  }

  private void bookBlocks() {
    try (Subscription<Block> opened = client.follow(checkpoint())) {
      blocks = opened;
      if (!isRunning) return;
      for (Block block : opened) {
        together.executeWithoutResult(status -> {
          for (Transaction transaction : block.transactions()) for (Effect effect : client.effects(transaction)) book(transaction, effect);
          store(opened.checkpoint());
        });
        stoppedBy = null;
      }
    } catch (NotFoundException error) {
      if (!error.code().equals("NOT_HERE")) throw error;
      long height = checkpoint().height();
      if (height == gapAfter) bookGap(height);
      else stopBy("The statement ends at height " + height + ", because no node keeps a block that it needs. Add a node with that block to baton.nodes. "
          + "Or start with --baton.gap-after=" + height + ", which books all payments since as one sum");
    }
  }

  /** Goes on from the proven balance. One booking shows what the blocks in between have changed. */
  private void bookGap(long after) {
    Proven<Long> balance = client.read(Query.balance(account, asset).minHeight(after + 1));
    String text = (after == 0 ? "opening balance: " : "gap: ") + "the sum of blocks " + (after + 1) + " to " + balance.height();
    together.executeWithoutResult(status -> {
      long booked = database.sql("select coalesce(sum(amount), 0) from booking").query(Long.class).single();
      database.sql("insert into booking (height, amount, reference) values (?, ?, ?)").params(balance.height(), balance.value() - booked, text).update();
      store(Checkpoint.after(balance.height()));
    });
    LOG.warn("No node keeps a block that the statement needs. It has booked one {}", text);
  }

  private void stopBy(String why) {
    if (!why.equals(stoppedBy)) LOG.error(why);
    stoppedBy = why;
  }

  private Checkpoint checkpoint() {
    return Checkpoint.parse(database.sql("select checkpoint from progress").query(String.class).single());
  }

  private void store(Checkpoint checkpoint) {
    database.sql("update progress set checkpoint = ?").param(checkpoint.toString()).update();
  }

  private void book(Transaction transaction, Effect effect) {
    switch (effect.action()) {
      case Action.Pay pay when asset.equals(pay.asset()) -> book(transaction, pay.from(), pay.to(), pay.amount(), pay.reference());
      case Action.Issue issue when asset.equals(issue.asset()) -> book(transaction, null, issue.to(), issue.amount(), issue.reference());
      case Action.Redeem redeem when asset.equals(redeem.asset()) -> book(transaction, redeem.from(), null, redeem.amount(), redeem.reference());
      case Action.MoveBalance move when asset.equals(move.asset()) && effect.data() instanceof Map<?, ?> data ->
          book(transaction, move.from(), move.to(), (Long) data.get("amount"), null);
      default -> {}
    }
  }

  private void book(Transaction transaction, Account from, Account to, long amount, String reference) {
    if (!account.equals(from) && !account.equals(to)) return;
    database.sql("insert into booking (transaction_id, height, amount, reference) values (?, ?, ?, ?)")
        .params(transaction.id(), transaction.height(), account.equals(to) ? amount : -amount, reference).update();
  }

  @Override
  public void start() {
    isRunning = true;
    new Thread(() -> {
      try {
        follow();
      } catch (InterruptedException stopped) {
        Thread.currentThread().interrupt();
      }
    }, "statement").start();
  }

  /** An interrupt would close the file of the database. */
  @Override
  public void stop() {
    isRunning = false;
    if (blocks != null) blocks.close();
  }

  @Override
  public boolean isRunning() {
    return isRunning;
  }
}
