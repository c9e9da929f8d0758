import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;

/** Commits one number after the other on the primary, and says so; asks now and then who answers its reads. Ends with its input. Arguments: the URLs for both. */
public final class Application {
    public static void main(String[] urls) throws Exception {
        Connection writes = null;
        for (int next = 1; System.in.available() == 0;) {
            try {
                if (writes == null) {
                    writes = DriverManager.getConnection(urls[0]);
                }
                try (var statement = writes.createStatement()) {
                    statement.execute("INSERT INTO numbers VALUES (" + next + ") ON CONFLICT DO NOTHING");
                }
                System.out.println("committed " + next++);
                Thread.sleep(2);
                if (next % 50 == 0) {
                    try (var reads = DriverManager.getConnection(urls[1]); var statement = reads.createStatement();
                         var rows = statement.executeQuery("SELECT pg_is_in_recovery()")) {
                        rows.next();
                        System.out.println(rows.getBoolean(1) ? "replica" : "primary");
                    }
                }
            } catch (SQLException e) {
                System.out.println("again " + e.getSQLState());
                if (writes != null) {
                    writes.close();
                }
                writes = null;
                Thread.sleep(20);
            }
        }
    }
}
