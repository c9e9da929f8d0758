namespace Redoubt.Kubectl.Tools;

/// <summary>The exit status and the output of a program that has ended.</summary>
internal sealed record ProcessOutput(int ExitCode, string Output, string Errors)
{
    /// <summary>The last line on stderr, without a full stop.</summary>
    public string LastError => Errors.Trim().Split('\n')[^1].TrimEnd('.') is { Length: > 0 } line ? line : $"exit status {ExitCode}";
}
