using Redoubt.Load.Samples;
using Redoubt.Load.Statements;

namespace Redoubt.Load.Reports;

/// <summary>Gives the texts that have the same query ID in a database one name: the shortest of them.</summary>
internal sealed class QueryNames
{
    private readonly Dictionary<Term, long> _ids = [];
    private readonly Dictionary<(string Database, long Id), Term> _names = [];
    private readonly HashSet<(string Database, long Id)> _ambiguous = [];

    /// <summary>Records a text with its query ID. A text keeps the first ID that it is seen with.</summary>
    public void Learn(Term query)
    {
        if (query.QueryId == 0)
        {
            return;
        }

        if (!_ids.TryGetValue(query, out long id))
        {
            id = _ids[query] = IsOneStatement(query.Text) ? query.QueryId : 0;
            if (!_names.TryGetValue((query.Database, id), out var name) || query.Text.Length < name.Text.Length)
            {
                _names[(query.Database, id)] = query;
            }
        }

        if (id != query.QueryId)
        {
            _ambiguous.Add((query.Database, id));
        }
    }

    /// <summary>The query's ID; 0 if it has none.</summary>
    public long IdOf(Term query) => _ids.GetValueOrDefault(query);

    /// <summary>The shortest text with the same ID. A term without an ID is its own name.</summary>
    public Term NameOf(Term query) => IdOf(query) is not 0 and var id ? _names[(query.Database, id)] : query;

    /// <summary>Whether the text may stand for other IDs too. A list that was shortened can have one for each length.</summary>
    public bool IsAmbiguous(Term query) =>
        _ambiguous.Contains((query.Database, IdOf(query))) || query.Text.Contains(SqlToken.Omitted, StringComparison.Ordinal);

    /// <summary>Any other text has the ID of whichever statement ran at the time, so it must not give that ID its name.</summary>
    private static bool IsOneStatement(string text) =>
        text is not (UnknownStatements.Untracked or UnknownStatements.Failed or UnknownStatements.FunctionCall)
        && !text.AsSpan().TrimEnd("; ").Contains(';');
}
