using System.Collections.Concurrent;
using System.Net.Sockets;
using Redoubt.Protocol;
using Redoubt.Protocol.Sockets;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Branches.Hosting;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Tenants;
using Redoubt.Storage.Volumes;

namespace Redoubt.Storage.Hosting;

/// <summary>Raw streams on the gRPC port (docs/decisions/0008): writers' logs, computes' page reads, log for replicas, and page stores for peers. One blocking thread each.</summary>
internal sealed class StreamServer(NodeOptions options, ServedConnections served)
{
    private readonly ConcurrentDictionary<StreamChannel, bool> _channels = [];
    private readonly CountdownEvent _running = new(1);
    private volatile bool _stopped;

    /// <summary>All connections of peers that have said who they are.</summary>
    public ServedConnections Served => served;

    /// <summary>Starts a stream's thread; tests make it fail.</summary>
    internal Action<Thread> StartThread { get; set; } = static t => t.Start();

    /// <summary>Those of streams that are served.</summary>
    internal ICollection<StreamChannel> Channels => _channels.Keys;

    /// <summary>True for the first bytes of a raw stream.</summary>
    public static bool IsStream(uint magic) => magic is LogStream.Magic or PageStream.Magic or TailStream.Magic or StoreStream.Magic;

    /// <summary>Serves a connection on a thread of its own, which then owns it.</summary>
    /// <returns>Null, or why not: one of <see cref="Refusals"/>.</returns>
    public string? TryServe(StreamChannel channel, Tenant tenant, StreamHello hello)
    {
        if (_stopped || tenant.Drills.Partitioned)
        {
            return Refusals.Stopping;
        }

        if (!served.TryAdd(tenant, forBranch: hello.Volume != tenant.Options.Volume || channel.Peer?.Branch is not null))
        {
            return Refusals.Full;
        }

        _channels[channel] = true;
        _running.AddCount();
        string name = hello.Magic switch { LogStream.Magic => "log-stream", PageStream.Magic => "page-stream", TailStream.Magic => "tail-stream", _ => "store-stream" };
        if (ConnectionThread.TryStart(name, () => Run(channel, tenant, hello), StartThread))
        {
            return null;
        }

        Ended(channel, tenant);
        return Refusals.Thread;
    }

    /// <summary>Ends all streams and waits for their threads. Nobody calls <see cref="TryServe"/> any more.</summary>
    public void Stop()
    {
        _stopped = true;
        foreach (var channel in _channels.Keys)
        {
            channel.Break();
        }

        _running.Signal();
        _running.Wait();
    }

    private void Run(StreamChannel channel, Tenant tenant, StreamHello hello)
    {
        var (log, drills) = (tenant.Logger, tenant.Drills);
        var host = tenant.TryEnter();
        try
        {
            if (host is null)
            {
                // The caller learns the reason from its next gRPC call.
                return;
            }

            using var closing = tenant.Closing.Register(channel.Break);
            TcpLiveness.Apply(channel.Socket);
            var caller = channel.Peer;
            bool isUnknown = caller is null && tenant.Options.Tls is not null;
            if ((isUnknown ? "it has shown no certificate" : CallRules.Forbids(caller, hello)) is { } why)
            {
                log.StreamRefused(why);
                return;
            }

            if (hello.Run != 0 && hello.Run != host.Run)
            {
                // Part of every restart: the caller checks this disk's history, and comes again.
                return;
            }

            host.Budget.Wake();
            using var lease = Use(host, hello);
            lease.OnEnd(channel.Break);
            log = lease.Volume.Parts.Logger;
            var segment = lease.Volume.Find(new SegmentId { Volume = hello.Volume, Group = (uint)hello.Group });
            if (hello.Magic == LogStream.Magic)
            {
                channel.Socket.ReceiveTimeout = (int)options.LogSilence.TotalMilliseconds;
                LogStreamHandler.Run(channel, segment, hello, drills);
            }
            else if (hello.Magic == TailStream.Magic)
            {
                TailStreamHandler.Run(channel, segment, drills);
            }
            else if (hello.Magic == StoreStream.Magic)
            {
                StoreStreamHandler.Run(channel, segment, drills);
            }
            else
            {
                new PageStreamHandler(channel, segment, drills, log).Run();
            }
        }
        catch (Exception e) when (e is SocketException or IOException or ObjectDisposedException or OperationCanceledException)
        {
            // the other side or this process went away
        }
        catch (Exception e) when (e is LogFrameException or ChainException or EpochRefusedException or GenerationRefusedException or SegmentNotReadyException or UnknownSegmentException
            or BranchGoneException)
        {
            log.StreamRefused(e.Message);
        }
        catch (Exception e)
        {
            log.StreamFailed(e);
        }
        finally
        {
            if (host is not null)
            {
                tenant.Exit();
            }

            channel.Dispose();
            Ended(channel, tenant);
        }
    }

    private VolumeLease Use(OpenTenant host, StreamHello hello)
    {
        // A branch may take long to open, and goes on opening without this stream.
        using var patience = new CancellationTokenSource(options.HelloTimeout);
        return host.UseAsync(hello.Volume, CallRules.UseOf(hello), patience.Token).AsTask().GetAwaiter().GetResult();
    }

    private void Ended(StreamChannel channel, Tenant tenant)
    {
        served.Remove(tenant);
        _channels.TryRemove(channel, out _);
        _running.Signal();
    }
}
