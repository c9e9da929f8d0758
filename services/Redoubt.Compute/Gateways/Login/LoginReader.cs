using System.Globalization;
using System.Text;
using Redoubt.Control.Gateway;
using Redoubt.Postgres.Scram;

namespace Redoubt.Compute.Gateways.Login;

/// <summary>Reads how roles log in to one run of PostgreSQL: their verifiers, and the lines of the pg_hba.conf in force.</summary>
/// <remarks>Names go into the SQL as hexadecimal bytes. PostgreSQL, too, compares a startup packet with pg_authid byte by byte.</remarks>
internal sealed class LoginReader(KeptSession session, string hbaPath)
{
    private const int MaxNameBytes = 63; // NAMEDATALEN - 1

    /// <summary>
    /// SQL for an encoding with one character for each byte. PostgreSQL authenticates before it chooses a database, so the regular
    /// expressions of pg_hba.conf match bytes, not characters.
    /// </summary>
    private const string Bytewise = "(CASE getdatabaseencoding() WHEN 'UTF8' THEN 'LATIN1' ELSE 'SQL_ASCII' END)::name";

    private Loaded? _loaded;

    /// <summary>Reads pg_hba.conf. Call it whenever the agent makes PostgreSQL load the file.</summary>
    public void NoteLoad()
    {
        try
        {
            _loaded = new Loaded(HbaFile.Read(hbaPath), "");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // PostgreSQL keeps its old rules in this case too. If none were read yet, the next query reads again and reports the error.
        }
    }

