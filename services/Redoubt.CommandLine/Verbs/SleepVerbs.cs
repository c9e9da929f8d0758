namespace Redoubt.CommandLine.Verbs;

/// <summary>The verbs <c>sleep</c> and <c>wake</c>.</summary>
internal abstract class SleepVerbs<TCall> : VerbSet
    where TCall : Call
{
    protected SleepVerbs()
    {
        Add(Listing.Clusters, "Stop PostgreSQL until a client needs it", new Verb(
            "sleep", "Stop PostgreSQL until a client of the gateway needs it. Idle sessions of the gateway stay open.", "shop")
            .Runs<TCall>(async call => Console.WriteLine(await SleepAsync(call))));
        Add(Listing.Clusters, "Start a sleeping PostgreSQL", new Verb(
            "wake", "Start a sleeping PostgreSQL, and wait until it is ready. A client of the gateway wakes it too.", "shop")
            .Runs<TCall>(async call => Console.WriteLine($"{await WakeAsync(call)} is awake.")));
    }

    /// <returns>A sentence that says how the cluster is now.</returns>
    protected abstract Task<string> SleepAsync(TCall call);

    /// <returns>The cluster's name, once it serves.</returns>
    protected abstract Task<string> WakeAsync(TCall call);
}
