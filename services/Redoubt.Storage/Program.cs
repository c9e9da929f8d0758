using Redoubt.Control.Environments;
using Redoubt.Control.Load;
using Redoubt.Load.Reports;
using Redoubt.Processes;
using Redoubt.Storage;
using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Pools;
using Redoubt.Storage.Restore;
using Redoubt.Storage.Tenants;
using Redoubt.Storage.Upgrades;

EarlyTermination.Install();
LastResort.Install("redoubt-storage");
PrivateFiles.SetUmask();
ProcessTree.LeadGroupIfAsked();
try
{
    if (args is ["locate", .. var words])
    {
        await MomentFinder.RunAsync(new Settings(words, Environment.GetEnvironmentVariable), default);
        return 0;
    }

    if (args is [LoadCall.Mode, .. var query])
    {
        return await LoadCommand.RunAsync(query);
    }

    if (args is ["check-formats", .. var folders])
    {
        string? unknown = FormatCheck.FindUnknown(folders);
        Console.WriteLine(unknown ?? "This program knows all formats.");
        return unknown is null ? 0 : 4;
    }

    var settings = new Settings(args, Environment.GetEnvironmentVariable);
    PoolThreads.Start(8);
    if (settings.Optional(Variables.StoragePool) is not null)
    {
        await using var node = await StorageServer.StartSharedAsync(PoolOptions.Read(settings) with { ReturnsMemory = true });
        await new FileWatch(node.Node, node.Tenants).RunAsync(node.WaitForShutdownAsync());
        return 0;
    }

    SystemAuthorities.LeaveUnread(settings);
    var options = StorageOptions.Read(args, Environment.GetEnvironmentVariable) with { ReturnsMemory = true };
    await using var server = await StorageServer.StartAsync(options);
    await new FileWatch(server.Node, server.Tenants).RunAsync(server.WaitForShutdownAsync());
    return 0;
}
catch (OperationCanceledException e) when (e.CancellationToken.IsCancellationRequested && args is not ["locate", ..])
{
    // Stopped during a restore.
    return 0;
}
catch (ConfigurationException e)
{
    ClosingWords.Say("redoubt-storage", e.Message);
    return 2;
}
catch (Exception e) when (e is LogFormatException or StoreCorruptException or IOException or UnauthorizedAccessException)
{
    ClosingWords.Say("redoubt-storage", e.Message);
    return 1;
}
