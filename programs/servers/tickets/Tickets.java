import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.concurrent.Executors;

/** Answers each request with a new number. With the argument {@code --no-sync}, a power failure repeats numbers. */
public class Tickets {
    static boolean syncs;
    static long last;

    static synchronized long draw() throws IOException {
        Path next = Files.writeString(Path.of("number.new"), Long.toString(++last));
        sync(next);
        Files.move(next, Path.of("number"), StandardCopyOption.ATOMIC_MOVE);
        sync(Path.of("."));
        return last;
    }

    static void sync(Path path) throws IOException {
        try (FileChannel file = FileChannel.open(path)) {
            if (syncs) file.force(true);
        }
    }

    static void answer(HttpExchange exchange) throws IOException {
        try (exchange) {
            byte[] body;
            try {
                body = (draw() + "\n").getBytes();
            } catch (IOException error) {
                exchange.sendResponseHeaders(503, -1);
                return;
            }
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
        }
    }

    public static void main(String[] arguments) throws IOException {
        syncs = arguments.length == 0;
        String text = Files.readString(Path.of("number"));
        last = text.matches("[0-9]+") ? Long.parseLong(text) : 0;
        HttpServer server = HttpServer.create(new InetSocketAddress(8080), 0);
        server.createContext("/", Tickets::answer);
        server.setExecutor(Executors.newFixedThreadPool(2));
        server.start();
    }
}
