using Libpq = Redoubt.Postgres.Libpq;

namespace Redoubt.Control.Imports;

/// <summary>The other server of an import or export: the released front of <see cref="Libpq.Conninfo"/>, which documents it.</summary>
/// <remarks>It is not obsolete, because other released members take it. It checks whether the TLS files that it names exist.</remarks>
public sealed class ServerUri
{
    private ServerUri(Libpq.Conninfo inner) => Inner = inner;

    internal Libpq.Conninfo Inner { get; }

    public static IReadOnlyList<string> FileParameters => Libpq.Conninfo.FileParameters;

    public string Host => Inner.Host;

    public int Port => Inner.Port;

    public string User => Inner.User;

    public string? Password => Inner.Password;

    public string Database => Inner.Database;

    public IEnumerable<(string Parameter, string Path)> Files => Inner.Files;

    public string? this[string parameter] => Inner[parameter];

    public static ServerUri Parse(string text) => new(Libpq.Conninfo.Parse(text));

    public static string WithFullPaths(string text) => Libpq.Conninfo.WithFullPaths(text);

    public static string Conninfo(IEnumerable<(string Name, string Value)> values) => Libpq.Conninfo.Join(values);

    public ServerUri With(string parameter, string value) => new(Inner.With(parameter, value));

    public string ApplicationName(string own) => Inner.ApplicationName(own);

    public string ToConninfo(string? database = null) => Inner.ToConninfo(database);

    public string ToConnectionString() => Inner.ToConnectionString();

    public string ToText() => Inner.ToText();

    public override string ToString() => Inner.ToString();
}
