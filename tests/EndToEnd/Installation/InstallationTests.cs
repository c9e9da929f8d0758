namespace Redoubt.EndToEnd.Installation;

/// <summary>The first steps on an empty Kubernetes, read from README.md.</summary>
[Collection(Collections.Alone)]
public sealed class InstallationTests(InstalledFixture installed)
{
    private const string CountVisits = """
        create table if not exists visits ();
        insert into visits default values;
        select 'visit ' || count(*) || ' on ' || current_setting('server_version_num')::int / 10000 from visits;
        """;

    [Fact]
    public async Task The_commands_of_the_README_work_as_typed_twice_in_a_row()
    {
        _ = installed.Target.Local; // skips where no cluster can be started
        await using var kubernetes = await EmptyKubernetes.StartAsync();
        foreach (int visit in (int[])[1, 2])
        {
            string output = await kubernetes.RunAsync(ReadmeCommands(), CountVisits);
            Assert.Contains($"visit {visit} on 17", output, StringComparison.Ordinal);
            Assert.Matches(@"\ndemo +Ready ", output);
            Assert.DoesNotContain("lost connection to pod", output, StringComparison.Ordinal);
        }
    }

    [Fact]
    [Soak]
    public async Task The_Dockerfiles_build_and_both_versions_of_PostgreSQL_run_on_their_images()
    {
        _ = installed.Target.Local;
        var archives = Directory.CreateTempSubdirectory("redoubt-archives-");
        try
        {
            await Tool.RunOutsideAsync(Path.Combine(Repository.Root, "tests", "kubernetes", "buildah.sh"), [archives.FullName]);
            await using var kubernetes = await EmptyKubernetes.StartAsync();
            Assert.Equal(3, archives.GetFiles().Length);
            foreach (var archive in archives.GetFiles())
            {
                await kubernetes.LoadAsync(archive.FullName);
            }

            Assert.Contains("visit 1 on 17", await kubernetes.RunAsync(ReadmeCommands(), CountVisits), StringComparison.Ordinal);

            // The same commands, for a second cluster of the other version.
            string for18 = ReadmeCommands().Replace("demo", "next", StringComparison.Ordinal).Replace(
                "kubectl apply -f examples/minimal.yaml",
                @"sed 's/demo/next/; s/^spec:/&\n  postgres: {version: 18}/' examples/minimal.yaml | kubectl apply -f -",
                StringComparison.Ordinal);
            Assert.Contains("visit 1 on 18", await kubernetes.RunAsync(for18, CountVisits), StringComparison.Ordinal);

            // The images of images/rootfs.sh, which had the same names, are not built on Debian.
            await kubernetes.RunAsync("""for p in $(kubectl get pods -o name); do kubectl exec "$p" -- cat /etc/debian_version; done""");
        }
        finally
        {
            archives.Delete(recursive: true);
        }
    }

    /// <summary>The code block under "On Kubernetes", without the lines that create a cluster with kind and build its images.</summary>
    private static string ReadmeCommands() => string.Join(
        '\n',
        MarkdownCode.ShellLines(Path.Combine(Repository.Root, "README.md"), "On Kubernetes").SkipWhile(
            line => line.StartsWith("kind ", StringComparison.Ordinal) || line.StartsWith("images/", StringComparison.Ordinal)));
}
