using System.Text;
using Npgsql;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Postgres;
using Redoubt.Streaming.Progress;
using Redoubt.Streaming.Tables;

namespace Redoubt.Streaming.Decoding;

/// <summary>
/// Builds the decoder's settings (pgshim's stream_output.c). One lists the tables that may be the stream's, so that rows of other tables
/// cost little and cannot fail; it may let more pass. The other lists the names whose holders a Relation message reports.
/// </summary>
internal static class TableFilter
{
    private const string Parameter = "redoubt.stream_tables", NamesParameter = "redoubt.stream_names";
    private const string All = "*";

    /// <summary>The limit for both parameters together. A startup packet has at most 10,000 bytes.</summary>
    private const int MostBytes = 8000;

    public static (string Name, string Value)[] SettingsFor(StreamDefinition stream, StreamState state)
    {
        var names = new TableNames(stream.Tables);
        var plain = names.Listed.Select(table => table.Name).Where(name => name.All(c => char.IsAsciiLetterOrDigit(c) || c == '_'));
        var oids = state.Live.Select(table => table.Oid).Union(names.BearersIn(state.Live).Keys);
        string value = $"/{string.Join('/', plain)}/{string.Join('/', oids)}/";
        string watched = string.Concat(Watched(stream).Select(TextOf));
        return [(Parameter, names.MeansAll || value.Length + BytesOf(watched) > MostBytes ? All : value), (NamesParameter, watched)];
    }

    /// <summary>The names of <see cref="Events.RelationMessage.Holders"/>: those that the parameter can express and has room for.</summary>
    public static List<SqlTableName> Watched(StreamDefinition stream)
    {
        int bytes = 0;
        return
        [
            .. stream.Tables.Select(SqlTableName.Parse).Where(name => !(name.Schema + name.Name).Any(c => c == '/' || char.IsControl(c)))
                .TakeWhile(name => (bytes += BytesOf(TextOf(name))) <= MostBytes),
        ];
    }

    /// <exception cref="StreamException">The decoder would ignore the parameter, and send no change.</exception>
    public static async Task RequireAsync(NpgsqlConnection decoder, CancellationToken cancellation)
    {
        if (await decoder.ValueAsync($"SELECT 1 FROM pg_settings WHERE name = '{Parameter}'", cancellation) is null)
        {
            throw new StreamException(
                StreamReasons.DatabaseUnavailable, "The stream's reader is of an earlier release; upgrade the cluster's compute image.");
        }
    }

    private static string TextOf(SqlTableName name) => $"{name.Schema}/{name.Name}/";

    /// <summary>The length as a startup option, in which spaces and backslashes are escaped.</summary>
    private static int BytesOf(string text) => Encoding.UTF8.GetByteCount(text) + text.Count(c => c is ' ' or '\\');
}
