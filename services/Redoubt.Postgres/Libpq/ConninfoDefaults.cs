using static Redoubt.Postgres.Libpq.ConninfoSyntax;

namespace Redoubt.Postgres.Libpq;

/// <summary>Adds the defaults that psql would find on the user's machine. The servers that connect later do not have them.</summary>
internal sealed class ConninfoDefaults(Func<string, string?> variable)
{
    private const string DebianSockets = "/var/run/postgresql";

    private static readonly (string Name, string File)[] TlsFiles =
        [("sslrootcert", "root.crt"), ("sslcert", "postgresql.crt"), ("sslkey", "postgresql.key"), ("sslcrl", "root.crl")];

    private string Home => variable("HOME") ?? Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);

    /// <summary>The connection string takes precedence over its service, and the service over the environment variables.</summary>
    public Conninfo Complete(Dictionary<string, string> values)
    {
        if ((values.GetValueOrDefault("service") ?? variable("PGSERVICE")) is [_, ..] service)
        {
            Service(service).ForEach(setting => values.TryAdd(setting[0], setting[1]));
        }

        foreach (var parameter in ConninfoParameter.All.Where(parameter => parameter.Variable is not null))
        {
            values.TryAdd(parameter.Name, variable(parameter.Variable!) ?? "");
        }

        values = values.Where(value => value is { Key: not "service", Value.Length: > 0 }).ToDictionary();
        values.TryAdd("user", Environment.UserName);
        values.TryAdd("host", values.GetValueOrDefault("hostaddr")
            ?? (Path.Exists($"{DebianSockets}/.s.PGSQL.{values.GetValueOrDefault("port", "5432")}") ? DebianSockets : "/tmp"));
        AddTls(values);
        string passwords = values.Remove("passfile", out string? named) ? named : Path.Combine(Home, ".pgpass");
        var uri = new Conninfo(values);
        return uri.Password is null && File.Exists(passwords)
            && ConninfoArgument.PasswordIn(File.ReadLines(passwords), uri) is { } password
            ? uri.With("password", password) : uri;
    }

    private void AddTls(Dictionary<string, string> values)
    {
        if (variable("PGREQUIRESSL") is ['1', ..])
        {
            values.TryAdd("sslmode", "require");
        }

        foreach (var (name, file) in TlsFiles)
        {
            string path = Path.Combine(Home, ".postgresql", file);
            if (File.Exists(path))
            {
                values.TryAdd(name, path);
            }
        }
    }

    private List<string[]> Service(string name)
    {
        string[] files =
        [
            variable("PGSERVICEFILE") ?? Path.Combine(Home, ".pg_service.conf"),
            Path.Combine(variable("PGSYSCONFDIR") ?? "/etc/postgresql-common", "pg_service.conf"),
        ];
        foreach (string file in files.Where(File.Exists))
        {
            var lines = File.ReadLines(file).Select(line => line.Trim()).Where(line => line is [not '#', ..]);
            if (lines.SkipWhile(line => !line.StartsWith($"[{name}]", StringComparison.Ordinal)).ToList() is [_, .. var rest])
            {
                List<string[]> settings = [.. rest.TakeWhile(line => line[0] != '[').Select(line => line.Split('=', 2))];
                return settings.TrueForAll(setting => setting is [not "service", _]) ? settings
                    : throw Wrong($"names a service that has another line than keyword=value in {file}; correct that");
            }
        }

        throw Wrong($"names a service (or PGSERVICE does) that {files[0]} does not define; correct the name, or set PGSERVICEFILE");
    }
}
