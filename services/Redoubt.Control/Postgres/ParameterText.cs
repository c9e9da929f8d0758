using System.Text.Json;
using System.Text.RegularExpressions;
using Redoubt.Control.Resources;

namespace Redoubt.Control.Postgres;

/// <summary>
/// The parameters of a spec as PostgreSQL takes them: names in lower case, numbers and booleans as text (YAML reads an unquoted
/// <c>off</c> as false).
/// </summary>
public static partial class ParameterText
{
    /// <summary>Splits a spec's parameters into the acceptable ones, sorted by name, and the rejected ones, each with its reason.</summary>
    public static (IReadOnlyDictionary<string, string> Good, IReadOnlyList<RejectedParameter> Rejected) Of(PostgresSpec spec)
    {
        var good = new SortedDictionary<string, string>(StringComparer.Ordinal);
        var rejected = new List<RejectedParameter>();
        var parameters = spec.Parameters ?? new Dictionary<string, JsonElement>();
        foreach (var (written, json) in parameters.OrderBy(p => p.Key, StringComparer.Ordinal))
        {
            var name = written.ToLowerInvariant();
            var value = Text(json);
            if (Fault(name, value, good) is { } fault)
            {
                rejected.Add(new RejectedParameter(written, value is not null && IsOneLine(value) ? value : null, fault));
                continue;
            }

            good[name] = value!;
        }

        return (good, rejected);
    }

    private static string? Fault(string name, string? value, SortedDictionary<string, string> others) => value switch
    {
        _ when !Name().IsMatch(name) => "this is not the name of a parameter; write for example work_mem",
        _ when FixedParameters.ReasonAgainst(name, value ?? "") is { } reason => reason,
        null => "the value is neither text, a number nor a boolean; write for example 4MB",
        _ when !IsOneLine(value) => "the value has more than one line; write it on one",
        _ when others.ContainsKey(name) => "it is written twice; remove one of them",
        _ => null,
    };

    private static bool IsOneLine(string value) => value.AsSpan().IndexOfAny("\n\r\0") < 0;

    private static string? Text(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.String => value.GetString(),
        JsonValueKind.Number => value.GetRawText(),
        JsonValueKind.True => "on",
        JsonValueKind.False => "off",
        _ => null,
    };

    [GeneratedRegex(@"^[a-z_][a-z0-9_.]*\z")]
    private static partial Regex Name();
}
