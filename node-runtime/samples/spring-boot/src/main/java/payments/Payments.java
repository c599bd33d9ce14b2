package payments;

import baton.client.Account;
import baton.client.Action;
import baton.client.BatonClient;
import baton.client.BatonException;
import baton.client.OutcomeUnknownException;
import baton.client.Proven;
import baton.client.Query;
import baton.client.Receipt;
import baton.client.RefusedException;
import baton.client.Signer;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.util.Assert;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

@RestController
class Payments {
  record Order(String reference, String to, long amount) {}

  private final BatonClient client;
  private final Signer signer;
  private final String asset;

  Payments(BatonClient client, Signer signer, PaymentsApplication.Settings settings) {
    this.client = client;
    this.signer = signer;
    asset = settings.asset();
  }

  /** The caller may repeat an order as often as it likes: its reference executes once. */
  @PostMapping("/payments")
  Receipt pay(@RequestBody Order order) {
    Assert.notNull(order.to(), "to: is missing");
    return client.execute(signer, order.reference(), Action.pay(Account.parse(order.to()), order.amount(), asset));
  }

  @GetMapping("/balance")
  Proven<Long> balance() {
    return client.read(Query.balance(signer.account(), asset));
  }

  @ExceptionHandler
  ProblemDetail wrong(IllegalArgumentException error) {
    return ProblemDetail.forStatusAndDetail(HttpStatus.BAD_REQUEST, error.getMessage());
  }

  @ExceptionHandler
  ProblemDetail refused(RefusedException error) {
    return ProblemDetail.forStatusAndDetail(HttpStatus.CONFLICT, error.getMessage());
  }

  @ExceptionHandler
  ProblemDetail unknown(OutcomeUnknownException error) {
    return ProblemDetail.forStatusAndDetail(HttpStatus.GATEWAY_TIMEOUT, "The outcome is unknown. Repeat the order with the same reference.");
  }

  @ExceptionHandler
  ProblemDetail failed(BatonException error) {
    return ProblemDetail.forStatusAndDetail(HttpStatus.SERVICE_UNAVAILABLE, error.getMessage());
  }
}
