using Redoubt.Protocol.V1;

namespace Redoubt.Storage.Branches.Catalog;

/// <summary>Merges the reports of all copies and groups into one report on a branch's archive.</summary>
internal static class BackupReports
{
    /// <returns>Null: no copy has a report.</returns>
    public static BranchBackup? Merge(IEnumerable<BranchCopy> copies)
    {
        BranchBackup[] groups = [.. copies.SelectMany(c => c.Backups.Index()).GroupBy(r => r.Index, r => r.Item).Select(g => Best([.. g]))];
        if (groups.Length == 0)
        {
            return null;
        }

        var (from, to) = (groups.Max(g => g.FromLsn), groups.Min(g => g.ToLsn));
        var merged = new BranchBackup
        {
            LagMs = groups.Max(g => g.LagMs),
            Problem = groups.Select(g => g.Problem).FirstOrDefault(problem => problem.Length > 0) ?? "",
            AwaitsScripts = groups[0].AwaitsScripts,
        };
        if (to > 0 && from <= to)
        {
            // Only group 0 has commit times.
            (merged.FromLsn, merged.ToLsn, merged.FromTime, merged.ToTime) = (from, to, groups[0].FromTime, groups[0].ToTime);
        }

        return merged;
    }

    /// <summary>Prefers the writer's report. Without a writer, it takes the report that reaches furthest, and any copy's problem.</summary>
    private static BranchBackup Best(BranchBackup[] reports)
    {
        var best = reports.MaxBy(r => (r.Writer && r.ToLsn > 0, r.ToLsn, r.FromLsn, !r.AwaitsScripts))!.Clone();
        var writers = Array.FindAll(reports, r => r.Writer);
        best.LagMs = writers.Length > 0 ? writers.Min(r => r.LagMs) : reports.Max(r => r.LagMs);
        best.Problem = Array.Exists(writers, r => r.Problem.Length == 0) ? ""
            : reports.Select(r => r.Problem).FirstOrDefault(problem => problem.Length > 0) ?? "";
        return best;
    }
}
