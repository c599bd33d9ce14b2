package payments;

import baton.client.Account;
import baton.client.Action;
import baton.client.BatonClient;
import baton.client.Block;
import baton.client.Checkpoint;
import baton.client.Effect;
import baton.client.GivenUpException;
import baton.client.Signer;
import baton.client.Subscription;
import baton.client.Transaction;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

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
  private volatile boolean isRunning;
  private volatile Subscription<Block> blocks;

  Statement(BatonClient client, JdbcClient database, TransactionTemplate together, Signer signer, PaymentsApplication.Settings settings) {
    this.client = client;
    this.database = database;
    this.together = together;
    account = signer.account();
    asset = settings.asset();
  }

  /** The last bookings, the newest first. */
  @GetMapping("/bookings")
  List<Booking> bookings() {
    return database.sql("select * from booking order by position desc limit 1000").query(Booking.class).list();
  }

  private void follow() throws InterruptedException {
    while (isRunning) {
      try (Subscription<Block> opened = client.follow(Checkpoint.parse(database.sql("select checkpoint from progress").query(String.class).single()))) {
        blocks = opened;
        if (!isRunning) return;
        for (Block block : opened) {
          together.executeWithoutResult(status -> {
            for (Transaction transaction : block.transactions()) for (Effect effect : client.effects(transaction)) book(transaction, effect);
            database.sql("update progress set checkpoint = ?").param(opened.checkpoint().toString()).update();
          });
        }
      } catch (GivenUpException error) {
        LOG.error("Booked blocks are given up. The statement stops, until a person has reversed those bookings", error);
        return;
      } catch (RuntimeException error) {
        LOG.warn("The statement is behind, and goes on from its checkpoint: {}", error.toString());
        Thread.sleep(PAUSE_MS);
      }
    }
  }

  private void book(Transaction transaction, Effect effect) {
    Action action = effect.action();
    if (action instanceof Action.Pay pay && asset.equals(pay.asset())) book(transaction, pay.from(), pay.to(), pay.amount(), pay.reference());
    if (action instanceof Action.Issue issue && asset.equals(issue.asset())) book(transaction, null, issue.to(), issue.amount(), issue.reference());
    if (action instanceof Action.Redeem redeem && asset.equals(redeem.asset())) book(transaction, redeem.from(), null, redeem.amount(), redeem.reference());
    if (action instanceof Action.MoveBalance move && asset.equals(move.asset()) && effect.data() instanceof Map<?, ?> data) {
      book(transaction, move.from(), move.to(), (Long) data.get("amount"), null);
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
