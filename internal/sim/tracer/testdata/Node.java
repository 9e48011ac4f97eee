import java.io.*;
import java.util.UUID;
import java.util.concurrent.*;

public class Node {
    public static void main(String[] args) throws IOException {
        var pool = Executors.newScheduledThreadPool(3);
        new BufferedReader(new InputStreamReader(System.in)).lines().forEach(line -> pool.schedule(() -> {
            System.gc();
            System.out.println(line + " " + System.nanoTime() + " " + Math.random() + " " + UUID.randomUUID() + " " + new Object());
        }, ThreadLocalRandom.current().nextInt(5), TimeUnit.MILLISECONDS));
    }
}
