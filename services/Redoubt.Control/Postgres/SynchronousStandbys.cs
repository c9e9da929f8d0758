using System.Globalization;
using System.Text.RegularExpressions;
using Redoubt.Control.Resources;

namespace Redoubt.Control.Postgres;

/// <summary>
/// The rule for <c>synchronous_standby_names</c> (docs/decisions/0163). Redoubt's replicas never confirm a commit, so a new value may name
/// only standbys that the user runs, and their names must begin with <c>external</c>. A cluster that already has another value keeps it.
/// </summary>
public static partial class SynchronousStandbys
{
    public const string Parameter = "synchronous_standby_names";

    /// <summary>The values that may be set. The custom resource has the same pattern.</summary>
    public const string Allowed = "(?i)^ *((any|first)? *[0-9]+ *[(] *)?(external[a-z0-9_]*( *, *external[a-z0-9_]*)*)? *[)]? *$";

    /// <summary>Why any other value is refused, as a sentence without its full stop.</summary>
    public const string Refusal = $"{Parameter} would make every commit hang, because Redoubt's replicas never confirm one; "
        + "remove it, since commits are on a storage quorum anyway, or name only standbys of your own as external_NAME";

    /// <summary>Whether a name is <see cref="Parameter"/>, ignoring case.</summary>
    public static bool Is(string name) => name.Equals(Parameter, StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether the name is <see cref="Parameter"/> and the value is not <see cref="Allowed"/>.</summary>
    public static bool IsRefused(string name, string value) => Is(name) && !AllowedValue().IsMatch(value);

    /// <summary>The spellings that the API server does not recognize, with a value that it would have refused.</summary>
    public static IReadOnlyList<RejectedParameter> Unadmitted(PostgresSpec spec) =>
    [
        .. from p in spec.Parameters?.AsEnumerable() ?? []
           where p.Key != Parameter && IsRefused(p.Key, p.Value.ToString())
           select new RejectedParameter(p.Key, p.Value.ToString(), Refusal),
    ];

    /// <summary>The parameters without this one, for a new cluster that copies them and does not get the original's standbys.</summary>
    public static Dictionary<string, T> Without<T>(IEnumerable<KeyValuePair<string, T>> parameters) =>
        parameters.Where(p => !Is(p.Key)).ToDictionary();

    /// <summary>How many standbys must confirm a commit under a value that is not blank.</summary>
    public static int Needed(string value) =>
        int.TryParse(Count().Match(value).Groups["count"].Value, CultureInfo.InvariantCulture, out int count) ? count : 1;

    [GeneratedRegex(Allowed, RegexOptions.CultureInvariant)]
    private static partial Regex AllowedValue();

    [GeneratedRegex(@"^\s*(any|first)?\s*(?<count>[0-9]+)\s*\(", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Count();
}
