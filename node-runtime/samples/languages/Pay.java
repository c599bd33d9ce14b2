// Pays once, however often it is run. Needs only Java 25. shared/formats/signing.md specifies the bytes.
import static java.nio.charset.StandardCharsets.UTF_8;

import module java.base;
import module java.net.http;
import java.security.Signature;

public class Pay {
    static final int ATTEMPT_SECONDS = 5, CALL_SECONDS = 60;
    static final int USAGE = 64, REFUSED = 65, UNKNOWN = 75;

    /** Another attempt with the same request would fail too. */
    static class Refused extends Exception {
        Refused(String why) { super(why); }
    }

    final HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    final List<String> urls = new ArrayList<>();
    final String token;

    Pay(String addresses, String tokenFile) throws IOException {
        for (var one : addresses.split(",")) urls.add(URI.create(one.contains("://") ? one : "http://" + one).toString());
        token = tokenFile == null ? null : Files.readString(Path.of(tokenFile)).strip();
    }

    public static void main(String[] args) throws Exception {
        try {
            if (args.length != 6) throw new IllegalArgumentException("six arguments are needed");
            if (!args[3].matches("[1-9][0-9]{0,15}") || Long.parseLong(args[3]) >= 1L << 53)
                throw new IllegalArgumentException("the amount must be a whole number of minor units");
            // Without a UTF-8 locale, Java replaces letters in arguments with U+FFFD.
            if (!args[5].matches("[[^\\p{C}\\p{Z}\uFFFD] ]+") || !args[5].equals(Normalizer.normalize(args[5].strip(), Normalizer.Form.NFC)))
                throw new IllegalArgumentException("the reference has characters that would make it differ unseen, or the locale is not UTF-8");
            var action = Arrays.<Object>asList("pay", keyOf(args[2]), Long.parseLong(args[3]), args[4], null, args[5]);
            var key = parse(Files.readString(Path.of(args[1])));
            System.out.println(new Pay(args[0], System.getenv("BATON_API_TOKEN_FILE")).pay(key, action));
        } catch (IllegalArgumentException | IOException error) {
            exit(USAGE, error + "\njava Pay.java NODE,NODE,... KEY-FILE ACCOUNT AMOUNT ASSET REFERENCE");
        } catch (Refused error) {
            exit(REFUSED, "refused: " + error.getMessage());
        } catch (TimeoutException error) {
            exit(UNKNOWN, "outcome unknown: " + error.getMessage() + ". Run it again with the same reference.");
        }
    }

    static void exit(int status, String why) {
        System.err.println(why);
        System.exit(status);
    }

    String pay(Map<?, ?> key, List<Object> action) throws Exception {
        var seed = new EdECPrivateKeySpec(NamedParameterSpec.ED25519, Base64.getUrlDecoder().decode((String) key.get("d")));
        var sender = Base64.getUrlDecoder().decode((String) key.get("x"));
        var status = call("/v1/status", null, _ -> true);
        var genesis = HexFormat.of().parseHex((String) status.get("genesis"));
        long until = Long.parseLong((String) status.get("height")) + 10_000;
        var signed = cbor(List.of("baton-tx/2", status.get("network"), genesis, sender, UUID.randomUUID().toString(), until, List.of(action)));
        System.err.println("submitting " + HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(signed)));

        var signer = Signature.getInstance("Ed25519");
        signer.initSign(KeyFactory.getInstance("Ed25519").generatePrivate(seed));
        signer.update(signed);
        var bytes = Arrays.copyOf(signed, signed.length + 64);
        System.arraycopy(signer.sign(), 0, bytes, signed.length, 64);

        // The same bytes execute once, so every attempt sends these.
        var receipt = (Map<?, ?>) call("/v1/transactions", bytes, _ -> true).get("receipt");
        if (receipt.get("ok").equals("true")) return "paid" + place(receipt);
        if (!receipt.get("code").equals("ALREADY_EXECUTED")) throw new Refused(receipt.get("code") + ": " + receipt.get("why"));

