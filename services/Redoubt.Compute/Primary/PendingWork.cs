using Redoubt.Compute.Branches;
using Redoubt.Compute.Copies;
using Redoubt.Compute.Physical;
using Redoubt.Compute.Repairs;
using Redoubt.Compute.Upgrades;

namespace Redoubt.Compute.Primary;

/// <summary>The work that a volume may need before it admits clients. Each kind can span several runs of PostgreSQL.</summary>
internal sealed record PendingWork(
    SubscriptionHold Hold, PendingScripts Scripts, PhysicalOrders Physical, UpgradeProgress Upgrade, PageRepair Repair);
