namespace Redoubt.Operator.Tests.Runtime.Secrets;

/// <summary>A Secret is deleted to get new keys, also while the operator carries out a plan that has read the old ones.</summary>
public sealed class DeletedSecretTests
{
    [Theory]
    [InlineData("demo-tls", "storage.key")]
    [InlineData("demo-ca", "tls.key")]
    public async Task A_key_that_is_deleted_during_a_plan_does_not_come_back(string name, string key)
    {
        await using var harness = await OperatorHarness.StartAsync(withOperator: false);
        var deleter = new BeforeWrite($"/secrets/{name}", () => harness.Registry.Delete(BuiltInTypes.Secrets, "default", name, new()));
        harness.StartOperator(deleter);
        harness.Apply("{storage: {copies: 1}}");
        await harness.ReadyAsync();
        string? old = Key();
        Assert.NotNull(old);

        // The next plan applies the Secret as it has read it, to put the annotation back.
        deleter.IsArmed = true;
        harness.Registry.Change(
            BuiltInTypes.Secrets, "default", name, s => s["metadata"]!["annotations"]![Planning.Names.SpecHashAnnotation] = "other");
        await Wait.ForAsync("the operator to apply the Secret", deleter.Done);
        await harness.UntilAsync(() => Key() is not null, () => "the Secret is there again");
        Assert.NotEqual(old, Key());

        string? Key() => harness.Registry.TryGet(BuiltInTypes.Secrets, "default", name)?.Text("data", key);
    }

    private sealed class BeforeWrite(string path, Action action) : DelegatingHandler
    {
        private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool IsArmed { get; set; }

        public Task Done => _done.Task;

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (IsArmed && !Done.IsCompleted && request.Method == HttpMethod.Patch
                && request.RequestUri!.AbsolutePath.EndsWith(path, StringComparison.Ordinal))
            {
                action();
                _done.SetResult();
            }

            return base.SendAsync(request, cancellationToken);
        }
    }
}
