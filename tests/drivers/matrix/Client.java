import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Scanner;

/** pgjdbc. See ../README.md. */
public final class Client {
    public static void main(String[] arguments) throws SQLException {
        String url = "jdbc:postgresql://localhost:" + arguments[1] + "/app?" + arguments[3];
        Connection connection = DriverManager.getConnection(url, arguments[2], "app");

        for (Scanner input = new Scanner(System.in); input.hasNextLine(); System.out.println("ok")) {
            String[] request = input.nextLine().split("\t");
            if (request[0].equals("begin")) {
                connection.setAutoCommit(false);
            } else if (request[0].equals("commit")) {
                connection.commit();
                connection.setAutoCommit(true);
            } else {
                try (PreparedStatement statement = connection.prepareStatement(request[2])) {
                    statement.setInt(1, Integer.parseInt(request[1]));
                    statement.executeUpdate();
                }
            }
        }
    }
}