        // An earlier run has paid, with other bytes. The reference leads to its receipt.
        var path = URLEncoder.encode("reference/" + key.get("x") + "/" + action.get(5), UTF_8);
        var used = (Map<?, ?>) call("/v1/query?path=" + path, null, answer -> answer.get("value") != null).get("value");
        return "paid before" + place((Map<?, ?>) call("/v1/transactions/" + used.get("transaction"), null, _ -> true).get("receipt"));
    }

    static String place(Map<?, ?> receipt) {
        return " in transaction " + receipt.get("id") + " at height " + receipt.get("height");
    }

    /** Sends the same request to one node after the other, until one answers. That is all it takes to follow a switch. */
    Map<?, ?> call(String path, byte[] body, Predicate<Map<?, ?>> isGood) throws Exception {
        long began = System.nanoTime();
        while (true) {
            var request = HttpRequest.newBuilder(URI.create(urls.getFirst() + path));
            if (token != null) request.header("Authorization", "Bearer " + token);
            if (body != null) request.header("Content-Type", "application/cbor").POST(HttpRequest.BodyPublishers.ofByteArray(body));
            // The time limit of a request would end with the headers of its answer.
            var sent = http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString(UTF_8));
            String why;
            try {
                var response = sent.get(ATTEMPT_SECONDS, TimeUnit.SECONDS);
                int code = response.statusCode();
                var answer = code == 200 ? parse(response.body()) : null;
                if (answer != null && isGood.test(answer)) return answer;
                // 404: this node is behind. 408, 429: the request was not read.
                if (code < 500 && !Set.of(200, 404, 408, 429).contains(code)) throw new Refused(response.body());
                why = code == 200 ? "it is behind" : "status " + code;
            } catch (ExecutionException | TimeoutException | IllegalArgumentException error) {
                sent.cancel(true);
                why = error.toString();
            }
            System.err.println(urls.getFirst() + ": " + why);
            if (System.nanoTime() - began > TimeUnit.SECONDS.toNanos(CALL_SECONDS)) throw new TimeoutException("no node has answered");
            Collections.rotate(urls, -1);
            Thread.sleep(200);
        }
    }

    static byte[] cbor(Object value) {
        return switch (value) {
            case null -> new byte[] {(byte) 0xf6};
            case Boolean flag -> new byte[] {(byte) (flag ? 0xf5 : 0xf4)};
            case Long number -> item(0, number, new byte[0]);
            case byte[] bytes -> item(2, bytes.length, bytes);
            case String text -> item(3, text.getBytes(UTF_8).length, text.getBytes(UTF_8));
            case List<?> list -> {
                var items = new ByteArrayOutputStream();
                for (var each : list) items.writeBytes(cbor(each));
                yield item(4, list.size(), items.toByteArray());
            }
            default -> throw new IllegalArgumentException(value + " cannot be encoded");
        };
    }

    static byte[] item(int major, long number, byte[] content) {
        int size = number < 24 ? 0 : number < 1 << 8 ? 1 : number < 1 << 16 ? 2 : number < 1L << 32 ? 4 : 8;
        var out = new ByteArrayOutputStream();
        out.write(major << 5 | (size == 0 ? (int) number : 24 + Integer.numberOfTrailingZeros(size)));
        for (int at = size - 1; at >= 0; at--) out.write((int) (number >> 8 * at));
        out.writeBytes(content);
        return out.toByteArray();
    }

    /** The public key in an account: Bech32m with the prefix baton. */
    static byte[] keyOf(String account) {
        var text = account.replace(" ", "").toLowerCase(Locale.ROOT);
        var words = new ArrayList<>(List.of(3, 3, 3, 3, 3, 0, 2, 1, 20, 15, 14));
        text.chars().skip(6).forEach(letter -> words.add("qpzry9x8gf2tvdw0s3jn54khce6mua7l".indexOf(letter)));
        int[] factors = {0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3};
        int check = 1;
        for (int word : words) {
            int top = check >> 25;
            check = (check & 0x1ffffff) << 5 ^ word;
            for (int bit = 0; bit < 5; bit++) check ^= (top >> bit & 1) * factors[bit];
        }
        if (!text.startsWith("baton1") || text.length() != 64 || words.contains(-1) || check != 0x2bc830a3 || words.get(62) % 16 != 0)
            throw new IllegalArgumentException("the account is mistyped");
        var bits = BigInteger.ONE; // The 1 keeps zeros at the beginning of the key.
        for (int word : words.subList(11, 63)) bits = bits.shiftLeft(5).add(BigInteger.valueOf(word));
        return Arrays.copyOfRange(bits.shiftRight(4).toByteArray(), 1, 33);
    }

    /** Java has no parser of JSON; use that of your project. This one keeps numbers, true, false and escapes as text. */
    static Map<?, ?> parse(String json) {
        var tokens = Pattern.compile("\"(?:[^\"\\\\]++|\\\\.)*+\"|[\\[\\]{}]|[\\w.+-]+").matcher(json).results().map(MatchResult::group).iterator();
        if (tokens.hasNext() && value(tokens.next(), tokens) instanceof Map<?, ?> object) return object;
        throw new IllegalArgumentException("not a JSON object");
    }

    static Object value(String token, Iterator<String> rest) {
        if (!token.equals("{") && !token.equals("["))
            return token.equals("null") ? null : token.startsWith("\"") ? token.substring(1, token.length() - 1) : token;
        var items = new ArrayList<>();
        for (String next; !(next = rest.next()).equals("}") && !next.equals("]"); ) items.add(value(next, rest));
        if (token.equals("[")) return items;
        var object = new HashMap<>();
        for (int at = 0; at < items.size(); at += 2) object.put(items.get(at), items.get(at + 1));
        return object;
    }
}
