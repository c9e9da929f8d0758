namespace Redoubt.Compute.Postgres;

/// <summary>SQL as the input of <c>postgres --single</c>.</summary>
internal static class Sql
{
    /// <summary>One command for single-user mode, where with <c>-j</c> a semicolon and an empty line end it.</summary>
    public static string Command(string sql) => sql + ";\n\n";
}