    /// <summary>Reads how a user name logs in. A name that is no role gets an answer too.</summary>
    public async Task<RoleLogin> ReadAsync(string role, CancellationToken cancellation)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(role.Replace('\0', '\uFFFD'));
        string name = Encoding.UTF8.GetString(bytes, 0, Math.Min(bytes.Length, MaxNameBytes));
        var logins = await ReadAsync($"rolname = convert_from({Bytes(name)}, 'SQL_ASCII')", name, cancellation).ConfigureAwait(false);
        return logins.Roles[0] with { Name = role };
    }

    /// <summary>How every role logs in.</summary>
    public Task<Logins> ReadAllAsync(CancellationToken cancellation) => ReadAsync("rolcanlogin", null, cancellation);

    private static string Bytes(string text) => $"decode('{Convert.ToHexString(Encoding.UTF8.GetBytes(text))}', 'hex')";

    /// <summary>
    /// Builds a query that returns a row (index of the pattern, name) for each match. <paramref name="names"/> is a query for the names as
    /// bytea.
    /// </summary>
    private static string Matching(string[] patterns, string names) => patterns.Length == 0 ? "SELECT WHERE false" : $"""
        SELECT p.i - 1, convert_from(n.name, 'SQL_ASCII')
          FROM unnest(ARRAY[{string.Join(", ", patterns.Select(Bytes))}]) WITH ORDINALITY p (pattern, i), ({names}) n (name)
         WHERE convert_from(n.name, {Bytewise}) COLLATE "C" ~ convert_from(p.pattern, {Bytewise}) COLLATE "C"
        """;

    private static string[] Patterns(IEnumerable<HbaToken> tokens) => [.. tokens.Select(t => t.Pattern).OfType<string>().Distinct()];

    /// <summary>Converts seconds since 1970 to a time, clamped to what DateTimeOffset can hold.</summary>
    private static DateTimeOffset Time(string seconds) => DateTimeOffset.UnixEpoch.AddSeconds(
        Math.Clamp(seconds == "-Infinity" ? 0 : double.Parse(seconds, CultureInfo.InvariantCulture), 0, 250e9));

    /// <summary>
    /// Reads the logins of the rows of pg_authid that meet a condition. <paramref name="name"/> is null if all roles are wanted.
    /// </summary>
    private async Task<Logins> ReadAsync(string condition, string? name, CancellationToken cancellation)
    {
        // The first result is when the configuration was loaded. The second has each role's name, login right, password (null if it has
        // expired) and time of expiry.
        var results = await session.QueryAsync(
            $"""
            SELECT extract(epoch FROM pg_conf_load_time());
            SELECT rolname, rolcanlogin, CASE WHEN rolvaliduntil < now() THEN NULL ELSE rolpassword END,
                   extract(epoch FROM nullif(rolvaliduntil, 'infinity'))
              FROM pg_authid WHERE {condition}
            """,
            cancellation).ConfigureAwait(false);
        var lines = await InForceAsync(results[0][0][0]!, cancellation).ConfigureAwait(false);
        var (groups, matches) = await ResolveAsync(lines, condition, name, cancellation).ConfigureAwait(false);

        // A name that is no role gets a made-up row that cannot log in.
        List<string?[]> roles = name is not null && results[1].Count == 0 ? [[name, "f", null, null]] : results[1];
        return new Logins([.. roles.Select(Login)], Rules(null));

        RoleLogin Login(string?[] row) =>
            new(row[0]!, row[1] == "t", row[2] is { } secret && ScramVerifier.IsOne(secret) ? secret : null, Rules(row[0]))
            {
                HasMd5Password = row[2]?.StartsWith("md5", StringComparison.Ordinal) == true,
                ValidUntil = row[3] is { } until ? Time(until) : null,
            };

        List<HbaRule> Rules(string? role) =>
            [.. lines.Select(line => line.For(role, role is null ? [] : groups[role], matches)).OfType<HbaRule>()];
    }

    /// <summary>
    /// Returns the lines that PostgreSQL is using. After a reload, the files on disk count only if they were written before the reload and
    /// have no error. Otherwise the lines that were read earlier still apply.
    /// </summary>
    private async Task<IReadOnlyList<HbaLine>> InForceAsync(string loadedAt, CancellationToken cancellation)
    {
        var known = _loaded;
        if (known?.At == loadedAt)
        {
            return known.File.Lines;
        }

        HbaFile file;
        try
        {
            file = HbaFile.Read(hbaPath);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException && known is not null)
        {
            file = known.File;
        }

        const string Errors = "SELECT FROM pg_hba_file_rules WHERE error IS NOT NULL";
        bool isLoaded = file.WrittenAt != known?.File.WrittenAt && file.WrittenAt <= Time(loadedAt).UtcDateTime
            && (await session.QueryAsync(Errors, cancellation).ConfigureAwait(false))[0].Count == 0;
        file = isLoaded ? file : known?.File ?? throw new IOException("pg_hba.conf has changed since PostgreSQL loaded it; reload it");
        Interlocked.CompareExchange(ref _loaded, new Loaded(file, loadedAt), known);
        return file.Lines;
    }

    /// <summary>
    /// Asks PostgreSQL for the roles' memberships, and for the names that match the file's regular expressions. Memberships count as in
    /// <c>is_member_of_role_nosuper</c>: every grant, whatever its options.
    /// </summary>
    private async Task<(ILookup<string, string> Groups, PatternMatches Matches)> ResolveAsync(
        IReadOnlyList<HbaLine> lines, string condition, string? name, CancellationToken cancellation)
    {
        string[] ofRoles = Patterns(lines.SelectMany(l => l.Users)), ofDatabases = Patterns(lines.SelectMany(l => l.Databases));
        bool hasGroups = lines.Any(l => l.Users.Any(u => u.Group is not null) || l.Databases.Any(d => d.IsSameRole));
        string roles = name is null ? $"SELECT namesend(rolname) FROM pg_authid WHERE {condition}" : $"SELECT {Bytes(name)}";
        var results = !hasGroups && ofRoles.Length + ofDatabases.Length == 0 ? [[], [], []] : await session.QueryAsync(
            $"""
            WITH RECURSIVE g (name, oid) AS (
                SELECT rolname, oid FROM pg_authid WHERE {condition}
                UNION SELECT g.name, m.roleid FROM g JOIN pg_auth_members m ON m.member = g.oid)
            SELECT name, pg_get_userbyid(oid) FROM g ORDER BY 2;
            {Matching(ofRoles, roles)};
            {Matching(ofDatabases, "SELECT namesend(datname) FROM pg_database ORDER BY 1")}
            """,
            cancellation).ConfigureAwait(false);
        return (
            results[0].ToLookup(row => row[0]!, row => row[1]!),
            new PatternMatches(
                results[1].Select(row => (ofRoles[Index(row)], row[1]!)).ToHashSet(),
                results[2].ToLookup(row => ofDatabases[Index(row)], row => row[1]!)));

        static int Index(string?[] row) => int.Parse(row[0]!, CultureInfo.InvariantCulture);
    }

    /// <param name="At">The <c>pg_conf_load_time()</c> for which the file is known to be in force; empty if unchecked.</param>
    private sealed record Loaded(HbaFile File, string At);
}
