using System.CommandLine;
using Redoubt.Tools.Bench.Orders;

namespace Redoubt.Cli.Commands.Benchmarks;

/// <summary><c>./redoubt bench orders</c>.</summary>
internal static class BenchOrdersCommand
{
    public static Command Create() => SustainedCommand.Make(
        "orders", "Measure order entry against three stock servers. Checks both sides' consistency afterwards. Needs root.",
        new Option<int>("--warehouses")
        {
            Description = $"Number of warehouses, of about {OrderEntry.MBOfWarehouse} MB each.",
            DefaultValueFactory = _ => 10,
        }.Within(1, DiskOptions.MostMb / OrderEntry.MBOfWarehouse),
        (side, warehouses, cancellation) => new OrderEntry(side, warehouses, cancellation));
}
