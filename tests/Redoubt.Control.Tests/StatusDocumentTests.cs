using System.Text.Json;
using System.Text.Json.Nodes;
using Redoubt.Control.Status;

namespace Redoubt.Control.Tests;

/// <summary>The <c>/status</c> documents keep their released form, and those of other releases are read.</summary>
public sealed class StatusDocumentTests
{
    private const string Storage = """
        {"name":"storage-1","zone":"b","index":1,"state":"behind","segments":[
        {"group":0,"epoch":3,"scl":"0/30","appliedLsn":"0/20","vdl":"0/40","state":"behind","message":"why","quarantined":true,
        "hydrating":{"pages":5,"of":9,"problem":null},
        "archive":{"end":"0/10","at":"0/11","lastCommit":"2026-01-31T12:00:00+00:00","isWriter":true,"lagMs":7,"bytes":8,"base":"0/1",
        "problem":null},"disk":"d1","generation":2,"membership":"learner","writer":"compute","writerSilentMs":20},
        {"group":1,"epoch":3,"scl":"0/0","appliedLsn":"0/0","vdl":"0/0","state":"complete","message":"","quarantined":false,
        "hydrating":null,"archive":null,"disk":"d1","generation":0,"membership":"member","writer":"","writerSilentMs":0}],
        "disk":{"total":100,"free":50,"state":"ample","message":""}}
        """;

    private const string Primary = """
        {"name":"compute","role":"primary","state":"ready","message":"","epoch":3,"vdl":"0/40","postgresPid":12,"startedMs":{"open":15},
        "pendingRestart":["shared_buffers"],"parametersRejected":[{"name":"a","value":"b","reason":"c"}],"parametersHash":"ff",
        "administrationProblem":"","declarationProblem":"","tlsProblem":"","lastWords":"","logBytesSent":1,"pageBytesReceived":2,
        "segments":[{"name":"storage-0","group":0,"scl":"0/40","appliedLsn":"0/20","connected":true}]}
        """;

    private const string Standby = """
        {"name":"compute","role":"replica","state":"ready","message":"","epoch":0,"vdl":"0/40","replayLsn":"0/30","lagBytes":16,"lagMs":1.5,
        "follow":{"place":"s3://b","lagMs":4},"postgresPid":12,"startedMs":{},"pendingRestart":[],"parametersRejected":[],
        "parametersHash":"","administrationProblem":"","declarationProblem":"","tlsProblem":"","lastWords":"","logBytesSent":0,
        "pageBytesReceived":0,"segments":[]}
        """;

    [Fact]
    public void Storage_document_keeps_its_form() => Assert.Equal(
        Storage.ReplaceLineEndings(""),
        JsonSerializer.Serialize(JsonSerializer.Deserialize(Storage, StatusJson.Storage)!, StatusJson.Storage));

    [Theory]
    [InlineData(Primary)]
    [InlineData(Standby)]
    public void Compute_document_keeps_its_form(string json) => Assert.Equal(
        json.ReplaceLineEndings(""), JsonSerializer.Serialize(JsonSerializer.Deserialize(json, StatusJson.Compute)!, StatusJson.Compute));

    [Theory]
    [InlineData("{}")]
    [InlineData("""{"segments":null}""")]
    public void Storage_document_without_segments_has_none(string json) =>
        Assert.Empty(JsonSerializer.Deserialize(json, StatusJson.Storage)!.Segments);

    [Fact]
    public void Members_that_an_older_release_lacks_are_null()
    {
        var segment = JsonSerializer.Deserialize("""{"segments":[{"group":1,"hydrating":{"of":2}}]}""", StatusJson.Storage)!.Segments[0];
        Assert.Equal(new SegmentReport { Group = 1, Hydrating = new HydrationReport(0, 2) }, segment);

        var compute = JsonSerializer.Deserialize("""{"state":"ready","segments":[{}]}""", StatusJson.Compute)!;
        Assert.Null(compute.ParametersRejected);
        Assert.Equal("", Assert.Single(compute.Segments!).Name);
    }

    [Fact]
    public void Members_and_states_of_a_newer_release_are_tolerated()
    {
        var storage = JsonSerializer.Deserialize(Newer(Storage), StatusJson.Storage)!;
        Assert.Equal(("sleeping", "sleeping", "0/30"), (storage.State, storage.Segments[0].State, storage.Segments[0].Scl));

        var compute = JsonSerializer.Deserialize(Newer(Primary), StatusJson.Compute)!;
        Assert.Equal(("sleeping", 3, true), (compute.State, compute.Epoch, compute.Segments![0].Connected));

        static string Newer(string json)
        {
            var document = JsonNode.Parse(json)!;
            foreach (var node in new[] { document, document["segments"]![0]! })
            {
                node["state"] = "sleeping";
                node["ofANewerRelease"] = new JsonArray(new JsonObject { ["name"] = "b" });
            }

            return document.ToJsonString();
        }
    }
}
