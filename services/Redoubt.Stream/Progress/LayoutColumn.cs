using System.Text.Json.Serialization;

namespace Redoubt.Streaming.Progress;

/// <summary>A published column of a <see cref="TableLayout"/>.</summary>
/// <param name="Number"><c>attnum</c>.</param>
/// <param name="Type">From <see cref="TypeOf"/>.</param>
/// <param name="Revision">
/// Changes with every <c>ALTER COLUMN … TYPE</c>, also to the same type: the OID of its default, which that statement stores anew, or
/// else the <c>xmin</c> of its row in <c>pg_attribute</c>. <c>VACUUM FULL</c> changes the latter for a column that was added later.
/// </param>
internal sealed record LayoutColumn(int Number, string Name, string Type, string Revision)
{
    // The OIDs of these types, from pg_type.dat.
    private const uint Text = 25, Varchar = 1043, Varbit = 1562, Numeric = 1700;

    /// <summary><c>VARHDRSZ</c>, which the modifier of a numeric includes, and the bits of its scale (numeric.c).</summary>
    private const int ModifierBias = 4, ScaleMask = 0x7ff;

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsKey { get; init; }

    /// <summary><c>atthasmissing</c>: it was added with a default, which older rows got without a change.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasMissing { get; init; }

    /// <summary>Its type is an enum, or a domain over one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsEnum { get; init; }

    /// <summary>For an enum column, the keys of its labels in <see cref="TableLayout.Types"/>, separated by spaces.</summary>
    public string? Labels { get; init; }

    /// <summary>Equal for two types only if a stored value has the same JSON in both. A limit of length is no part of it.</summary>
    public static string TypeOf(uint type, int modifier) => type switch
    {
        Text or Varchar => "text",
        Numeric when modifier >= ModifierBias => FormattableString.Invariant($"numeric({(modifier - ModifierBias) & ScaleMask})"),
        _ when modifier < 0 || type == Varbit => FormattableString.Invariant($"{type}"),
        _ => FormattableString.Invariant($"{type}({modifier})"),
    };
}
