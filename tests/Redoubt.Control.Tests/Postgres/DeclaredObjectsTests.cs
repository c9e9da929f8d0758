using System.Text.Json;
using k8s;
using Redoubt.Control.Postgres;
using Redoubt.Control.Resources;

namespace Redoubt.Control.Tests.Postgres;

public class DeclaredObjectsTests
{
    private const string Odd = "a\"b'c\\d$$;<é+€>\n";

    [Fact]
    public void The_document_has_the_bytes_that_released_operators_hashed_and_names_stay_text()
    {
        var spec = new DatabaseClusterSpec
        {
            Database = new() { Extensions = ["pg_trgm"] },
            Roles = [new() { Name = Odd, Login = false, MemberOf = [Odd] }, new() { Name = "plain" }],
            Databases = [new() { Name = Odd, Owner = Odd, Extensions = [] }, new() { Name = "plain" }],
        };
        FurtherDatabaseSpec[] databases = [new() { Name = "app", Extensions = ["pg_trgm"] }, .. spec.Databases];
        var json = DeclaredObjects.Of(spec)!.ToJson();
        Assert.Equal(KubernetesJson.Serialize(new { roles = spec.Roles, databases }), json);
        Assert.Equal(Odd, DeclaredObjects.Parse(json).Databases![1].Owner);
    }

    [Fact]
    public void A_spec_without_declarations_has_no_document() => Assert.Null(DeclaredObjects.Of(new DatabaseClusterSpec { Roles = [] }));

    [Theory]
    [InlineData("null")]
    [InlineData("""{"roles": [null]}""")]
    [InlineData("""{"roles": [{"login": true}]}""")]
    [InlineData("""{"databases": [{"name": "a", "schemas": [null]}]}""")]
    public void A_document_without_a_name_is_refused(string json) => Assert.Throws<JsonException>(() => DeclaredObjects.Parse(json));
}
