import java.sql.DriverManager;

/** Arguments: a URI, then its host, port, user, password and database. It inserts a row with TLS, and one without. */
public class Visit {
    public static void main(String[] args) throws Exception {
        String url = "jdbc:postgresql://" + args[1] + ":" + args[2] + "/" + args[5];
        try (var byUrl = DriverManager.getConnection(url + "?user=" + args[3] + "&password=" + args[4] + "&sslmode=require");
             var byKeys = DriverManager.getConnection(url + "?sslmode=disable", args[3], args[4])) {
            byUrl.createStatement().execute("INSERT INTO visits VALUES ('pgjdbc')");
            byKeys.createStatement().execute("INSERT INTO visits VALUES ('pgjdbc')");
        }
    }
}
