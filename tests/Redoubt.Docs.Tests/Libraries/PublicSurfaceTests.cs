namespace Redoubt.Docs.Tests.Libraries;

/// <summary>The libraries keep what was released, and make nothing else public (docs/decisions/0263).</summary>
public sealed class PublicSurfaceTests : IDisposable
{
    private const string Folder = "tests/releases/api";
    private const string Unreleased = $"{Folder}/unreleased-types.txt";

    private readonly CompiledLibraries _libraries = new();

    private static IEnumerable<string> Released => Directory.GetFiles(Repository.PathOf(Folder), "Redoubt.*.txt");

    [Fact]
    public void Every_released_member_is_still_public()
    {
        string[] missing =
        [
            .. from list in Released
               let now = PublicSurface.Qualify(SurfaceOf(Path.GetFileNameWithoutExtension(list)))
               from member in PublicSurface.Qualify(File.ReadLines(list)).Except(now)
               select member,
        ];

        Assert.NotEmpty(Released);
        Assert.True(missing.Length == 0, $"These were released; keep each as an [Obsolete] front:\n{string.Join('\n', missing)}");
    }

    [Fact]
    public void A_new_type_is_internal_unless_it_is_listed()
    {
        if (Environment.GetEnvironmentVariable("REDOUBT_RECORD_RELEASE") == "1")
        {
            RecordRelease();
        }

        var released = PublicSurface.Types(Released.SelectMany(File.ReadLines));
        string[] added = [.. PublicSurface.Types(CompiledLibraries.Names.SelectMany(SurfaceOf)).Except(released)];
        string[] listed = [.. File.ReadLines(Repository.PathOf(Unreleased)).Where(line => line is [not '#', ..])];
        string[] faults =
        [
            .. added.Except(listed).Select(type => $"{type} is new; make it internal, or say in {Unreleased} why it cannot be."),
            .. listed.Except(added).Select(type => $"{type} is no new public type; remove it from {Unreleased}."),
        ];

        Assert.True(faults.Length == 0, string.Join('\n', faults));
    }

    public void Dispose() => _libraries.Dispose();

    private IEnumerable<string> SurfaceOf(string library) => PublicSurface.Of(_libraries.Read(library));

    private void RecordRelease()
    {
        // Otherwise the new lists would hide a removal.
        Every_released_member_is_still_public();
        foreach (string library in CompiledLibraries.Names.Where(library => SurfaceOf(library).Any()))
        {
            File.WriteAllLines(Repository.PathOf($"{Folder}/{library}.txt"), SurfaceOf(library));
        }

        string heading = File.ReadLines(Repository.PathOf(Unreleased)).First();
        File.WriteAllLines(Repository.PathOf(Unreleased), [heading]);
    }
}
