using Redoubt.Operator.Tests.Runtime;

namespace Redoubt.Operator.Tests.Extensions;

/// <summary>The rules of <c>spec.postgres.extensions</c>, on a real API server.</summary>
public sealed class ExtensionAdmissionTests
{
    [Fact]
    public async Task CloudNativePGs_fields_are_taken_on_18_and_bad_values_get_a_sentence()
    {
        await using var harness = await OperatorHarness.StartAsync(withOperator: false, nodes: 0);
        (int Version, string Fields, string Advice)[] refused =
        [
            (17, "name: a", "needs PostgreSQL 18 or later"),
            (18, "name: PostGIS", "such as pg_cron"),
            (18, "name: a, ld_library_path: ['../lib']", "such as postgis/lib"),
            (18, "name: a, dynamic_library_path: ['a:b']", "such as postgis/lib"),
            (18, "name: a, env: [{name: LD_PRELOAD, value: a}]", "such as PROJ_DATA"),
            (18, "name: a, env: [{name: A, value: '${root}'}]", "the only placeholder"),
        ];
        foreach (var (version, fields, advice) in refused)
        {
            string spec = $"{{postgres: {{version: {version}, extensions: [{{{fields}, image: {{reference: 'a:1'}}}}]}}}}";
            Assert.Contains(advice, Assert.Throws<ApiException>(() => harness.Apply(spec)).Message, StringComparison.Ordinal);
        }

        harness.Apply(
            "{postgres: {version: 18, extensions: [{name: pg_gis, image: {reference: 'a:1', pullPolicy: Never}, bin_path: [bin], "
            + "extension_control_path: [/share], dynamic_library_path: [a/lib], ld_library_path: [system], "
            + "env: [{name: PROJ_DATA, value: '${image_root}/proj $${a} $b $'}]}]}}");
        Assert.Equal(["system"], harness.Cluster()!.Spec.Postgres.Extensions!.Single().LdLibraryPath);
    }
}
