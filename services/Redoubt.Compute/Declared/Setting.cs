using System.Globalization;

namespace Redoubt.Compute.Declared;

/// <summary>One attribute of a role or a database that can be altered. Its values are texts, as PostgreSQL casts them.</summary>
/// <param name="Field">Its name in the manifest.</param>
/// <param name="Wanted">Null: the manifest does not have it.</param>
/// <param name="Default">The value that it gets back when the manifest loses it.</param>
/// <param name="Column">The expression that reads it from the object's catalog row.</param>
/// <param name="SetAsync">Gives it a value.</param>
internal sealed record Setting(string Field, string? Wanted, string Default, string Column, Func<string, Task> SetAsync)
{
    public const string True = "true", False = "false", NoLimit = "-1";

    public static string? TextOf(bool? flag) => flag switch
    {
        true => True,
        false => False,
        null => null,
    };

    public static string? TextOf(int? number) => number?.ToString(CultureInfo.InvariantCulture);
}
