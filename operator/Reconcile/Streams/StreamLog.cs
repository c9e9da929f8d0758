using Microsoft.Extensions.Logging;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile.Streams;

/// <summary>What the operator logs about change streams.</summary>
internal static partial class StreamLog
{
    [LoggerMessage(80, LogLevel.Information, "Change stream {Stream}: {Message}")]
    public static partial void Phase(ILogger log, ObjectKey stream, string? message);

    [LoggerMessage(81, LogLevel.Warning, "Change stream {Stream} could not be reconciled and is retried: {Error} (times: {Times})")]
    public static partial void Failed(ILogger log, string stream, string error, int times);
}
