using System.Text.Json;
using Redoubt.Control.Streams;
using Redoubt.Local.Children;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;

namespace Redoubt.Local.Clusters;

/// <summary>
/// <c>streams/</c> in a cluster's folder. Each stream has a folder with <c>stream.json</c>, its credentials in <c>secrets</c>, and the
/// folders of its two processes. None of it is in <c>cluster.json</c>, so a copy of the cluster has no streams.
/// </summary>
internal sealed class StreamFolder(ClusterPaths paths)
{
    private const string RecordName = "stream.json", SecretsName = "secrets", Unfinished = ".new", Removed = ".old";

    /// <summary>The sorted names of all streams, including those that are being deleted or cannot be read.</summary>
    public List<string> Names() =>
    [
        .. Entries().Select(entry => Path.GetFileName(entry))
            .Where(name => StreamRules.NameProblem(name) is null && File.Exists(RecordFile(name))).Order(StringComparer.Ordinal),
    ];

    public string Of(string name) => Path.Combine(paths.Streams, name);

    public string RecordFile(string name) => Path.Combine(Of(name), RecordName);

    public string SecretsOf(string name) => Path.Combine(Of(name), SecretsName);

    /// <exception cref="CliException">The file is damaged, or has a newer format.</exception>
    public StreamRecord Read(string name)
    {
        string file = RecordFile(name);
        try
        {
            if (FormatOf(name) is > StreamRecord.CurrentFormat and int format)
            {
                throw new CliException(
                    $"{file} has format {format}; this program reads up to {StreamRecord.CurrentFormat}: use the release that wrote it.");
            }

            var record = JsonSerializer.Deserialize(File.ReadAllBytes(file), FileJson.Indented.StreamRecord);
            string? problem = record switch
            {
                { Format: >= StreamFormats.First, Definition: { } stream } =>
                    stream.Name == name ? StreamRules.ProblemOf(stream) : "it names another stream",
                _ => "it lacks the format or the stream",
            };
            return problem is null ? record! : throw new JsonException(problem);
        }
        catch (JsonException e)
        {
            throw new CliException(
                $"{file} is damaged ({e.Message.TrimEnd('.')})", "fix it and start the cluster again, or delete the stream.");
        }
    }

    /// <summary>Reads a stream's record; null if it is damaged or has a newer format.</summary>
    public StreamRecord? TryRead(string name)
    {
        try
        {
            return Read(name);
        }
        catch (CliException)
        {
            return null;
        }
    }

    /// <summary>The format that a stream's file states; null: none.</summary>
    public int? FormatOf(string name)
    {
        try
        {
            using var json = JsonDocument.Parse(File.ReadAllBytes(RecordFile(name)));
            return json.RootElement.GetProperty("format").GetInt32();
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            return null;
        }
    }

    public Dictionary<string, string> ReadSecrets(string name) => !Directory.Exists(SecretsOf(name)) ? []
        : Directory.GetFiles(SecretsOf(name)).Where(file => !file.EndsWith(Unfinished, StringComparison.Ordinal))
            .ToDictionary(file => Path.GetFileName(file), File.ReadAllText);

    /// <summary>Describes a stream whose process does not run.</summary>
    public StreamListing Describe(string name, string why)
    {
        try
        {
            return StreamListing.Of(Read(name), StreamListing.Down, why);
        }
        catch (CliException e)
        {
            return new StreamListing { Name = name, State = StreamStates.Stopped, Message = e.Message };
        }
    }

    /// <summary>The streams of a cluster that does not run.</summary>
    public List<StreamListing> DescribeAll(string cluster) =>
        [.. Names().Select(name => Describe(name, $"The cluster is not running; start it with ./redoubt up {paths.Options(cluster)}"))];

    /// <summary>Stores a new stream durably, whole or not at all.</summary>
    public void Add(StreamRecord record, IReadOnlyDictionary<string, string> secrets)
    {
        string folder = Of(record.Definition.Name);
        WriteInto(UserFolders.CreateInside(folder + Unfinished), record, secrets);
        Directory.Move(folder + Unfinished, folder);
        NativeIo.SyncDirectory(paths.Streams);
        NativeIo.SyncDirectory(paths.Folder);
    }

    /// <summary>Changes a stream durably.</summary>
    /// <param name="secrets">All of its credentials; null: they stay.</param>
    public void Write(StreamRecord record, IReadOnlyDictionary<string, string>? secrets = null) =>
        WriteInto(Of(record.Definition.Name), record, secrets);

    /// <summary>Removes a stream whose processes have ended, whole or not at all.</summary>
    public void Remove(string name)
    {
        Directory.Move(Of(name), Of(name) + Removed);
        NativeIo.SyncDirectory(paths.Streams);
        DeleteLeftovers();
    }

    /// <summary>Deletes what an interrupted <see cref="Add"/> or <see cref="Remove"/> has left.</summary>
    public void DeleteLeftovers()
    {
        foreach (string entry in Entries().Where(entry => Path.GetExtension(entry) is Unfinished or Removed))
        {
            Folders.Delete(entry);
        }
    }

    /// <summary>Deletes a stopped cluster's streams, and the events in its default folders. Other destinations stay.</summary>
    /// <returns>Mount points, which stay.</returns>
    public List<string> Destroy()
    {
        DeleteLeftovers();
        var events = Directory.Exists(paths.Events) && new DirectoryInfo(paths.Events).LinkTarget is null
            ? new DirectoryInfo(paths.Events).GetDirectories()
                .Where(folder => folder.LinkTarget is null && File.Exists(Path.Combine(folder.FullName, StreamDestination.LockFile)))
                .Select(folder => folder.FullName)
            : [];
        List<string> mounts = [.. Names().Select(Of).Concat(events).SelectMany(Folders.Delete)];
        foreach (var parent in new DirectoryInfo[] { new(paths.Streams), new(paths.Events) })
        {
            mounts.AddRange(parent is { Exists: true, LinkTarget: null } && !parent.EnumerateFileSystemInfos().Any()
                ? Folders.Delete(parent.FullName) : []);
        }

        return mounts;
    }

    private static void WriteInto(string folder, StreamRecord record, IReadOnlyDictionary<string, string>? secrets)
    {
        string hidden = Directory.CreateDirectory(Path.Combine(folder, SecretsName), PrivateFiles.OwnerOnly).FullName;
        foreach (var (file, text) in secrets ?? new Dictionary<string, string>())
        {
            WholeFile.Replace(Path.Combine(hidden, file), text, isDurable: true);
        }

        NativeIo.SyncDirectory(hidden);
        record = record with { Format = StreamFormats.Of(record.Definition) };
        string json = JsonSerializer.Serialize(record, FileJson.Indented.StreamRecord);
        WholeFile.Replace(Path.Combine(folder, RecordName), json, isDurable: true);
        NativeIo.SyncDirectory(folder);

        // Unused credentials are deleted last, because the earlier definition may need them until it is replaced.
        foreach (string file in Directory.GetFiles(hidden).Where(file => secrets?.ContainsKey(Path.GetFileName(file)) == false))
        {
            File.Delete(file);
        }
    }

    private string[] Entries() => Directory.Exists(paths.Streams) ? Directory.GetDirectories(paths.Streams) : [];
}
