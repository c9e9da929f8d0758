using System.CommandLine;
using Redoubt.Cli.Commands;
using Redoubt.Cli.Commands.Pools;
using Redoubt.Cli.Inspect;
using Redoubt.Cli.Verbs;
using Redoubt.CommandLine;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;

namespace Redoubt.Cli.Shell;

/// <summary><c>./redoubt</c>: the command tree with its local back end, and the commands that exist only on one machine.</summary>
internal sealed class CommandTree : CommandProgram
{
    private const string Purpose = "Stock PostgreSQL over a log-only, quorum-replicated storage service.";

    /// <summary>The commands that need the sources.</summary>
    private static readonly string[] CloneOnly = ["kind", "test", "simulate", "pack", "bench failover"];

    private readonly Option<string> _name = ClusterOptions.Name();
    private readonly Option<string?> _dir = ClusterOptions.Dir();
    private readonly bool _isInstalled;

    private CommandTree(bool isInstalled, ToolsProgram.CreateCommand createTool)
        : base(isInstalled ? "redoubt" : "./redoubt", Purpose, "up", All(createTool))
    {
        _isInstalled = isInstalled;
        Add(SuperviseCommand.Create());
        this.ClusterVerbs().ForEach(verb => verb.With(_name, _dir));
        this.Walk().Where(NeedsClone).ToList().ForEach(command => command.Hidden = isInstalled);
    }

    /// <summary>Tells whether a cluster of that name exists, which resolves ambiguous words on a command line.</summary>
    public Func<string, bool> ClusterExists { get; set; } = name => File.Exists(ClusterPaths.Of(name, null).Spec);

    /// <summary>Gives <see cref="CommandName"/> the names of all commands.</summary>
    public static void Announce() => CommandName.Commands = new(() => [.. Create().Subcommands.Select(c => c.Name), "--help"]);

    public static CommandTree Create(ToolsProgram.CreateCommand? createTool = null) => Create(Installation.IsPresent, createTool);

    /// <summary>Without <paramref name="createTool"/>, the tools' commands are only names, for the list of commands.</summary>
    public static CommandTree Create(bool isInstalled, ToolsProgram.CreateCommand? createTool = null) =>
        new(isInstalled, createTool ?? (name => new Command(name)));

    public static ParseResult Parse(IReadOnlyList<string> arguments, ToolsProgram.CreateCommand? createTool = null) =>
        Create(createTool).Accept(arguments);

    public static bool NeedsClone(Command command) => CloneOnly.Contains(command.Path());

    public override Call Begin(ParseResult parsed, CancellationToken cancellation) => new LocalCall(parsed, _name, _dir, cancellation);

    public override bool TakesClusterName(Command command) => PluginSpelling.TakesClusterName(command);

    public override string AsTyped(string text) => _isInstalled ? CommandName.AsInstalled(text) : text;

    public override void RequireAvailable(Command command)
    {
        if (command.Hidden && NeedsClone(command))
        {
            throw new CliException(
                $"{command.Path()} needs Redoubt's sources, which an installation lacks", "run it in a clone of the repository.");
        }
    }

    protected override string[] Translate(string[] line) => new PluginSpelling(Read, ClusterExists).Translate(line);

    protected override async Task<int> ExecuteAsync(string[] arguments, InvocationConfiguration configuration)
    {
        configuration.ProcessTerminationTimeout = TimeSpan.FromMinutes(2);
        try
        {
            return await base.ExecuteAsync(arguments, configuration);
        }
        catch (OperationCanceledException e) when (e.InnerException is not TimeoutException)
        {
            return CliException.Failed;
        }
    }

    private static IEnumerable<Listing> All(ToolsProgram.CreateCommand createTool)
    {
        VerbSet[] sets =
        [
            new LocalStatusVerbs(), new LocalSleepVerbs(), new LocalUpgradeVerbs(), new LocalAccessVerbs(), new LocalLoadVerbs(),
            new LocalBranchVerbs(), new LocalHistoryVerbs(), new LocalSnapshotVerbs(), new LocalRestoreVerbs(), new LocalStreamVerbs(),
            new LocalImportVerbs(), new LocalRoleVerbs(),
        ];
        var verify = new Verb(
            "verify", "Verify stored data and the redo engine.", "cluster", VerifyClusterCommand.Create(), createTool("redo"));
        return
        [
            new(Listing.Clusters, "Start a cluster, and create it if it does not exist", UpCommand.Create()),
            new(Listing.Clusters, "Stop a cluster, or delete it", DownCommand.Create()),
            .. sets.SelectMany(set => set.Listings),
            new(Listing.Clusters, "Print the connection URI", UriCommand.Create()),
            new(Listing.Clusters, "Run a database on Kubernetes in Docker", KindCommand.Create()),
            new(Listing.Backup, "Inspect and verify the backup", ArchiveCommand.Create()),
            new(Listing.Availability, "Add, list and remove read replicas", ReplicaCommand.Create()),
            new(Listing.Availability, "Replace a storage copy", StorageCommand.Create()),
            new(Listing.Availability, "Run storage that many clusters share", StoragePoolCommand.Create()),
            new(Listing.Availability, "Inject a fault", DrillCommand.Create()),
            new(Listing.Tools, "Verify stored data and the redo engine", verify),
            new(Listing.Tools, "Run a benchmark", createTool("bench")),
            new(Listing.Tools, "Print the directory of PostgreSQL's programs", BinDirCommand.Create()),
            new(Listing.Tools, "Print a shell completion script", CompletionCommand.Create()),
            new(Listing.Tools, "Run the tests", createTool("test")),
            new(Listing.Tools, "Run the storage protocol's simulator", createTool("simulate")),
            new(Listing.Tools, "Build a release's files; packaging/release.sh also publishes", createTool("pack")),
        ];
    }
}
