using Redoubt.Control.Environments;
using Redoubt.Local.Children;

namespace Redoubt.Local.Supervision;

/// <summary>The process that takes a copy's place, at another address and with another folder.</summary>
internal static class StorageSuccessor
{
    public static ManagedProcess.Definition Of(ManagedProcess.Definition old, string folder)
    {
        int[] ports = FreePorts.Take(2);
        string listen = $"127.0.0.1:{ports[0]}", http = $"127.0.0.1:{ports[1]}", endpoint = $"{new Uri(old.Endpoint!).Scheme}://{listen}";
        return old with
        {
            DataDir = folder,
            Http = http,
            Endpoint = endpoint,
            Environment = new Dictionary<string, string>(old.Environment)
            {
                [Variables.DataDir] = folder,
                [Variables.HttpListen] = http,
                [Variables.Listen] = listen,
                [Variables.Segments] = old.Environment[Variables.Segments]
                    .Replace($"{old.Name}={old.Endpoint}", $"{old.Name}={endpoint}", StringComparison.Ordinal),
            },
        };
    }

    /// <summary>Gives processes its address from their next start on.</summary>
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
