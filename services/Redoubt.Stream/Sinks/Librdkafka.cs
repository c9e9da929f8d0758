using System.Reflection;
using System.Runtime.InteropServices;
using Confluent.Kafka;

namespace Redoubt.Streaming.Sinks;

/// <summary>Loads the native library, and calls what Confluent.Kafka does not offer.</summary>
internal static class Librdkafka
{
    // RD_KAFKA_PURGE_F_QUEUE and RD_KAFKA_PURGE_F_INFLIGHT of rdkafka.h.
    private const int PurgeQueued = 1;
    private const int PurgeInFlight = 2;

    /// <summary>On x64 the plain name is a build for Kerberos, which needs a libsasl2 that Debian does not have.</summary>
    private static readonly string[] Names = ["centos8-librdkafka", "librdkafka"];

    private static readonly Lazy<nint> Loaded = new(() =>
    {
        var client = typeof(Library).Assembly;
        foreach (string name in Names)
        {
            if (NativeLibrary.TryLoad(name, client, null, out nint library))
            {
                NativeLibrary.SetDllImportResolver(
                    client, (wanted, _, _) => wanted.EndsWith("librdkafka", StringComparison.Ordinal) ? library : 0);
                return library;
            }
        }

        throw new DllNotFoundException("librdkafka.so is missing beside the program, or cannot be loaded");
    });

    private delegate int ClientFunction(nint client, int argument);

    /// <summary>The library's handle. Call it before any use of Confluent.Kafka, so that a process has one copy.</summary>
    public static nint Load() => Loaded.Value;

    public static T Function<T>(string name)
        where T : Delegate => Marshal.GetDelegateForFunctionPointer<T>(NativeLibrary.GetExport(Load(), name));

    /// <summary>The controller in the last metadata that the client got; negative when there is none.</summary>
    public static int ControllerOf(IClient client) => Function<ClientFunction>("rd_kafka_controllerid")(HandleOf(client), 0);

    /// <summary>Fails the records that a producer has queued or in flight.</summary>
    public static void Purge(IClient producer) =>
        _ = Function<ClientFunction>("rd_kafka_purge")(HandleOf(producer), PurgeQueued | PurgeInFlight);

    /// <summary>A client's <c>rd_kafka_t</c>, which Confluent.Kafka keeps internal.</summary>
    public static nint HandleOf(IClient client) => ((SafeHandle)typeof(Handle)
        .GetProperty("LibrdkafkaHandle", BindingFlags.Instance | BindingFlags.NonPublic)!.GetValue(client.Handle)!).DangerousGetHandle();
}
