using System.Net;
using System.Net.Http.Headers;
using Google.Protobuf;
using Grpc.Core;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol.V1;

namespace Redoubt.Orchestration.Tests;

/// <summary>Which process is asked after which answer. Real storage answers this client in the cluster and end-to-end suites.</summary>
public sealed class StorageClientTests
{
    private static readonly StorageCall Create = new StorageCall.Create(new CreateBranchRequest { Volume = "v" });

    [Theory]
    [InlineData(StatusCode.Unavailable)]
    [InlineData(StatusCode.Internal)]
    public async Task A_call_goes_to_the_next_process_and_stays_with_the_one_that_answers(StatusCode first)
    {
        List<int> asked = [];
        using var client = Client(asked, first, StatusCode.OK);

        Assert.Equal("made", (await client.CallAsync("root", Create, default)).Branch!.Name);
        await client.CallAsync("root", Create, default);

        Assert.Equal([0, 1, 1], asked);
    }

    [Theory]
    [InlineData(StatusCode.OutOfRange, StatusCode.OK, StatusCode.OutOfRange, false, false)]
    [InlineData(StatusCode.Unavailable, StatusCode.OutOfRange, StatusCode.OutOfRange, false, true)]
    [InlineData(StatusCode.DeadlineExceeded, StatusCode.Unavailable, StatusCode.DeadlineExceeded, true, true)]
    [InlineData(StatusCode.Internal, StatusCode.DataLoss, StatusCode.Internal, true, true)]
    public async Task A_failure_tells_whether_the_call_may_have_taken_effect(
        StatusCode first, StatusCode second, StatusCode code, bool isOpen, bool isInDoubt)
    {
        using var client = Client([], first, second);

        var result = CallResult.Of(Create, await Assert.ThrowsAsync<RpcException>(() => client.CallAsync("root", Create, default)));

        Assert.Equal((code, isOpen, isInDoubt), (result.Code, result.IsOpen, result.IsInDoubt));
    }

    [Fact]
    public async Task Deleting_what_is_gone_succeeds()
    {
        using var client = Client([], StatusCode.NotFound);

        Assert.Null((await client.CallAsync("root", new StorageCall.Delete("v"), default)).Error);
        Assert.Null((await client.CallAsync("root", new StorageCall.DropSnapshot("v", "s"), default)).Error);
    }

    private static StorageClient Client(List<int> asked, params StatusCode[] answers) =>
        new(() => answers.Select((_, i) => ($"storage-{i}", $"http://127.0.0.1:{i + 1}")), () => new Processes(asked, answers));

    /// <summary>Answers in place of the network.</summary>
    private sealed class Processes(List<int> asked, StatusCode[] answers) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            asked.Add(request.RequestUri!.Port - 1);
            byte[] branch = new Branch { Name = "made" }.ToByteArray();
            var response = new HttpResponseMessage(HttpStatusCode.OK)
            {
                Version = HttpVersion.Version20,
                Content = new ByteArrayContent(answers[asked[^1]] == StatusCode.OK ? [0, 0, 0, 0, (byte)branch.Length, .. branch] : []),
            };
            response.Content.Headers.ContentType = new MediaTypeHeaderValue("application/grpc");
            response.TrailingHeaders.Add("grpc-status", $"{(int)answers[asked[^1]]}");
            response.TrailingHeaders.Add("grpc-message", "why");
            return Task.FromResult(response);
        }
    }
}
