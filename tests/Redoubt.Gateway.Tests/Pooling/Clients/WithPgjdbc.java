import java.io.StringReader;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import org.postgresql.PGConnection;

/** See DriverTests. pgjdbc names a statement at its fifth use, and closes a connection whose DateStyle or encoding changes. */
public class WithPgjdbc {
    public static void main(String[] arguments) throws Exception {
        String url = "jdbc:postgresql://" + System.getenv("PGHOST") + ":" + System.getenv("PGPORT") + "/postgres";
        var connections = new Connection[4];
        for (int n = 0; n < connections.length; n++) {
            connections[n] = DriverManager.getConnection(url, System.getenv("PGUSER"), System.getenv("PGPASSWORD"));
            connections[n].createStatement().execute("set app.tenant = t" + n);
            connections[n].setTransactionIsolation(
                n % 2 == 0 ? Connection.TRANSACTION_REPEATABLE_READ : Connection.TRANSACTION_READ_COMMITTED);
        }
        for (int turn = 0; turn < 10; turn++) {
            for (int n = 0; n < connections.length; n++) {
                use(connections[n], n, turn);
            }
        }
        System.out.println("ok");
    }

    static void use(Connection c, int n, int turn) throws Exception {
        var own = c.unwrap(PGConnection.class);
        expect("t" + n + " " + n + " " + own.getBackendPID(),
            scalar(c, "select concat_ws(' ', current_setting('app.tenant'), " + n + ", pg_backend_pid())"));
        expect(n % 2 == 0, c.getTransactionIsolation() == Connection.TRANSACTION_REPEATABLE_READ);
        String key = scalar(c, "insert into notes (tenant) values (" + n + ") returning id");
        expect(key, scalar(c, "select lastval()"));
        try (var batch = c.prepareStatement("insert into notes (tenant) values (?)")) {
            for (int i = 0; i < 2; i++) {
                batch.setInt(1, n);
                batch.addBatch();
            }
            batch.executeBatch();
        }
        expect(1L, own.getCopyAPI().copyIn("copy notes (tenant) from stdin", new StringReader(n + "\n")));

        c.setAutoCommit(false);
        scalar(c, "select set_config('app.tenant', 'lost', false)");
        var savepoint = c.setSavepoint();
        try {
            expect("an error", scalar(c, "select 1 / 0"));
        } catch (SQLException e) {
            expect("22012", e.getSQLState());
            c.rollback(savepoint);
        }
        try (var query = c.prepareStatement("select * from notes where tenant = ?")) {
            query.setInt(1, n);
            query.setFetchSize(7);
            int count = 0;
            for (var rows = query.executeQuery(); rows.next();) {
                count++;
            }
            expect(4 * (turn + 1), count);
        }
        c.rollback();
        c.setAutoCommit(true);
    }

    static String scalar(Connection c, String sql) throws SQLException {
        try (var statement = c.prepareStatement(sql); var rows = statement.executeQuery()) {
            rows.next();
            return rows.getString(1);
        }
    }

    static void expect(Object expected, Object actual) {
        if (!expected.equals(actual)) {
            throw new AssertionError("expected " + expected + ", got " + actual);
        }
    }
}
