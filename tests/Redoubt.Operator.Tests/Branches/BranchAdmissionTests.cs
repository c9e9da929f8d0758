using Redoubt.Operator.Tests.Runtime;

namespace Redoubt.Operator.Tests.Branches;

/// <summary>What the API server says about a DatabaseBranch.</summary>
[Full]
public sealed class BranchAdmissionTests
{
    [Fact]
    public async Task Wrong_branches_and_changes_are_refused_with_the_remedy()
    {
        await using var harness = await OperatorHarness.StartAsync(withOperator: false, nodes: 0);
        Refused("demo", "", "cannot have its cluster's name");
        Refused("pr.1", "", "write for example pr-123");
        Refused(new string('a', 41), "", "choose a shorter name");
        Refused("a", "parent: a", "its own parent");
        Refused("a", "parent: b, snapshot: c", "remove spec.parent or spec.snapshot");
        Refused("a", "lsn: 0/1, snapshot: c", "at most one of");
        Refused("a", "expiresAfter: '7'", "12h or 7d");
        Refused("a", "deleteOnExpiry: true", "write spec.expiresAfter");
        Refused("a", "maxSize: 1Mi", "from 64Mi");
        Refused("a", "script: {database: app}", "write one of sql");
        Refused("a", "compute: {sleepAfter: soon}", "or never");

        harness.ApplyBranch("a", "lsn: 0/1, script: {sql: SELECT 1}");
        Refused("a", "script: {sql: SELECT 1}", "cannot change");
        Refused("a", "lsn: 0/1, script: {sql: SELECT 1}, parent: b", "spec.parent cannot change");
        Refused("a", "lsn: 0/1, script: {sql: SELECT 2}", "write a new value into spec.reset");
        Refused("a", "lsn: 0/1", "write a new value into spec.reset");
        harness.ApplyBranch("a", "lsn: 0/1, script: {sql: SELECT 2}, reset: '1'");
        harness.ApplyBranch("a", "lsn: 0/1, script: {sql: SELECT 2}, expiresAfter: 7d, maxSize: 1Gi");

        string both = "{bootstrap: {branch: {name: a}, snapshot: {name: b}}}";
        Assert.Contains("only one of", Assert.Throws<ApiException>(() => harness.Apply(both)).Message, StringComparison.Ordinal);

        void Refused(string name, string spec, string said) =>
            Assert.Contains(said, Assert.Throws<ApiException>(() => harness.ApplyBranch(name, spec)).Message, StringComparison.Ordinal);
    }
}
