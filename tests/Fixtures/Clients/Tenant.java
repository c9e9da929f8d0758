import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.sql.DriverManager;

/**
 * Keeps one session and two server-side prepared statements. For each number on its input it runs the first with that number, and prints
 * the result of the second. Any error ends it. Arguments: the URL, statements that set the session up, and the two statements.
 */
public final class Tenant {
    public static void main(String[] arguments) throws Exception {
        var input = new BufferedReader(new InputStreamReader(System.in));
        try (var session = DriverManager.getConnection(arguments[0]);
             var setup = session.createStatement();
             var insert = session.prepareStatement(arguments[2]);
             var query = session.prepareStatement(arguments[3])) {
            setup.execute(arguments[1]);
            for (String line; (line = input.readLine()) != null;) {
                insert.setInt(1, Integer.parseInt(line));
                insert.executeUpdate();
                try (var rows = query.executeQuery()) {
                    rows.next();
                    System.out.println(rows.getString(1));
                }
            }
        }
    }
}
