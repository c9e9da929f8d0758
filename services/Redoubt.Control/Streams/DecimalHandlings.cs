namespace Redoubt.Control.Streams;

/// <summary>How <c>numeric</c> and <c>money</c> values are written: the values of Debezium's <c>decimal.handling.mode</c>.</summary>
public static class DecimalHandlings
{
    /// <summary>The unscaled value in base64. It is the default.</summary>
    public const string Precise = "precise";

    /// <summary>The digits in a string.</summary>
    public const string AsString = "string";

    /// <summary>The nearest double. A key column is a string, so that different keys stay different.</summary>
    public const string AsDouble = "double";

    public static IReadOnlyList<string> All { get; } = [Precise, AsString, AsDouble];

    /// <summary>The value of <see cref="StreamDefinition.DecimalHandling"/> for a user's choice.</summary>
    public static string? Stored(string? choice) => choice == Precise ? null : choice;
}
