namespace Redoubt.Manifests;

/// <summary>One thing that is wrong with a manifest.</summary>
/// <param name="Line">From 1.</param>
/// <param name="Message">What is wrong and what to write, without a full stop.</param>
internal sealed record ManifestError(int Line, string Message)
{
    private const int MostShown = 10;

    /// <summary>The refusal of a file, a line for each error.</summary>
    public static CliException Refusal(string file, IReadOnlyList<ManifestError> errors) => new(
        string.Join('\n', errors.OrderBy(error => error.Line).Take(MostShown).Select(error => error.In(file)))
        + (errors.Count > MostShown ? $"\n{file} has {errors.Count - MostShown} more errors." : ""),
        CliException.WrongUsage);

    public static CliException Refusal(string file, int line, string message) => Refusal(file, [new ManifestError(line, message)]);

    public string In(string file) => $"{file}, line {Line}: {Message.TrimEnd('.')}.";
}
