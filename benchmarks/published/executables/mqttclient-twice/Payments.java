import com.sun.net.httpserver.HttpServer;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.fusesource.mqtt.client.FutureConnection;
import org.fusesource.mqtt.client.MQTT;
import org.fusesource.mqtt.client.QoS;

/** Publishes one message with QoS 2 for each HTTP request. */
final class Payments {
    private Payments() {}

    public static void main(String[] arguments) throws Exception {
        MQTT options = new MQTT();
        options.setHost("broker", 1883);
        options.setClientId("payments");
        options.setCleanSession(false);
        options.setKeepAlive((short) 2);
        options.setReconnectDelayMax(1000);
        FutureConnection broker = options.futureConnection();
        broker.connect().await();

        HttpServer server = HttpServer.create(new InetSocketAddress(8000), 0);
        server.setExecutor(Executors.newCachedThreadPool());
        server.createContext("/", exchange -> {
            byte[] id = exchange.getRequestURI().getQuery().getBytes(StandardCharsets.UTF_8);
            int status = 200;
            try {
                broker.publish("payments", id, QoS.EXACTLY_ONCE, false).await(2, TimeUnit.SECONDS);
            } catch (Exception error) {
                System.out.println(error);
                status = 503;
            }
            exchange.sendResponseHeaders(status, -1);
            exchange.close();
        });
        server.start();
    }
}
