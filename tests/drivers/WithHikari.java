import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;

/** pgjdbc with HikariCP. See README.md. */
public final class WithHikari {
    private static boolean insertRow(HikariDataSource pool) {
        try (Connection connection = pool.getConnection();
             PreparedStatement insert = connection.prepareStatement("INSERT INTO driver_rows VALUES (?)")) {
            insert.setInt(1, 1);
            insert.executeUpdate();
            return true;
        } catch (SQLException error) {
            System.out.println("error " + System.currentTimeMillis() + " " + error.toString().replaceAll("\\s+", " "));
            return false;
        }
    }

    private static void runWorker(HikariDataSource pool, int worker) {
        try {
            while (true) {
                long start = System.currentTimeMillis();
                while (!insertRow(pool)) {
                    Thread.sleep(20);
                }
                System.out.println("ok " + start + " " + System.currentTimeMillis() + " " + worker);
                Thread.sleep(25);
            }
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
        }
    }

    public static void main(String[] arguments) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(arguments[0]);
        pool.setMaximumPoolSize(4);
        for (int i = 0; i < 4; i++) {
            int worker = i;
            new Thread(() -> runWorker(pool, worker)).start();
        }
    }
}
