using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Confluent.Kafka;
using Redoubt.Control.Streams;

namespace Redoubt.Streaming.Sinks;

/// <summary>Collects librdkafka's background errors, decides when a wait has failed, and builds the error message.</summary>
internal sealed partial class KafkaErrors(KafkaSettings settings, ILogger logger)
{
    private const int LogEveryMs = 60_000;

    /// <summary>A broker that restarts its listener, or a dropped connection, is no reason to start over.</summary>
    private static readonly TimeSpan AllDownTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The tick count at which each log facility may warn again. It is static, because every retry makes a new client.</summary>
    private static readonly ConcurrentDictionary<string, long> QuietUntil = new(StringComparer.Ordinal);

    private static readonly string[] Disconnections = ["disconnected", "transport failure", "timed out", "unexpected eof", "reset by peer"];

    private volatile Error? _refusal;
    private volatile string? _last;
    private volatile bool _areAllDown;
    private long _progressAt = settings.Time.GetTimestamp();
    private TimeSpan _timeout = settings.Timeout;

    /// <summary>Restarts the timeout, because a call begins or a broker has answered. Earlier connection errors no longer count.</summary>
    /// <param name="allowance">How much longer than usual the next answer may take.</param>
    public void Progress(TimeSpan allowance = default)
    {
        _progressAt = settings.Time.GetTimestamp();
        _refusal = null;
        _areAllDown = false;
        _timeout = settings.Timeout + allowance;
    }

    public void Report(Error error)
    {
        if (error.Code == ErrorCode.Local_AllBrokersDown)
        {
            _areAllDown = true;
        }
        else if (error.IsFatal || AdviceFor(error) is not null)
        {
            _refusal = error;
        }
        else
        {
            _last = error.Reason;
        }
    }

    public void Log(LogMessage message)
    {
        if (message.Facility == "FAIL")
        {
            _last = message.Message;
        }

        long now = Environment.TickCount64;
        bool warns = message.Level <= SyslogLevel.Warning && now >= QuietUntil.GetValueOrDefault(message.Facility);
        if (warns)
        {
            QuietUntil[message.Facility] = now + LogEveryMs;
        }

        logger.Librdkafka(warns ? LogLevel.Warning : LogLevel.Debug, message.Facility, message.Message);
    }

    /// <summary>Throws if the broker has refused or the wait has timed out. Called between slices without progress.</summary>
    /// <param name="doing">The operation that waits, as a verb phrase such as "commit a transaction".</param>
    public void ThrowIfHopeless(string doing, Error? error, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (_refusal is { } refusal)
        {
            throw Failure(doing, refusal);
        }

        if (settings.Time.GetElapsedTime(_progressAt) > (_areAllDown && AllDownTimeout < _timeout ? AllDownTimeout : _timeout))
        {
            string cause = (error is { IsBrokerError: true } ? error.Reason : _last ?? error?.Reason) ?? "timed out";

            // A listener that requires TLS or SASL hangs up on a client that does not use them, and does not say why.
            bool hangsUp = cause.Contains("Disconnected", StringComparison.Ordinal);
            throw new StreamException(
                StreamReasons.DestinationUnavailable,
                $"Kafka at {settings.Brokers} does not answer a request to {doing} ({Tidy(cause)})"
                + (hangsUp ? ": if it is running, check that the stream's TLS and SASL settings match its listener." : "."));
        }
    }

    public StreamException Failure(string doing, Error error)
    {
        if (AdviceFor(error) is { } advice)
        {
            return new StreamException(
                StreamReasons.DestinationRefused, $"The stream cannot {doing} at {settings.Brokers} ({Tidy(error.Reason)}): {advice}.");
        }

        return new StreamException(
            StreamReasons.DestinationUnavailable,
            error.Code is ErrorCode.Local_Fenced or ErrorCode.ProducerFenced or ErrorCode.InvalidProducerEpoch
                ? $"Kafka has fenced this producer: its transaction timed out, or another uses the id '{settings.TransactionalId}'."
                : $"Kafka at {settings.Brokers} has failed to {doing} ({Tidy(error.Reason)}).");
    }

    /// <summary>Cleans a message of librdkafka or a broker, so that it fits into the middle of a sentence.</summary>
    public static string Tidy(string text) => Noise().Replace(text.ReplaceLineEndings(" "), "").Trim().TrimEnd('.');

    /// <summary>Timings, which would make every retry's message a new one, and advice about librdkafka's own settings.</summary>
    [GeneratedRegex(@" \(after \d+ ?ms[^()]*(\(s\)[^()]*)?\)|, verify that ssl\.ca\.location .*|^\S+/bootstrap: ")]
    private static partial Regex Noise();

    private static bool Has(Error error, string words) => error.Reason.Contains(words, StringComparison.OrdinalIgnoreCase);

    /// <summary>What a person must do about an error; null when it may pass by itself.</summary>
    private string? AdviceFor(Error error) => error.Code switch
    {
        // With TLS 1.3, the broker rejects a client certificate after the handshake, so that arrives as an error of the transport.
        ErrorCode.Local_Ssl or ErrorCode.Local_Transport
            when Has(error, "alert") && (Has(error, "certificate") || Has(error, "unknown ca")) =>
            $"give it a '{KafkaTarget.CertificateFile}' and '{KafkaTarget.KeyFile}' that the broker trusts",
        ErrorCode.Local_Ssl or ErrorCode.Local_Authentication when Disconnections.Any(words => Has(error, words)) => null,
        ErrorCode.Local_Ssl when Has(error, "alert handshake failure") =>
            $"give it a '{KafkaTarget.CertificateFile}' and '{KafkaTarget.KeyFile}' that the broker trusts, or check the broker's ciphers",
        ErrorCode.Local_Ssl =>
            $"check that the port speaks TLS, with a certificate for the broker's name from a CA in '{KafkaTarget.AuthoritiesFile}'",
        ErrorCode.Local_Authentication or ErrorCode.SaslAuthenticationFailed or ErrorCode.UnsupportedSaslMechanism =>
            "check the SASL mechanism, the user and the password",
        ErrorCode.TopicAuthorizationFailed => "allow its user Create, Describe, Write and Read on the topics of its prefix",
        ErrorCode.TransactionalIdAuthorizationFailed =>
            $"allow its user Write and Describe on the transactional id '{settings.TransactionalId}'",
        ErrorCode.ClusterAuthorizationFailed => "allow its user that operation on the cluster",
        ErrorCode.InvalidTransactionTimeout => "raise the brokers' transaction.max.timeout.ms to two minutes or more",
        ErrorCode.Local_UnsupportedFeature or ErrorCode.UnsupportedVersion or ErrorCode.UnsupportedForMessageFormat =>
            "use brokers that support transactions",
        ErrorCode.TopicException => "choose a prefix and tables whose topics Kafka allows",
        _ => null,
    };
}
