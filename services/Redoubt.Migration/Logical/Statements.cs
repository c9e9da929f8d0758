using System.Text.RegularExpressions;
using Npgsql;
using Redoubt.Migration.Servers;

namespace Redoubt.Migration.Logical;

/// <summary>Runs and writes statements that hold the user's text.</summary>
internal static partial class Statements
{
    /// <summary>The parameters whose values are lists of quoted names (GUC_LIST_QUOTE).</summary>
    private static readonly string[] Lists =
        ["search_path", "temp_tablespaces", "session_preload_libraries", "local_preload_libraries", "shared_preload_libraries"];

    /// <summary>Runs one statement as it is. Without an argument Npgsql would split it at the semicolons of a function's body.</summary>
    public static Task RunAsync(this NpgsqlConnection connection, string sql, CancellationToken cancellation) =>
        connection.ExecuteAsync(sql, cancellation, 0);

    /// <summary>Runs all or none.</summary>
    public static async Task CommitAsync(this NpgsqlConnection connection, IEnumerable<string> statements, CancellationToken cancellation)
    {
        await using var transaction = await connection.BeginTransactionAsync(cancellation);
        foreach (string statement in statements)
        {
            await connection.RunAsync(statement, cancellation);
        }

        await transaction.CommitAsync(cancellation);
    }

    /// <summary>Runs a statement that the import can do without; the result is why the server refused it, or null.</summary>
    public static async Task<string?> TryAsync(this NpgsqlConnection connection, string sql, CancellationToken cancellation)
    {
        try
        {
            await connection.RunAsync(sql, cancellation);
            return null;
        }
        catch (PostgresException e) when (!e.IsTransient)
        {
            return e.MessageText;
        }
    }

    /// <summary>The <c>SET</c> clause for an element of <c>setconfig</c>, which is <c>name=value</c>.</summary>
    public static string Set(string setting)
    {
        string[] parts = setting.Split('=', 2);
        var values = Lists.Contains(parts[0])
            ? ListElement().Matches(parts[1]).Select(e => e.Value is ['"', .. var name, '"'] ? name.Replace("\"\"", "\"") : e.Value)
            : [parts[1]];
        return $"SET {Sql.Identifier(parts[0])} TO {string.Join(", ", values.DefaultIfEmpty("").Select(Sql.Literal))}";
    }

    [GeneratedRegex("""
        "(?:[^"]|"")*"|[^,\s]+
        """)]
    private static partial Regex ListElement();
}
