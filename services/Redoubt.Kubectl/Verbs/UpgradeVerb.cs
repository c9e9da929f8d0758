using System.CommandLine;
using System.Globalization;
using Redoubt.CommandLine;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.Operations;

namespace Redoubt.Kubectl.Verbs;

/// <summary><c>kubectl redoubt upgrade</c>.</summary>
internal sealed class UpgradeVerb : Verb
{
    private static readonly Option<string?> Postgres = SharedOptions.NewVersion<string?>();
    private static readonly Option<string?> Image =
        SharedOptions.Text("--image", "IMAGE", "Its image, if the cluster runs one of its own.");
    private static readonly Option<string?> Rehearse = SharedOptions.Rehearse();
    private static readonly Option<bool> Rollback = SharedOptions.Rollback();

    public override string Name => "upgrade";

    public override string Details => """
        After the rehearsal PostgreSQL pauses, and the gateways hold its clients.
        Findings such as replication slots or branches stop it before the pause, unless --force accepts them.
        --rollback says how many commits it loses, for which it runs psql. It needs --force unless there are none.
        """;

    public override IReadOnlyList<string> Examples =>
        ["upgrade shop --postgres 18 --rehearse shop-18", "upgrade shop --postgres 18", "upgrade shop --rollback --force"];

    public override IReadOnlyList<Option> OwnOptions => [Postgres, Image, Rehearse, Rollback, Options.Force];

    public override TimeSpan DefaultTimeout => TimeSpan.FromMinutes(60);

    public override string Describe(Option option) =>
        option == Options.Force ? SharedOptions.ForceUpgrade().Description! : base.Describe(option);

    public override bool IsStrict(string? action) => true;

    public override async Task<int> RunAsync(Invocation invocation)
    {
        bool force = invocation.Has(Options.Force);
        if (invocation.Has(Rollback))
        {
            if (OwnOptions.FirstOrDefault(o => o != Rollback && o != Options.Force && invocation.Has(o)) is { } other)
            {
                throw PluginException.Usage($"--rollback returns to the version before the last upgrade; leave out {other.Name}.");
            }

            await (await OperationsAsync(invocation)).RollBackAsync(invocation.Kubectl, force);
            return 0;
        }

        if (!int.TryParse(invocation.Value(Postgres), NumberStyles.None, CultureInfo.InvariantCulture, out int version))
        {
            throw PluginException.Usage("Upgrade to what? Write --postgres with a major version, such as 18, or --rollback.");
        }

        string? branch = invocation.Value(Rehearse) is { } named ? ObjectName.Checked(named, "branch") : null;
        if (branch is not null && force)
        {
            throw PluginException.Usage("A rehearsal changes nothing and needs no consent; leave out --force.");
        }

        var (operations, image) = (await OperationsAsync(invocation), invocation.Value(Image));
        await (branch is null ? operations.UpgradeAsync(version, image, force) : operations.RehearseAsync(version, image, branch));
        return 0;
    }

    private static async Task<UpgradeOperations> OperationsAsync(Invocation invocation) =>
        new(await invocation.ApiAsync(), await invocation.ClusterAsync(), invocation.Deadline);
}
