using System.Globalization;
using Microsoft.AspNetCore.Http;
using Redoubt.Control.Values;

namespace Redoubt.WebConsole.Server;

/// <summary>The values of a request's query. One that is absent or empty is null; a wrong one throws a BadHttpRequestException.</summary>
internal sealed class QueryValues(IQueryCollection query)
{
    private const int Longest = 500;

    public string? Text(string name) => query[name].ToString() switch
    {
        "" => null,
        var text when text.Length > Longest || text.Any(char.IsControl) => throw Wrong(name, "a short text without control characters"),
        var text => text,
    };

    public long? Number(string name, long least, long most) => Text(name) switch
    {
        null => null,
        var text when long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long n) && n >= least && n <= most => n,
        _ => throw Wrong(name, $"a whole number from {least} to {most}"),
    };

    public DateTimeOffset? Time(string name) => Text(name) switch
    {
        null => null,
        var text when DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            && time.Year >= 2000 => time,
        _ => throw Wrong(name, "a time such as 2026-03-01T12:30:00Z"),
    };

    public T? Choice<T>(string name)
        where T : struct, Enum => Text(name) switch
        {
            null => null,
            var text when Enum.GetNames<T>().Contains(text, StringComparer.OrdinalIgnoreCase) => Enum.Parse<T>(text, ignoreCase: true),
            _ => throw Wrong(name, $"one of {string.Join(", ", Enum.GetNames<T>()).ToLowerInvariant()}"),
        };

    public BadHttpRequestException Wrong(string name, string wanted) =>
        new($"The value {UserText.Quote(query[name].ToString())} of {name} cannot be used; give {wanted}.");
}
