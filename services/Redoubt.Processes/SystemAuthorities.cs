using System.Runtime.InteropServices;

namespace Redoubt.Processes;

/// <summary>
/// The certificate authorities that the machine trusts. .NET reads them all, hundreds of files, before a process's first use of TLS, whomever that process trusts:
/// a quarter of a second of every start.
/// </summary>
public static partial class SystemAuthorities
{
    private const string Nothing = "/dev/null";

    /// <summary>Settings that may lead to somebody whom one of them vouches for.</summary>
    private static readonly string[] Strangers = ["REDOUBT_ARCHIVE", "REDOUBT_FOLLOW", "REDOUBT_RESTORE_FILE", "OTEL_EXPORTER_OTLP_ENDPOINT"];

    /// <summary>Where OpenSSL and .NET look for them, as it was set when we started.</summary>
    private static readonly Dictionary<string, string?> Places =
        new[] { "SSL_CERT_DIR", "SSL_CERT_FILE" }.ToDictionary(place => place, Environment.GetEnvironmentVariable);

    /// <summary>Leaves them unread when this process speaks only with those of its volume, which has an authority of its own. Before the first use of TLS.</summary>
    public static void LeaveUnread(Settings settings)
    {
        if (Strangers.All(s => settings.Optional(s)?.StartsWith("file:", StringComparison.Ordinal) ?? true))
        {
            foreach (string place in Places.Keys)
            {
                // They are looked up in libc's environment, which Environment.SetEnvironmentVariable does not change.
                _ = SetEnv(place, Nothing, overwrite: 1);
            }
        }
    }

    /// <summary>Takes that back in the environment of a child, which may have other friends.</summary>
    public static void GiveTo(IDictionary<string, string?> environment)
    {
        foreach (var (place, value) in Places)
        {
            if (value is null)
            {
                environment.Remove(place);
            }
            else
            {
                environment[place] = value;
            }
        }
    }

    [LibraryImport("libc", EntryPoint = "setenv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int SetEnv(string name, string value, int overwrite);
}
