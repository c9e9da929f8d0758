namespace Redoubt.Kubectl;

/// <summary>Ends the program with one sentence on stderr and an exit status.</summary>
internal class PluginException(string message, int exitCode = PluginException.Failed) : Exception(message)
{
    public const int Failed = 1;
    public const int WrongUsage = 2;

    public int ExitCode => exitCode;

    public static PluginException Usage(string message) => new(message, WrongUsage);
}
