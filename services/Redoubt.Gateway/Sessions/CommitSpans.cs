using System.Diagnostics;
using Redoubt.Gateway.Sessions.Pooling;
using Redoubt.Postgres.Wire;
using Redoubt.Protocol.Tracing;

namespace Redoubt.Gateway.Sessions;

/// <summary>Records the span <c>gateway.commit</c> for each sampled commit that pgshim reports for a session (state/traces.c).</summary>
internal sealed class CommitSpans(string database) : ReportReader.IReceiver
{
    public const string SourceName = "Redoubt.Gateway";

    private static readonly ActivitySource Source = new(SourceName);

    private ReportReader? _reader;
    private long _began = Stopwatch.GetTimestamp();

    bool ReportReader.IReceiver.TakesAll => false;

    /// <summary>The client has begun a request, and waits for no earlier one.</summary>
    public void NoteRequest() => _began = Stopwatch.GetTimestamp();

    /// <summary>The session has got a backend that is not pooled. A pooled one has a reader of its own.</summary>
    public void NoteBackend() => _reader = new ReportReader();

    /// <summary>See <see cref="ReportReader.Filter"/>; only after <see cref="NoteBackend"/>.</summary>
    public ReadOnlySpan<byte> Filter(ReadOnlySpan<byte> data, Span<byte> spare) => _reader!.Filter(data, spare, this);

    public void Record(CommitTrace trace)
    {
        using var span = trace.Span(Source, "gateway.commit", (_began, Stopwatch.GetTimestamp()), parent: default, trace.GatewaySpan);
        span?.SetTag("db.namespace", database);
    }

    void ReportReader.IReceiver.Receive(ReadOnlySpan<byte> message)
    {
        for (var report = message[Message.HeaderLength..]; Sections.Take(ref report, out char tag, out var section);)
        {
            if (tag == Sections.Trace)
            {
                Record(Sections.ReadTrace(section));
            }
        }
    }
}
