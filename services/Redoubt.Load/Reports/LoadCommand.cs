using System.Text.Json;
using Grpc.Net.Client;
using Redoubt.Control.Load;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;

namespace Redoubt.Load.Reports;

/// <summary>Runs the mode of <see cref="LoadCall"/>: prints a load report as JSON. It asks only storage, so it wakes no database.</summary>
internal static class LoadCommand
{
    /// <returns>The exit status.</returns>
    public static async Task<int> RunAsync(string[] arguments)
    {
        List<GrpcChannel> copies = [];
        try
        {
            string json = arguments switch
            {
                [] or ["-"] => await Console.In.ReadToEndAsync().ConfigureAwait(false),
                [var text] => text,
                _ => throw new FormatException("Give the query as one argument, or on standard input."),
            };
            var query = JsonSerializer.Deserialize(json, LoadJson.Default.LoadQuery);
            string id = Guid.TryParse(query?.Volume, out var guid) ? guid.ToString()
                : throw new FormatException("The query names no volume.");
            var settings = new Settings([], Environment.GetEnvironmentVariable);
            SystemAuthorities.LeaveUnread(settings);
            var volume = VolumeSettings.Read(settings);
            copies.AddRange(volume.Segments.Select(copy => StorageChannel.Open(copy.Address, StorageChannel.Handler(volume.Tls))));
            var reader = new ReportReader(
                [.. copies.Select(copy => new StoredLoad(new LoadService.LoadServiceClient(copy), id))], TimeProvider.System);
            var report = await reader.ReadAsync(query!, CancellationToken.None).ConfigureAwait(false);
            Console.WriteLine(JsonSerializer.Serialize(report, LoadJson.Default.LoadReport));
            return 0;
        }
        catch (Exception e) when (e is FormatException or IOException or ConfigurationException or JsonException)
        {
            await Console.Error.WriteLineAsync(e is JsonException ? $"The query is not valid: {e.Message}" : e.Message)
                .ConfigureAwait(false);
            return 1;
        }
        finally
        {
            copies.ForEach(copy => copy.Dispose());
        }
    }
}
