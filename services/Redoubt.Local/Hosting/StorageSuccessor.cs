using Redoubt.Control.Environments;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;

namespace Redoubt.Local.Hosting;

/// <summary>Defines the process that takes a storage copy's place, at another address and with another folder.</summary>
internal static class StorageSuccessor
{
    public static ManagedProcess.Definition Of(ManagedProcess.Definition old, CopyAddress address)
    {
        string endpoint = $"{new Uri(old.Endpoint!).Scheme}://{address.Listen}";
        return old with
        {
            Folder = address.Folder,
            Claim = address.Claim,
            DataDir = address.DataDir,
            Http = address.Http,
            Endpoint = endpoint,
            QuotaBytes = 0, // a copy that has reached its quota must still be able to move
            Environment = new Dictionary<string, string>(old.Environment)
            {
                [Variables.DataDir] = address.DataDir,
                [Variables.HttpListen] = address.Http,
                [Variables.Listen] = address.Listen,
                [Variables.Segments] = old.Environment[Variables.Segments]
                    .Replace($"{old.Name}={old.Endpoint}", $"{old.Name}={endpoint}", StringComparison.Ordinal),
            },
        };
    }

    /// <summary>Puts the successor's address into the processes' definitions. It takes effect at their next start.</summary>
    public static void Announce(ManagedProcess successor, IEnumerable<ManagedProcess> processes)
    {
        string segments = successor.Is.Environment[Variables.Segments];
        foreach (var process in processes)
        {
            process.Become(process.Is with
            {
                Environment = new Dictionary<string, string>(process.Is.Environment) { [Variables.Segments] = segments },
            });
        }
    }
}
