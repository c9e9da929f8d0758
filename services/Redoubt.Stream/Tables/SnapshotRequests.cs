using Redoubt.Control.Streams;
using Redoubt.Streaming.Progress;

namespace Redoubt.Streaming.Tables;

/// <summary>
/// The requests in <see cref="StreamDefinition.SnapshotRequests"/>. A table's state lists those that its snapshot has served, so each
/// is served once, however often the stream restarts.
/// </summary>
internal sealed class SnapshotRequests(StreamDefinition stream)
{
    private readonly List<(SqlTableName? Table, string Mark)> _requests =
    [
        .. from request in stream.SnapshotRequests ?? new Dictionary<string, string>()
           let table = request.Key == StreamDefinition.AllTables ? null : SqlTableName.Parse(request.Key)
           select (table, $"{table?.ToString() ?? StreamDefinition.AllTables}={request.Value}"),
    ];

    /// <summary>The value of <see cref="TableState.Requests"/> for a snapshot that is planned now.</summary>
    public List<string>? For(SqlTableName table, IReadOnlyList<SqlTableName> ancestors) =>
        _requests.Where(request => request.Table is null || request.Table == table || ancestors.Contains(request.Table))
            .Select(request => request.Mark).ToList() is [_, ..] marks ? marks : null;

    public bool IsDue(TableState table, IReadOnlyList<SqlTableName> ancestors) =>
        For(table.Table, ancestors)?.Except(table.Requests ?? []).Any() == true;

    /// <summary>The names that mean no table of the stream, and have never meant one.</summary>
    public IEnumerable<SqlTableName> Unknown(IReadOnlyList<WantedTable> wanted, StreamState state) => _requests
        .Where(request => !state.Tables.Values.Any(table => table.Requests?.Contains(request.Mark) == true))
        .Select(request => request.Table).OfType<SqlTableName>()
        .Where(name => !wanted.Any(table => table.Table.Name == name || table.Ancestors.Contains(name)));
}
